// From the rows of a file to requests for licenses, with all that can be found wrong without the server.

import type { Schemas } from '../../../api/client';
import { decimalsOf } from '../../../numbers';
import { importText as text } from '../../../text/import';
import { wrongQuantities } from '../entitlement';
import { readAttributes, readWeights, type Read } from '../weights';
import { currencyIn, fitsCurrency, folded, isTwoWayDate, isTwoWayNumber, notationOf, readDay, readNumber, WrongCell, type Notation } from './cells';
import type { Field, Sheet, SheetRow } from './sheet';

export type Request = Schemas['NewLicense'];

/** A row has a request unless one of its cells is wrong. */
export interface Row extends SheetRow {
  request?: Request;
  errors: string[];
}

const yes = ['yes', 'y', 'true', '1', 'x', 'ja', 'j', 'wahr'];
const no = ['no', 'n', 'false', '0', 'nein', 'falsch'];
const cycles: Readonly<Record<Schemas['BillingCycle'], readonly string[]>> = {
  monthly: ['monthly', 'month', 'monatlich', 'Monat'],
  quarterly: ['quarterly', 'quarter', 'vierteljährlich', 'quartalsweise', 'Quartal'],
  yearly: ['yearly', 'annual', 'annually', 'year', 'jährlich', 'Jahr'],
};
const endless = ['open-ended', 'none', 'perpetual', 'unbefristet'];
const mostSeats = 100_000_000;
const longestId = 100;

function among(words: readonly string[], cell: string): boolean {
  return words.some((word) => folded(word) === folded(cell));
}

function refuse(why: string): never {
  throw new WrongCell(why);
}

function readId(cell: string): string {
  return /^\d([.,]\d+)?E\+\d+$/i.test(cell) ? refuse(text.cell.shortened(cell)) : cell;
}

function readCurrency(cell: string): string {
  return (cell.length <= 3 ? currencyIn(cell.toUpperCase()) : undefined) ?? refuse(text.cell.currency(cell));
}

function readCycle(cell: string): Schemas['BillingCycle'] {
  return (Object.keys(cycles) as Schemas['BillingCycle'][]).find((cycle) => among(cycles[cycle], cell)) ?? refuse(text.cell.cycle(cell));
}

function readYes(cell: string): boolean {
  return among(yes, cell) || (among(no, cell) ? false : refuse(text.cell.yesNo(cell)));
}

function readCycleStart(cell: string): 'start_date' | undefined {
  return cell === 'start_date' || (cell !== 'month' && readYes(cell)) ? 'start_date' : undefined;
}

function valueOf<T>({ value, error }: Read<T>): T | undefined {
  return error === undefined ? value : refuse(error);
}

function readRow(row: SheetRow, notation: Notation, productNames: ReadonlyMap<string, string>): Row {
  if (row.misshapen) return { ...row, errors: [row.misshapen] };
  const errors: string[] = [];
  /** Undefined if the cell is empty or wrong. */
  const read = <T>(field: Field, parse: (cell: string) => T, required = false): T | undefined => {
    try {
      if (row.cells[field] !== '') return parse(row.cells[field]);
      if (required) refuse(text.cell.required);
    } catch (error) {
      if (!(error instanceof WrongCell)) throw error;
      errors.push(`${text.columns[field]}: ${error.message}`);
    }
    return undefined;
  };
  const name = read('name', String, true) ?? '';
  const crm = read('crm', readId, true) ?? '';
  const product = read('productId', readId, true) ?? '';
  const seats = (cell: string): number => {
    const count = readNumber(cell, 0, notation);
    return count <= mostSeats ? count : refuse(text.cell.number(cell));
  };
  const commit = read('commit', seats, true) ?? 0;
  const [givenTotal, givenOverage] = [read('total', seats), read('overage', seats)];
  const total = givenTotal ?? commit + (givenOverage ?? 0);
  const overage = givenOverage ?? Math.max(0, total - commit);
  const currency = read('currency', readCurrency, true);
  const amount = (cell: string): number =>
    currency !== undefined && !fitsCurrency(cell, currency) ? refuse(text.cell.otherCurrency(cell, currency)) : readNumber(cell, decimalsOf(currency ?? 'EUR'), notation);
  const pricing = { commit_fee_monthly: read('fee', amount, true) ?? 0, overage_per_use: read('use', amount, overage > 0 && errors.length === 0) ?? 0, currency: currency ?? '' };
  const start = read('start', (cell) => readDay(cell, notation), true) ?? '';
  const end = read('end', (cell) => (among(endless, cell) ? null : readDay(cell, notation))) ?? null;
  const request: Request = {
    // The same row always has the same opportunity, which is why a license can't be made twice.
    crm_opportunity_id: read('opportunity', readId) ?? `import-${start}-${crm}`.slice(0, longestId),
    customer: { crm_account_id: crm, name, tenant_id: read('tenant', (cell) => cell.toLowerCase()), contact_email: read('email', String) },
    product: { id: product, name: read('productName', String) ?? productNames.get(product), version: read('version', String) },
    entitlement: {
      total_licenses: total, commit_qty: commit, max_overage: overage, pricing,
      weights: read('weights', (cell) => valueOf(readWeights(cell))), attributes: read('attributes', (cell) => valueOf(readAttributes(cell))),
    },
    contract: {
      start_date: start, end_date: end, auto_renew: read('renew', readYes) ?? false, billing_cycle: read('cycle', readCycle) ?? 'monthly',
      billed_until: read('billed', (cell) => readDay(cell, notation)), cycle_start: read('fromDay', readCycleStart),
    },
  };
  if (errors.length > 0) return { ...row, errors };
  const wrong = wrongQuantities({ total, commit, overage }) ?? (end !== null && end < start ? text.row.backwards : undefined);
  return { ...row, request, errors: wrong === undefined ? [] : [wrong] };
}

