import { Button, Group, Stack, Text, Title } from '@mantine/core';
import { useMemo, useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { useList, useWrite } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { ConfirmByName } from '../../parts/ConfirmByName';
import { DataTable, type Column } from '../../parts/DataTable';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { Count } from '../../parts/numbers';
import { text as shared } from '../../text/common';
import { tenantText as text } from '../../text/tenant';
import type { License } from './data';

type Lease = Schemas['Lease'];

// A lease becomes idle, or is borrowed for longer, without an event.
const leasesMillis = 30_000;

/** The live leases of a license; anybody can ask for one, and those who may end it can. */
export function LeaseTable({ license }: { license: License }) {
  const releases = useMay('release_lease');
  const [asked, setAsked] = useState<Lease>();
  const list = useList<Lease>(['leases', license.license_id], (page, signal) => api.GET('/api/v1/leases', { params: { query: { license_id: license.license_id, ...page } }, signal }), { limit: 10, refetchInterval: leasesMillis });
  const columns = useMemo(() => leaseColumns(releases ? setAsked : undefined), [releases]);
  return (
    <Stack gap="xs" component="section" aria-label={text.license.holders}>
      <Title order={2}>{text.license.holders}</Title>
      <DataTable<Lease> label={text.license.holders} list={list} columns={columns} id={(l) => l.lease_id} empty={{ title: text.license.holdersEmpty, text: text.license.holdersEmptyText }} />
      <Release lease={asked} product={license.product_name || license.product_id} onClose={() => setAsked(undefined)} />
    </Stack>
  );
}

function leaseColumns(release: ((lease: Lease) => void) | undefined): Column<Lease>[] {
  return [
    { accessor: 'user', title: text.license.userAtHost, render: (l) => <Holder lease={l} /> },
    { accessor: 'type', title: text.license.type, wide: true, render: (l) => <><LeaseType lease={l} /><Marks lease={l} /></> },
    { accessor: 'count', title: text.license.count, number: true, wide: true, render: (l) => <Count value={l.count} /> },
    { accessor: 'issued_at', title: text.license.since, number: true, wide: true, render: (l) => <Times lease={l} /> },
    {
      accessor: 'actions',
      title: <span className="visually-hidden">{shared.table.actions}</span>,
      textAlign: 'right',
      width: 116, // one button above the other: the names need the room
      render: (l) => (
        <Group gap={4} justify="flex-end">
          <AskBack lease={l} />
          {release !== undefined && l.borrowed !== true && <Button size="compact-xs" variant="default" aria-label={text.license.releaseOf(l.user)} onClick={() => release(l)}>{text.license.release}</Button>}
        </Group>
      ),
    },
  ];
}

function AskBack({ lease }: { lease: Lease }) {
  const ask = useWrite(() => api.POST('/api/v1/leases/{id}/ask-back', { params: { path: { id: lease.lease_id } } }), { stale: ['alerts'], done: text.license.askedBack(lease.user) });
  return <Button size="compact-xs" variant="default" loading={ask.isPending} disabled={ask.isSuccess} aria-label={text.license.askBackOf(lease.user)} onClick={() => ask.mutate(undefined)}>{ask.isSuccess ? text.license.asked : text.license.askBack}</Button>;
}

function LeaseType({ lease }: { lease: Lease }) {
  if (lease.borrowed === true) return <StatusBadge status="borrowed" mood="quiet" label={text.license.borrowed} />;
  return <StatusBadge status={lease.type} mood={lease.type === 'overage' ? 'warn' : 'quiet'} />;
}

function Marks({ lease: { shared_count: seats = 0, count, idle_since: idle } }: { lease: Lease }) {
  return (
    <>
      {seats > 0 && <Text size="xs" c="dimmed">{seats === count ? text.license.shared : text.license.sharedSome(formatCount(seats))}</Text>}
      {idle ? <Text size="xs" c="var(--portal-warn)" component="div">{text.license.idle} <When at={idle} /></Text> : null}
    </>
  );
}

function Times({ lease }: { lease: Lease }) {
  return (
    <>
      <When at={lease.issued_at} />
      <Text size="xs" c="dimmed" component="div" style={{ whiteSpace: 'nowrap' }}>{lease.borrowed === true ? text.license.due : text.license.expires} <When at={lease.expires_at} /></Text>
    </>
  );
}

const holderWidth = 240;

function Holder({ lease }: { lease: Lease }) {
  return (
    <>
      <Clip size="sm" fw={500} maw={holderWidth}>{lease.user}</Clip>
      {lease.hostname !== '' && <Clip size="xs" c="dimmed" maw={holderWidth}>{lease.hostname}</Clip>}
      {lease.project ? <Clip size="xs" c="dimmed" maw={holderWidth}>{text.license.project(lease.project)}</Clip> : null}
      <Text size="xs" hiddenFrom="sm" component="div" c="dimmed">
        <LeaseType lease={lease} /> · {lease.borrowed === true ? <>{text.license.due} <When at={lease.expires_at} /></> : <When at={lease.issued_at} />}
        <Marks lease={lease} />
      </Text>
    </>
  );
}

/** Asks whether to end a lease. */
export function Release({ lease, product, why, onClose }: { lease: Pick<Lease, 'lease_id' | 'user' | 'hostname'> | undefined; product: string; why?: string; onClose: () => void }) {
  const release = useWrite((id: string) => api.POST('/api/v1/leases/{id}/release', { params: { path: { id } } }), {
    stale: ['leases', 'license', 'licenses', 'alerts'],
    done: text.license.released(lease?.user ?? ''),
    failed: 'self',
    onSuccess: onClose,
  });
  if (lease === undefined) return null;
  const host = lease.hostname === '' ? '' : text.license.onHost(lease.hostname);
  return (
    <ConfirmByName opened onClose={onClose} title={text.license.releaseTitle(lease.user)} action={text.license.release} busy={release.isPending} error={release.error} onConfirm={() => release.mutate(lease.lease_id)}>
      {why !== undefined && `${why} `}{text.license.releaseText(product, host)}
    </ConfirmByName>
  );
}
