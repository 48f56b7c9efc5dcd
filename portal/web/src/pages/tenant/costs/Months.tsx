import { Anchor, SegmentedControl, Text } from '@mantine/core';
import { Link } from 'react-router';

import { api, type Schemas } from '../../../api/client';
import { listOf, useApi } from '../../../api/hooks';
import { formatMonth, formatPercent } from '../../../format';
import { MonthlyMoney, type MoneyPoint } from '../../../parts/charts';
import { currencyFact, DataTable, type Column } from '../../../parts/DataTable';
import { Money } from '../../../parts/numbers';
import { month as thisMonth } from '../../../parts/period';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { useFilters, useSetFilters } from '../../../parts/UrlFilters';
import { spendingText } from '../../../text/costs';
import { costsText } from '../../../text/tenant';
import { sumsMillis } from './data';
import { Section } from './Section';

const text = spendingText.months;

interface Row extends MoneyPoint {
  currency: string;
  /** Of the total against the month before, as a part of 1; the running month has none yet. */
  change: number | null;
}

function rowsOf(months: readonly Schemas['CostMonth'][], currency: string): Row[] {
  const totals = months.map((m) => m.totals.find((t) => t.currency === currency));
  return months.map(({ period }, i) => {
    const { commit_fee: commit = 0, overage_cost: overage = 0, total = 0 } = totals[i] ?? {};
    const before = totals[i - 1]?.total ?? 0;
    return { month: period, currency, commit, overage, total, change: before > 0 && period !== thisMonth() ? total / before - 1 : null };
  });
}

/** Twelve months, in the currency that the URL names. */
function useMonths() {
  const query = useApi(['cost-months'], (signal) => api.GET('/api/v1/costs/months', { signal }), { staleTime: 0, refetchInterval: sumsMillis });
  const months = query.data?.items;
  const currencies = [...new Set(months?.flatMap((m) => m.totals.map((t) => t.currency)))].toSorted();
  const asked = useFilters(['currency']).currency;
  const set = useSetFilters();
  const currency = currencies.find((c) => c === asked) ?? currencies[0] ?? 'EUR';
  const choice = currencies.length > 1 && <SegmentedControl size="xs" my={-6} aria-label={spendingText.currency} data={currencies} value={currency} onChange={(to) => set({ currency: to })} />;
  return { query, currency, choice, points: months && rowsOf(months, currency) };
}

export function MonthsChart() {
  const { query, currency, choice, points } = useMonths();
  if (query.error !== null && points === undefined) return <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  return <MonthlyMoney title={text.chart} points={points} currency={currency} aside={choice} />;
}

export function MonthsTable() {
  const { query, currency, choice, points } = useMonths();
  // The months before the first costs say nothing.
  const first = query.data?.items.findIndex((m) => m.totals.some((t) => t.currency === currency)) ?? -1;
  const rows = first < 0 ? [] : points?.slice(first);
  return (
    <Section id="months" title={text.table} aside={choice}>
      <DataTable<Row> name="months" bare label={text.table} list={listOf(query, rows)} columns={columns} sorted="-month" id={(r) => r.month} empty={{ title: text.emptyTitle, text: costsText.emptyText }} />
    </Section>
  );
}

const columns: Column<Row>[] = [
  {
    accessor: 'month', title: costsText.month, date: true,
    render: (r) => (
      <>
        <Anchor component={Link} to={`/costs?month=${r.month}`} size="sm" fw={500} onClick={() => window.scrollTo(0, 0)}>{formatMonth(r.month)}</Anchor>
        {r.month === thisMonth() && <Text span size="xs" c="dimmed"> {text.running}</Text>}
      </>
    ),
  },
  { accessor: 'commit', title: costsText.commit, number: true, wide: true, render: (r) => <Money amount={r.commit} currency={r.currency} /> },
  { accessor: 'overage', title: costsText.overage, number: true, render: (r) => <Money amount={r.overage} currency={r.currency} /> },
  { accessor: 'total', title: costsText.total, number: true, also: [currencyFact((r) => r.currency)], render: (r) => <Text span inherit fw={600}><Money amount={r.total} currency={r.currency} /></Text> },
  {
    accessor: 'change', title: text.change, number: true, wide: true, value: (r) => (r.change === null ? null : Math.round(r.change * 100)),
    render: ({ change }) => <Text span inherit c={change ? undefined : 'dimmed'}>{change === null ? '–' : `${change > 0 ? '+' : ''}${formatPercent(change)}`}</Text>,
  },
];
