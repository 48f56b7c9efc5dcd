import { useLocalStorage } from '@mantine/hooks';
import { useEffect, useMemo, useState } from 'react';
import { flushSync } from 'react-dom';

import { useFilters, useSetFilters } from '../UrlFilters';
import { isData, parseOrder, search, sort, type Column, type Order } from './columns';

/** What the user has made of a table: its search, order, page and columns. */
export interface View<T> {
  /** The name of the search in the URL. */
  searchParam: string;
  /** All rows that match, in order. */
  rows: T[];
  order: Order | undefined;
  /** Sorts by a column; again, the other way round. */
  sortBy: (column: Column<T>) => void;
  /** From 0. */
  page: number;
  turnTo: (page: number) => void;
  shown: Column<T>[];
  show: (column: Column<T>, on: boolean) => void;
  /** Missing while the columns are the default ones. */
  resetColumns: (() => void) | undefined;
}

const noChoice: Readonly<Record<string, boolean>> = {};

export function useView<T>(items: T[], columns: readonly Column<T>[], { name, sorted, searched, pageSize }: { name?: string; sorted?: string; searched: boolean; pageSize: number }): View<T> {
  const prefix = name === undefined ? '' : `${name}.`;
  const [searchParam, sortParam, pageParam] = [`${prefix}q`, `${prefix}sort`, `${prefix}page`];
  const params = useFilters([searchParam, sortParam, pageParam]);
  const set = useSetFilters();
  const query = searched ? '' : (params[searchParam] ?? '');
  const orderParam = params[sortParam] ?? sorted;
  const order = useMemo(() => parseOrder(orderParam), [orderParam]);
  const ordered = useMemo(() => sort(items, columns, order), [items, columns, order]);
  const rows = useMemo(() => search(ordered, columns, query), [ordered, columns, query]);
  const asked = Math.trunc(Number(params[pageParam])) || 1;

  // A table is known by its columns, so it keeps its choice wherever it is shown, and in every language.
  const [stored, choose] = useLocalStorage({ key: `columns:${columns.filter(isData).map((c) => c.accessor).join()}`, defaultValue: noChoice, getInitialValueInEffect: false });
  const choice = stored ?? noChoice;
  const shown = columns.filter((c, i) => i === 0 || (choice[c.accessor] ?? c.optional !== true));
  return {
    searchParam,
    rows,
    order,
    sortBy: (column) => {
      const descending = order?.accessor === column.accessor ? !order.descending : column.number === true && column.date !== true;
      set({ [sortParam]: `${descending ? '-' : ''}${column.accessor}` });
    },
    page: Math.max(0, Math.min(asked, Math.ceil(rows.length / pageSize)) - 1),
    turnTo: (page) => set({ [pageParam]: page === 0 ? null : String(page + 1) }),
    shown,
    show: (column, on) => choose({ ...choice, [column.accessor]: on }),
    resetColumns: columns.some((c) => shown.includes(c) === (c.optional === true)) ? () => choose(noChoice) : undefined,
  };
}

/** Whether the page is being printed. */
export function usePrinting(): boolean {
  const [printing, setPrinting] = useState(false);
  useEffect(() => {
    const ended = new AbortController();
    // The browser lays the page out as soon as the listeners return.
    window.addEventListener('beforeprint', () => flushSync(() => setPrinting(true)), { signal: ended.signal });
    window.addEventListener('afterprint', () => setPrinting(false), { signal: ended.signal });
    return () => ended.abort();
  }, []);
  return printing;
}
