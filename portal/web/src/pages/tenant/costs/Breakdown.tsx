import { Box, Button, NativeSelect, SegmentedControl, Text, useMatches } from '@mantine/core';
import { useMemo, useState, type ReactNode } from 'react';

import type { Schemas } from '../../../api/client';
import { listOf } from '../../../api/hooks';
import { formatMoney, formatPercent } from '../../../format';
import { Clip } from '../../../parts/Clip';
import { currencyFact, DataTable, type Column } from '../../../parts/DataTable';
import { Money } from '../../../parts/numbers';
import { month as thisMonth } from '../../../parts/period';
import { useFilters, useSetFilters } from '../../../parts/UrlFilters';
import { spendingText as text } from '../../../text/costs';
import { costsText } from '../../../text/tenant';
import { BudgetForm, type Subject } from './BudgetForm';
import { axes, breakdownAxes, useBreakdown, useBudgets, type BreakdownAxis, type Budget } from './data';
import { BudgetMeter, Meter } from './Meter';
import { Section } from './Section';

type Row = Schemas['CostBreakdownRow'] & { label: string; why: string; share: number | null; budget: Budget | undefined };

function wordsOf({ kind, id, name }: Schemas['CostBreakdownRow'], by: BreakdownAxis): { label: string; why: string } {
  const words = text.breakdown;
  if (kind === 'named') return { label: name, why: by === 'key' ? id : '' };
  if (kind === 'unassigned') return { label: words.unassigned[by], why: words.unassignedWhy[by] };
  return kind === 'shared' ? { label: words.shared, why: words.sharedWhy } : { label: words.others, why: '' };
}

/** Who has caused a month's overage. */
export function Breakdown({ month }: { month: string }) {
  const asked = useFilters(['by']).by;
  const by = breakdownAxes.find((axis) => axis === asked) ?? 'person';
  const set = useSetFilters();
  const breakdown = useBreakdown(by, month);
  const budgets = useBudgets();
  const [subject, setSubject] = useState<Subject>();
  const phone = useMatches({ base: true, sm: false }, { getInitialValueInEffect: false });
  const running = month === thisMonth();
  const pending = breakdown.isPending || budgets.isPending;
  const rows = useMemo(() => {
    const totals = new Map(breakdown.data?.totals.map((t) => [t.currency, t.overage_cost]));
    const budgetOf = new Map(budgets.data?.items.filter((b) => b.by === by).map((b) => [`${b.currency} ${b.id}`, b]));
    return breakdown.data?.items.map((item): Row => {
      const total = totals.get(item.currency) ?? 0;
      return Object.assign(wordsOf(item, by), item, { share: total > 0 ? item.overage_cost / total : null, budget: budgetOf.get(`${item.currency} ${item.id}`) });
    });
  }, [breakdown.data, budgets.data, by]);
  const columns = useMemo(() => columnsOf(by, phone, running ? setSubject : undefined), [by, phone, running]);
  const totals = breakdown.data?.totals ?? [];
  const choice = { size: 'xs', className: 'no-print', 'aria-label': text.by, value: by, data: breakdownAxes.map((axis) => ({ value: axis, label: text.axes[axis] })) };
  const choose = (to: string): void => set({ by: to === 'person' ? null : to, 'breakdown.q': null });
  return (
    <Section id="breakdown" title={text.breakdown.title} aside={phone ? <NativeSelect {...choice} onChange={(e) => choose(e.currentTarget.value)} /> : <SegmentedControl {...choice} onChange={choose} />}>
      <DataTable<Row>
        name="breakdown"
        pageSize={10}
        label={text.breakdown.title}
        list={{ ...listOf(breakdown, pending ? undefined : rows), pending }}
        columns={columns}
        id={(r) => `${r.kind} ${r.currency} ${r.id}`}
        empty={{ title: text.breakdown.emptyTitle, text: text.breakdown.emptyText }}
      />
      {!pending && totals.length > 0 && <Text size="sm" c="dimmed" className="num">{text.breakdown.sum(totals.map((t) => formatMoney(t.overage_cost, t.currency)).join(' · '))}</Text>}
      {subject !== undefined && <BudgetForm subject={subject} onClose={() => setSubject(undefined)} />}
    </Section>
  );
}

/** Budgets are of the running month: without `onBudget` they are left out. */
function columnsOf(by: BreakdownAxis, phone: boolean, onBudget: ((subject: Subject) => void) | undefined): Column<Row>[] {
  const budgeted = axes.find((axis) => axis === by);
  const budgetCell = ({ kind, id, name, currency, budget }: Row): ReactNode => {
    if (onBudget === undefined || budgeted === undefined) return null;
    if (budget !== undefined) return <BudgetMeter budget={budget} />;
    return kind === 'named' && <Button size="compact-xs" variant="default" aria-label={text.budget.setFor(name)} onClick={() => onBudget({ by: budgeted, id, name, currency })}>{text.budget.set}</Button>;
  };
  const columns: Column<Row>[] = [
    {
      accessor: 'label', title: text.axes[by],
      render: (r) => (
        <>
          <Clip size="sm" fw={r.kind === 'named' ? 500 : undefined} fs={r.kind === 'named' ? undefined : 'italic'}>{r.label}</Clip>
          {r.why !== '' && <Text size="xs" c="dimmed" style={{ overflowWrap: 'anywhere' }}>{r.why}</Text>}
          {phone && <Box mt={4}>{budgetCell(r)}</Box>}
        </>
      ),
    },
    { accessor: 'overage_cost', title: costsText.overageCost, number: true, also: [currencyFact((r) => r.currency)], render: (r) => <Money amount={r.overage_cost} currency={r.currency} /> },
    {
      accessor: 'share', title: text.breakdown.share, wide: true, width: '22%', value: (r) => (r.share === null ? null : Math.round(r.share * 1000) / 10),
      render: (r) => r.share !== null && <Meter part={r.share} color="var(--portal-overage)">{formatPercent(r.share)}</Meter>,
    },
  ];
  if (onBudget === undefined || budgeted === undefined) return columns;
  return [...columns, { accessor: 'budget', title: text.budget.one, wide: true, width: '22%', value: (r) => r.budget?.amount, render: budgetCell }];
}
