import { NativeSelect, Stack, Text, Title } from '@mantine/core';
import { useMemo, type ReactNode } from 'react';

import { api } from '../../api/client';
import { listOf, useApi, useList } from '../../api/hooks';
import { formatDay, formatMoney, formatMonth } from '../../format';
import { currencyFact, DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { useSetFilters } from '../../parts/UrlFilters';
import { useMonth } from '../../parts/month';
import { Money } from '../../parts/numbers';
import { lastMonths } from '../../parts/period';
import { adminText } from '../../text/admin';
import { differencesText } from '../../text/differences';
import { formatBasisPoints } from '../../parts/basis-points';
import type { Fee, Share } from './data';
import { planName } from './plan-name';
import { TenantLink } from './TenantLink';

const text = adminText.billing;
const monthsOffered = 36;

function thisMonth(): string {
  return new Date().toISOString().slice(0, 7);
}

/** What the platform earns in a month: its share of overage, and plan fees. */
export default function Billing() {
  const { asked, wrong } = useMonth('period');
  const setFilters = useSetFilters();
  const month = asked ?? thisMonth();
  const months = [...new Set([...lastMonths(monthsOffered), month])].map((value) => ({ value, label: formatMonth(value) }));
  return (
    <>
      <PageHeader
        title={text.title}
        description={text.description(formatMonth(month))}
        actions={<NativeSelect aria-label={text.month} data={months} value={month} onChange={(e) => setFilters({ period: e.currentTarget.value })} />}
      />
      {wrong}
      <Stack gap="xl">
        {month === thisMonth() && <Text size="sm" c="dimmed">{text.running}</Text>}
        <Shares month={month}><Fees month={month} /></Shares>
      </Stack>
    </>
  );
}

/** What follows is shown with the shares, whose height is not known before. */
function Shares({ month, children }: { month: string; children: ReactNode }) {
  const query = useApi(['revenue-share', month], (signal) => api.GET('/v1/billing/revenue-share', { params: { query: { period: month } }, signal }));
  const totals = query.data?.totals ?? [];
  const failed = query.data?.failed ?? [];
  const shares = (
    <Stack gap="sm" component="section" aria-label={text.share}>
      <Title order={2}>{text.share}</Title>
      <DataTable<Share> label={text.share} sorted="-share" list={listOf(query, query.data?.vendors)} columns={month < thisMonth() ? pastShareColumns : shareColumns} id={(s) => `${s.vendor_id} ${s.currency}`} empty={{ title: text.shareEmptyTitle, text: text.shareEmptyText }} />
      {failed.length > 0 && <Text size="sm" c="var(--portal-bad)">{text.shareFailed(failed.join(', '))}</Text>}
      {totals.length > 0 && (
        <Text size="sm" ta="right" className="num" pr="md">
          {text.total}{' '}
          <Text span fw={600}>{totals.map((t) => formatMoney(t.share, t.currency)).join(' + ')}</Text>
        </Text>
      )}
    </Stack>
  );
  return <>{shares}{!query.isPending && children}</>;
}

function Fees({ month }: { month: string }) {
  const list = useList<Fee>(['plan-fees', month], (query, signal) => api.GET('/v1/billing/plans', { params: { query: { ...query, period: month } }, signal }));
  const paid = useMemo(() => list.items.filter((f) => f.total !== 0), [list.items]);
  return (
    <Stack gap="sm" component="section" aria-label={text.fees}>
      <Title order={2}>{text.fees}</Title>
      <Text size="xs" c="dimmed">{text.feesHint}</Text>
      <DataTable<Fee> label={text.fees} name="fees" sorted="-total" list={{ ...list, items: paid }} columns={feeColumns} id={(f) => f.tenant_id} empty={{ title: text.feesEmptyTitle, text: text.feesEmptyText }} />
    </Stack>
  );
}

const shareColumns: readonly Column<Share>[] = [
  { accessor: 'vendor_id', title: text.vendor, render: (s) => <Text span inherit fw={500}>{s.vendor_id}</Text> },
  { accessor: 'overage_revenue', title: text.revenue, number: true, render: (s) => <Money amount={s.overage_revenue} currency={s.currency} /> },
  { accessor: 'basis_points', title: text.rate, number: true, value: (s) => s.basis_points / 100, render: (s) => formatBasisPoints(s.basis_points) },
  { accessor: 'share', title: text.amount, number: true, also: [currencyFact((s) => s.currency)], render: (s) => <Money amount={s.share} currency={s.currency} /> },
];

const pastShareColumns = shareColumns.toSpliced(2, 0, {
  accessor: 'not_invoiced', title: differencesText.notInvoiced, number: true, wide: true, render: (s) => <Money amount={s.not_invoiced ?? 0} currency={s.currency} />,
});

const feeColumns: readonly Column<Fee>[] = [
  { accessor: 'tenant_id', title: text.tenant, render: (f) => <TenantLink id={f.tenant_id} /> },
  {
    accessor: 'lines',
    title: text.lines,
    value: (f) => f.lines.map((l) => planName(l.plan)).join(', '),
    render: (f) => f.lines.map((l) => (
      <Text size="sm" key={`${l.plan} ${l.start}`}>{text.line(planName(l.plan), formatDay(l.start), formatDay(l.end))}</Text>
    )),
  },
  { accessor: 'total', title: text.fee, number: true, also: [currencyFact((f) => f.currency)], render: (f) => <Money amount={f.total} currency={f.currency} /> },
];
