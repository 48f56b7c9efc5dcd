import { Box, Button, Group, Stack, Text } from '@mantine/core';
import { IconChevronLeft, IconChevronRight } from '@tabler/icons-react';
import { useState, type ReactNode } from 'react';

import type { List } from '../api/hooks';
import { text as shared } from '../text/common';
import { tableText as text } from '../text/table';
import { EmptyState } from './EmptyState';
import { ProblemAlert } from './ProblemAlert';
import { useFilters, useSetFilters, type Filter } from './UrlFilters';
import { Placeholder, Rows } from './table/Rows';
import { BulkDialog, SelectionBar, type Asked } from './table/Selection';
import { Toolbar, isLoading } from './table/Toolbar';
import type { BulkAction } from './table/bulk';
import { valueOf, type Column } from './table/columns';
import { useOffer } from './table/exports';
import classes from './table/table.module.css';
import { usePrinting, useView, type View } from './table/view';

export type { BulkAction } from './table/bulk';
export { buttonsColumn } from './table/Rows';
export { currencyFact, type Column } from './table/columns';

interface Props<T> {
  /** What the table holds, for screen readers and as the name of its export. */
  label: string;
  list: List<T>;
  columns: readonly Column<T>[];
  id: (row: T) => string;
  empty: { title: string; text: ReactNode; action?: ReactNode };
  /** Where a page has several tables: "queue" makes `q`, `sort` and `page` in the URL `queue.q` and so on. */
  name?: string;
  /** The order until the user chooses one: a column's accessor, after "-" if descending. Default: the list's own. */
  sorted?: string;
  /** The caller has the server search for `q`, over more rows than are here. */
  searched?: boolean;
  pageSize?: number;
  /** Filters in the URL, which the caller applies. A `Filter` is shown in the toolbar; of one shown elsewhere, give the name. */
  filters?: readonly (Filter | string)[];
  /** With any, rows can be selected. */
  actions?: readonly BulkAction<T>[];
  /** Names a row in the dialog of an action. Default: the first column's value. */
  nameOf?: (row: T) => string;
  /** Without the toolbar, however many rows there are. */
  bare?: boolean;
  /** False where the page has an Export of its own. */
  exported?: boolean;
  /** The height in pixels of what stands for the heading and the rows while they load. */
  placeholder?: number;
  onRowClick?: (row: T) => void;
}

const none: readonly never[] = [];
const printedRows = 1_000;
/** So many rows are taken in at a glance, and get no toolbar. */
const fewRows = 5;

