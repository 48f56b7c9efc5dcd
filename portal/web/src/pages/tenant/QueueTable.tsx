import { Stack, Text, Title } from '@mantine/core';
import { useMemo } from 'react';

import { listOf } from '../../api/hooks';
import { formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { formatRoughly } from '../../parts/duration';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { Count } from '../../parts/numbers';
import { freeText } from '../../text/free-seats';
import { tenantText } from '../../text/tenant';
import { queueText as text } from '../../text/tenant-seats';
import type { License } from './data';
import { useQueue, type Ticket } from './queue';

/** Who waits for a license's seats, in their order; nothing while nobody does. */
export function QueueTable({ license }: { license: License }) {
  // A ticket that has an offer no longer counts as waiting: its seats are held.
  return (license.waiting ?? 0) + (license.held ?? 0) > 0 ? <Queue license={license} /> : null;
}

function Queue({ license }: { license: License }) {
  const id = license.license_id;
  const queue = useQueue(id);
  const tickets = queue.data?.items ?? [];
  const list = listOf(queue, tickets);
  const columns = useMemo(() => ticketColumns(id), [id]);
  if (tickets.length === 0 && queue.error === null) return null;
  return (
    <Stack gap="xs" component="section" aria-label={text.title}>
      <Title order={2}>{text.title}</Title>
      <DataTable<Ticket> name="queue" pageSize={10} label={text.title} list={list} columns={columns} id={(t) => t.ticket_id} empty={{ title: text.emptyTitle, text: text.emptyText }} />
      {queue.data?.more === true && <Text size="sm" c="dimmed">{text.more(formatCount(tickets.length))}</Text>}
    </Stack>
  );
}

function ticketColumns(license: string): Column<Ticket>[] {
  return [
    { accessor: 'place', title: text.place, render: (t) => <Place ticket={t} license={license} /> },
    { accessor: 'user', title: tenantText.license.userAtHost, also: [{ title: freeText.host, value: (t) => t.hostname }], render: (t) => <Waiter ticket={t} /> },
    { accessor: 'count', title: tenantText.license.count, number: true, wide: true, render: (t) => <Count value={t.count} /> },
    { accessor: 'queued_at', title: text.since, date: true, number: true, wide: true, render: (t) => <Times ticket={t} /> },
  ];
}

function Place({ ticket, license }: { ticket: Ticket; license: string }) {
  const priority = ticket.priority ?? 0;
  return (
    <>
      {ticket.status === 'offered' ? <StatusBadge status="offered" mood="good" label={text.offered} /> : <Text span inherit fw={600}><Count value={ticket.place} /></Text>}
      {/* With fallbacks a ticket has the best of its places. */}
      {ticket.license_id !== license && <Text size="xs" c="dimmed">{text.elsewhere(ticket.product_id)}</Text>}
      {priority !== 0 && <Text size="xs" c="dimmed" style={{ whiteSpace: 'nowrap' }}>{text.priority(formatCount(priority))}</Text>}
    </>
  );
}

const waiterWidth = 240;

function Waiter({ ticket }: { ticket: Ticket }) {
  return (
    <>
      <Clip size="sm" fw={500} maw={waiterWidth}>{ticket.user}</Clip>
      {ticket.hostname ? <Clip size="xs" c="dimmed" maw={waiterWidth}>{ticket.hostname}</Clip> : null}
      {ticket.project ? <Clip size="xs" c="dimmed" maw={waiterWidth}>{tenantText.license.project(ticket.project)}</Clip> : null}
      <Text size="xs" hiddenFrom="sm" component="div" c="dimmed">{text.seats(formatCount(ticket.count))} · <When at={ticket.queued_at} /></Text>
    </>
  );
}

function Times({ ticket }: { ticket: Ticket }) {
  const estimate = ticket.estimated_wait_seconds;
  const ahead = ticket.status === 'offered' ? text.offeredHint : estimate === null ? undefined : text.estimate(formatRoughly(estimate));
  return (
    <>
      <When at={ticket.queued_at} />
      {ahead !== undefined && <Text size="xs" c="dimmed" style={{ whiteSpace: 'nowrap' }}>{ahead}</Text>}
    </>
  );
}
