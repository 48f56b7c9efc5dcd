// What the form of a new license holds, begins with, lacks and sends.

import type { Schemas } from '../../api/client';
import { fitsCurrency, isNumber } from '../../numbers';
import { pricedUnit } from '../../parts/metering';
import { addDays, today } from '../../parts/period';
import { vendorText as text } from '../../text/vendors';
import { asWritten, type License } from './data';
import { statedTerms, type Inherited } from './inherited';
import { termAfter } from './renewals';
import { areSeatTerms } from './seat-terms';
import { bodyOf, labelOf, newTerms, termsOf, type Terms } from './terms';
import { readAttributes, readWeights, sellsUnits } from './weights';

export type Body = Schemas['NewLicense'];

/** For whom a license is, and of what. */
interface WhatFor {
  kind: 'linked' | 'new';
  crm: string;
  name: string;
  tenant: string;
  email: string;
  productId: string;
  productName: string;
  version: string;
}

export interface Form extends WhatFor, Terms {
  opportunity: string;
  /** Stands for an opportunity that isn't given, so that a form sent twice makes one license. */
  reference: string;
  provision: boolean;
  addOn: boolean;
  inherited?: Inherited;
  /** The form began with the terms of the license that it renews. */
  renews?: boolean;
}

export function newForm(given: Partial<Form> = {}): Form {
  const now = new Date().toISOString();
  return {
    ...newTerms(),
    kind: 'linked', crm: '', name: '', tenant: '', email: '', productId: '', productName: '', provision: true, addOn: false,
    opportunity: '', reference: `portal-${now.replace(/\D/g, '')}`,
    ...given,
  };
}

/** The customer's tenant ID, if it is known. */
function tenantOf(f: WhatFor): string {
  return f.tenant.trim().toLowerCase();
}

/** A vendor without a CRM knows a new customer by its tenant ID, or else by its name. */
export function accountOf(f: WhatFor): string {
  return f.crm.trim() || (f.kind === 'new' ? tenantOf(f) || f.name.replaceAll('/', ' ').trim().slice(0, longestAccount).trim() : '');
}

const longestAccount = 100;

/** Whether licenses wait under this ID until their customer accepts an invitation. */
export function isPlaceholder(tenant: string): boolean {
  return /^new-[0-9a-f]{12}$/.test(tenant);
}

export function requestOf(f: Form): Body {
  const terms = bodyOf(f);
  return {
    crm_opportunity_id: f.opportunity.trim() || f.reference,
    customer: {
      crm_account_id: accountOf(f),
      name: f.name.trim(),
      tenant_id: tenantOf(f) || undefined,
      new_tenant: f.kind === 'new' && f.tenant.trim() === '',
      contact_email: f.email.trim() || undefined,
    },
    ...terms,
    product: { id: f.productId.trim(), name: f.productName.trim() || undefined, ...terms.product, version: f.version.trim() || undefined },
    entitlement: { ...terms.entitlement, ...statedTerms(f, accountOf(f)) },
    contract: { ...terms.contract, billed_until: f.billed || undefined },
    auto_provision: f.provision,
    add_on: f.addOn,
  };
}

/** A license's last day after its renewals, once the form's license is sold; undefined if it goes on. */
export function lastDayBeside(f: Form, { add_on: addOn, contract: { end_date: end, auto_renew: wanted, renewal } }: License): string | undefined {
  if (end === null || (renewal?.renews === true && renewal.license_id === undefined)) return undefined;
  const last = renewal?.end_date ?? end;
  // The server can't know yet of the license that such an add-on lacks.
  const lacksLicense = addOn === true && wanted && (renewal?.renews === true || renewal?.reason === 'no_license');
  return lacksLicense && !f.addOn && f.start <= addDays(last, 1) ? undefined : last;
}

function inForceWith(f: Form, l: License): boolean {
  const { status, product, customer, contract: c } = l;
  return status !== 'revoked' && status !== 'expired' && product.id === f.productId.trim() && customer.crm_account_id === accountOf(f)
    && (c.start_date ?? '') <= f.end && (lastDayBeside(f, l) ?? f.start) >= f.start;
}

/** A license of the customer that an add-on would be in force with. */
export function besideOf(f: Form, licenses: readonly License[]): License | undefined {
  return licenses.find((l) => inForceWith(f, l));
}

/** The customer's add-ons that go on beside a license that is none. */
export function addOnsBeside(f: Form, licenses: readonly License[]): License[] {
  return f.addOn ? [] : licenses.filter((l) => l.add_on === true && inForceWith(f, l));
}

/** What all licenses of a pool must agree on, and a suite's sharing. */
export function poolTermsOf(l: License): Partial<Form> {
  const { currency, unit, freeMinutes, included, share } = termsOf(l);
  return { currency, unit, freeMinutes, included, ...(l.entitlement.weights?.length ? { share } : {}) };
}

/** A license's product and terms for another customer. Its dates stay unless they are past. */
export function copyOf(l: License): Partial<Form> {
  const { start, end, ...terms } = termsOf(asWritten(l));
  return { ...terms, billed: '', ...(start >= today() && { start, end }), productId: l.product.id, productName: l.product.name, addOn: l.add_on === true };
}

/** The license that follows another. */
export function renewalOf(l: License): Partial<Form> {
  const { start, end } = termsOf(l);
  const { crm_account_id: crm, name, tenant_id: tenant } = l.customer;
  return { ...copyOf(l), ...(start !== '' && end !== '' && termAfter(start, end)), kind: l.provisioned_at === null ? 'new' : 'linked', crm, name, tenant: isPlaceholder(tenant) ? '' : tenant, renews: true };
}

/** The labels of the fields that keep the form from being sent, in its order. */
export function lacking(f: Form): string[] {
  const t = text.generate;
  const fresh = f.kind === 'new';
  const checks: [string, boolean][] = [
    [t.customer, fresh || f.crm !== ''],
    [t.name, !fresh || f.name.trim() !== ''],
    [t.productId, f.productId.trim() !== ''],
    [labelOf('commit', f), isNumber(f.commit)],
    [labelOf('overage', f), isNumber(f.overage)],
    [t.fee, fitsCurrency(f.fee, f.currency)],
    [t.usePer(pricedUnit(f.unit, sellsUnits(f))), fitsCurrency(f.use, f.currency) || (f.use === '' && f.overage === 0)],
    [t.currency, /^[A-Z]{3}$/.test(f.currency)],
    [t.seatTerms, areSeatTerms(f)],
    [t.weights, readWeights(f.weights).error === undefined],
    [t.attributes, readAttributes(f.attributes).error === undefined],
    [t.start, f.start !== ''],
    [t.end, f.end !== '' && f.end >= f.start],
  ];
  return checks.filter(([, ok]) => !ok).map(([label]) => label);
}
