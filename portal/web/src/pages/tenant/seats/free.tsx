import { Button } from '@mantine/core';
import { IconBell, IconBellOff } from '@tabler/icons-react';

import { api, type Schemas } from '../../../api/client';
import { useList, useWrite, type List } from '../../../api/hooks';
import { StatusBadge } from '../../../parts/StatusBadge';
import { freeText as text } from '../../../text/free-seats';

export type FreeSeats = Schemas['FreeSeats'];

/** Seats linger, and leases become idle, without an event. */
export const seatsMillis = 30_000;

/** The licenses in force, or one of them. Its key has it read anew whenever leases change. */
export function useFreeSeats(license?: string): List<FreeSeats> {
  return useList<FreeSeats>(['leases', 'free', license ?? ''], (page, signal) => api.GET('/api/v1/free-seats', { params: { query: { license_id: license, ...page } }, signal }), { refetchInterval: seatsMillis });
}

export function freeOf(seats: FreeSeats): number {
  return seats.free_commit + seats.free_overage;
}

export function Availability({ seats }: { seats: FreeSeats }) {
  if (seats.free_commit > 0) return <StatusBadge status="free" mood="good" label={text.free(seats.free_commit)} />;
  if (seats.free_overage > 0) return <StatusBadge status="overage" mood="warn" label={text.overageOnly(seats.free_overage)} />;
  return <StatusBadge status="full" mood="bad" label={text.full} />;
}

/** Orders or cancels the mail about a free seat; nothing while there is one. */
export function Watch({ seats, compact = false }: { seats: FreeSeats; compact?: boolean }) {
  const { license_id: id, product_name: product } = seats;
  const watching = seats.watched_until !== null;
  const change = useWrite((on: boolean) => (on ? api.PUT : api.DELETE)('/api/v1/licenses/{id}/watch', { params: { path: { id } } }), {
    stale: ['leases'],
    done: (now, on) => (on ? (now.watched_until === null ? text.freeNow : text.watching)(product) : text.unwatched),
  });
  if (!watching && freeOf(seats) > 0) return null;
  const order = compact ? text.watchShort : text.watch;
  const label = watching ? text.unwatch : order;
  const Icon = watching ? IconBellOff : IconBell;
  return (
    <Button size={compact ? 'xs' : 'sm'} variant={watching || compact ? 'default' : 'filled'} leftSection={compact ? undefined : <Icon size={14} aria-hidden />} aria-label={text.of(label, product)} loading={change.isPending} onClick={() => change.mutate(!watching)}>
      {label}
    </Button>
  );
}
