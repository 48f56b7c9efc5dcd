// A successor and an add-on inherit the seat terms, metering, weights and attributes that their request omits.
// So a request states only those that differ from what the form was given.

import type { Schemas } from '../../api/client';
import type { Typed } from '../../numbers';
import { asWritten, type License } from './data';
import { namedFor, seatBodyOf, seatTermsOf, type SeatTerms } from './seat-terms';
import { readAttributes, readWeights, typedWeightsOf, type TypedWeights } from './weights';

type Inheritable = SeatTerms & TypedWeights;

/** The terms that a form has taken from a license, which only that customer's licenses of that product inherit. */
export interface Inherited {
  crm: string;
  productId: string;
  terms: Inheritable;
  trial: boolean;
}

type Heir = Inheritable & { productId: string; commit: Typed; inherited?: Inherited; renews?: boolean };

const defaults: Inheritable = { ...seatTermsOf({}), ...typedWeightsOf({}) };

/** What a license passes on to one with so many committed `seats`, or as many as it has. */
export function inheritedFrom(license: License, seats: Typed = ''): Inherited {
  const { customer, product, entitlement } = asWritten(license);
  const terms = { ...seatTermsOf(entitlement), ...typedWeightsOf(entitlement) };
  return { crm: customer.crm_account_id, productId: product.id, trial: isTrial(license), terms: { ...terms, namedUsers: namedFor({ ...terms, commit: entitlement.commit_qty }, seats) } };
}

const order = (l: License): string => `${l.contract.start_date ?? ''} ${l.created_at}`;

function isVoid(l: License): boolean {
  const neverRan = l.revoked_at !== null && (l.provisioned_at === null || l.revoked_at < (l.contract.start_date ?? ''));
  return neverRan || l.annulled === true || l.refusals?.some((r) => r.kind === 'license') === true;
}

/** An imported license lacks a price only because license files have none. */
export function isTrial(l: License): boolean {
  const { pricing, max_overage: overage } = asWritten(l).entitlement;
  return pricing.commit_fee_monthly === 0 && (pricing.overage_per_use === 0 || overage === 0) && !l.crm_opportunity_id.startsWith('import-');
}

/** Which of a customer's licenses of a product a new one inherits from: the latest to have begun, unless it came to nothing. A trial passes nothing on to one that is `priced`. */
export function sourceOf(licenses: readonly License[], start: string, priced = false): License | undefined {
  return licenses.filter((l) => l.add_on !== true && !isVoid(l) && !(priced && isTrial(l)) && (l.contract.start_date ?? '') <= start).toSorted((a, b) => (order(a) < order(b) ? -1 : 1)).at(-1);
}

/** What makes a form inherit from a license, or from none. Fields that were changed stay, and so do those of a renewal, unless it follows a trial. Its named users still follow its seats. */
export function adopted(form: Heir, from: License | undefined): Partial<Heir> {
  const inherited = from && inheritedFrom(from, form.commit);
  const given = form.inherited?.terms ?? defaults;
  const scales = inherited !== undefined && form.inherited !== undefined;
  const keeps = form.renews === true && form.inherited?.trial !== true;
  const follows = ([name]: [string, unknown]): boolean => (!keeps || (scales && name === 'namedUsers')) && form[name as keyof Inheritable] === given[name as keyof Inheritable];
  return { ...Object.fromEntries(Object.entries(inherited?.terms ?? defaults).filter(follows)), inherited };
}

export function statedTerms(form: Heir, crm: string): Pick<Schemas['NewLicenseEntitlement'], 'seat_terms' | 'metering' | 'weights' | 'attributes'> {
  const given = form.inherited?.crm === crm && form.inherited.productId === form.productId.trim() ? form.inherited.terms : defaults;
  const [now, was] = [seatBodyOf(form), seatBodyOf(given)];
  const seats = Object.entries(now.seat_terms).filter(([name, value]) => value !== was.seat_terms[name as keyof typeof was.seat_terms]);
  return {
    seat_terms: seats.length === 0 ? undefined : Object.fromEntries(seats),
    metering: JSON.stringify(now.metering) === JSON.stringify(was.metering) ? undefined : now.metering,
    weights: form.weights === given.weights ? undefined : (readWeights(form.weights).value ?? []),
    attributes: form.attributes === given.attributes ? undefined : (readAttributes(form.attributes).value ?? {}),
  };
}
