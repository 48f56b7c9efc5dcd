import { Box, Group, SimpleGrid, Stack, Text, ThemeIcon, Title } from '@mantine/core';
import { IconCheck } from '@tabler/icons-react';
import type { ReactNode } from 'react';

import { firstStepsText as text } from '../text/first-steps';

export interface Step {
  title: string;
  text: ReactNode;
  done: boolean;
  /** A button; left out once the step is done. */
  action?: ReactNode;
}

/** What an empty account shows in place of figures that are all zero. */
export function FirstSteps({ steps }: { steps: readonly Step[] }) {
  return (
    <Box className="card" p="md" mb="lg" component="section" aria-label={text.title}>
      <Group justify="space-between" mb="md">
        <Title order={2} size="h3">{text.title}</Title>
        <Text size="xs" c="dimmed">{text.progress(steps.filter((s) => s.done).length, steps.length)}</Text>
      </Group>
      <SimpleGrid component="ol" cols={{ base: 1, md: steps.length }} spacing="xl" verticalSpacing="lg" m={0} p={0}>
        {steps.map((step, i) => (
          <Group key={step.title} component="li" gap="sm" wrap="nowrap" align="stretch">
            {step.done
              ? <ThemeIcon size={24} radius="xl" color="teal.9" role="img" aria-label={text.done}><IconCheck size={14} /></ThemeIcon>
              : <ThemeIcon size={24} radius="xl" variant="default" fz="xs" fw={600} aria-hidden>{i + 1}</ThemeIcon>}
            <Stack gap={4} align="flex-start" miw={0}>
              <Title order={3} size="sm" lh="24px">{step.title}</Title>
              <Text size="sm" c="dimmed" component="div" flex={1} style={{ overflowWrap: 'anywhere' }}>{step.text}</Text>
              {!step.done && step.action !== undefined && <Box mt="xs">{step.action}</Box>}
            </Stack>
          </Group>
        ))}
      </SimpleGrid>
    </Box>
  );
}
