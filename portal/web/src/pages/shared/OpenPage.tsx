import { Box, Center, Group, Stack, Text, Title } from '@mantine/core';
import type { ReactNode } from 'react';

import { useLoginWays } from '../../api/login-ways';
import { Help } from '../../app/Help';
import { LanguageSwitch } from '../../app/LanguageSwitch';
import { hasLegalLinks, LegalLinks } from '../../app/LegalLinks';
import { Logo } from '../../app/Logo';
import { SchemeSwitch } from '../../app/SchemeSwitch';
import { usePageTitle } from '../../parts/PageHeader';
import { entryText as text } from '../../text/entry';

/** A page without shell: one card in the middle, such as the log-in. */
export function OpenPage({ title, description, children, width = 420, query, help }: {
  title: string;
  description?: ReactNode;
  children: ReactNode;
  width?: number;
  /** What the page took out of its address, and needs again in another language. */
  query?: string;
  /** Where Help leads, if not to the site's part of the manual. */
  help?: string;
}) {
  usePageTitle(title);
  const brand = useLoginWays().data?.branding; // a white-label host has its vendor's
  return (
    <Box mih="100vh" style={{ display: 'flex', flexDirection: 'column' }}>
      <Group component="header" justify="space-between" p="md">
        <Group gap="sm"><Logo brand={brand} name={brand?.name} /><Text fw={600}>{brand?.name || text.product}</Text></Group>
        <Group gap="xs"><LanguageSwitch query={query} /><Help to={help} /><SchemeSwitch /></Group>
      </Group>
      <Center component="main" flex={1} p="md" pb={96}>
        <Stack className="card" w="100%" maw={width} p={{ base: 'md', xs: 'xl' }} gap="md">
          <Stack gap={4}>
            <Title order={1}>{title}</Title>
            {description !== undefined && <Text size="sm" c="dimmed">{description}</Text>}
          </Stack>
          {children}
        </Stack>
      </Center>
      {hasLegalLinks && <Group component="footer" justify="center" p="md"><LegalLinks /></Group>}
    </Box>
  );
}
