// Numbers and dates as spreadsheets and people write them. Nothing that reads in two ways is guessed.

import { importText } from '../../../text/import';

const text = importText.cell;

/** What is wrong with a cell, in words. */
export class WrongCell extends Error {}

export type Decimal = ',' | '.';
export type Order = 'day' | 'month';

/** How a file writes what could be read in two ways; missing where that is not known. */
export interface Notation {
  decimal?: Decimal;
  order?: Order;
}

/** Without case, accents and what is no letter or digit: "Feste Plätze" and "feste_plaetze" are the same. */
export function folded(words: string): string {
  return words.normalize('NFD').toLowerCase().replaceAll('ß', 'ss').replaceAll(/[^a-z0-9]/g, '').replaceAll(/([aou])e/g, '$1');
}

/** The one answer that some cells give, if they agree. */
function agreed<T>(answers: readonly (T | undefined)[]): T | undefined {
  const given = new Set(answers.filter((answer) => answer !== undefined));
  return given.size === 1 ? [...given][0] : undefined;
}

const currencyMark = /^(?:[A-Z]{0,2}\p{Sc}|[A-Z]{3})|(?:\p{Sc}|[A-Z]{3})$/u;
const symbols: Readonly<Record<string, string>> = { '€': 'EUR', '£': 'GBP' };

/** The currency that a cell names beyond doubt: a dollar may be anybody's. */
export function currencyIn(cell: string): string | undefined {
  const mark = currencyMark.exec(cell)?.[0] ?? '';
  return /^[A-Z]{3}$/.test(mark) ? mark : symbols[mark];
}

/** Whether an amount's code or symbol, if it has one, can stand for a currency: $ for CAD, but not US$. */
export function fitsCurrency(cell: string, currency: string): boolean {
  const mark = currencyMark.exec(cell)?.[0].normalize('NFKC');
  if (mark === undefined || currencyIn(cell) === currency) return true;
  const [long, short] = (['symbol', 'narrowSymbol'] as const).map((currencyDisplay) =>
    new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay }).formatToParts(0).find((part) => part.type === 'currency')?.value);
  return mark === long || mark === short || (mark.at(-1) === short && currency.startsWith(mark.slice(0, -1)));
}

