import { expect, test } from 'vitest';

import { readDay, readNumber, type Notation } from './cells';
import { readRows } from './rows';
import { readSheet, template } from './sheet';

const utf8 = (content: string): Uint8Array => new TextEncoder().encode(content);
const read = (bytes: Uint8Array, chosen: Notation = {}) => readRows(readSheet(bytes), chosen, new Map([['cad', 'CAD Pro']]));
const heads = 'Customer;CRM account ID;Customer ID;Product ID;Committed seats;Commit fee per month;Currency;First day;Last day';
const errorsOf = (...rows: string[]): string[] => read(utf8([heads, ...rows].join('\n'))).rows.map((row) => row.errors.join(' '));

const german = [
  'sep=;',
  'Verträge 2027;;',
  '',
  'Kunde;Kundennummer;Mandant;Produkt-ID;Feste Plätze;Maximale Mehrnutzung;Grundgebühr pro Monat;Preis der Mehrnutzung;Währung;Beginn;Ende;Automatische Verlängerung;Abrechnung;Notiz',
  '"Müller; Söhne";="0042";Mueller;cad;1.000;15;5.000;49,50 EUR;eur;01.02.2027;31.1.28;WAHR;jährlich;"zwei\nZeilen"',
  ';;;;;;;;;;;;;',
].join('\r\n');

test.each([
  ['UTF-8', utf8(german)],
  ['UTF-8 with a BOM', utf8(`\ufeff${german}`)],
  ['Windows-1252', Uint8Array.from(german, (c) => c.charCodeAt(0))],
  ['UTF-16', new Uint8Array(Uint16Array.from(`\ufeff${german}`, (c) => c.charCodeAt(0)).buffer)],
  ['UTF-16, big-endian', Uint8Array.from(`\xfe\xff${german.replaceAll(/./gs, '\0$&')}`, (c) => c.charCodeAt(0))],
])('a file of a German Excel in %s', (_, bytes) => {
  expect(readSheet(bytes).ignored).toEqual(['Notiz']);
  expect(read(bytes).rows).toMatchObject([{
    line: 4,
    errors: [],
    request: {
      crm_opportunity_id: 'import-2027-02-01-0042',
      customer: { crm_account_id: '0042', name: 'Müller; Söhne', tenant_id: 'mueller' },
      product: { id: 'cad', name: 'CAD Pro' },
      entitlement: { total_licenses: 1_015, commit_qty: 1_000, max_overage: 15, pricing: { commit_fee_monthly: 5_000, overage_per_use: 49.5, currency: 'EUR' } },
      contract: { start_date: '2027-02-01', end_date: '2028-01-31', auto_renew: true, billing_cycle: 'yearly' },
    },
  }]);
});

test('a running contract says until when it is billed', () => {
  const [row] = read(utf8(`${heads};billed_until;Cycles from first day\nA;1;a;cad;5;1;EUR;15.03.2026;14.03.2028;14.03.2027;yes`)).rows;
  expect(row?.request?.contract).toMatchObject({ billed_until: '2027-03-14', cycle_start: 'start_date' });
});

test('the template can be imported as it is', () => {
  expect(read(utf8(template())).rows).toMatchObject([{ errors: [], request: { entitlement: { total_licenses: 20, pricing: { overage_per_use: 49.5 } } } }]);
});

test('numbers and dates in their usual forms', () => {
  for (const cell of ['1200.5', '1200,50', '1.200,50 €', '$1,200.50', "CHF 1'200.50", '1 200,5', '1200.500']) expect(readNumber(cell, 2, {}), cell).toBe(1_200.5);
  expect(['1.200,-', '1.200.000', '- €'].map((cell) => readNumber(cell, 2, {}))).toEqual([1_200, 1_200_000, 0]);
  for (const cell of ['-5', '1e3', '1,2,3', '12 50', '0,125', '€', '(5)']) expect(() => readNumber(cell, 2, {}), cell).toThrow(cell);
  for (const cell of ['2027-03-31', '2027-03-31T00:00:00Z', '31.03.2027 00:00', '3/31/2027', '31/03/27', '31. März 2027', '31-Mar-27', 'Mar 31, 2027', '20270331', '46477']) {
    expect(readDay(cell, {}), cell).toBe('2027-03-31');
  }
  for (const cell of ['31.02.2027', '2027', 'soon', '2027-03-30T23:00:00Z']) expect(() => readDay(cell, {}), cell).toThrow(cell);
});

test('what reads in two ways is asked about, unless another cell tells', () => {
  const file = utf8(`${heads}\nA;1;a;cad;5;1.200;EUR;01/02/2027;`);
  expect(read(file)).toMatchObject({ open: { decimal: true, order: true }, rows: [{ errors: [expect.stringContaining('“1.200”'), expect.stringContaining('“01/02/2027”')] }] });
  expect(read(file, { decimal: ',', order: 'month' }).rows[0]?.request).toMatchObject({ entitlement: { pricing: { commit_fee_monthly: 1_200 } }, contract: { start_date: '2027-01-02', end_date: null } });
  expect(read(utf8(`${heads}\nA;1;a;cad;5;1;EUR;01/02/2027;31/01/2028`)).rows[0]?.request?.contract.start_date).toBe('2027-02-01');
});

