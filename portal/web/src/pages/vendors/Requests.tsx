import { Anchor, Button, Text } from '@mantine/core';
import { Link } from 'react-router';

import { listOf } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { useFilters, useSetFilters } from '../../parts/UrlFilters';
import { When } from '../../parts/When';
import { text as shared } from '../../text/common';
import { requestsText as text } from '../../text/seat-requests';
import { AnswerRequest, customerOf, useRequests, type SeatRequest } from './AnswerRequest';

const moods = { open: 'warn', granted: 'good', declined: 'quiet', withdrawn: 'quiet', closed: 'quiet' } as const;

const seatsOf = (r: SeatRequest): string => `${formatCount(r.commit_qty_before)} → ${formatCount(r.commit_qty)}`;

const columns: Column<SeatRequest>[] = [
  {
    accessor: 'customer', title: text.customer, value: customerOf,
    also: [{ title: text.product, value: (r) => r.product_name }, { title: text.license, value: (r) => r.license_id }],
    render: (r) => (
      <>
        <Text size="sm" fw={500} lineClamp={2}>{customerOf(r)}</Text>
        <Anchor component={Link} to={`/licenses/${encodeURIComponent(r.license_id)}`} size="xs">{r.product_name}</Anchor>
        <Text size="xs" hiddenFrom="sm" component="div" className="num">{seatsOf(r)}<br /><Status request={r} /></Text>
      </>
    ),
  },
  { accessor: 'commit_qty', title: text.seats, number: true, wide: true, also: [{ title: text.before, value: (r) => r.commit_qty_before }], render: seatsOf },
  {
    accessor: 'note', title: text.note, wide: true, also: [{ title: text.askedBy, value: (r) => r.asked_by }],
    render: (r) => <><Clip maw={320}>{r.note}</Clip><Clip size="xs" c="dimmed" maw={320}>{r.asked_by}</Clip></>,
  },
  { accessor: 'asked_at', title: text.asked, date: true, wide: true, render: (r) => <When at={r.asked_at} /> },
  { accessor: 'status', title: text.status, wide: true, value: (r) => text.statuses[r.status], render: (r) => <Status request={r} /> },
  { accessor: 'actions', title: <span className="visually-hidden">{shared.table.actions}</span>, textAlign: 'right', render: (r) => <Answer request={r} /> },
];

function Status({ request: { status, granted_commit_qty: granted, commit_qty: wanted } }: { request: SeatRequest }) {
  return <StatusBadge status={status} mood={moods[status]} label={granted !== null && granted !== wanted ? text.grantedInstead(granted) : text.statuses[status]} />;
}

function Answer({ request }: { request: SeatRequest }) {
  const set = useSetFilters();
  return useMay('manage_licenses') && request.status === 'open' && (
    <Button size="compact-xs" variant="default" aria-label={text.answerOf(customerOf(request), request.product_name)} onClick={() => set({ license: request.license_id })}>{text.answer}</Button>
  );
}

/** The latest request about each license; `?license=` answers one. */
export default function Requests() {
  const query = useRequests();
  const { license } = useFilters(['license']);
  const set = useSetFilters();
  const manages = useMay('manage_licenses');
  const chosen = query.data?.items.find((r) => r.license_id === license);
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <DataTable<SeatRequest> label={text.title} list={listOf(query, query.data?.items)} columns={columns} id={(r) => r.request_id} empty={{ title: text.empty, text: text.emptyText }} />
      {manages && chosen !== undefined && <AnswerRequest request={chosen} onClose={() => set({ license: null })} />}
    </>
  );
}
