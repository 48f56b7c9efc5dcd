import { expect, test } from 'vitest';

import type { License } from './data';
import { besideOf, lacking, newForm, poolTermsOf, renewalOf, requestOf, tenantOf } from './license-form';

function license(start: string, end: string, more: Partial<License> = {}): License {
  return {
    license_id: start, status: 'provisioned', customer: { crm_account_id: 'ACC-1', name: 'Acme', tenant_id: 'acme' }, product: { id: 'cad', name: 'CAD' },
    entitlement: { pricing: { currency: 'CHF' }, metering: { by: 'hours', free_minutes: 5, included_uses: 2 } }, contract: { start_date: start, end_date: end, auto_renew: false },
    ...more,
  } as License;
}

test('a request names graces and add-on only where they are not the defaults', () => {
  expect(JSON.stringify(requestOf(newForm()))).not.toMatch(/grace|add_on/);
  expect(requestOf(newForm({ addOn: true, expiryGrace: 0, revocationGrace: 60 }))).toMatchObject({ add_on: true, entitlement: { seat_terms: { expiry_grace_seconds: 0, revocation_grace_seconds: 60 } } });
});

test('the renewal of an add-on is an add-on', () => {
  expect([true, undefined].map((on) => renewalOf(license('2027-01-01', '2027-03-31', { add_on: on })).addOn)).toEqual([true, false]);
});

test('an add-on takes metering and currency from a license of its own time', () => {
  const form = newForm({ crm: 'ACC-1', productId: 'cad', start: '2027-02-01', end: '2027-04-30' });
  const current = license('2027-01-01', '2027-12-31');
  const others = [license('2026-01-01', '2027-01-31'), license('2027-05-01', '2027-12-31'), license('2027-01-02', '2027-12-31', { status: 'revoked' })];
  expect(besideOf(form, [...others, current])).toBe(current);
  expect(besideOf({ ...form, productId: 'cam' }, [current])).toBeUndefined();
  expect(poolTermsOf(current)).toEqual({ currency: 'CHF', unit: 'seatHour', freeMinutes: 5, included: 2 });
});

test('a new customer needs only a name', () => {
  const form = newForm({ kind: 'new', name: 'AUDI AG', productId: 'cad' });
  expect(lacking(form)).toEqual([]);
  expect(requestOf(form)).toMatchObject({ crm_opportunity_id: form.reference, customer: { crm_account_id: 'audi', tenant_id: 'audi', new_tenant: true }, entitlement: { total_licenses: 20 } });
  expect(requestOf({ ...form, tenant: ' Audi-DE ', crm: 'ACC-7' }).customer).toEqual({ crm_account_id: 'ACC-7', name: 'AUDI AG', tenant_id: 'audi-de' });
  expect(lacking({ ...form, name: 'トヨタ自動車' })).toHaveLength(1);
});

test.each([
  ['Müller & Söhne GmbH & Co. KG', 'mueller-soehne'], ['Société Générale S.A.', 'societe-generale'], ['3M', ''], [`${'a'.repeat(49)} b`, 'a'.repeat(49)],
])('%s is proposed the ID “%s”', (name, id) => {
  expect(tenantOf(newForm({ kind: 'new', name }))).toBe(id);
});

test('a renewal has no more seats than its license, whose overage could not all be reached', () => {
  const old = license('2027-01-01', '2027-12-31');
  Object.assign(old.entitlement, { total_licenses: 10, commit_qty: 6, max_overage: 15 });
  expect(requestOf(newForm(renewalOf(old))).entitlement).toMatchObject({ total_licenses: 10, commit_qty: 6, max_overage: 4 });
});
