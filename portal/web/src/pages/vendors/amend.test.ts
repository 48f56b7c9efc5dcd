import { expect, test } from 'vitest';

import { amendmentOf, changeOf, edited, mergeInto, proposedFee } from './amend';
import { areTerms, newTerms, shown, type Terms } from './terms';

const was: Terms = { ...newTerms(), overage: 15, fee: 5_000, use: 500, version: '>=8.0.0', start: '2026-01-01', end: '2026-12-31', renew: true };

test('an amendment has what was changed, and nothing else', () => {
  expect(changeOf(was, was)).toEqual({});
  expect(changeOf({ ...was, use: 450 }, was)).toEqual({ entitlement: { pricing: { overage_per_use: 450 } } });
  expect(changeOf({ ...was, commit: 3, version: '' }, was)).toEqual({ entitlement: { total_licenses: 18, commit_qty: 3 }, product: { version: '' } });
  expect(changeOf({ ...was, renew: false, end: '2027-12-31' }, was)).toEqual({ contract: { auto_renew: false, end_date: '2027-12-31' } });
});

test('an end that moves states whether the license renews', () => {
  expect(changeOf({ ...was, end: '2026-06-30' }, was)).toEqual({ contract: { auto_renew: true, end_date: '2026-06-30' } });
});

const unnamed = { day: undefined, corrects: false, scheduled: undefined };

test('a day is sent only if the vendor has named it', () => {
  const change = { entitlement: { pricing: { overage_per_use: 450 } } };
  expect(amendmentOf({ ...was, use: 450 }, was, unnamed)).toEqual(change);
  expect(amendmentOf({ ...was, use: 450 }, was, { ...unnamed, day: '2026-07-01' })).toEqual({ ...change, effective_date: '2026-07-01' });
  expect(amendmentOf(was, was, { ...unnamed, day: '2026-07-01' })).toBeUndefined();
});

test('a scheduled change is moved by its day alone, and keeps its day when it gets more seats', () => {
  const timing = { ...unnamed, scheduled: '2026-07-01' };
  expect(amendmentOf(was, was, { ...timing, day: '2026-08-01' })).toEqual({ effective_date: '2026-08-01' });
  expect(amendmentOf(was, was, { ...timing, day: '2026-07-01' })).toBeUndefined();
  expect(amendmentOf({ ...was, commit: 9, fee: 9_000 }, was, timing)?.effective_date).toBe('2026-07-01');
});

test('named users follow the committed seats until they are typed, and are sent as shown', () => {
  const named = { ...was, namedUsers: 7 };
  expect(edited(edited(named, named, { commit: '' }), named, { commit: 8 }).namedUsers).toBe(12);
  expect(edited(edited(named, named, { namedUsers: 9 }), named, { commit: 8 }).namedUsers).toBe(9);
  const trial = { ...named, commit: 10, namedUsers: 2, fee: 0, use: 0 };
  expect(edited(edited(trial, trial, { commit: 5 }, true), trial, { fee: 1000 }, true).namedUsers).toBe(5);
  expect(changeOf({ ...named, commit: 8 }, named).entitlement?.seat_terms).toEqual({ named_users: 7 });
});

test('a correction names its first day, and alone is of the prices as they are', () => {
  const correction = { ...unnamed, corrects: true, day: '2026-01-01' };
  expect(amendmentOf({ ...was, fee: 500 }, was, { ...unnamed, corrects: true })).toBeUndefined();
  expect(amendmentOf({ ...was, fee: 500 }, was, correction)).toEqual({ entitlement: { pricing: { commit_fee_monthly: 500 } }, correct_from: '2026-01-01' });
  expect(amendmentOf(was, was, correction)?.entitlement?.pricing).toMatchObject({ commit_fee_monthly: 5_000, overage_per_use: 500 });
  expect(changeOf(was, { ...was, billed: '2026-06-30' })).toEqual({ contract: { billed_until: null } });
});

test('seat terms are amended one by one, and the metering as a whole', () => {
  const hourly: Terms = { ...was, share: 'user', unit: 'personHour', freeMinutes: 5 };
  expect(changeOf({ ...hourly, borrowDays: 7 }, hourly)).toEqual({ entitlement: { seat_terms: { max_borrow_days: 7 } } });
  expect(changeOf({ ...hourly, included: 10 }, hourly)).toEqual({ entitlement: { metering: { by: 'person', period: '1h', free_minutes: 5, included_uses: 10 } } });
  expect(changeOf({ ...hourly, unit: 'seatHour' }, hourly)).toEqual({ entitlement: { metering: { by: 'hours', free_minutes: 5, included_uses: 0 } } });
});

test('a grace can be taken away, and is its default when it is left empty', () => {
  expect(changeOf({ ...was, revocationGrace: 0 }, was)).toEqual({ entitlement: { seat_terms: { revocation_grace_seconds: 0 } } });
  expect(changeOf({ ...was, expiryGrace: '' }, { ...was, expiryGrace: 60 })).toEqual({ entitlement: { seat_terms: { expiry_grace_seconds: 604_800 } } });
  expect([90, 91].map((days) => areTerms({ ...was, expiryGrace: days * 86_400 }))).toEqual([true, false]);
});

test('seat terms may be left empty, but not be too large or no number', () => {
  expect(areTerms({ ...was, linger: '', borrowDays: 30 })).toBe(true);
  expect(areTerms({ ...was, linger: 31 * 86_400 })).toBe(false);
  expect(areTerms({ ...was, namedUsers: Number.NaN })).toBe(false);
});

test('what somebody else changed meanwhile goes into the form, and is not sent back', () => {
  const now: Terms = { ...was, commit: 4, fee: 6_000 };
  const merged = mergeInto({ ...was, overage: 14, cycle: 'yearly' }, was, now);
  expect(merged).toEqual({ ...was, commit: 4, overage: 14, fee: 6_000, cycle: 'yearly' });
  expect(changeOf(merged, now)).toEqual({ entitlement: { total_licenses: 18, max_overage: 14 }, contract: { billing_cycle: 'yearly' } });
});

test('the fee that is proposed for other seats makes no seat dearer', () => {
  const now = { commit_qty: 3, total_licenses: 5, commit_fee_monthly: 100, currency: 'EUR' };
  expect([5, 2, 0, '' as const].map((seats) => proposedFee(now, seats))).toEqual([166.66, 66.66, 0, '']);
  expect(proposedFee({ ...now, currency: 'JPY' }, 5)).toBe(166);
  expect(proposedFee({ ...now, commit_qty: 0 }, 5)).toBe('');
});

test('changes are said as they are read elsewhere', () => {
  expect(shown('fee', was)).toBe('€5,000.00');
  expect(shown('end', was)).toBe('Dec 31, 2026');
  expect(shown('cycle', was)).toBe('Monthly');
  expect(shown('linger', { ...was, linger: 5_400 })).toBe('90 minutes');
  expect(shown('unit', { ...was, unit: 'seatHour' })).toBe('By hours of use');
  expect(shown('renew', was)).toBe('Yes');
  expect(shown('version', { ...was, version: '' })).toBe('Any');
});
