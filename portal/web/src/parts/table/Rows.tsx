import { Checkbox, Skeleton, Stack, Table, UnstyledButton } from '@mantine/core';
import { IconArrowDown, IconArrowUp } from '@tabler/icons-react';
import { useId, type MouseEvent, type ReactNode } from 'react';

import { formatCount } from '../../format';
import { text as shared } from '../../text/common';
import { tableText as text } from '../../text/table';
import { isData, valueOf, type Column } from './columns';
import classes from './table.module.css';
import type { View } from './view';

interface Props<T> {
  label: string;
  /** The rows of this page. */
  rows: T[];
  view: View<T>;
  id: (row: T) => string;
  /** Missing: rows can't be selected. */
  selection: { has: (row: T) => boolean; set: (rows: readonly T[], on: boolean) => void } | undefined;
  onRowClick: ((row: T) => void) | undefined;
}

/** The table itself, with headings that sort. */
export function Rows<T>({ label, rows, view, id, selection, onRowClick }: Props<T>) {
  const tableId = useId();
  const selected = selection === undefined ? 0 : rows.filter(selection.has).length;
  return (
    <div className={classes['scroll']}>
      <Table aria-label={label} verticalSpacing="xs" horizontalSpacing="sm" borderColor="var(--mantine-color-default-border)" highlightOnHover={onRowClick !== undefined}>
        <Table.Thead>
          <Table.Tr>
            {selection !== undefined && (
              <Table.Td className={classes['check']}>
                <Checkbox size="xs" aria-label={text.selectPage} checked={selected === rows.length} indeterminate={selected > 0 && selected < rows.length} onChange={() => selection.set(rows, selected < rows.length)} />
              </Table.Td>
            )}
            {view.shown.map((column) => <Heading key={column.accessor} column={column} view={view} />)}
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {rows.map((row, n) => (
            <Table.Tr key={id(row)} mod={{ selected: selection?.has(row) }} style={onRowClick && { cursor: 'pointer' }} onClick={onRowClick && ((event) => isForRow(event) && onRowClick(row))}>
              {selection !== undefined && (
                <Table.Td className={classes['check']}>
                  <Checkbox size="xs" aria-label={text.selectRow} aria-describedby={`${tableId}-${n}`} checked={selection.has(row)} onChange={(e) => selection.set([row], e.currentTarget.checked)} />
                </Table.Td>
              )}
              {view.shown.map((column, i) => (
                <Table.Td key={column.accessor} id={i === 0 ? `${tableId}-${n}` : undefined} {...cellProps(column)}>{column.render === undefined ? plain(column, row) : column.render(row)}</Table.Td>
              ))}
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </div>
  );
}

function Heading<T>({ column, view }: { column: Column<T>; view: View<T> }) {
  const order = view.order?.accessor === column.accessor ? view.order : undefined;
  const Arrow = order?.descending === true ? IconArrowDown : IconArrowUp;
  return (
    <Table.Th scope="col" w={column.width} aria-sort={order && (order.descending ? 'descending' : 'ascending')} {...cellProps(column)}>
      {isData(column) ? <UnstyledButton className={`${classes['sort']} print-text`} onClick={() => view.sortBy(column)}>{column.title}<Arrow size={12} aria-hidden /></UnstyledButton> : column.title}
    </Table.Th>
  );
}

function cellProps<T>(column: Column<T>) {
  const names = [column.number === true && 'num', (column.wide === true || column.optional === true) && classes['wide'], !isData(column) && classes['actions']];
  return { className: names.filter(Boolean).join(' '), style: { textAlign: column.number === true ? 'right' : column.textAlign } } as const;
}

function plain<T>(column: Column<T>, row: T): string | null | undefined {
  const value = valueOf(column, row);
  return typeof value === 'number' ? formatCount(value) : value;
}

/** Whether a click is meant for the row: not for a link or a dialog in it, a new tab or a text to be copied. */
function isForRow(event: MouseEvent): boolean {
  const { target } = event;
  const onRow = target instanceof Element && event.currentTarget.contains(target) && target.closest(`a, button, input, label, .${classes['check']}`) === null;
  const modified = event.ctrlKey || event.metaKey || event.shiftKey || event.altKey;
  return onRow && !modified && (window.getSelection()?.isCollapsed ?? true);
}

/** The column of a row's buttons. */
export function buttonsColumn<T>(render: (row: T) => ReactNode, width?: number): Column<T> {
  return { accessor: 'actions', title: <span className="visually-hidden">{shared.table.actions}</span>, textAlign: 'right', width, render };
}

/** Stands for a table's rows while they load. */
export function Placeholder({ height }: { height: number }) {
  return (
    <Stack gap={26} p="md" h={height} role="status" aria-label={shared.table.loading} style={{ overflow: 'hidden' }}>
      {Array.from({ length: Math.floor(height / 42) }, (_, i) => <Skeleton key={i} h={16} flex="none" />)}
    </Stack>
  );
}
