import { Box, Text } from '@mantine/core';
import { useQuery } from '@tanstack/react-query';
import { useMemo, useState } from 'react';

import { api } from '../../api/client';
import { retryWhereItHelps } from '../../api/hooks';
import { useMay } from '../../api/session';
import { walk } from '../../api/walk';
import { formatDay, formatMoney } from '../../format';
import { AddOn } from '../../parts/AddOn';
import { currencyFact, DataTable, type BulkAction, type Column } from '../../parts/DataTable';
import { InboxAction } from '../../parts/Inbox';
import { PageHeader } from '../../parts/PageHeader';
import { addDays, today } from '../../parts/period';
import { renewalInWords } from '../../parts/renewal';
import { StatusBadge } from '../../parts/StatusBadge';
import { useFilters, type Filter } from '../../parts/UrlFilters';
import { salesText } from '../../text/sales';
import { salesNav } from '../../text/sales-nav';
import { useLicenses, type License } from './data';
import { licensePath } from './license-columns';
import { renewalsOf, type Renewal, type Sequel } from './renewals';
import { actionColumn, AmendDialog } from './row-actions';
import { isComing, joined, useRevenue } from './sales';
import { NameLink, TwoLines } from './TwoLines';
import { askUsage } from './usage';

const text = salesText.renewals;

interface Row extends Renewal {
  /** Undefined for a license that its customer does not have yet. */
  peak: number | undefined;
  revenue: number | undefined;
}

const filters: readonly Filter[] = [
  { name: 'within', label: text.within, kind: 'select', options: [30, 90, 180].map((days) => ({ value: String(days), label: text.days(days) })) },
  { name: 'renewal', label: text.sequel, kind: 'select', options: Object.entries(text.states).map(([value, label]) => ({ value, label })) },
];

const renewAutomatically: BulkAction<Row> = {
  label: text.automatic, question: text.automaticQuestion, text: text.automaticText, done: text.automaticDone, stale: ['licenses', 'today'],
  applies: (r) => r.couldRenew,
  run: (r) => api.PATCH('/api/v1/licenses/{id}', { params: { path: { id: r.license.license_id } }, body: { contract: { auto_renew: true } } }),
};

/** What ends when, what it is worth, and what follows. */
export default function RenewalsPage() {
  const manages = useMay('manage_licenses');
  const list = useLicenses({});
  const { data: peaks, isLoading: peaksComing } = usePeaks();
  const { data: report, isLoading: reportComing } = useRevenue();
  const { within, renewal } = useFilters(['within', 'renewal']);
  const [amended, setAmended] = useState<License>();
  const rows = useMemo(() => {
    const revenue = new Map(report?.currencies.flatMap((c) => c.customers.flatMap((customer) => customer.licenses.map((l) => [l.license_id, l.total] as const))));
    return renewalsOf(list.items, today())
      .filter((r) => (renewal === undefined || r.sequel === renewal) && (within === undefined || (r.days >= 0 && r.days <= Number(within))))
      .map((r): Row => Object.assign(r, { peak: peaks?.get(r.license.license_id), revenue: revenue.get(r.license.license_id) }));
  }, [list.items, peaks, report, renewal, within]);
  const columns = useMemo(() => (manages ? [...facts, actions(setAmended)] : facts), [manages]);
  return (
    <>
      <PageHeader title={salesNav.renewals} description={text.description} />
      <DataTable<Row>
        label={salesNav.renewals}
        list={joined(list, rows, isComing(list) || peaksComing || reportComing)}
        columns={columns}
        id={(r) => r.license.license_id}
        nameOf={({ license: l }) => `${l.product.name}, ${l.customer.name} (${l.license_id})`}
        filters={filters}
        actions={manages ? [renewAutomatically] : []}
        empty={{ title: text.emptyTitle, text: text.emptyText }}
      />
      <AmendDialog license={amended} onClose={() => setAmended(undefined)} />
    </>
  );
}

const peakDays = 90;
const mostLicenses = 20_000;

