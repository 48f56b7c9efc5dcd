import { Anchor, SimpleGrid, Stack, Title, UnstyledButton } from '@mantine/core';
import { IconChevronRight } from '@tabler/icons-react';
import { Link } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { listOf, useApi } from '../../api/hooks';
import { formatCount, formatMoney, formatMonth, formatPercent } from '../../format';
import { DataTable, type Column } from '../../parts/DataTable';
import { Money } from '../../parts/numbers';
import { firstDay, lastDay, month } from '../../parts/period';
import { Stat } from '../../parts/Stat';
import { chartText } from '../../text/charts';
import { text as shared } from '../../text/common';
import { salesText } from '../../text/sales';
import { vendorText } from '../../text/vendors';

const text = salesText.dashboard;
const refreshMillis = 30_000;

type Month = Schemas['VendorMonth'];

/** The running month, or one before it. */
export function useOverview(offset: number, enabled = true) {
  const period = month(offset);
  return useApi<Month>(['overview', period], (signal) => api.GET('/api/v1/billing/overview', { params: { query: { period } }, signal }), { enabled, refetchInterval: offset === 0 && refreshMillis });
}

const figures: readonly { label: string; to: string; of: (m: Month) => string }[] = [
  { label: vendorText.dashboard.customers, to: '/customers', of: (m) => formatCount(m.customers) },
  { label: text.licenses, to: '/licenses', of: (m) => formatCount(m.licenses) },
  { label: vendorText.dashboard.rate, to: '/demand?sort=-overage_cost', of: (m) => (m.checkouts === 0 ? '–' : formatPercent(m.overage_checkouts / m.checkouts)) },
  { label: shared.chart.turnedAway, to: '/demand', of: (m) => formatCount(m.turned_away) },
];

/** This month beside the last. Each figure leads to what is behind it. */
export function Figures() {
  const [now, before] = [useOverview(0).data, useOverview(-1).data];
  return (
    <SimpleGrid cols={{ base: 2, lg: 4 }} spacing="sm">
      {figures.map(({ label, to, of }) => (
        <UnstyledButton key={label} component={Link} to={to} display="grid">
          <Stat label={label} icon={<IconChevronRight size={14} aria-hidden />} pending={now === undefined} value={now && of(now)} hint={before ? text.before(formatMonth(before.period), of(before)) : '\u00a0'} />
        </UnstyledButton>
      ))}
    </SimpleGrid>
  );
}

type Row = Schemas['Revenue'] & { before: number };

/** Revenue with a row for each currency. */
export function RevenueTable() {
  const [now, before] = [useOverview(0), useOverview(-1).data];
  const currencies = new Set([...(now.data?.revenue ?? []), ...(before?.revenue ?? [])].map((r) => r.currency));
  const rows = now.data && [...currencies].map((currency): Row => {
    const { commit_fee = 0, overage_cost = 0, total = 0 } = now.data.revenue.find((r) => r.currency === currency) ?? {};
    return { currency, commit_fee, overage_cost, total, before: before === undefined ? Number.NaN : (before.revenue.find((r) => r.currency === currency)?.total ?? 0) };
  });
  return (
    <Stack gap="sm" component="section" aria-label={text.revenue}>
      <Title order={2}>{text.revenue}</Title>
      <DataTable<Row> bare name="revenue" placeholder={80} label={text.revenue} list={listOf(now, rows)} columns={columns()} id={(r) => r.currency} empty={{ title: text.noRevenue, text: text.noRevenueText }} />
    </Stack>
  );
}

function billed(offset: number, amount: number, currency: string) {
  const days = new URLSearchParams({ start_date: firstDay(month(offset)), end_date: lastDay(month(offset)) });
  return Number.isNaN(amount) ? '–' : <Anchor component={Link} to={`/billing?${days.toString()}`} inherit fw={offset === 0 ? 600 : 400} c="var(--mantine-color-text)">{formatMoney(amount, currency)}</Anchor>;
}

function columns(): Column<Row>[] {
  return [
    { accessor: 'currency', title: text.currency, wide: true },
    { accessor: 'commit_fee', title: chartText.fees, number: true, wide: true, render: (r) => <Money amount={r.commit_fee} currency={r.currency} /> },
    { accessor: 'overage_cost', title: chartText.overage, number: true, wide: true, render: (r) => <Money amount={r.overage_cost} currency={r.currency} /> },
    { accessor: 'total', title: formatMonth(month()), number: true, render: (r) => billed(0, r.total, r.currency) },
    { accessor: 'before', title: formatMonth(month(-1)), number: true, render: (r) => billed(-1, r.before, r.currency) },
  ];
}
