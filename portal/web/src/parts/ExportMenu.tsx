import { Button, Menu } from '@mantine/core';
import { IconDownload } from '@tabler/icons-react';

import { useWrite } from '../api/hooks';
import type { Answer } from '../api/problem';
import { tableText as text } from '../text/table';
import { save } from './DownloadButton';
import { sheetOf, type Column } from './table/columns';
import { rowsFileName, type OfferedTable } from './table/exports';

export interface ExportFile {
  label: string;
  name: string;
  /** Asks with parseAs: 'blob'. */
  read: () => Promise<Answer<unknown>>;
}

/** A CSV file of the API, and the same for Excel, which in many languages reads CSV wrongly. */
export function excelAndCSV(name: string, read: ExportFile['read']): ExportFile[] {
  const readWorkbook = async () => {
    const answer = await read();
    if (!(answer.data instanceof Blob)) return answer;
    const { toExcel } = await import('./excel');
    return { ...answer, data: await toExcel(await answer.data.text()) };
  };
  return [{ label: text.excel, name: `${name}.xlsx`, read: readWorkbook }, { label: text.csv, name: `${name}.csv`, read }];
}

/** The rows of one of the page's tables, for Excel. */
export function tableFile<T>(title: string, name: string, rows: readonly T[], columns: readonly Column<T>[]): ExportFile {
  const read = async () => {
    const { sheetToExcel } = await import('./excel');
    return { data: await sheetToExcel(sheetOf(rows, columns)), response: new Response() };
  };
  return { label: `${title} (${text.excel})`, name: `${name}.xlsx`, read };
}

/** The files of the tables within a `TableOffers`. */
export function offeredFiles(tables: readonly OfferedTable[]): ExportFile[] {
  return tables.toSorted((a, b) => a.label.localeCompare(b.label)).flatMap(({ label, file }) => (['xlsx', 'csv'] as const).map((type) => ({
    label: `${label} (${type === 'csv' ? text.csv : text.excel})`,
    name: rowsFileName(label, type),
    read: async () => ({ data: await file(type), response: new Response() }),
  })));
}

/** A page's one Export. Its tables then have none: they are within a `TableOffers`, or have `exported={false}`. */
export function ExportMenu({ files }: { files: readonly ExportFile[] }) {
  const download = useWrite(async ({ name, read }: ExportFile) => {
    const answer = await read();
    if (answer.data instanceof Blob) save(answer.data, name);
    return answer;
  });
  return (
    <Menu position="bottom-end" withInitialFocusPlaceholder={false}>
      <Menu.Target><Button variant="default" leftSection={<IconDownload size={16} />} disabled={files.length === 0} loading={download.isPending}>{text.export}</Button></Menu.Target>
      <Menu.Dropdown>{files.map((file) => <Menu.Item key={file.name} onClick={() => download.mutate(file)}>{file.label}</Menu.Item>)}</Menu.Dropdown>
    </Menu>
  );
}
