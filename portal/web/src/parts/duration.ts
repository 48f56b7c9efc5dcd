import { formatCount } from '../format';
import { seatsText as text } from '../text/seats';

/** The units of a length of time, in seconds. */
export const timeUnits = { second: 1, minute: 60, hour: 3_600, day: 86_400 } as const;
export type TimeUnit = keyof typeof timeUnits;

const largestFirst: readonly TimeUnit[] = ['day', 'hour', 'minute', 'second'];

/** The largest unit in which a time is a whole number. */
export function wholeUnit(seconds: number): TimeUnit {
  return largestFirst.find((unit) => seconds % timeUnits[unit] === 0) ?? 'second';
}

/** A number with the noun that fits it. */
export function counted(n: number, noun: { one: string; many: string }): string {
  return `${formatCount(n)} ${Math.abs(n) === 1 ? noun.one : noun.many}`;
}

/** A length of time, exactly: "90 minutes". */
export function formatDuration(seconds: number): string {
  const unit = wholeUnit(seconds);
  return counted(seconds / timeUnits[unit], text.times[unit]);
}

/** An estimate, of a minute at least: "3 hours". */
export function formatRoughly(seconds: number): string {
  const unit = largestFirst.find((u) => u === 'minute' || seconds >= 2 * timeUnits[u]) ?? 'minute';
  return counted(Math.max(1, Math.round(seconds / timeUnits[unit])), text.times[unit]);
}
