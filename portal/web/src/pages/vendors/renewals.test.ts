import { expect, test } from 'vitest';

import type { License } from './data';
import { renewalsOf, termAfter } from './renewals';

function license(id: string, product: string, start: string, end: string | null, more: { renewal?: License['contract']['renewal']; status?: string; addOn?: true } = {}): License {
  return {
    license_id: id, add_on: more.addOn, status: more.status ?? 'provisioned', customer: { tenant_id: 'acme' }, product: { id: product },
    entitlement: { pricing: { commit_fee_monthly: 1 } }, contract: { start_date: start, end_date: end, renewal: more.renewal },
  } as License;
}

test('each contract says what follows it', () => {
  const found = renewalsOf([
    license('renewed', 'a', '2026-01-01', '2026-12-31'),
    license('next', 'a', '2027-01-01', null),
    license('automatic', 'b', '2026-01-01', '2027-03-31', { renewal: { renews: true } }),
    license('ends', 'c', '2026-01-01', '2026-12-20'),
    license('revoked', 'c', '2026-12-21', '2027-12-20', { status: 'revoked' }),
    license('ended', 'd', '2026-01-01', '2026-12-19'),
    license('long ago', 'e', '2025-01-01', '2025-12-31'),
    license('followed', 'f', '2026-01-01', '2026-11-30'),
    license('follows', 'f', '2026-12-01', null),
    license('bridged', 'g', '2026-01-01', '2026-12-09'),
    license('late', 'g', '2026-12-01', null),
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
    license('after a gap', 'b', '2027-06-01', null, { addOn: true }),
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
  expect(['2027-01-10', '2027-02-10', '2027-02-11'].map((day) => renewalsOf(both, day)[0]?.sequel)).toEqual(['gap', 'gap', undefined]);
});

test('only the server says that a contract renews, and only one that is turned off is offered to', () => {
  const off = { renewal: { renews: false, reason: 'off' } } as const;
  const found = renewalsOf([
    license('off', 'a', '2026-01-01', '2026-12-21', off),
    license('leaver', 'b', '2026-01-01', '2026-12-22', { renewal: { renews: false, reason: 'leaving' } }),
    license('alone', 'c', '2026-01-01', '2026-12-23', { addOn: true, renewal: { renews: false, reason: 'no_license' } }),
    license('followed', 'd', '2026-01-01', '2026-12-24', off),
    license('d2', 'd', '2026-12-25', null),
    license('cancelled', 'e', '2026-01-01', '2026-12-25', off),
    license('e3', 'e', '2028-01-01', null),
    license('e2', 'e', '2027-04-01', '2027-12-31'),
    license('bridged', 'f', '2026-01-01', '2026-12-26', { renewal: { renews: true, end_date: '2027-03-31', license_id: 'f2' } }),
    license('outlasts off', 'a', '2026-01-01', '2026-12-27', { ...off, addOn: true }),
    license('beside bridged', 'f', '2026-01-01', '2026-12-28', { ...off, addOn: true }),
    license('f2', 'f', '2027-04-01', null),
  ], '2026-12-20');
  expect(found.map((r) => [r.license.license_id, r.sequel, r.next?.license_id, r.couldRenew])).toEqual([
    ['off', 'ends', undefined, true],
    ['leaver', 'ends', undefined, false],
    ['alone', 'ends', undefined, false],
    ['followed', 'renewed', 'd2', false],
    ['cancelled', 'gap', 'e2', true],
    ['bridged', 'renews', 'f2', false],
    ['outlasts off', 'ends', undefined, false],
    ['beside bridged', 'ends', undefined, true],
    ['e2', 'renewed', 'e3', false],
  ]);
});

test.each([
  ['2028-02-29', '2029-02-28', '2030-02-28'],
  ['2028-01-31', '2028-02-29', '2028-03-31'],
  ['2027-03-31', '2027-04-30', '2027-05-31'],
  ['2027-01-28', '2027-02-28', '2027-04-01'], // February is long enough: 32 days
])('a term from %s to the end of a month, %s, is followed by one to %s', (start, end, next) => {
  expect(termAfter(start, end).end).toBe(next);
});
