import { expect, test } from 'vitest';

import { sheetToCSV } from '../excel';
import { runOnRows } from './bulk';
import { currencyFact, parseOrder, search, sheetOf, sort, type Column } from './columns';

interface Row { name: string; host: string; cost: number | null; at: string | null }

const rows: Row[] = [
  { name: 'seat 10', host: 'ws-1', cost: 9, at: '2026-12-01T10:00:05.9Z' },
  { name: 'Özil', host: 'build', cost: null, at: null },
  { name: 'seat 2', host: 'ws-2', cost: -100.5, at: '2026-12-01T10:00:05.12Z' },
  { name: '=1+1', host: 'a,"b"', cost: 9, at: '2025-03-01T00:00:00Z' },
];
const currency = currencyFact<Row>(() => 'EUR');
const columns: Column<Row>[] = [
  { accessor: 'name', title: 'Name', also: [{ title: 'Host', value: (r) => r.host }] },
  { accessor: 'cost', title: 'Cost', also: [currency] },
  { accessor: 'at', title: 'At', date: true, also: [currency] },
  { accessor: 'actions', title: null },
];
const names = (some: Row[]): string[] => some.map((r) => r.name);

test.each([
  ['name', ['=1+1', 'Özil', 'seat 2', 'seat 10']],
  ['cost', ['seat 2', 'seat 10', '=1+1', 'Özil']],
  ['-cost', ['seat 10', '=1+1', 'seat 2', 'Özil']],
  ['at', ['=1+1', 'seat 2', 'seat 10', 'Özil']],
  ['unknown', names(rows)],
])('sorted by %s', (order, want) => {
  expect(names(sort(rows, columns, parseOrder(order)))).toEqual(want);
});

test.each([
  ['ozil', ['Özil']],
  [' WS-2  seat', ['seat 2']],
  ['12', []],
  ['2026-12', ['seat 10', 'seat 2']],
  ['null', []],
])('searched for %s', (words, want) => {
  expect(names(search(rows, columns, words))).toEqual(want);
});

test('an export has what cells say besides, once, and no formulas', async () => {
  expect(await sheetToCSV(sheetOf(rows.slice(1), columns)).text()).toBe(
    'Name,Host,Cost,Currency,At\r\nÖzil,build,,EUR,\r\nseat 2,ws-2,-100.5,EUR,2026-12-01T10:00:05.12Z\r\n\'=1+1,"a,""b""",9,EUR,2025-03-01T00:00:00Z\r\n',
  );
});

const answer = (status: number) => Promise.resolve({ response: new Response(null, { status }) });
const hundred = Array.from({ length: 100 }, (_, i) => i);

test('an action goes on after a row is refused', async () => {
  const { done, failed } = await runOnRows(hundred, (n) => answer(n % 50 === 0 ? 409 : 200), new AbortController().signal, () => undefined);
  expect(failed.map((f) => f.row)).toEqual([0, 50]);
  expect(new Set(done).size).toBe(98);
});

test('an action ends when the cluster fails, or the user stops it', async () => {
  expect(await runOnRows(hundred, () => answer(503), new AbortController().signal, () => undefined)).toMatchObject({ done: [], failed: [{ row: 0 }] });
  const stop = new AbortController();
  const { done } = await runOnRows(hundred, () => answer(200), stop.signal, (tried) => tried === 10 && stop.abort());
  expect(done.length).toBeLessThan(15);
});
