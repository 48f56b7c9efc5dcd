// What the form of a new license holds, begins with, lacks and sends.

import type { Schemas } from '../../api/client';
import { fitsCurrency, isNumber } from '../../numbers';
import { pricedUnit } from '../../parts/metering';
import { today } from '../../parts/period';
import { defaultGraces } from '../../parts/seat-terms';
import { vendorText as text } from '../../text/vendors';
import type { License } from './data';
import { wrongQuantities } from './entitlement';
import type { WhatFor } from './GenerateFields';
import { termAfter } from './renewals';
import { areSeatTerms } from './seat-terms';
import { bodyOf, newTerms, termsOf, type Terms } from './terms';
import { readAttributes, readWeights } from './weights';

export type Body = Schemas['NewLicense'];

export interface Form extends WhatFor, Terms {
  opportunity: string;
  provision: boolean;
  addOn: boolean;
}

// A person without a CRM has no opportunity: this one says where it came from.
export function newForm(given: Partial<Form> = {}): Form {
  const now = new Date().toISOString();
  return {
    ...newTerms(),
    kind: 'linked', crm: '', name: '', tenant: '', email: '', productId: '', productName: '', provision: true, addOn: false,
    opportunity: `portal-${now.slice(0, 19).replace(/\D/g, '')}`,
    ...given,
  };
}

function unless<T>(standard: T, value: T): T | undefined {
  return value === standard ? undefined : value;
}

/** Defaults of graces, add-on and billing are left out: a cluster that is being upgraded doesn't take them yet. */
export function requestOf(f: Form): Body {
  const terms = bodyOf(f);
  const seats = terms.entitlement.seat_terms;
  const graces = {
    expiry_grace_seconds: unless(defaultGraces.expiryGrace, seats.expiry_grace_seconds),
    revocation_grace_seconds: unless(defaultGraces.revocationGrace, seats.revocation_grace_seconds),
  };
  return {
    crm_opportunity_id: f.opportunity.trim(),
    customer: {
      crm_account_id: f.crm.trim(),
      name: f.name.trim(),
      tenant_id: f.tenant.trim() || undefined,
      contact_email: f.email.trim() || undefined,
    },
    ...terms,
    product: { id: f.productId.trim(), name: f.productName.trim() || undefined, ...terms.product, version: f.version.trim() || undefined },
    entitlement: { ...terms.entitlement, seat_terms: { ...seats, ...graces }, weights: readWeights(f.weights).value, attributes: readAttributes(f.attributes).value },
    contract: { ...terms.contract, billed_until: f.billed || undefined },
    auto_provision: f.provision,
    add_on: unless(false, f.addOn),
  };
}

/** A license of the customer that an add-on would be in force with. */
export function besideOf(f: Form, licenses: readonly License[]): License | undefined {
  return licenses.find(({ status, product, customer, contract: c }) =>
    status !== 'revoked' && status !== 'expired' && product.id === f.productId.trim() && customer.crm_account_id === f.crm.trim()
    && (c.start_date ?? '') <= f.end && (c.end_date === null || c.auto_renew || c.end_date >= f.start));
}

/** What all licenses of a pool must agree on. */
export function poolTermsOf(l: License): Partial<Form> {
  const { currency, unit, freeMinutes, included } = termsOf(l);
  return { currency, unit, freeMinutes, included };
}

/** A license's product and terms for another customer. Its dates stay unless they are past. */
export function copyOf(l: License): Partial<Form> {
  const { start, end, ...terms } = termsOf(l);
  return { ...terms, billed: '', ...(start >= today() && { start, end }), productId: l.product.id, productName: l.product.name, addOn: l.add_on === true };
}

/** The license that follows another. */
export function renewalOf(l: License): Partial<Form> {
  const { start, end } = termsOf(l);
  const { crm_account_id: crm, name, tenant_id: tenant } = l.customer;
  return { ...copyOf(l), ...(start !== '' && end !== '' && termAfter(start, end)), kind: l.provisioned_at === null ? 'new' : 'linked', crm, name, tenant };
}

/** The labels of the fields that keep the form from being sent, in its order. */
export function lacking(f: Form): string[] {
  const t = text.generate;
  const fresh = f.kind === 'new';
  const counted = [f.total, f.commit, f.overage].every(isNumber);
  const checks: [string, boolean][] = [
    [t.customer, fresh || f.crm !== ''],
    [t.name, !fresh || f.name.trim() !== ''],
    [t.crm, !fresh || f.crm.trim() !== ''],
    [t.tenant, !fresh || f.tenant.trim() !== ''],
    [t.productId, f.productId.trim() !== ''],
    [t.total, counted ? wrongQuantities(f) === undefined : isNumber(f.total)],
    [t.commit, isNumber(f.commit)],
    [t.overage, isNumber(f.overage)],
    [t.fee, fitsCurrency(f.fee, f.currency)],
    [t.usePer(pricedUnit(f.unit)), fitsCurrency(f.use, f.currency)],
    [t.currency, /^[A-Z]{3}$/.test(f.currency)],
    [t.seats, areSeatTerms(f)],
    [t.weights, readWeights(f.weights).error === undefined],
    [t.attributes, readAttributes(f.attributes).error === undefined],
    [t.start, f.start !== ''],
    [t.end, f.end !== '' && f.end >= f.start],
    [t.opportunity, f.opportunity.trim() !== ''],
  ];
  return checks.filter(([, ok]) => !ok).map(([label]) => label);
}
