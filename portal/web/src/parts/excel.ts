import { csvFormatRows, csvParseRows } from 'd3-dsv';
import writeExcelFile, { type Cell } from 'write-excel-file/universal';

/** Columns of the exports that have numbers; an id of digits stays a text, with its zeros. */
const numbers = new Set([
  'commit_qty', 'commit_fee', 'overage_checkouts', 'overage_cost', 'total', 'count', 'overage_count', 'sequence',
  'Total_Overage_Checkouts', 'Total_Cost', 'Checkouts', 'Overage_Checkouts', 'Overage_Uses', 'Refusals', 'Peak_In_Use', 'Overage_Peak', 'Seat_Hours', 'Unique_Users',
]);
const dates = new Set(['period', 'Billing_Period', 'Start', 'timestamp']);

/** How Excel shows a month, a day, or a time, by the length of its text. */
const dateFormats: Readonly<Record<number, string>> = { 7: 'yyyy-mm', 10: 'yyyy-mm-dd' };

// In a CSV file, an apostrophe keeps a text from being run as a formula. A cell that is text needs none.
const guard = /^'(?=['\s\u200b]*[=+\-@＝＋－＠\t\r\n\v\f])/;

const formulaLike = /^['\s\u200b]*[=+\-@＝＋－＠\t\r\n\v\f]/;

function textCell(text: string): Cell {
  return text === '' ? null : { value: text, type: String, format: '@' };
}

function numberCell(text: string): Cell {
  if (/^\d{16,}$/.test(text)) return textCell(text); // Excel keeps 15 digits, and an audit record's number has 16 after a restore
  const decimals = text.split('.')[1]?.length ?? 0;
  return { value: Number(text), type: Number, format: decimals === 0 ? '0' : `#,##0.${'0'.repeat(Math.min(decimals, 6))}` };
}

function dateCell(text: string): Cell {
  const date = new Date(text);
  return Number.isNaN(date.getTime()) ? textCell(text) : { value: date, type: Date, format: dateFormats[text.length] ?? 'yyyy-mm-dd hh:mm:ss' };
}

function workbook<V>(header: readonly string[], rows: readonly (readonly V[])[], cell: (value: V, column: number) => Cell): Promise<Blob> {
  const columns = header.map((name, i) => ({ width: Math.min(60, 2 + rows.reduce((most, row) => Math.max(most, String(row[i] ?? '').length), name.length)) }));
  const data = [header.map((value) => ({ value, type: String, fontWeight: 'bold' as const })), ...rows.map((row) => row.map(cell))];
  return writeExcelFile(data, { columns, stickyRowsCount: 1 }).toBlob();
}

/** One of our CSV files as a workbook, which Excel opens alike in every language. */
export function toExcel(csv: string): Promise<Blob> {
  const [header = [], ...rows] = csvParseRows(csv);
  return workbook(header, rows, (text, i) => {
    const column = header[i] ?? '';
    if (text !== '' && numbers.has(column) && Number.isFinite(Number(text))) return numberCell(text);
    return (dates.has(column) ? dateCell : textCell)(text.replace(guard, ''));
  });
}

/** What a table shows, as plain values. */
export interface Sheet {
  columns: readonly { title: string; date?: boolean }[];
  rows: readonly (readonly (string | number | null)[])[];
}

/** A table as a workbook, with numbers and dates as such. Times are in UTC. */
export function sheetToExcel({ columns, rows }: Sheet): Promise<Blob> {
  return workbook(columns.map((c) => c.title), rows, (value, i) => {
    if (typeof value === 'number') return numberCell(String(value));
    return (columns[i]?.date === true ? dateCell : textCell)(value ?? '');
  });
}

/** A table as a CSV file; the byte order mark tells spreadsheets that it is UTF-8. */
export function sheetToCSV({ columns, rows }: Sheet): Blob {
  const fields = [columns.map((c) => c.title), ...rows].map((row) => row.map((value) => (typeof value === 'string' && formulaLike.test(value) ? `'${value}` : String(value ?? ''))));
  return new Blob(['\ufeff', ...fields.map((row) => `${csvFormatRows([row])}\r\n`)], { type: 'text/csv' });
}
