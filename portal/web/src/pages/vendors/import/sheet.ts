// A CSV file as spreadsheets save it: in any of their encodings and with any of their separators.

import { dsvFormat } from 'd3-dsv';

import { language } from '../../../language';
import { formatNumber } from '../../../numbers';
import { today } from '../../../parts/period';
import { decodeUnicode } from '../../../text-file';
import { headings, importText as text } from '../../../text/import';
import { folded } from './cells';

export type Field = keyof typeof text.columns;

export const fields = Object.keys(text.columns) as Field[];
export const requiredFields: readonly Field[] = ['name', 'crm', 'productId', 'commit', 'fee', 'currency', 'start', 'end'];

const mostRows = 2_000;
export const mostBytes = 4 << 20;
/** The headings are among so many first rows: titles may stand above them. */
const titleRows = 20;

/** What else a column may be called: the API's name first. */
const otherNames: Readonly<Record<Field, readonly string[]>> = {
  name: ['customer_name', 'company', 'company name', 'account name', 'Firma', 'Kundenname'],
  crm: ['crm_account_id', 'CRM account', 'account ID', 'customer number', 'CRM-Konto', 'Kundennummer', 'Kundennr'],
  tenant: ['tenant_id', 'tenant', 'Mandanten-ID', 'Mandant'],
  email: ['email'],
  productId: [],
  productName: ['product', 'Produkt'],
  version: ['version'],
  commit: ['commit_qty'],
  overage: ['max_overage', 'Maximum overage', 'Maximale Mehrnutzung'],
  total: ['total_licenses'],
  fee: ['commit_fee_monthly', 'Grundgebühr'],
  use: ['overage_per_use'],
  currency: [],
  start: ['start_date', 'start', 'Beginn', 'Vertragsbeginn'],
  end: ['end_date', 'end', 'Ende', 'Vertragsende'],
  renew: ['auto_renew'],
  cycle: ['billing_cycle'],
  opportunity: ['crm_opportunity_id', 'opportunity'],
  billed: ['billed_until', 'abgerechnet bis'],
  fromDay: ['cycle_start'],
  weights: [],
  attributes: [],
};

const fieldByName = new Map(fields.flatMap((field) => [...headings.map((of) => of[field]), ...otherNames[field]].map((name) => [folded(name), field] as const)));

/** Why a file as a whole can't be imported, in words. */
export class WrongFile extends Error {}

/** Some words of a file as they read in an encoding. */
export interface Reading {
  encoding: string;
  sample: string;
}

/** The file is not in Unicode, and reads differently in the encodings that spreadsheets use. */
export class UnclearEncoding extends WrongFile {
  readonly readings: Reading[];

  constructor(readings: Reading[]) {
    super(text.file.encoding);
    this.readings = readings;
  }
}

export interface SheetRow {
  /** As a spreadsheet counts. */
  line: number;
  cells: Readonly<Record<Field, string>>;
  /** Why its cells can't be trusted: it has too many, so they may have slipped, or it is cut off. */
  misshapen?: string;
}

export interface Sheet {
  rows: SheetRow[];
  /** The headings that mean nothing here. */
  ignored: string[];
}

const encodings = ['Windows-1252', 'Windows-1250', 'Windows-1251', 'Macintosh'];
/** Words in Windows-1252 that in the others are the same or make no sense. */
const clearWord = /^(?:[\p{ASCII}ÄÖÜÉäöüßáâçéëíóôú]+|[\d.+-]*[€£–][\d.-]*)$/u;

