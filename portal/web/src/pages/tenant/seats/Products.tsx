import { Anchor, Text } from '@mantine/core';
import { useMemo } from 'react';
import { Link, useNavigate } from 'react-router';

import { Clip } from '../../../parts/Clip';
import { DataTable, type Column } from '../../../parts/DataTable';
import { PageHeader } from '../../../parts/PageHeader';
import { Count } from '../../../parts/numbers';
import { text as shared } from '../../../text/common';
import { freeText as text } from '../../../text/free-seats';
import { weightsText } from '../../../text/weights';
import { useLicenses } from '../data';
import { byPool, freeInPool, poolKey, sumOf, weightsOf } from '../pools';
import { Availability, Watch, freeOf, isComing, useFreeSeats, whyNone, type FreeSeats } from './free';

/** `serves` lists the products that have a weight in the pool. */
type Row = FreeSeats & { serves: string; why: string | undefined; weights: ReturnType<typeof weightsOf> };

const pathOf = (seats: FreeSeats): string => `/seats/${encodeURIComponent(seats.license_id)}`;

const columns: Column<Row>[] = [
  {
    accessor: 'product_name', title: text.product, also: [{ title: text.productId, value: (s) => s.product_id }, { title: weightsText.served, value: (s) => s.serves }],
    render: (s) => (
      <>
        <Anchor component={Link} to={pathOf(s)} size="sm" fw={500} style={{ overflowWrap: 'anywhere' }}>{s.product_name}</Anchor>
        {s.serves !== '' && <Clip size="xs" c="dimmed" maw={360}>{weightsText.serves(s.serves)}</Clip>}
        <Text size="xs" hiddenFrom="sm" component="div"><Availability seats={s} weights={s.weights} /></Text>
        {s.why !== undefined && <Text size="xs" c="dimmed">{s.why}</Text>}
      </>
    ),
  },
  { accessor: 'free', title: text.freeSeats, wide: true, value: (s) => s.free_commit, render: (s) => <Availability seats={s} weights={s.weights} /> },
  {
    accessor: 'in_use', title: text.inUse, number: true, wide: true,
    render: (s) => <><Count value={s.in_use} dimZero />{s.waiting > 0 && <Text size="xs" c="dimmed">{text.waiting(s.waiting)}</Text>}</>,
  },
  { accessor: 'actions', title: <span className="visually-hidden">{shared.table.actions}</span>, textAlign: 'right', render: (s) => <Watch seats={s} weights={s.weights} compact /> },
];

/** Those without a free seat first, then those in use. */
function byNeed(a: FreeSeats, b: FreeSeats): number {
  return Number(freeOf(a) > 0) - Number(freeOf(b) > 0) || Number(a.in_use === 0) - Number(b.in_use === 0) || a.product_name.localeCompare(b.product_name);
}

/** Which products have a free seat. */
export default function Products() {
  const list = useFreeSeats();
  const navigate = useNavigate();
  // Rows of later pages would push the first ones around.
  const coming = isComing(list);
  const licenses = useLicenses().data?.items;
  const items = useMemo(() => {
    const pools = byPool(licenses ?? []);
    const rowOf = ([key, shares]: [string, FreeSeats[]]): Row => {
      const weights = weightsOf(pools.get(key) ?? []);
      const seats = freeInPool(shares);
      const why = whyNone(seats, weights, sumOf(pools.get(key) ?? [], (l) => l.reserved ?? 0));
      return { ...seats, weights, why, serves: weights.map((w) => w.product_id).join(', ') };
    };
    return coming ? [] : [...byPool(list.items)].map(rowOf).toSorted(byNeed);
  }, [coming, list.items, licenses]);
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <DataTable<Row> label={text.products} list={{ ...list, items }} columns={columns} id={poolKey} empty={{ title: text.empty, text: text.emptyText }} onRowClick={(s) => void navigate(pathOf(s))} />
    </>
  );
}
