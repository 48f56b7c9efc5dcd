import type { Schemas } from '../../../api/client';
import { formatMonth } from '../../../format';
import { locale } from '../../../language';

/** What a document's lines bill. It has at least one. */
interface Lined {
  line_items: readonly Pick<Schemas['InvoiceLine'], 'kind' | 'period_start' | 'period_end' | 'added_seats'>[];
}

/** The seller's own lines, such as a discount, are for what the others bill. */
function billed({ line_items: lines }: Lined): Lined['line_items'] {
  const others = lines.filter((l) => l.kind !== 'correction');
  return others.length === 0 ? lines : others;
}

export function firstDayOf(invoice: Lined): string {
  return billed(invoice).map((l) => l.period_start).reduce((a, b) => (a < b ? a : b));
}

export function lastDayOf(invoice: Lined): string {
  return billed(invoice).map((l) => l.period_end).reduce((a, b) => (a > b ? a : b));
}

const days = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeZone: 'UTC' });

/** The days that a document covers, such as "Jan 2 – 31, 2027", or "January 2027" for all of that month. */
export function periodOf(invoice: Lined): string {
  const first = new Date(firstDayOf(invoice));
  const last = new Date(lastDayOf(invoice));
  const whole = first.getUTCDate() === 1 && last.getTime() === Date.UTC(first.getUTCFullYear(), first.getUTCMonth() + 1, 0);
  return whole ? formatMonth(firstDayOf(invoice)) : days.formatRange(first, last);
}

/** Whether a document bills added seats, and corrects nothing. */
export function addsSeats(invoice: Lined): boolean {
  return billed(invoice).every((l) => l.added_seats !== undefined);
}
