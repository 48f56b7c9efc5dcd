import { Anchor, Text } from '@mantine/core';
import { Link } from 'react-router';

import { formatCount, formatDay, formatMoney } from '../../../format';
import { Clip } from '../../../parts/Clip';
import { currencyFact, type Column } from '../../../parts/DataTable';
import { StatusBadge } from '../../../parts/StatusBadge';
import { importText as text } from '../../../text/import';
import { salesText } from '../../../text/sales';
import { weightsText } from '../../../text/weights';
import { licensePath } from '../license-columns';
import { TwoLines } from '../TwoLines';
import type { Outcome, State } from './outcomes';
import type { Row } from './rows';

export type Shown = Row & { outcome: Outcome };

const moods = { checking: 'quiet', ready: 'quiet', made: 'good', exists: 'good', wrong: 'bad' } as const satisfies Record<State, string>;

/** Each row as it was understood. */
export const columns: readonly Column<Shown>[] = [
  { accessor: 'line', title: text.line, width: 64, render: (r) => <span className="num">{r.line}</span> },
  {
    accessor: 'customer', title: text.columns.name, value: (r) => r.cells.name,
    also: [{ title: text.columns.crm, value: (r) => r.cells.crm }, { title: text.columns.productId, value: (r) => r.cells.productId }],
    render: ({ cells, request: r }) => (
      <>
        <Clip maw={220}>{cells.name}</Clip>
        <Clip maw={220} size="xs" c="dimmed">{r?.product.name ?? cells.productId}</Clip>
        {r?.entitlement.weights && <Clip maw={220} size="xs" c="dimmed">{r.entitlement.weights.map((w) => `${w.product_id}: ${weightsText.units(w.units ?? 1)}`).join(' · ')}</Clip>}
        {r?.entitlement.attributes && <Clip maw={220} size="xs" c="dimmed">{Object.entries(r.entitlement.attributes).map((pair) => pair.join(': ')).join(' · ')}</Clip>}
      </>
    ),
  },
  {
    accessor: 'seats', title: text.seats, number: true, wide: true, value: (r) => r.request?.entitlement.commit_qty,
    render: ({ request: r }) => r && <TwoLines below={r.entitlement.max_overage > 0 && text.upTo(r.entitlement.max_overage)}>{formatCount(r.entitlement.commit_qty)}</TwoLines>,
  },
  {
    accessor: 'fee', title: salesText.perMonth, number: true, wide: true, value: (r) => r.request?.entitlement.pricing.commit_fee_monthly,
    also: [currencyFact((r) => r.request?.entitlement.pricing.currency)],
    render: ({ request: r }) => {
      if (r === undefined) return null;
      const { commit_fee_monthly: fee, overage_per_use: use, currency } = r.entitlement.pricing;
      return <TwoLines below={r.entitlement.max_overage > 0 && text.perUse(formatMoney(use, currency))}>{formatMoney(fee, currency)}</TwoLines>;
    },
  },
  {
    accessor: 'term', title: text.term, wide: true, date: true, value: (r) => r.request?.contract.start_date,
    render: ({ request: r }) => r && (
      <>
        <TwoLines below={`– ${r.contract.end_date === null ? text.noEnd : formatDay(r.contract.end_date)}`}>{formatDay(r.contract.start_date)}</TwoLines>
        {r.contract.billed_until && <Text size="xs" c="dimmed">{text.billed(formatDay(r.contract.billed_until))}</Text>}
      </>
    ),
  },
  {
    accessor: 'state', title: text.status, width: '32%', value: (r) => text.states[r.outcome.state],
    also: [{ title: text.states.wrong, value: (r) => r.outcome.errors?.join(' ') }, { title: salesText.license, value: (r) => r.outcome.licenseId }],
    render: ({ outcome: { state, licenseId, errors = [] } }) => (
      <>
        <StatusBadge status={state} mood={moods[state]} label={text.states[state]} />
        {licenseId !== undefined && <Anchor component={Link} to={licensePath(licenseId)} target="_blank" size="xs" display="block" style={{ overflowWrap: 'anywhere' }}>{licenseId}</Anchor>}
        {errors.map((error) => <Text key={error} size="xs" lineClamp={4} style={{ overflowWrap: 'anywhere' }}>{error}</Text>)}
      </>
    ),
  },
];