function overlap({ contract: a }: Request, { contract: b }: Request): boolean {
  return (a.end_date === null || b.start_date <= a.end_date) && (b.end_date === null || a.start_date <= b.end_date);
}

/** Finds rows that contradict earlier ones. A customer's tenant ID need be in only one of its rows. */
function compare(rows: readonly Row[]): void {
  const sound = rows.flatMap(({ request, line, errors }) => (request === undefined || errors.length > 0 ? [] : [{ request, line, errors }]));
  const tenants = new Map<string, { tenant: string; line: number }>();
  for (const { request: { customer }, line } of sound.toReversed()) {
    if (customer.tenant_id) tenants.set(customer.crm_account_id, { tenant: customer.tenant_id, line });
  }
  const opportunities = new Map<string, number>();
  const contracts = new Map<string, typeof sound>();
  for (const row of sound) {
    const { request, request: { customer, product }, errors } = row;
    const first = tenants.get(customer.crm_account_id);
    customer.tenant_id ??= first?.tenant;
    const opportunity = JSON.stringify([request.crm_opportunity_id, product.id]);
    const owner = JSON.stringify([customer.tenant_id ?? [customer.crm_account_id], product.id]);
    const [repeated, others = []] = [opportunities.get(opportunity), contracts.get(owner)];
    const overlapped = others.find((other) => overlap(other.request, request));
    if (first !== undefined && first.tenant !== customer.tenant_id) errors.push(text.row.otherTenant(first.line));
    else if (overlapped !== undefined) errors.push(text.row.overlaps(overlapped.line));
    else if (repeated !== undefined) errors.push(text.row.sameOpportunity(repeated));
    else {
      opportunities.set(opportunity, row.line);
      contracts.set(owner, [...others, row]);
    }
  }
}

/** The rows of a file, and what the file leaves open of its notation: `chosen` says that. */
export function readRows(sheet: Sheet, chosen: Notation, productNames: ReadonlyMap<string, string>): { rows: Row[]; open: Record<keyof Notation, boolean> } {
  const cellsOf = (of: readonly Field[]): string[] => sheet.rows.flatMap((row) => (row.misshapen ? [] : of.map((field) => row.cells[field])));
  const [numbers, dates] = [cellsOf(['fee', 'use', 'commit', 'overage', 'total']), cellsOf(['start', 'end', 'billed'])];
  const { decimal, order } = notationOf(numbers, dates);
  const rows = sheet.rows.map((row) => readRow(row, { decimal: decimal ?? chosen.decimal, order: order ?? chosen.order }, productNames));
  compare(rows);
  return { rows, open: { decimal: decimal === undefined && numbers.some(isTwoWayNumber), order: order === undefined && dates.some(isTwoWayDate) } };
}
