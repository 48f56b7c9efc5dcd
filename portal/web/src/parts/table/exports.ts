import { useCallbackRef } from '@mantine/hooks';
import { createContext, use, useEffect } from 'react';

import { sheetOf } from './columns';
import type { View } from './view';

export type RowsType = 'csv' | 'xlsx';

/** The rows of a table as it is searched and sorted, with the columns that it shows. */
export async function rowsFile<T>(view: View<T>, type: RowsType): Promise<Blob> {
  const { sheetToCSV, sheetToExcel } = await import('../excel');
  const sheet = sheetOf(view.rows, view.shown);
  return type === 'csv' ? sheetToCSV(sheet) : sheetToExcel(sheet);
}

export function rowsFileName(label: string, type: RowsType): string {
  return `${label.toLowerCase().replace(/[^\p{L}\p{N}]+/gu, '-')}-${new Date().toISOString().slice(0, 10)}.${type}`;
}

export interface OfferedTable {
  label: string;
  file: (type: RowsType) => Promise<Blob>;
}

/** Around the tables of a page that has one Export for them all. It gets a change to the list of those that have rows. */
export const TableOffers = createContext<((change: (old: OfferedTable[]) => OfferedTable[]) => void) | undefined>(undefined);

/** Offers a table to its page's Export while it is `ready`. Returns whether the page has one. */
export function useOffer<T>(label: string, view: View<T>, ready: boolean): boolean {
  const change = use(TableOffers);
  const file = useCallbackRef((type: RowsType) => rowsFile(view, type));
  useEffect(() => {
    if (!ready) return undefined;
    const table = { label, file };
    change?.((old) => [...old, table]);
    return () => change?.((old) => old.filter((other) => other !== table));
  }, [change, label, file, ready]);
  return change !== undefined;
}