/** Digits and marks alone. "1.200,-" is a whole amount, and a dash is the zero of accounting. */
function digitsOf(cell: string): string {
  return cell.replace(currencyMark, '').trim().replace(/^\+/, '').replace(/^[-–]$/, '0').replace(/([.,])[-–]{1,2}$/, '$10').replaceAll(/(?<=\d)[\s'’](?=\d{3}(?!\d))/g, '');
}

/** 1.234 is a thousand or one. */
export function isTwoWayNumber(cell: string): boolean {
  return /^[1-9]\d{0,2}[.,]\d{3}$/.test(digitsOf(cell));
}

/** The decimal mark that a number itself shows. */
function decimalIn(cell: string): Decimal | undefined {
  const digits = digitsOf(cell);
  const marks = digits.match(/[.,]/g) ?? [];
  const last = marks.at(-1) as Decimal | undefined;
  if (last === undefined || isTwoWayNumber(cell) || !/^[\d.,]+$/.test(digits)) return undefined;
  if (marks.length > 1 && marks[0] === last) return last === ',' ? '.' : ',';
  return last;
}

const numberForms: Readonly<Record<Decimal, RegExp>> = {
  ',': /^(\d{0,12}|\d{1,3}(?:\.\d{3}){1,3})(?:,(\d+))?$/,
  '.': /^(\d{0,12}|\d{1,3}(?:,\d{3}){1,3})(?:\.(\d+))?$/,
};

/** Reads a number of at most so many decimals. */
export function readNumber(cell: string, decimals: number, notation: Notation): number {
  if (notation.decimal === undefined && isTwoWayNumber(cell)) throw new WrongCell(text.twoWays(cell));
  const [all = '', whole = '', fraction = ''] = numberForms[decimalIn(cell) ?? notation.decimal ?? '.'].exec(digitsOf(cell)) ?? [];
  if (all === '') throw new WrongCell(text.number(cell));
  if (/[1-9]/.test(fraction.slice(decimals))) throw new WrongCell(decimals === 0 ? text.whole(cell) : text.decimals(cell));
  return Number(`${whole.replaceAll(/\D/g, '')}.${fraction}0`);
}

/** Programs that know no dates write a day's first or last moment. */
const edgeOfDay = /(?:T|,?\s+)(?:0?0:00(?::00(?:\.0+)?)?|12:00(?::00)?\s*AM|23:59(?::59(?:\.9+)?)?)\s*(?:Z|UTC|[+-]\d\d:?\d\d)?$/i;
const yearFirst = /^(\d{4})(?:[-/.](\d{1,2})[-/.](\d{1,2})|(\d\d)(\d\d))$/;
const yearLast = /^(\d{1,2})([-/.]) ?(\d{1,2})\2 ?(\d{4}|\d\d)$/;
const monthSecond = /^(\d{1,2})(?:\.|st|nd|rd|th)?[-\s]*(\p{L}{3,})\.?,?[-\s]*(\d{4}|\d\d)$/u;
const monthFirst = /^(\p{L}{3,})\.?\s*(\d{1,2})(?:st|nd|rd|th)?,?\s+(\d{4})$/u;
const months = ['jan', 'feb', 'mar mrz', 'apr', 'may mai', 'jun', 'jul', 'aug', 'sep', 'oct okt', 'nov', 'dec dez'];

/** Spreadsheets count days from here. */
const serialStart = Date.UTC(1899, 11, 30);
const dayMillis = 86_400_000;

/** The first two numbers of a date with slashes or dashes, which either may be the day. With dots, the day is first. */
function openPair(cell: string): [number, number] | undefined {
  const [, first, mark, second] = yearLast.exec(cell.replace(edgeOfDay, '')) ?? [];
  return mark === undefined || mark === '.' ? undefined : [Number(first), Number(second)];
}

/** 01/02/2027 is in January or February. */
export function isTwoWayDate(cell: string): boolean {
  const pair = openPair(cell);
  return pair !== undefined && pair[0] !== pair[1] && Math.max(...pair) <= months.length;
}

function orderIn(cell: string): Order | undefined {
  const [first = 0, second = 0] = openPair(cell) ?? [];
  if (first > months.length) return 'day';
  return second > months.length ? 'month' : undefined;
}

/** What a file's numbers and dates tell of those among them that read in two ways. */
export function notationOf(numbers: readonly string[], dates: readonly string[]): Notation {
  return { decimal: agreed(numbers.map(decimalIn)), order: agreed(dates.map(orderIn)) };
}

function monthNamed(name = ''): number {
  return months.findIndex((names) => names.split(' ').includes(folded(name).slice(0, 3))) + 1;
}

function partsOf(day: string, order: Order | undefined): (string | number | undefined)[] {
  let m: RegExpExecArray | null;
  if ((m = yearFirst.exec(day))) return [m[1], m[2] ?? m[4], m[3] ?? m[5]];
  if ((m = yearLast.exec(day))) return m[2] !== '.' && order === 'month' ? [m[4], m[1], m[3]] : [m[4], m[3], m[1]];
  if ((m = monthSecond.exec(day))) return [m[3], monthNamed(m[2]), m[1]];
  if ((m = monthFirst.exec(day))) return [m[3], monthNamed(m[1]), m[2]];
  return /^[3-6]\d{4}$/.test(day) ? new Date(serialStart + Number(day) * dayMillis).toISOString().slice(0, 10).split('-') : [];
}

/** Reads a date as YYYY-MM-DD. */
export function readDay(cell: string, notation: Notation): string {
  if (notation.order === undefined && isTwoWayDate(cell)) throw new WrongCell(text.twoWays(cell));
  const [written = Number.NaN, month = 0, day = 0] = partsOf(cell.replace(edgeOfDay, ''), orderIn(cell) ?? notation.order).map(Number);
  const at = new Date(Date.UTC(written < 100 ? 2000 + written : written, month - 1, day));
  if (at.getUTCMonth() !== month - 1 || at.getUTCDate() !== day) throw new WrongCell(text.date(cell));
  return at.toISOString().slice(0, 10);
}