test('each row says what is wrong with it', () => {
  expect(errorsOf(
    'A;1;a;cad;5;10;EUR;2027-01-01;2027-12-31',
    'A;1;;cad;5;10;EUR;2027-12-31;2028-12-31',
    'A;1;;cad;5;10;EUR;2028-01-01;2028-12-31',
    'A;1;b;cam;5;10;EUR;2027-01-01;',
    ';1,23457E+11;c;cad;2,5;10 USD;EUR;2027-01-01;',
    'D;4;d;cad;5;10;EUR;2027-01-01;2026-12-31',
    'E;Ltd;5;e;cad;5;10;EUR;2027-01-01;2027-12-31',
  )).toEqual([
    '',
    'Overlaps row 2: same customer and product.',
    '',
    'Row 2 has another customer ID for this CRM account.',
    expect.stringMatching(/^Customer: Required\. CRM account ID: .* shortened .* Committed seats: “2,5” is not a whole number\. Commit fee per month: “10 USD” is not in EUR\.$/),
    'The last day is before the first.',
    'The row has more cells than there are headings.',
  ]);
});

test.each([
  ['', 'No row has the headings'],
  ['PK\u0003\u0004\u0014\u0000', 'It is a workbook'],
  ['Customer,Product ID,Currency\nA,cad,EUR', 'missing: CRM account ID, Committed seats, Commit fee per month, First day, Last day.'],
  [`${heads};Kunde\nA`, 'Two columns stand for “Customer”'],
  [heads, 'no rows'],
  [heads + '\nA'.repeat(2_001), 'at most 2,000 rows'],
])('a file that is refused says why: %#', (content, why) => {
  expect(() => readSheet(utf8(content))).toThrow(why);
});

test.each([
  ['UTF-16 without a mark', Uint16Array.from(german, (c) => c.charCodeAt(0))],
  ['UTF-32', Uint32Array.from(`\ufeff${german}`, (c) => c.charCodeAt(0))],
])('a file in %s is refused', (_, units) => {
  expect(() => readSheet(new Uint8Array(units.buffer))).toThrow('choose CSV UTF-8');
});

const rowOf = (name: string, fee = '10', currency = 'EUR'): string => `${name};${name};;cad;5;${fee};${currency};2027-01-01;`;
const withNotes = (...notes: string[]): Uint8Array => utf8([`${heads};Notes`, ...notes.map((note, i) => `${rowOf(`c${i}`)};${note}`)].join('\r\n'));

test('a quote that is not closed swallows no rows', () => {
  for (const later of ['plain', '"quoted"', '19"']) expect(() => readSheet(withNotes('"two\nlines"', '"open', later)), later).toThrow('quotation mark in row 3');
  expect(() => readSheet(withNotes('"cut ""off""'))).toThrow('quotation mark in row 2');
  expect(read(withNotes('19" rack', '"a ""b"";\nc"', '""')).rows.map((row) => row.errors)).toEqual([[], [], []]);
});

test('a row that is cut off is no license without an end', () => {
  expect(errorsOf(rowOf('A'), rowOf('B').slice(0, -1))).toEqual(['', 'The row ends before the column “Last day”.']);
  expect(read(utf8(`${heads};Notes\n${rowOf('A')}`)).rows[0]?.errors).toEqual([]);
});

test('the symbol of an amount must fit the currency', () => {
  for (const [fee, currency] of [['$1200.00', 'EUR'], ['12 ¥', 'USD'], ['US$12', 'CAD'], ['R$12', 'USD'], ['₹12', 'CHF'], ['£12', 'EUR']]) {
    expect(errorsOf(rowOf('A', fee, currency))).toEqual([`Commit fee per month: “${fee}” is not in ${currency}.`]);
  }
  for (const [fee, currency] of [['$12', 'USD'], ['US$12', 'USD'], ['12 $', 'CAD'], ['C$12', 'CAD'], ['R$12', 'BRL'], ['￥12', 'JPY'], ['¥12', 'CNY']]) {
    expect(errorsOf(rowOf('A', fee, currency))).toEqual(['']);
  }
});

test.each([
  ['Windows-1250', 'Sp\xf3\xb3ka', 'Spółka'],
  ['Windows-1250', 'Dvo\xf8\xe1k', 'Dvořák'],
  ['Windows-1251', '\xcc\xe8\xf0', 'Мир'],
  ['Windows-1252', 'S\xf8ren', 'Søren'],
  ['Macintosh', 'M\x9fller', 'Müller'],
  ['Macintosh', '\x80rzte', 'Ärzte'],
])('an encoding that is unclear is asked about: %s', (encoding, saved, sample) => {
  const bytes = Uint8Array.from(`${heads}\n${rowOf(saved)}`, (c) => c.charCodeAt(0));
  expect(() => readSheet(bytes)).toThrow(expect.objectContaining({ readings: expect.arrayContaining([{ encoding, sample }]) }));
  expect(readSheet(bytes, encoding).rows[0]?.cells.name).toBe(sample);
});

test('weights and attributes, on lines or between semicolons', () => {
  const cells = ['"solver 25 <=2027\nhpc";"edition=a  b; nodes=8"', 'solver 0;pro'];
  const [sound, wrong] = read(utf8([`${heads};Weights;Attributes`, ...cells.map((more) => `A;1;a;tokens;5;1;EUR;15.03.2026;14.03.2028;${more}`)].join('\n'))).rows;
  expect(sound?.request?.entitlement).toMatchObject({
    weights: [{ product_id: 'solver', units: 25, version: '<=2027' }, { product_id: 'hpc', units: 1 }], attributes: { edition: 'a  b', nodes: '8' },
  });
  expect(wrong?.errors).toEqual([expect.stringMatching(/^Weights: “solver 0”/), expect.stringMatching(/^Attributes: “pro”/)]);
});
