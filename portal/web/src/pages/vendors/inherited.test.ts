import { expect, test } from 'vitest';

import type { License } from './data';
import { adopted, inheritedFrom, sourceOf } from './inherited';
import { newForm, renewalOf, requestOf, type Form } from './license-form';

const base = {
  customer: { crm_account_id: 'ACC-1', name: 'Acme', tenant_id: 'acme' }, product: { id: 'cad', name: 'CAD' }, contract: { start_date: '2027-01-01', end_date: '2027-12-31' },
  entitlement: { pricing: { currency: 'EUR' }, seat_terms: { share: 'user', max_borrow_days: 7 }, metering: { by: 'hours' }, weights: [{ product_id: 'solver', units: 10 }] },
  revoked_at: null,
} as License;

const renewal = newForm(renewalOf(base));
const heir = { ...renewal, ...adopted(renewal, base) };

function stated(form: Partial<Form>): object {
  const { seat_terms, metering, weights, attributes } = requestOf(newForm(form)).entitlement;
  return { seat_terms, metering, weights, attributes };
}

test('a request states only the terms that were chosen, also where they are the defaults', () => {
  expect([stated({ addOn: true }), stated(heir)]).toEqual([{}, {}]);
  expect(stated({ ...heir, share: 'none', weights: '' })).toEqual({ seat_terms: { share: 'none' }, weights: [] });
});

test('a renewal that goes to another product states what it shows', () => {
  expect(stated({ ...heir, productId: 'cam' })).toMatchObject({ seat_terms: { share: 'user', max_borrow_days: 7 }, metering: { by: 'hours' }, weights: [{ product_id: 'solver' }] });
});

test('an add-on shows the terms of its license, except those that were chosen', () => {
  const form = newForm({ borrowDays: 3 });
  expect({ ...form, ...adopted(form, base) }).toMatchObject({ share: 'user', borrowDays: 3, weights: 'solver 10' });
  expect(sourceOf([base, { ...base, add_on: true }, { ...base, annulled: true }], '2027-06-01')).toBe(base);
  expect(sourceOf([base], '2026-06-01')).toBeUndefined();
});

test('a successor shows the named users that it gets for its seats', () => {
  const named = { ...base, entitlement: { ...base.entitlement, commit_qty: 5, seat_terms: { named_users: 7 } } } as License;
  const form = newForm({ ...renewalOf(named), inherited: inheritedFrom(named), commit: 8 });
  const more = { ...form, ...adopted(form, named) };
  expect([more.namedUsers, stated(more)]).toEqual([12, {}]);
  expect(stated({ ...more, namedUsers: 7 })).toEqual({ seat_terms: { named_users: 7 } });
});

test('a free trial passes nothing on to a license with a price', () => {
  const trial = { ...base, crm_opportunity_id: 'opp-1', entitlement: { ...base.entitlement, pricing: { currency: 'EUR', commit_fee_monthly: 0, overage_per_use: 0 } } };
  expect([false, true].map((priced) => sourceOf([trial], '2027-06-01', priced))).toEqual([trial, undefined]);
  const renewed = newForm({ ...renewalOf(trial), inherited: inheritedFrom(trial) });
  expect(stated({ ...renewed, ...adopted(renewed, undefined) })).toEqual({});
});
