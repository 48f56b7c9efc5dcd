import { Anchor, Box, Button, Container, Group, Image, SimpleGrid, Stack, Text, Title, useComputedColorScheme } from '@mantine/core';
import { useEffect } from 'react';
import { Link, useLocation } from 'react-router';

import { LanguageSwitch } from '../../app/LanguageSwitch';
import { LegalLinks } from '../../app/LegalLinks';
import { Logo } from '../../app/Logo';
import { SchemeSwitch } from '../../app/SchemeSwitch';
import { usePageTitle } from '../../parts/PageHeader';
import { ShareNote } from '../../parts/prices';
import { isDemo } from '../../server';
import { hostURL } from '../../site';
import { entryText as common } from '../../text/entry';
import { apexText as text } from '../../text/apex';
import { FindTenant } from './FindTenant';
import { FlowPicture } from './FlowPicture';
import { Plans } from './Plans';

/** What the platform is, for who comes to its own host. */
export default function Landing() {
  usePageTitle(text.hero.pageTitle);
  const { hash } = useLocation();
  // The browser looked for the place before the page was there.
  useEffect(() => {
    document.getElementById(hash.slice(1))?.scrollIntoView();
  }, [hash]);
  return (
    <>
      <a className="skip-link" href="#main">{common.skip}</a>
      <Header />
      <main id="main">
        <Container size="lg" py={{ base: 40, sm: 72 }}>
          <Stack gap={64}>
            <SimpleGrid cols={{ base: 1, md: 2 }} spacing={40} style={{ alignItems: 'center' }}><Hero /><Example /></SimpleGrid>
            {isDemo && <Screenshot />}
            <Stack component="section" gap="lg" aria-labelledby="flow">
              <Title order={2} id="flow">{text.flow.title}</Title>
              <FlowPicture />
              <Cards cards={text.facts} />
            </Stack>
            <Plans />
            <ForVendors />
            <LogIn />
          </Stack>
        </Container>
      </main>
      <Footer />
    </>
  );
}

function Header() {
  return (
    <Box component="header" style={{ borderBottom: '1px solid var(--mantine-color-default-border)', background: 'var(--portal-card)' }}>
      <Container size="lg">
        <Group h={56} justify="space-between" wrap="nowrap">
          <Group gap="sm" wrap="nowrap"><Logo /><Text fw={600} visibleFrom="xs">{common.product}</Text></Group>
          <Group component="nav" aria-label={text.nav.label} gap="md" wrap="nowrap">
            <Anchor href="#plans" size="sm" c="var(--mantine-color-text)" visibleFrom="sm">{text.nav.plans}</Anchor>
            <Anchor href="#vendors" size="sm" c="var(--mantine-color-text)" visibleFrom="sm">{text.nav.vendors}</Anchor>
            <Anchor href="/docs" size="sm" c="var(--mantine-color-text)">{text.nav.docs}</Anchor>
            <Anchor href="#login" size="sm" c="var(--mantine-color-text)">{text.nav.login}</Anchor>
            <Button component={Link} to="/signup" size="xs" visibleFrom="xs">{text.nav.signUp}</Button>
            <LanguageSwitch />
            <SchemeSwitch />
          </Group>
        </Group>
      </Container>
    </Box>
  );
}

function Hero() {
  return (
    <Stack gap="md" maw={720}>
      <Title order={1} fz={{ base: '1.75rem', sm: '2.25rem' }} lh={1.2} style={{ textWrap: 'balance' }}>{text.hero.title}</Title>
      <Text size="lg" c="dimmed">{text.hero.text}</Text>
      <Group gap="sm">
        <Button component={Link} to="/signup" size="md">{text.hero.signUp}</Button>
        <Button component="a" href="#vendors" size="md" variant="default">{text.hero.vendor}</Button>
      </Group>
    </Stack>
  );
}

const example = `from cloudlicenses import LicenseClient

client = LicenseClient(product_id="cfd")

with client.checkout(user="alice"):
    run_simulation()`;

function Example() {
  return (
    <Stack gap="xs" miw={0}>
      <Box component="pre" className="card mono" m={0} p={{ base: 'sm', sm: 'lg' }} lh={1.7} tabIndex={0} role="group" aria-label={text.hero.code} style={{ overflowX: 'auto' }}>{example}</Box>
      <Anchor href="/docs/developers" size="sm">{text.hero.clients}</Anchor>
    </Stack>
  );
}

const screenshots = { light: '/docs/screenshots/tenant-home-light-wide.png', dark: '/docs/screenshots/tenant-home-dark-wide.png' };

/** The manual's picture, of the demo's companies. Its place is kept while it loads. */
function Screenshot() {
  const scheme = useComputedColorScheme('light', { getInitialValueInEffect: false });
  return <Image className="card" src={screenshots[scheme]} alt={text.hero.picture} radius="md" style={{ aspectRatio: '5 / 3' }} />;
}

function Cards({ cards }: { cards: readonly { title: string; text: string }[] }) {
  return (
    <SimpleGrid cols={{ base: 1, sm: 3 }}>
      {cards.map((card) => (
        <Stack key={card.title} className="card" p="md" gap={4}>
          <Title order={3}>{card.title}</Title>
          <Text size="sm" c="dimmed">{card.text}</Text>
        </Stack>
      ))}
    </SimpleGrid>
  );
}

function ForVendors() {
  return (
    <Stack component="section" id="vendors" gap="lg" aria-labelledby="vendors-title">
      <Stack gap={4}>
        <Title order={2} id="vendors-title">{text.vendors.title}</Title>
        <Text size="sm" c="dimmed">{text.vendors.text}</Text>
      </Stack>
      <Cards cards={text.vendors.steps} />
      <ShareNote />
      <Group gap="sm">
        <Button component="a" href={hostURL('vendors', '/signup')}>{text.signUp.vendorTitle}</Button>
        <Button component="a" href="/docs/vendors" variant="default">{text.vendors.guide}</Button>
      </Group>
    </Stack>
  );
}

function Footer() {
  return (
    <Box component="footer" py="lg" style={{ borderTop: '1px solid var(--mantine-color-default-border)' }}>
      <Container size="lg">
        <Group>
          <Anchor href="/docs" size="sm" c="dimmed">{text.nav.docs}</Anchor>
          <Anchor href="/docs/api" size="sm" c="dimmed">{text.nav.api}</Anchor>
          <LegalLinks />
        </Group>
      </Container>
    </Box>
  );
}

function LogIn() {
  return (
    <Stack component="section" id="login" gap="sm" aria-labelledby="find">
      <Title order={2} id="find">{text.find.title}</Title>
      <FindTenant />
    </Stack>
  );
}
