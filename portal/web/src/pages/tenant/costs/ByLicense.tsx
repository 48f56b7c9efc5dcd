import { Anchor, Skeleton, Stack, Table, Text } from '@mantine/core';
import { useMemo, type ReactNode } from 'react';
import { Link } from 'react-router';

import { listOf } from '../../../api/hooks';
import { formatDay, formatMoney } from '../../../format';
import { currencyFact, DataTable, type Column } from '../../../parts/DataTable';
import { Differences } from '../../../parts/Differences';
import { formatUses, isInUnits, unitNamed } from '../../../parts/metering';
import { Count, Money } from '../../../parts/numbers';
import { month as thisMonth } from '../../../parts/period';
import { Uses } from '../../../parts/Uses';
import { useNow } from '../../../parts/When';
import { apexText } from '../../../text/apex';
import { spendingText } from '../../../text/costs';
import { seatsText } from '../../../text/seats';
import { costsText as text } from '../../../text/tenant';
import { useCosts, useLicenseOf, useLicenses, type Costs, type ProductCost } from '../data';
import { forecast, isMonthly, type Charged } from '../forecast';
import { AddOnById, licensePath } from '../license-columns';
import { useNextUses, type NextUse } from './data';
import { NextPrice, nextUseInWords } from './NextPrice';

interface Row extends ProductCost {
  vendor: string;
  next: NextUse | undefined;
}

/** A month's totals, and what each license costs. `children` follow once those have their height. */
export function ByLicense({ month, children }: { month: string; children: ReactNode }) {
  const costs = useCosts(month);
  const next = useNextUses();
  const running = month === thisMonth();
  const rows = useMemo(
    () => costs.data?.vendors.flatMap((v) => v.products.map((p): Row => ({ ...p, vendor: v.vendor_name || v.vendor_id, next: next.data?.get(p.license_id) }))),
    [costs.data, next.data],
  );
  // The table comes with all its columns, and after the totals that stand above it.
  const ready = !costs.isPending && !(running && next.isPending);
  return (
    <Stack gap="md">
      {(costs.isPending || (rows?.length ?? 0) > 0) && <Totals totals={costs.data?.totals} rows={rows ?? []} month={month} />}
      {ready ? (
        <>
          <DataTable<Row> label={text.title} list={listOf(costs, rows)} columns={running ? runningColumns : columns} sorted="-total" exported={false} id={(r) => `${r.license_id} ${r.currency}`} empty={{ title: text.emptyTitle, text: text.emptyText }} />
          <PlanFee fee={costs.data?.plan} />
          {children}
        </>
      ) : <Skeleton key={String(costs.isPending)} h={260} />}
    </Stack>
  );
}

/** What the platform charges, beside the vendors. */
function PlanFee({ fee }: { fee: Costs['plan'] }) {
  if (fee === undefined || fee.total === 0) return null;
  const names = [...new Set(fee.lines.map((l) => apexText.plans.names[l.plan] ?? l.plan))];
  return <Text size="sm">{spendingText.planFee(names.join(', '), formatMoney(fee.total, fee.currency))}</Text>;
}

function Forecast({ rows, currency, month }: { rows: readonly Row[]; currency: string; month: string }) {
  const licenses = useLicenses();
  const licenseOf = useLicenseOf();
  const now = useNow();
  // Without the licenses' metering it would be wrong.
  if (licenses.isPending) return waiting;
  const charged = rows.filter((r) => r.currency === currency).map((r): Charged => {
    const { metering, pricing } = licenseOf(r.license_id) ?? {};
    return { commit_fee: r.commit_fee, overage_checkouts: r.overage_checkouts, overage_cost: r.overage_cost, metering, pricing };
  });
  return <Money amount={(licenses.data && forecast(charged, currency, month, now)) ?? null} currency={currency} />;
}

const waiting = <Skeleton h={14} w={72} ml="auto" />;

