import { addDays } from '../../parts/period';
import type { License } from './data';

/** What follows a contract's last day. */
export type Sequel = 'ends' | 'ended' | 'renews' | 'renewed';

export interface Renewal {
  license: License;
  end: string;
  /** Until the last day; negative once it is past. */
  days: number;
  sequel: Sequel;
  /** The license that follows without a gap. */
  next: License | undefined;
}

/** For how long a contract that has ended may still be won back. */
const lapsedDays = 90;
const dayMillis = 86_400_000;

function daysBetween(from: string, to: string): number {
  return Math.round((Date.parse(to) - Date.parse(from)) / dayMillis);
}

/** Only an add-on follows an add-on. */
function ownerOf(l: License): string {
  return `${l.customer.tenant_id} ${l.product.id} ${l.add_on === true}`;
}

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
      const next = same.find((other) => other.contract.start_date === addDays(end, 1));
      const replaced = same.some(({ contract: { start_date: start } }) => start !== null && start > end && start <= today);
      if (days < -lapsedDays || replaced) return [];
      const alone = license.contract.auto_renew ? 'renews' : days < 0 ? 'ended' : 'ends';
      return [{ license, end, days, next, sequel: next === undefined ? alone : 'renewed' }];
    }),
  );
  return all.toSorted((a, b) => a.days - b.days || b.license.entitlement.pricing.commit_fee_monthly - a.license.entitlement.pricing.commit_fee_monthly);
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

/** The term that follows another: as many whole months, or else as many days. */
export function termAfter(start: string, end: string): { start: string; end: string } {
  const next = addDays(end, 1);
  const months = monthsOf(next) - monthsOf(start);
  const whole = addMonths(start, months) === next;
  return { start: next, end: whole ? addDays(addMonths(start, 2 * months), -1) : addDays(next, daysBetween(start, end)) };
}
