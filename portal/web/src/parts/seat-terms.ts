import type { Schemas } from '../api/client';
import { formatCount } from '../format';
import { seatsText as text, unitsText } from '../text/seats';
import { asUnits, weightsText } from '../text/weights';
import { formatDuration, timeUnits } from './duration';
import { formatUses, unitOf } from './metering';

/** What a vendor says of a license's seats and overage: a tenant's license has it, and a vendor's entitlement. */
export type TermsOfUse = Pick<Schemas['License'], 'seat_terms' | 'metering' | 'max_overage' | 'weights'>;

/** For how many seconds live leases outlast a license that sets no graces. */
export const defaultGraces = { expiryGrace: 7 * timeUnits.day, revocationGrace: timeUnits.day } as const;

/** A license's graces, in seconds. */
export function gracesOf(terms: TermsOfUse['seat_terms']): Record<keyof typeof defaultGraces, number> {
  return { expiryGrace: terms?.expiry_grace_seconds ?? defaultGraces.expiryGrace, revocationGrace: terms?.revocation_grace_seconds ?? defaultGraces.revocationGrace };
}

/** How seats are shared, held, borrowed and named, and how long they outlast their license, in sentences. */
export function seatSentences({ seat_terms: terms }: TermsOfUse): string[] {
  const { share = 'none', linger_seconds: linger = 0, max_borrow_days: borrow = 0, named_users: named = 0, named_user_change_days: change = 0 } = terms ?? {};
  const removal = change > 0 ? ` ${text.namedChange(formatDuration(change * timeUnits.day))}` : '';
  const { expiryGrace, revocationGrace } = gracesOf(terms);
  return [
    text.shares[share],
    ...(linger > 0 ? [text.linger(formatDuration(linger))] : []),
    borrow > 0 ? text.borrow(formatDuration(borrow * timeUnits.day)) : text.noBorrow,
    ...(named > 0 ? [text.named(formatCount(named)) + removal] : []),
    text.grace(formatDuration(expiryGrace), formatDuration(revocationGrace)),
  ];
}

/** How overage is charged, in sentences; none for a license without overage. */
export function meteringSentences({ seat_terms: terms, metering, max_overage: overage, weights = [] }: TermsOfUse, inUnits = weights.length > 0): string[] {
  if (overage === 0) return [];
  const { by, free_minutes: free = 0, included_uses: included = 0 } = metering ?? {};
  const unit = unitOf(metering);
  return [
    asUnits(unitsText[unit].means, inUnits),
    ...(inUnits ? [weightsText.charged] : []),
    ...(by === 'person' ? [text.person[terms?.share ?? 'none']] : []),
    ...(free > 0 ? [text.free(formatDuration(free * timeUnits.minute))] : []),
    ...(included > 0 ? [text.included(formatUses(included, unit, inUnits))] : []),
  ];
}