function decode(bytes: Uint8Array, chosen: string | undefined): string {
  const unicode = decodeUnicode(bytes);
  const content = unicode ?? new TextDecoder(chosen ?? 'windows-1252').decode(bytes);
  if (content.includes('\0')) throw new WrongFile(text.file.workbook);
  if (unicode !== undefined || chosen !== undefined) return content;
  const unclear = new Map<string, Uint8Array>();
  for (const { 0: word, index } of content.matchAll(/[^\s,;|"]{1,20}/g)) {
    if (unclear.size < mostRows && !clearWord.test(word)) unclear.set(word, bytes.subarray(index, index + word.length));
  }
  if (unclear.size === 0) return content;
  const decoders = encodings.map((encoding) => new TextDecoder(encoding));
  const spellings = Array.from(unclear.values(), (word) => decoders.map((decoder) => decoder.decode(word)));
  const mostDistinct = spellings.toSorted((a, b) => new Set(b).size - new Set(a).size).slice(0, 3);
  throw new UnclearEncoding(encodings.map((encoding, i) => ({ encoding, sample: mostDistinct.map((word) => word[i]).join(', ') })));
}

/** A cell on one line, without what is invisible and without the ="0042" that keeps an ID's zeros. */
function tidy(cell: string): string {
  // oxlint-disable-next-line no-control-regex
  return cell.normalize('NFC').replaceAll(/[\u200b\ufeff\u001a]/g, '').replaceAll(/\s+/g, ' ').trim().replace(/^=?"([^"]*)"$/, '$1');
}

function fieldOf(heading: string): Field | undefined {
  return fieldByName.get(folded(heading));
}

/** Refuses quotes by which a cell would swallow the rows after it, or be split: d3 does either without a word. */
function checkQuotes(content: string, separator: string, headingsLine: number, width: number): void {
  const cell = new RegExp(`(?:"([^"]*(?:""[^"]*)*)("?))?([^${separator}\r\n]*)(\r\n|.|$)`, 'gs');
  let line = 1;
  for (const [, quoted, closing, rest, end] of content.matchAll(cell)) {
    if (quoted !== undefined && line >= headingsLine) {
      const hasRow = quoted.split(/[\r\n]/).slice(1).some((inner) => inner.split(separator).length >= width);
      if (closing === '' || tidy(rest ?? '') !== '' || hasRow) throw new WrongFile(text.file.quote(line));
    }
    if (end !== separator) line++;
  }
}

/** The rows by the separator under which most headings are known, and which of them has those. */
function split(content: string): { rows: string[][]; at: number; separator: string } {
  let best = { rows: [] as string[][], at: 0, known: 0, separator: '' };
  for (const separator of [',', ';', '\t', '|']) {
    const rows = dsvFormat(separator).parseRows(content);
    for (const [at, row] of rows.slice(0, titleRows).entries()) {
      const known = new Set(row.map(fieldOf).filter((field) => field !== undefined)).size;
      if (known > best.known) best = { rows, at, known, separator };
    }
  }
  if (best.known < 2) throw new WrongFile(text.file.noHeadings);
  return best;
}

export function tooLarge(): WrongFile {
  return new WrongFile(text.file.large(mostRows));
}

/** Finds the licenses' rows in a file. It throws a WrongFile. */
export function readSheet(bytes: Uint8Array, encoding?: string): Sheet {
  const content = decode(bytes, encoding).replace(/^"?sep=."?.*\r?\n/i, '');
  const { rows: all, at, separator } = split(content);
  const heads = (all[at] ?? []).map(tidy);
  const columns = heads.map(fieldOf);
  const missing = requiredFields.filter((field) => !columns.includes(field));
  if (missing.length > 0) throw new WrongFile(text.file.missing(missing.map((field) => text.columns[field]).join(', ')));
  const twice = columns.find((field, i) => field !== undefined && columns.indexOf(field) < i);
  if (twice !== undefined) throw new WrongFile(text.file.twice(text.columns[twice]));
  const width = heads.findLastIndex((head) => head !== '') + 1;
  checkQuotes(content, separator, at + 1, width);
  const rows: SheetRow[] = [];
  for (const [i, written] of all.entries()) {
    const row = written.map(tidy);
    if (i <= at || row.every((cell) => cell === '') || heads.every((head, j) => head === (row[j] ?? ''))) continue;
    if (rows.length === mostRows) throw tooLarge();
    const cells = Object.fromEntries(fields.map((field) => [field, row[columns.indexOf(field)] ?? ''])) as Record<Field, string>;
    for (const list of ['weights', 'attributes'] as const) cells[list] = written[columns.indexOf(list)] ?? ''; // their lines and spaces count
    const lacking = columns.slice(row.length).find((field) => field !== undefined);
    const tooLong = row.slice(width).some((cell) => cell !== '');
    rows.push({ line: i + 1, cells, misshapen: tooLong ? text.row.tooLong : lacking && text.row.tooShort(text.columns[lacking]) });
  }
  if (rows.length === 0) throw new WrongFile(text.file.noRows);
  return { rows, ignored: heads.filter((head, i) => head !== '' && columns[i] === undefined) };
}

/** The headings and an example, as the reader's Excel opens them. */
export function template(): string {
  const year = Number(today().slice(0, 4)) + 1;
  const [start, end] = language === 'de' ? [`01.01.${year}`, `31.12.${year}`] : [`${year}-01-01`, `${year}-12-31`];
  const [fee, use] = [formatNumber(950, 2), formatNumber(49.5, 2)];
  const example: Record<Field, string> = {
    name: text.example.name, crm: 'ACC-1001', tenant: 'example', email: 'licenses@example.com', productId: 'my-product', productName: '', version: '',
    commit: '5', overage: '15', total: '20', fee, use, currency: 'EUR', start, end, renew: text.example.yes, cycle: text.example.cycle, opportunity: '',
    billed: '', fromDay: '', weights: '', attributes: '',
  };
  const rows = dsvFormat(fee.includes(',') ? ';' : ',').formatRows([fields.map((field) => text.columns[field]), fields.map((field) => example[field])]);
  return `\ufeff${rows.replaceAll('\n', '\r\n')}\r\n`;
}
