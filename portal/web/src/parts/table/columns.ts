import type { ReactNode } from 'react';

import { locale } from '../../language';
import { tableText } from '../../text/table';
import type { Sheet } from '../excel';

/** What a cell says, as the reader would type it: "Active", not the API's code. */
export type Value = string | number | null | undefined;

/** A plain value of each row, with the heading that it has in an export. */
export interface Fact<T> {
  title: string;
  value: (row: T) => Value;
  /** The value is a month, a day or a time in ISO 8601. */
  date?: boolean;
}

export interface Column<T> {
  /** Names the column in the URL and in the remembered choice. */
  accessor: string;
  /** Only a column whose title is a string can be sorted, searched, exported and hidden. */
  title: ReactNode;
  /** What is sorted, searched and exported. Default: the row's field named by `accessor`. */
  value?: (row: T) => Value;
  /** The value is a month, a day or a time in ISO 8601. */
  date?: boolean;
  /** What else the cell shows: it is searched, and exported in columns of its own. */
  also?: readonly Fact<T>[];
  /** Default: the value. */
  render?: (row: T) => ReactNode;
  /** Right-aligned, tabular digits; sorted from the largest at the first click, unless it is a date. */
  number?: boolean;
  /** Left out below 768 px. */
  wide?: boolean;
  /** Not shown until the user chooses it, but always searched. */
  optional?: boolean;
  width?: number | string;
  textAlign?: 'left' | 'center' | 'right';
}

/** Goes into `also` of a column of amounts. */
export function currencyFact<T>(value: (row: T) => Value): Fact<T> {
  return { title: tableText.currency, value };
}

/** Whether a column holds data, and not buttons. */
export function isData<T>(column: Column<T>): column is Column<T> & { title: string } {
  return typeof column.title === 'string' && column.title !== '';
}

export function valueOf<T>(column: Column<T>, row: T): Value {
  if (column.value !== undefined) return column.value(row);
  const field = (row as Record<string, unknown>)[column.accessor];
  if (typeof field === 'boolean') return field ? tableText.yes : tableText.no;
  if (Array.isArray(field)) return field.filter((part) => typeof part !== 'object').join(', ');
  return typeof field === 'string' || typeof field === 'number' ? field : undefined;
}

/** The facts of some columns in their order. What cells say besides comes once, and not if it has a column. */
function factsOf<T>(columns: readonly Column<T>[]): Fact<T>[] {
  const data = columns.filter(isData);
  const titles = new Set(data.map((c) => c.title));
  return data.flatMap((column) => {
    const facts: Fact<T>[] = [{ title: column.title, date: column.date, value: (row) => valueOf(column, row) }];
    for (const fact of column.also ?? []) {
      if (!titles.has(fact.title)) facts.push(fact);
      titles.add(fact.title);
    }
    return facts;
  });
}

/** Without case and accents: "muller" finds Müller. */
function folded(words: string): string {
  return words.normalize('NFD').replace(/\p{M}/gu, '').toLowerCase();
}

const dayLike = /^\d{4}-\d/;

/** The rows that have every word of a search in some column. Dates count only for words such as 2026-12, or any number would find them. */
export function search<T>(rows: T[], columns: readonly Column<T>[], query: string): T[] {
  const words = folded(query).split(/\s+/).filter((word) => word !== '');
  if (words.length === 0) return rows;
  const withDates = words.some((word) => dayLike.test(word));
  const facts = factsOf(columns).filter((fact) => withDates || fact.date !== true);
  return rows.filter((row) => {
    const said = folded(facts.map((fact) => fact.value(row) ?? '').join('\n'));
    return words.every((word) => said.includes(word));
  });
}

export interface Order {
  accessor: string;
  descending: boolean;
}

/** An order as the URL has it: "name", or "-name" for descending. */
export function parseOrder(param: string | undefined): Order | undefined {
  return param ? { accessor: param.replace(/^-/, ''), descending: param.startsWith('-') } : undefined;
}

/** Orders names as the reader expects them: Ä beside A, 2 before 10. */
export const collator = new Intl.Collator(locale, { numeric: true });

/** The rows in an order. Those without a value come last in both directions, and equal ones keep their order. */
export function sort<T>(rows: T[], columns: readonly Column<T>[], order: Order | undefined): T[] {
  const column = columns.find((c) => c.accessor === order?.accessor);
  if (column === undefined || order === undefined) return rows;
  const keyOf = (row: T): string | number | undefined => {
    const value = valueOf(column, row);
    if (value === null || value === undefined || value === '') return undefined;
    const key = column.date === true && typeof value === 'string' ? Date.parse(value) : value;
    return Number.isNaN(key) ? undefined : key;
  };
  const sign = order.descending ? -1 : 1;
  return rows
    .map((row) => ({ row, key: keyOf(row) }))
    .toSorted(({ key: a }, { key: b }) => {
      if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
      return sign * (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b)));
    })
    .map(({ row }) => row);
}

export function sheetOf<T>(rows: readonly T[], columns: readonly Column<T>[]): Sheet {
  const facts = factsOf(columns);
  return { columns: facts, rows: rows.map((row) => facts.map((fact) => fact.value(row) ?? null)) };
}
