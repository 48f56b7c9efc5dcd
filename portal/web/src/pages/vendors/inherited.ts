// A successor and an add-on inherit the seat terms, metering, weights and attributes that their request omits.
// So a request states only those that differ from what the form was given.

import type { Schemas } from '../../api/client';
import type { License } from './data';
import { seatBodyOf, seatTermsOf, type SeatTerms } from './seat-terms';
import { readAttributes, readWeights, typedWeightsOf, type TypedWeights } from './weights';

type Inheritable = SeatTerms & TypedWeights;

/** The terms that a form has taken from a license, which only that customer's licenses of that product inherit. */
export interface Inherited {
  crm: string;
  productId: string;
  terms: Inheritable;
}

type Heir = Inheritable & { productId: string; inherited?: Inherited; renews?: boolean };

const defaults: Inheritable = { ...seatTermsOf({}), ...typedWeightsOf({}) };

export function inheritedFrom({ customer, product, entitlement }: License): Inherited {
  return { crm: customer.crm_account_id, productId: product.id, terms: { ...seatTermsOf(entitlement), ...typedWeightsOf(entitlement) } };
}

const order = (l: License): string => `${l.contract.start_date ?? ''} ${l.created_at}`;

function isVoid(l: License): boolean {
  const neverRan = l.revoked_at !== null && (l.provisioned_at === null || l.revoked_at < (l.contract.start_date ?? ''));
  return neverRan || l.annulled === true || l.refusals?.some((r) => r.kind === 'license') === true;
}

/** Which of a customer's licenses of a product a new one inherits from: the latest to have begun, unless it came to nothing. */
export function sourceOf(licenses: readonly License[], start: string): License | undefined {
  return licenses.filter((l) => l.add_on !== true && !isVoid(l) && (l.contract.start_date ?? '') <= start).toSorted((a, b) => (order(a) < order(b) ? -1 : 1)).at(-1);
}

/** What makes a form inherit from a license, or from none. Fields that were changed stay, and so do those of a renewal. */
export function adopted(form: Heir, from: License | undefined): Partial<Heir> {
  const inherited = from && inheritedFrom(from);
  const given = form.inherited?.terms ?? defaults;
  const follows = ([name]: [string, unknown]): boolean => form.renews !== true && form[name as keyof Inheritable] === given[name as keyof Inheritable];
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
