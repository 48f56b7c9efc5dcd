import { expect, onTestFinished, test, vi } from 'vitest';

import type { License } from './data';
import { addOnsBeside, besideOf, lacking, newForm, poolTermsOf, renewalOf, requestOf } from './license-form';

function license(start: string, end: string, more: Partial<License> = {}): License {
  return {
    license_id: start, status: 'provisioned', customer: { crm_account_id: 'ACC-1', name: 'Acme', tenant_id: 'acme' }, product: { id: 'cad', name: 'CAD' },
    entitlement: { pricing: { currency: 'CHF' }, metering: { by: 'hours', free_minutes: 5, included_uses: 2 } }, contract: { start_date: start, end_date: end, auto_renew: false },
    ...more,
  } as License;
}

test('a request names graces only where they are not the defaults', () => {
  expect(JSON.stringify(requestOf(newForm()))).not.toMatch(/grace/);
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

function wanting(renewal: License['contract']['renewal'], more: Partial<License> = {}): License {
  const l = license('2027-01-01', '2027-12-31', more);
  return { ...l, contract: { ...l.contract, auto_renew: true, renewal } };
}

test('a license is beside a later one only as far as it renews', () => {
  const form = newForm({ crm: 'ACC-1', productId: 'cad', start: '2028-01-01', end: '2028-12-31' });
  const bridge = wanting({ renews: true, end_date: '2028-03-31', license_id: 'next' });
  expect(besideOf(form, [wanting({ renews: false, reason: 'successor', license_id: 'next' }), bridge])).toBe(bridge);
  expect(besideOf({ ...form, start: '2028-04-01' }, [bridge])).toBeUndefined();

  const alone = wanting({ renews: false, reason: 'no_license' }, { add_on: true });
  expect(addOnsBeside(form, [alone, wanting({ renews: false, reason: 'leaving' }, { add_on: true })])).toEqual([alone]);
  expect(addOnsBeside({ ...form, start: '2028-01-02' }, [alone])).toEqual([]);
});

test('a new customer needs only a name, of which no ID is guessed', () => {
  const form = newForm({ kind: 'new', name: ' Lego A/S ', productId: 'cad', fee: 100 });
  expect(lacking(form)).toEqual([]);
  expect(requestOf(form).crm_opportunity_id).toBe(form.reference);
  expect(requestOf(form).customer).toEqual({ crm_account_id: 'Lego A S', name: 'Lego A/S', new_tenant: true });
  expect(requestOf({ ...form, tenant: ' Lego-DK ', crm: 'ACC-7' }).customer).toEqual({ crm_account_id: 'ACC-7', name: 'Lego A/S', tenant_id: 'lego-dk', new_tenant: false });
});

test('the form gives nothing away unless it is told to', () => {
  const form = newForm({ crm: 'ACC-1', productId: 'cad' });
  expect(requestOf(form).entitlement).toMatchObject({ total_licenses: 5, max_overage: 0 });
  expect(lacking(form)).toEqual(['Commit fee per month']);
  expect(lacking({ ...form, fee: 0, overage: 1 })).toEqual(['Price per overage use']);
});

test('a renewal has no more seats than its license, whose overage could not all be reached', () => {
  const old = license('2027-01-01', '2027-12-31');
  Object.assign(old.entitlement, { total_licenses: 10, commit_qty: 6, max_overage: 15 });
  expect(requestOf(newForm(renewalOf(old))).entitlement).toMatchObject({ total_licenses: 10, commit_qty: 6, max_overage: 4 });
});

test.each([['2027-01-01', '2027-12-31'], ['2027-03-15', '2028-03-14'], ['2028-01-01', '2028-12-31']])('a license from %s runs for a year, until %s', (start, end) => {
  vi.setSystemTime(`${start}T12:00:00Z`);
  onTestFinished(() => void vi.useRealTimers());
  expect(requestOf(newForm()).contract).toMatchObject({ start_date: start, end_date: end });
});
