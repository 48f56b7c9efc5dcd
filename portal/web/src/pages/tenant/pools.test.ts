import { expect, test } from 'vitest';

import type { Schemas } from '../../api/client';
import type { License } from './data';
import { byPool, freeInPool, graceOf } from './pools';

function row(id: string, more: Partial<Schemas['FreeSeats']>): Schemas['FreeSeats'] {
  return { license_id: id, vendor_id: 'vector', product_id: 'cad', product_name: 'CAD', in_use: 0, waiting: 0, free_commit: 0, free_overage: 0, watched_until: null, ...more };
}

function license(id: string, more: Partial<License>): License {
  return { license_id: id, commit_qty: 5, in_use: 0, commit_in_use: 0, available: 5, ...more } as License;
}

test('a pool is of one vendor’s product', () => {
  const pools = byPool([row('a', {}), row('b', { vendor_id: 'other' }), row('c', {})]);
  expect([...pools.values()].map((rows) => rows.map((r) => r.license_id))).toEqual([['a', 'c'], ['b']]);
});

test('the seats of a product’s licenses add up', () => {
  const rows = [row('base', { in_use: 3, free_commit: 2, free_overage: 4, waiting: 1 }), row('more', { free_commit: 5 })];
  const sum = { in_use: 3, waiting: 1, free_commit: 7, free_overage: 4 };
  expect(freeInPool(rows, [license('base', { in_use: 3, commit_in_use: 3, available: 6 }), license('more', {})])).toMatchObject(sum);
  expect(freeInPool(rows, [])).toMatchObject(sum);
});

test('what the pool keeps is not free under any of its licenses', () => {
  const rows = [row('base', { free_commit: 5 }), row('more', { free_commit: 5 })];
  expect(freeInPool(rows, [license('base', { reserved: 4, available: 1 }), license('more', {})])).toMatchObject({ free_commit: 6 });
  const ended = license('ended', { in_use: 3, commit_in_use: 3 });
  expect(freeInPool(rows, [license('base', { available: 2 }), license('more', {}), ended])).toMatchObject({ in_use: 3, free_commit: 7 });
});

test('a lease is in grace once its license has ended', () => {
  const grace = '2999-01-08T00:00:00Z';
  const leases = [{}, { license_ends_at: '2999-01-01T00:00:00Z', grace_ends_at: grace }, { license_ends_at: '2020-01-01T00:00:00Z', grace_ends_at: grace }];
  expect(leases.map((l) => graceOf(l as Schemas['Lease']))).toEqual([undefined, undefined, grace]);
});

test('a pool is watched through the license that is', () => {
  expect(freeInPool([row('base', {}), row('more', { watched_until: '2027-01-01T00:00:00Z' })], []).license_id).toBe('more');
});