/** A table of the portal: sorted, searched, paged and exported in the browser, with actions on several rows. */
export function DataTable<T extends object>(props: Props<T>) {
  const { label, list, columns, id, empty, name, sorted, searched = false, pageSize = 25, filters = none, actions = none, bare = false, exported = true, placeholder = 260, onRowClick } = props;
  const view = useView(list.items, columns, { name, sorted, searched, pageSize });
  const offered = useOffer(label, view, exported && view.rows.length > 0 && !isLoading(list));
  const clear = useClear([view.searchParam, ...filters.map((f) => (typeof f === 'string' ? f : f.name))]);
  const selection = useSelection(id);
  const [asked, setAsked] = useState<Asked<T>>();
  const action = actions.find((a) => a.label === asked?.label);
  const printing = usePrinting();
  // Nothing is done to a row that a search or a filter has taken out of sight.
  const selected = actions.length === 0 ? [] : view.rows.filter(selection.has);
  const rows = printing ? view.rows.slice(0, printedRows) : view.rows.slice(view.page * pageSize, (view.page + 1) * pageSize);
  const nameOf = props.nameOf ?? ((row: T) => String((columns[0] && valueOf(columns[0], row)) || id(row)));
  const nothing = list.items.length === 0 && !isLoading(list);
  const unfilled = nothing && clear === undefined && list.more !== true;
  // Once it is there it stays: a search that is being typed must not lose its field.
  const [tools, setTools] = useState(false);
  if (!tools && (list.items.length > fewRows || list.more === true || clear !== undefined)) setTools(true);

  let body: ReactNode = <Rows label={label} rows={rows} view={view} id={id} selection={actions.length === 0 ? undefined : selection} onRowClick={onRowClick} />;
  if (rows.length === 0) {
    if (isLoading(list)) body = <Placeholder height={placeholder} />;
    else if (nothing && list.error !== null) body = null;
    else if (unfilled) body = <EmptyState title={empty.title} action={empty.action}>{empty.text}</EmptyState>;
    else body = <EmptyState title={shared.table.nothingMatches} action={clear && <Button mt="xs" variant="default" onClick={clear}>{shared.table.clear}</Button>}>{shared.table.nothingMatchesText}</EmptyState>;
  }
  return (
    <Stack gap="sm">
      {list.error !== null && <ProblemAlert title={nothing ? shared.table.failed : undefined} error={list.error} onRetry={list.retry} />}
      {!(unfilled && list.error !== null) && (
        <Box className={`card ${classes['frame']}`}>
          {!bare && !unfilled && tools && <Toolbar label={label} exported={exported && !offered} list={list} columns={columns} view={view} filters={filters.filter((f) => typeof f !== 'string')} clear={rows.length > 0 ? clear : undefined} />}
          {body}
          {selected.length > 0 && <SelectionBar selected={selected} matching={view.rows} actions={actions} onSelect={selection.set} onAsk={setAsked} />}
          {printing ? rows.length < view.rows.length && <Text size="xs">{text.printed(rows.length, view.rows.length)}</Text> : <Pages view={view} pageSize={pageSize} />}
          {list.more === true && !isLoading(list) && (
            <Group gap="xs" justify="space-between" className={classes['foot']}>
              <Text size="xs" c="dimmed">{(searched ? text.partialSearched : list.searchable === true ? text.partialSearchable : text.partial)(list.items.length)}</Text>
              {list.loadMore !== undefined && <Button size="xs" variant="default" onClick={list.loadMore}>{text.loadMore}</Button>}
            </Group>
          )}
        </Box>
      )}
      {asked !== undefined && action !== undefined && <BulkDialog action={action} asked={asked} nameOf={nameOf} onDone={(done) => selection.set(done, false)} onClose={() => setAsked(undefined)} />}
    </Stack>
  );
}

/** Clears some filters of the URL; missing while none of them is set. */
function useClear(names: readonly string[]): (() => void) | undefined {
  const set = useSetFilters();
  return Object.keys(useFilters(names)).length === 0 ? undefined : () => set(Object.fromEntries(names.map((name) => [name, null])));
}

function useSelection<T>(id: (row: T) => string) {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set());
  return {
    has: (row: T) => ids.has(id(row)),
    set: (rows: readonly T[], on: boolean) =>
      setIds((old) => {
        const now = new Set(old);
        for (const row of rows) now[on ? 'add' : 'delete'](id(row));
        return now;
      }),
  };
}

function Pages<T>({ view: { rows, page, turnTo }, pageSize }: { view: View<T>; pageSize: number }) {
  if (rows.length <= pageSize) return null;
  const end = Math.min(rows.length, (page + 1) * pageSize);
  return (
    <Group justify="flex-end" gap="xs" className={classes['foot']} role="group" aria-label={shared.table.paging}>
      <Text size="xs" c="dimmed" className="num" aria-live="polite">{text.range(page * pageSize + 1, end, rows.length)}</Text>
      <Button size="xs" variant="default" disabled={page === 0} onClick={() => turnTo(page - 1)} leftSection={<IconChevronLeft size={14} />}>{shared.table.previous}</Button>
      <Button size="xs" variant="default" disabled={end === rows.length} onClick={() => turnTo(page + 1)} rightSection={<IconChevronRight size={14} />}>{shared.table.next}</Button>
    </Group>
  );
}
