// The licenses of a vendor's product are one pool of seats. The API lists them one by one.

import type { Schemas } from '../../api/client';
import { today } from '../../parts/period';
import type { License } from './data';

type FreeSeats = Schemas['FreeSeats'];

export function sumOf<T>(all: readonly T[], of: (one: T) => number): number {
  return all.reduce((sum, one) => sum + of(one), 0);
}

export function poolKey(l: Pick<License, 'vendor_id' | 'product_id'>): string {
  return `${l.vendor_id} ${l.product_id}`;
}

export function byPool<T extends Pick<License, 'vendor_id' | 'product_id'>>(all: readonly T[]): Map<string, T[]> {
  const pools = new Map<string, T[]>();
  for (const one of all) pools.set(poolKey(one), [...(pools.get(poolKey(one)) ?? []), one]);
  return pools;
}

export function inForce(l: License): boolean {
  return l.status === 'provisioned' && (l.start_date ?? '') <= today();
}

/** Whether a license adds seats to its pool, or still has some in use. */
export function counts(l: License): boolean {
  return inForce(l) || l.in_use > 0;
}

/** Until when a lease goes on although its license has ended; undefined if it hasn't. A borrowed one needs no grace. */
export function graceOf({ license_ends_at: ends, grace_ends_at: grace, borrowed }: Schemas['Lease']): string | undefined {
  return ends !== undefined && Date.parse(ends) <= Date.now() && borrowed !== true ? grace : undefined;
}

/**
 * A pool's free seats, from those of its licenses in force, of which there is at least one. A license shows what it could
 * grant alone, so their sum is too high where the pool has reservations, or leases of a license that has ended.
 */
export function freeInPool(rows: readonly FreeSeats[], licenses: readonly License[]): FreeSeats {
  const first = rows.find((r) => r.watched_until !== null) ?? (rows[0] as FreeSeats);
  const force = licenses.filter((l) => rows.some((r) => r.license_id === l.license_id));
  const ended = licenses.filter((l) => !force.includes(l));
  const free = (of: (r: FreeSeats) => number, most: number): number =>
    rows.length === 1 || force.length < rows.length ? sumOf(rows, of) : Math.min(sumOf(rows, of), Math.max(0, most));
  const unkept = sumOf(force, (l) => l.commit_qty) - sumOf(licenses, (l) => l.commit_in_use + (l.held ?? 0) + (l.reserved ?? 0));
  const available = sumOf(force, (l) => l.available);
  const commit = free((r) => r.free_commit, Math.max(Math.min(unkept, available), ...rows.map((r) => r.free_commit)));
  return {
    ...first,
    in_use: sumOf(rows, (r) => r.in_use) + sumOf(ended, (l) => l.in_use),
    waiting: sumOf(rows, (r) => r.waiting),
    free_commit: commit,
    free_overage: free((r) => r.free_overage, available - commit),
  };
}
