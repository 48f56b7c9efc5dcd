import type { Schemas } from '../api/client';
import { formatDay, formatMonth } from '../format';
import { locale } from '../language';
import type { UsePoint } from './charts';

export type Resolution = 'hour' | 'day' | 'month';
type Point = Schemas['UsagePoint'];

// The API leaves out periods in which nothing happened; a chart has them at 0.

/** When the period after one begins. */
function after(start: Date, by: Resolution): Date {
  const next = new Date(start);
  if (by === 'hour') next.setUTCHours(next.getUTCHours() + 1);
  else if (by === 'day') next.setUTCDate(next.getUTCDate() + 1);
  else next.setUTCMonth(next.getUTCMonth() + 1);
  return next;
}

/** Seats in use at the most in every period of some days, up to now. */
export function seatsOver(series: readonly Point[], ...within: Within): UsePoint[] {
  return everyPeriod(series.map((p) => ({ at: p.start, commit: p.peak_in_use - p.overage_peak, overage: p.overage_peak, turnedAway: p.turned_away })), ...within);
}

/** Checkouts of several licenses in every period of some days, up to now. */
export function checkoutsOver(licenses: readonly (readonly Point[])[], ...within: Within): UsePoint[] {
  const sums = new Map<string, Required<UsePoint>>();
  for (const p of licenses.flat()) {
    const sum = sums.get(p.start) ?? { at: p.start, commit: 0, overage: 0, turnedAway: 0 };
    sum.commit += p.checkouts - p.overage_checkouts;
    sum.overage += p.overage_checkouts;
    sum.turnedAway += p.turned_away;
    sums.set(p.start, sum);
  }
  return everyPeriod([...sums.values()], ...within);
}

type Within = [from: string, to: string, by: Resolution, now?: number];

function everyPeriod(points: readonly UsePoint[], from: string, to: string, by: Resolution, now = Date.now()): UsePoint[] {
  if (points.length === 0) return [];
  const known = new Map(points.map((p) => [Date.parse(p.at), p] as const));
  const begin = by === 'month' ? `${from.slice(0, 7)}-01` : from;
  const end = Math.min(now, Date.parse(`${to}T23:59:59Z`));
  const all: UsePoint[] = [];
  for (let at = new Date(`${begin}T00:00:00Z`); at.getTime() <= end; at = after(at, by)) {
    all.push({ commit: 0, overage: 0, turnedAway: 0, ...known.get(at.getTime()), at: at.toISOString() });
  }
  return all;
}

const hours = new Intl.DateTimeFormat(locale, { month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', timeZone: 'UTC' });

/** A period's name, in UTC. */
export function formatPeriod(by: Resolution): (start: string) => string {
  if (by === 'hour') return (start) => `${hours.format(new Date(start))} UTC`;
  return by === 'day' ? formatDay : formatMonth;
}
