import { expect, test } from 'vitest';

import type { License } from './data';
import { renewalsOf, termAfter } from './renewals';

function license(id: string, product: string, start: string, end: string | null, more: { renew?: boolean; status?: string; addOn?: true } = {}): License {
  return {
    license_id: id, add_on: more.addOn, status: more.status ?? 'provisioned', customer: { tenant_id: 'acme' }, product: { id: product },
    entitlement: { pricing: { commit_fee_monthly: 1 } }, contract: { start_date: start, end_date: end, auto_renew: more.renew ?? false },
  } as License;
}

test('each contract says what follows it', () => {
  const found = renewalsOf([
    license('renewed', 'a', '2026-01-01', '2026-12-31'),
    license('next', 'a', '2027-01-01', null),
    license('automatic', 'b', '2026-01-01', '2027-03-31', { renew: true }),
    license('ends', 'c', '2026-01-01', '2026-12-20'),
    license('revoked', 'c', '2026-12-21', '2027-12-20', { status: 'revoked' }),
    license('ended', 'd', '2026-01-01', '2026-12-19'),
    license('long ago', 'e', '2025-01-01', '2025-12-31'),
    license('followed', 'f', '2026-01-01', '2026-11-30'),
    license('follows', 'f', '2026-12-01', null),
  ], '2026-12-20');
  expect(found.map((r) => [r.license.license_id, r.days, r.sequel, r.next?.license_id])).toEqual([
    ['ended', -1, 'ended', undefined],
    ['ends', 0, 'ends', undefined],
    ['renewed', 11, 'renewed', 'next'],
    ['automatic', 101, 'renews', undefined],
  ]);
});

test('an add-on renews only an add-on', () => {
  const found = renewalsOf([
    license('base', 'a', '2026-01-01', '2026-12-30'),
    license('later add-on', 'a', '2027-01-01', null, { addOn: true }),
    license('add-on', 'b', '2026-10-01', '2026-12-31', { addOn: true }),
    license('later base', 'b', '2027-01-01', null),
  ], '2026-12-20');
  expect(found.map((r) => [r.license.license_id, r.sequel])).toEqual([['base', 'ends'], ['add-on', 'ends']]);
});

test('the next term is as long as the last', () => {
  expect(termAfter('2027-01-01', '2027-12-31')).toEqual({ start: '2028-01-01', end: '2028-12-31' });
  expect(termAfter('2027-01-31', '2027-02-27')).toEqual({ start: '2027-02-28', end: '2027-03-30' });
  expect(termAfter('2027-01-01', '2027-01-10')).toEqual({ start: '2027-01-11', end: '2027-01-20' });
});

test('a license that follows after a gap is no renewal', () => {
  const both = [license('old', 'a', '2026-01-01', '2027-01-10'), license('late', 'a', '2027-02-11', null)];
  expect(['2027-01-10', '2027-02-10', '2027-02-11'].map((day) => renewalsOf(both, day)[0]?.sequel)).toEqual(['ends', 'ended', undefined]);
});
