import { addDays } from '../../parts/period';
import type { License } from './data';

/** What follows a contract's last day. After a `gap`, another license does. */
export type Sequel = 'ends' | 'ended' | 'renews' | 'renewed' | 'gap';

export interface Renewal {
  license: License;
  end: string;
  /** Until the last day; negative once it is past. */
  days: number;
  sequel: Sequel;
  /** The first license that begins after it. An add-on that begins after a gap is another sale. */
  next: License | undefined;
  /** All that keeps it from renewing is that nobody has asked for it. */
  couldRenew: boolean;
}

/** For how long a contract that has ended may still be won back. */
const lapsedDays = 90;
const dayMillis = 86_400_000;

function daysBetween(from: string, to: string): number {
  return Math.round((Date.parse(to) - Date.parse(from)) / dayMillis);
}

/** Only an add-on follows an add-on. */
function ownerOf(l: License, addOn = l.add_on === true): string {
  return `${l.customer.tenant_id} ${l.product.id} ${addOn}`;
}

const startOf = (l: License): string => l.contract.start_date ?? '';

/** The contracts that have a last day, the earliest first. Those that are over are left out once they are renewed or long past. */
export function renewalsOf(licenses: readonly License[], today: string): Renewal[] {
  const owned = new Map<string, License[]>();
  for (const l of licenses) {
    if (l.status !== 'revoked') owned.set(ownerOf(l), [...(owned.get(ownerOf(l)) ?? []), l]);
  }
  const all = [...owned.values()].flatMap((same) =>
    same.flatMap((license): Renewal[] => {
      const end = license.contract.end_date;
      if (end === null) return [];
      const days = daysBetween(today, end);
      // A successor that was delivered late has a first day within the renewal that bridged it.
      const follows = (other: License): boolean => startOf(other) > (license.add_on === true || days >= 0 ? end : startOf(license));
      const [later] = same.filter(follows).toSorted((a, b) => startOf(a).localeCompare(startOf(b)));
      if (days < -lapsedDays || (later !== undefined && startOf(later) <= today)) return [];
      const next = later !== undefined && license.add_on === true && startOf(later) !== addDays(end, 1) ? undefined : later;
      const alone = days < 0 ? 'ended' : 'ends';
      const otherwise = next === undefined ? alone : startOf(next) === addDays(end, 1) ? 'renewed' : 'gap';
      // The reason `off` hides the others.
      const stranded = license.add_on === true && !(owned.get(ownerOf(license, false)) ?? []).some((main) => lastsTo(addDays(end, 1), main));
      const couldRenew = license.contract.renewal?.reason === 'off' && otherwise !== 'renewed' && !stranded;
      return [{ license, end, days, next, couldRenew, sequel: license.contract.renewal?.renews === true ? 'renews' : otherwise }];
    }),
  );
  return all.toSorted((a, b) => a.days - b.days || b.license.entitlement.pricing.commit_fee_monthly - a.license.entitlement.pricing.commit_fee_monthly);
}

/** Whether a license is in force on a day, as sold or by its renewals. */
function lastsTo(day: string, l: License): boolean {
  const { end_date: end, renewal } = l.contract;
  const goesOn = renewal?.renews === true && renewal.license_id === undefined;
  return startOf(l) <= day && (goesOn || (renewal?.end_date ?? end ?? day) >= day);
}

function monthsOf(day: string): number {
  return Number(day.slice(0, 4)) * 12 + Number(day.slice(5, 7)) - 1;
}

/** The same day some months later, or the last of a shorter month. */
export function addMonths(day: string, months: number): string {
  const month = monthsOf(day) + months;
  const [year, index] = [Math.floor(month / 12), month % 12];
  return new Date(Math.min(Date.UTC(year, index, Number(day.slice(8))), Date.UTC(year, index + 1, 0))).toISOString().slice(0, 10);
}

/** The term that follows another: as many whole months, or else as many days. One that ends with a month too short for its first day is whole months. */
export function termAfter(start: string, end: string): { start: string; end: string } {
  const next = addDays(end, 1);
  const months = monthsOf(next) - monthsOf(start);
  if (next.endsWith('-01') && end.slice(8) < start.slice(8)) return { start: next, end: addDays(addMonths(next, months - 1), -1) };
  const whole = addMonths(start, months) === next;
  return { start: next, end: whole ? addDays(addMonths(start, 2 * months), -1) : addDays(next, daysBetween(start, end)) };
}