function usePeaks() {
  return useQuery({
    queryKey: ['usage', 'peaks'],
    queryFn: async ({ signal }) => {
      const range = { start_date: addDays(today(), 1 - peakDays), end_date: today(), resolution: 'day', limit: 100 } as const;
      const { items } = await walk((cursor) => askUsage({ ...range, cursor }, signal), { enough: mostLicenses, mostPages: mostLicenses / range.limit });
      return new Map(items.map((u) => [u.license_id, u.totals.peak_in_use]));
    },
    retry: retryWhereItHelps,
    staleTime: 300_000,
  });
}

const moods = { ends: 'warn', ended: 'bad', renews: 'quiet', renewed: 'good', gap: 'warn' } as const satisfies Record<Sequel, string>;

function Sequel({ sequel }: { sequel: Sequel }) {
  return <StatusBadge status={sequel} mood={moods[sequel]} label={text.states[sequel]} />;
}

/** What the badge leaves open: when the next license begins, or what stands in the way of a renewal. */
function noteOf({ license: { contract: { renewal } }, next, sequel }: Renewal): string | undefined {
  if (sequel === 'renewed') return undefined;
  if (next !== undefined) return text.nextFrom(formatDay(next.contract.start_date ?? ''));
  return (renewal?.reason ?? 'off') === 'off' && renewal?.license_id === undefined ? undefined : renewalInWords(renewal);
}

const facts: readonly Column<Row>[] = [
  {
    accessor: 'customer', title: salesText.customer, value: (r) => r.license.customer.name,
    also: [{ title: salesText.product, value: (r) => r.license.product.name }, { title: salesText.license, value: (r) => r.license.license_id }],
    render: ({ license: l, days, sequel }) => (
      <>
        <NameLink to={licensePath(l.license_id)} below={l.product.name}>{l.customer.name}</NameLink>
        <AddOn of={l} />
        <Box hiddenFrom="sm" fz="xs"><Sequel sequel={sequel} /> · {text.left(days)}</Box>
      </>
    ),
  },
  { accessor: 'end', title: text.ends, date: true, wide: true, render: (r) => <TwoLines below={text.left(r.days)}>{formatDay(r.end)}</TwoLines> },
  { accessor: 'sequel', title: text.sequel, wide: true, value: (r) => text.states[r.sequel], render: (r) => <><Sequel sequel={r.sequel} /><Text size="xs" c="dimmed" maw={220}>{noteOf(r)}</Text></> },
  {
    accessor: 'fee', title: salesText.perMonth, number: true, wide: true, value: (r) => r.license.entitlement.pricing.commit_fee_monthly,
    also: [{ title: salesText.twelveMonths, value: (r) => r.revenue }, currencyFact((r) => r.license.entitlement.pricing.currency)],
    render: ({ license: { entitlement: { pricing } }, revenue }) => (
      <TwoLines below={revenue !== undefined && text.inTwelve(formatMoney(revenue, pricing.currency))}>{formatMoney(pricing.commit_fee_monthly, pricing.currency)}</TwoLines>
    ),
  },
  {
    accessor: 'peak', title: text.peak, number: true, wide: true,
    render: ({ license: { entitlement: e }, peak }) => <TwoLines below={text.committed(e.commit_qty)}>{peak === undefined ? '–' : text.peakOf(peak, e.total_licenses)}</TwoLines>,
  },
];

function actions(onAmend: (license: License) => void): Column<Row> {
  return actionColumn(({ license, next, sequel, days }) => (
    <>
      {next !== undefined && <InboxAction to={licensePath(next.license_id)}>{text.next}</InboxAction>}
      {next === undefined && <InboxAction to={`/licenses/new?renew=${encodeURIComponent(license.license_id)}`}>{text.renew}</InboxAction>}
      {sequel !== 'renewed' && days >= 0 && <Box visibleFrom="sm"><InboxAction onClick={() => onAmend(license)}>{salesText.amend}</InboxAction></Box>}
    </>
  ));
}
