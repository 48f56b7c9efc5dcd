import { Box, Button, Group, Stack, Table, Text, Title } from '@mantine/core';
import { Link } from 'react-router';

import { formatCount } from '../../format';
import type { Resolution } from '../../parts/series';
import { text as shared } from '../../text/common';
import { salesText } from '../../text/sales';
import { vendorText as text } from '../../text/vendors';
import type { Usage } from './usage';
import { hatched } from './UsageChart';

// What else is refused had no lack of seats: docs/analytics.md.
type NoSeat = keyof typeof text.analytics.reasons;
const noSeat = Object.keys(text.analytics.reasons) as NoSeat[];

function reasonOf(usage: Usage): string {
  return noSeat
    .filter((code) => usage.series.some((point) => (point.refusals_by_code[code] ?? 0) > 0))
    .map((code) => text.analytics.reasons[code])
    .join('; ');
}

/** People who found no seat, by customer and product. */
export function LostDemand({ used, by }: { used: readonly Usage[]; by: Resolution }) {
  const lost = used.filter((u) => u.totals.turned_away > 0).toSorted((a, b) => b.totals.turned_away - a.totals.turned_away);
  const most = Math.max(1, ...lost.map((u) => u.totals.turned_away));
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.analytics.lost}>
      <Group justify="space-between" align="flex-start" gap="xs">
        <div>
          <Title order={2} size="h3">{text.analytics.lost}</Title>
          <Text size="sm" c="dimmed">{lost.length === 0 ? text.analytics.lostNone : text.analytics.lostText}</Text>
        </div>
        <Button component={Link} to="/demand" size="xs" variant="default">{salesText.demand.open}</Button>
      </Group>
      {lost.length > 0 && (
        <Table>
          <Table.Thead>
            <Table.Tr>
              <Table.Th>{text.analytics.customer}</Table.Th>
              <Table.Th visibleFrom="sm">{text.analytics.product}</Table.Th>
              <Table.Th visibleFrom="sm">{text.analytics.reason}</Table.Th>
              <Table.Th ta="right" colSpan={2}>{shared.chart.oncePer[by]}</Table.Th>
            </Table.Tr>
          </Table.Thead>
          <Table.Tbody>
            {lost.map((u) => (
              <Table.Tr key={u.license_id}>
                <Table.Td style={{ overflowWrap: 'anywhere' }}>
                  {u.customer_name}
                  <Text size="xs" c="dimmed" hiddenFrom="sm">{u.product_name}</Text>
                  <Text size="xs" c="dimmed" hiddenFrom="sm">{reasonOf(u)}</Text>
                </Table.Td>
                <Table.Td visibleFrom="sm" style={{ overflowWrap: 'anywhere' }}>{u.product_name}</Table.Td>
                <Table.Td visibleFrom="sm">{reasonOf(u)}</Table.Td>
                <Table.Td w={{ base: 72, sm: 120 }}><Box h={10} ml="auto" w={`${(u.totals.turned_away / most) * 100}%`} style={{ background: hatched, borderRadius: 2 }} /></Table.Td>
                <Table.Td w={{ base: 56, sm: 72 }} ta="right" className="num">{formatCount(u.totals.turned_away)}</Table.Td>
              </Table.Tr>
            ))}
          </Table.Tbody>
        </Table>
      )}
    </Stack>
  );
}
