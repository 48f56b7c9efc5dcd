import type { Schemas } from '../../api/client';
import { formatCount } from '../../format';
import { decimalsOf, isNumber, type Typed } from '../../numbers';
import { vendorText as text } from '../../text/vendors';
import { namedFor } from './seat-terms';
import { bodyOf, isPriced, totalOf, type Terms } from './terms';
import { readAttributes, readWeights } from './weights';

export function changedIn(form: Terms, was: Terms): (keyof Terms)[] {
  return (Object.keys(was) as (keyof Terms)[]).filter((name) => form[name] !== was[name]);
}

/** The body that changes what differs, and nothing else. */
export function changeOf(form: Terms, was: Terms): Schemas['LicenseChange'] {
  const body = bodyOf(form);
  const change: Schemas['LicenseChange'] = differing(body, bodyOf(was)) ?? {};
  // Left out, an earlier end would turn the renewal off.
  if (form.end !== was.end && form.end !== '') change.contract = { ...change.contract, auto_renew: form.renew };
  const whole = {
    // Left out, the named users would follow the committed seats.
    ...(form.commit !== was.commit && was.namedUsers !== 0 && { seat_terms: { ...change.entitlement?.seat_terms, named_users: Number(form.namedUsers) } }),
    // The API replaces each of these as a whole.
    ...(change.entitlement?.metering !== undefined && { metering: body.entitlement.metering }),
    ...(form.weights !== was.weights && { weights: readWeights(form.weights).value ?? [] }),
    ...(form.attributes !== was.attributes && { attributes: readAttributes(form.attributes).value ?? {} }),
  };
  return Object.keys(whole).length === 0 ? change : { ...change, entitlement: { ...change.entitlement, ...whole } };
}

/** From when an amendment applies: the `day` that the vendor has named, if any, and that of a change which is `scheduled` already. */
export interface Timing {
  day: string | undefined;
  corrects: boolean;
  scheduled: string | undefined;
}

/** What the form sends, or undefined if there is nothing to send. */
export function amendmentOf(form: Terms, was: Terms, { day, corrects, scheduled }: Timing): Schemas['LicenseChange'] | undefined {
  const change = changeOf(form, was);
  const same = changedIn(form, was).length === 0;
  if (corrects) {
    // Alone, a correction is of the prices as they are.
    return day ? { ...(same && scheduled === undefined ? { entitlement: { pricing: bodyOf(form).entitlement.pricing } } : change), correct_from: day } : undefined;
  }
  if (same) return day && scheduled !== undefined && day !== scheduled ? { effective_date: day } : undefined;
  // Without a day, more seats would apply at once, and with them a fee that was meant for the scheduled day.
  return { ...change, effective_date: day || (form.commit === was.commit ? undefined : scheduled) };
}

/** The form after an input. Its named users follow the committed seats until they are typed. A `trial` that gets a price has one for each seat at least. */
export function edited(form: Terms, was: Terms, input: Partial<Terms>, trial = false): Terms {
  const places = (t: Terms): Terms['namedUsers'] => {
    const scaled = namedFor(was, t.commit);
    return trial && isPriced(t) && Number(scaled) > 0 ? Math.max(Number(scaled), Number(t.commit)) : scaled;
  };
  const next = { ...form, ...input };
  return form.namedUsers === places(form) ? { ...next, namedUsers: places(next), ...input } : next;
}

/** Whether the form proposes to go on renewing. An earlier last day is a cancellation, unless it `corrects` a mistake. */
export function keepsRenewing(form: Terms, was: Terms, corrects: boolean): boolean {
  return was.renew && (corrects || form.end === '' || form.end >= was.end);
}

/** What of a body is not the same in another; undefined if all is. */
function differing<T>(now: T, was: T): Partial<T> | undefined {
  if (typeof now !== 'object' || now === null) return now === was ? undefined : now;
  const parts = Object.entries(now).map(([name, part]) => [name, differing(part, was[name as keyof T])]);
  return parts.some(([, part]) => part !== undefined) ? Object.fromEntries(parts) : undefined;
}

/** The form with what others changed meanwhile, where it was not changed here. */
export function mergeInto(form: Terms, was: Terms, now: Terms): Terms {
  const mine = changedIn(form, was);
  return { ...now, ...Object.fromEntries(mine.map((name) => [name, form[name]])) };
}

export type SeatsAndFee = Pick<Schemas['RequestedLicense'], 'commit_qty' | 'total_licenses' | 'commit_fee_monthly' | 'currency'>;

/** The body that changes the committed seats and their fee. The overage seats stay. */
export function seatChangeOf(now: SeatsAndFee, seats: number, fee: number): Schemas['LicenseChange'] {
  return { entitlement: { commit_qty: seats, total_licenses: seats + now.total_licenses - now.commit_qty, pricing: { commit_fee_monthly: fee } } };
}

/** What the fee's field is filled with: in proportion, and rounded down, so that no seat gets dearer. */
export function proposedFee(now: SeatsAndFee, seats: Typed): Typed {
  if (seats === now.commit_qty) return now.commit_fee_monthly;
  if (!isNumber(seats) || now.commit_qty === 0) return '';
  const minor = 10 ** decimalsOf(now.currency);
  return Number((BigInt(Math.round(now.commit_fee_monthly * minor)) * BigInt(seats)) / BigInt(now.commit_qty)) / minor;
}

/** What a person should know before so few seats are left, or undefined. */
export function consequenceOf(terms: Terms, inUse: number): string | undefined {
  const total = totalOf(terms);
  if (total === 0) return text.license.amendNone(formatCount(inUse));
  return total < inUse ? text.license.amendFewer(formatCount(total), formatCount(inUse)) : undefined;
}
