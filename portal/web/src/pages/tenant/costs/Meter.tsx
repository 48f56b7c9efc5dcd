import { Box, Stack, Text } from '@mantine/core';

import { formatMoney, formatPercent } from '../../../format';
import { spendingText } from '../../../text/costs';
import type { Budget } from './data';

/** A part of 1 as a bar under its words. */
export function Meter({ part, color, children }: { part: number; color: string; children: string }) {
  return (
    <Stack gap={3} miw={88} maw={220}>
      <Text size="xs" className="num">{children}</Text>
      <Box h={5} bg="var(--mantine-color-default-border)" aria-hidden style={{ borderRadius: 3, overflow: 'hidden' }}>
        <Box h={5} w={`${Math.min(1, Math.max(0, part)) * 100}%`} bg={color} />
      </Box>
    </Stack>
  );
}

export function BudgetMeter({ budget: { percent, amount, currency } }: { budget: Budget }) {
  const color = percent >= 100 ? 'var(--portal-refused)' : percent >= 80 ? 'var(--portal-overage)' : 'var(--portal-commit)';
  return <Meter part={percent / 100} color={color}>{spendingText.budget.of(formatPercent(percent / 100), formatMoney(amount, currency))}</Meter>;
}