/** A row for each currency. On a phone the total and its forecast remain. */
function Totals({ totals, rows, month }: { totals: Costs['totals'] | undefined; rows: readonly Row[]; month: string }) {
  const running = month === thisMonth();
  const firstDay = new Date(useNow()).getUTCDate() === 1;
  const monthly = rows.some((r) => isMonthly(unitNamed(r.overage_unit)));
  return (
    <Stack className="card" component="section" aria-label={spendingText.totals} px="md" py="xs" gap={4}>
      <Table layout="fixed" verticalSpacing={6} ta="right" borderColor="var(--mantine-color-default-border)">
        <Table.Thead>
          <Table.Tr>
            <Table.Th w={72}>{spendingText.currency}</Table.Th>
            <Table.Th ta="right" visibleFrom="xs">{text.commit}</Table.Th>
            <Table.Th ta="right" visibleFrom="xs">{text.overage}</Table.Th>
            <Table.Th ta="right">{text.total}</Table.Th>
            {running && <Table.Th ta="right">{text.forecast}</Table.Th>}
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody fz={{ base: 'sm', sm: 'lg' }}>
          {totals === undefined && <Table.Tr h={40}><Table.Td><Skeleton h={14} w={40} /></Table.Td></Table.Tr>}
          {totals?.map(({ currency, commit_fee: commit, overage_cost: overage, total }) => (
            <Table.Tr key={currency} h={40}>
              <Table.Th scope="row" fz="sm" fw={500}>{currency}</Table.Th>
              <Table.Td visibleFrom="xs"><Money amount={commit} currency={currency} /></Table.Td>
              <Table.Td visibleFrom="xs"><Money amount={overage} currency={currency} /></Table.Td>
              <Table.Td fw={600}><Money amount={total} currency={currency} /></Table.Td>
              {running && <Table.Td><Forecast rows={rows} currency={currency} month={month} /></Table.Td>}
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
      {month < thisMonth() && <Differences totals={totals ?? []} />}
      {running && <Text size="xs" c="dimmed">{firstDay ? text.forecastLater : text.forecastHint} {monthly && text.forecastMonthly}</Text>}
    </Stack>
  );
}

const columns: Column<Row>[] = [
  { accessor: 'product_name', title: text.product, value: (r) => r.product_name || r.product_id, also: [{ title: text.vendor, value: (r) => r.vendor }], render: (r) => <Product row={r} /> },
  { accessor: 'commit_qty', title: text.commitSeats, number: true, wide: true, render: (r) => <Count value={r.commit_qty} dimZero /> },
  { accessor: 'commit_fee', title: text.commitFee, number: true, wide: true, render: (r) => <Money amount={r.commit_fee} currency={r.currency} /> },
  { accessor: 'overage_checkouts', title: seatsText.usage, number: true, wide: true, render: (r) => <Uses value={r.overage_checkouts} unit={unitNamed(r.overage_unit)} inUnits={isInUnits(r.overage_unit)} /> },
  { accessor: 'overage_cost', title: text.overageCost, number: true, wide: true, render: (r) => <Money amount={r.overage_cost} currency={r.currency} /> },
  { accessor: 'total', title: text.total, number: true, also: [currencyFact((r) => r.currency)], render: (r) => <Text span inherit fw={600}><Money amount={r.total} currency={r.currency} /></Text> },
];

const runningColumns: Column<Row>[] = [
  ...columns,
  {
    accessor: 'next', title: spendingText.next.title, number: true, wide: true, render: (r) => r.next && <NextPrice next={r.next} inUnits={isInUnits(r.overage_unit)} />,
    value: ({ next }) => (next === undefined || next.outcome === 'refused' ? null : next.outcome === 'charged' ? next.overage_per_use : 0),
  },
];

function Product({ row }: { row: Row }) {
  return (
    <>
      <Anchor component={Link} to={licensePath(row.license_id)} size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>{row.product_name || row.product_id}</Anchor>
      <Text size="xs" c="dimmed" lineClamp={1} style={{ overflowWrap: 'anywhere' }}>{row.vendor}</Text>
      <AddOnById id={row.license_id} />
      {row.suspended_on !== undefined && <Text size="xs" c="var(--portal-warn)">{text.suspended(formatDay(row.suspended_on))}</Text>}
      <Text size="xs" c="dimmed" hiddenFrom="sm" className="num">
        {formatMoney(row.commit_fee, row.currency)} + {formatMoney(row.overage_cost, row.currency)} ({formatUses(row.overage_checkouts, unitNamed(row.overage_unit), isInUnits(row.overage_unit))})
        {row.next !== undefined && <><br />{spendingText.next.title}: {nextUseInWords(row.next).value}</>}
      </Text>
    </>
  );
}
