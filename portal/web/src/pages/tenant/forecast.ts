import { unitOf, type Unit } from '../../parts/metering';
import type { License, ProductCost } from './data';

/** Decimals of a currency, as its amounts are written. */
export function decimalsOf(currency: string): number {
  return new Intl.NumberFormat('en', { style: 'currency', currency }).resolvedOptions().maximumFractionDigits ?? 2;
}

const dayMillis = 86_400_000;

/** How many days a month (YYYY-MM, UTC) has, and how many of them are over, with fractions. */
function daysOf(month: string, now: number): { all: number; over: number } {
  const [year = 0, number = 1] = month.split('-').map(Number);
  const start = Date.UTC(year, number - 1, 1);
  return { all: (Date.UTC(year, number, 1) - start) / dayMillis, over: (now - start) / dayMillis };
}

/** Whether a unit is paid once for a whole month: more days with the same peak, or the same people, cost nothing more. */
export function isMonthly(unit: Unit): boolean {
  return unit === 'peakMonth' || unit === 'personMonth';
}

/** By how much a month's count grows until its end, if things go on as so far. */
function growthOf(unit: Unit, { all, over }: { all: number; over: number }): number {
  if (isMonthly(unit)) return 1;
  // A day is paid when it begins, not bit by bit.
  return all / (unit === 'peakDay' || unit === 'personDay' ? Math.ceil(over) : over);
}

/** What a license has cost in a month, with its terms if they are known. */
export type Charged = Pick<ProductCost, 'commit_fee' | 'overage_checkouts' | 'overage_cost'> & Pick<License, 'metering' | 'pricing'>;

function overageAhead({ overage_checkouts: uses, overage_cost: cost, metering, pricing }: Charged, growth: number): number {
  const included = metering?.included_uses ?? 0;
  if (uses <= 0) return cost; // more was taken back than used
  if (included === 0 || pricing === undefined) return cost * growth;
  // The cost so far says nothing of the price while uses are included.
  return cost + Math.max(0, uses * growth - Math.max(uses, included)) * (pricing.former ?? pricing).overage_per_use;
}

/**
 * What the licenses of one currency will cost in a month: the commit fees whole,
 * and each one's overage as its metering lets it grow. It is reckoned in minor
 * units. Within the first day there is too little to go by.
 */
export function forecast(licenses: readonly Charged[], currency: string, month: string, now: number): number | undefined {
  const days = daysOf(month, now);
  if (days.over < 1 || days.over >= days.all) return undefined;
  const minor = 10 ** decimalsOf(currency);
  return licenses.reduce((sum, l) => sum + Math.round(l.commit_fee * minor) + Math.round(overageAhead(l, growthOf(unitOf(l.metering), days)) * minor), 0) / minor;
}
