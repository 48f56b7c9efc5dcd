import { ActionIcon, Button, Checkbox, Group, Menu, Popover, Stack, Text } from '@mantine/core';
import { notifications } from '@mantine/notifications';
import { IconArrowDown, IconArrowUp, IconArrowsSort, IconColumns3, IconDownload, IconX } from '@tabler/icons-react';
import { useState } from 'react';

import type { List } from '../../api/hooks';
import { text as shared } from '../../text/common';
import { tableText as text } from '../../text/table';
import { save } from '../DownloadButton';
import { FilterField, useFilters, useSetFilters, type Filter } from '../UrlFilters';
import { isData, type Column } from './columns';
import { rowsFile, rowsFileName, type RowsType } from './exports';
import classes from './table.module.css';
import type { View } from './view';

interface Props<T> {
  label: string;
  exported: boolean;
  list: List<T>;
  columns: readonly Column<T>[];
  view: View<T>;
  filters: readonly Filter[];
  /** Missing while no filter is set. */
  clear: (() => void) | undefined;
}

/** Above a table: search and filters, the count of rows, columns and export. */
export function Toolbar<T>({ label, exported, list, columns, view, filters, clear }: Props<T>) {
  const fields: Filter[] = [{ name: view.searchParam, label: text.search, kind: 'text' }, ...filters];
  const values = useFilters(fields.map((f) => f.name));
  const set = useSetFilters();
  return (
    <Group gap="xs" className={`${classes['bar']} ${classes['tools']}`}>
      {fields.map((f) => <FilterField key={f.name} compact filter={f} value={values[f.name] ?? ''} onChange={(value) => set({ [f.name]: value })} />)}
      {clear !== undefined && filters.length > 0 && (
        <Button variant="subtle" color="gray" c="dimmed" size="compact-xs" leftSection={<IconX size={12} />} onClick={clear}>{shared.table.clear}</Button>
      )}
      <Group gap={2} ml="auto" wrap="nowrap">
        <Text size="xs" c="dimmed" className="num" mr={6} aria-live="polite" aria-busy={list.fetching} ta="right" lh={1.2}>{countOf(list, view.rows.length)}</Text>
        <SortMenu columns={columns} view={view} />
        <ColumnChoice columns={columns} view={view} />
        {exported && <ExportRows label={label} view={view} ready={view.rows.length > 0 && !isLoading(list)} />}
      </Group>
    </Group>
  );
}

/** Whether rows are still on their way. */
export function isLoading<T>(list: List<T>): boolean {
  return list.pending || (list.more === true && list.fetching && list.loadMore === undefined);
}

function countOf<T>(list: List<T>, matching: number): string {
  if (list.pending) return '';
  const rows = matching === list.items.length ? text.rows(matching) : text.rowsOf(matching, list.items.length);
  if (list.more !== true) return rows;
  return isLoading(list) ? text.loadingMore(rows) : text.soFar(rows);
}

const iconButton = { variant: 'subtle', color: 'gray', c: 'dimmed', size: 30 } as const;

/** On a phone most headings are not there to be clicked. */
function SortMenu<T>({ columns, view }: Pick<Props<T>, 'columns' | 'view'>) {
  const arrow = view.order?.descending === true ? <IconArrowDown size={14} role="img" aria-label={text.descending} /> : <IconArrowUp size={14} role="img" aria-label={text.ascending} />;
  return (
    <Menu position="bottom-end" withInitialFocusPlaceholder={false}>
      <Menu.Target><ActionIcon {...iconButton} hiddenFrom="sm" aria-label={text.sortBy}><IconArrowsSort size={16} /></ActionIcon></Menu.Target>
      <Menu.Dropdown>
        {columns.filter(isData).map((c) => <Menu.Item key={c.accessor} rightSection={view.order?.accessor === c.accessor && arrow} onClick={() => view.sortBy(c)}>{c.title}</Menu.Item>)}
      </Menu.Dropdown>
    </Menu>
  );
}

function ColumnChoice<T>({ columns, view }: Pick<Props<T>, 'columns' | 'view'>) {
  return (
    <Popover position="bottom-end" shadow="md" trapFocus returnFocus>
      <Popover.Target>
        <ActionIcon {...iconButton} visibleFrom="sm" title={text.columns} aria-label={text.columns}><IconColumns3 size={16} /></ActionIcon>
      </Popover.Target>
      <Popover.Dropdown>
        <Stack gap="xs" align="flex-start">
          {columns.filter(isData).map((c) => (
            <Checkbox key={c.accessor} size="xs" label={c.title} disabled={c === columns[0]} checked={view.shown.includes(c)} onChange={(e) => view.show(c, e.currentTarget.checked)} />
          ))}
          <Button variant="default" size="compact-xs" disabled={view.resetColumns === undefined} onClick={view.resetColumns}>{text.resetColumns}</Button>
        </Stack>
      </Popover.Dropdown>
    </Popover>
  );
}

function ExportRows<T>({ label, view, ready }: { label: string; view: View<T>; ready: boolean }) {
  const [busy, setBusy] = useState(false);
  const download = async (type: RowsType): Promise<void> => {
    setBusy(true);
    try {
      save(await rowsFile(view, type), rowsFileName(label, type));
    } catch {
      notifications.show({ message: text.exportFailed, color: 'red' });
    } finally {
      setBusy(false);
    }
  };
  return (
    <Menu position="bottom-end" withInitialFocusPlaceholder={false}>
      <Menu.Target>
        <ActionIcon {...iconButton} style={ready ? undefined : { background: 'none', opacity: 0.4 }} disabled={!ready} loading={busy} title={text.export} aria-label={text.export}><IconDownload size={16} /></ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Label>{text.exportRows(text.rows(view.rows.length))}</Menu.Label>
        <Menu.Item onClick={() => void download('xlsx')}>{text.excel}</Menu.Item>
        <Menu.Item onClick={() => void download('csv')}>{text.csv}</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}
