import { Button, FileButton, Group, Skeleton, Stack, Text, ThemeIcon } from '@mantine/core';
import { IconDownload, IconFileSpreadsheet } from '@tabler/icons-react';
import { useMemo, useRef, useState } from 'react';

import { save } from '../../../parts/DownloadButton';
import { Notice } from '../../../parts/Notice';
import { PageHeader } from '../../../parts/PageHeader';
import { importText as text } from '../../../text/import';
import { salesNav } from '../../../text/sales-nav';
import { useProducts } from '../data';
import { Preview } from './Preview';
import { mostBytes, readSheet, requiredFields, template, tooLarge, UnclearEncoding, WrongFile, type Reading, type Sheet } from './sheet';

interface Opened {
  /** Counts the files, so that each gets a preview of its own. */
  number: number;
  file: File;
  sheet?: Sheet;
  wrong?: string;
  readings?: Reading[];
}

async function open(file: File, encoding?: string): Promise<Pick<Opened, 'sheet' | 'wrong' | 'readings'>> {
  try {
    if (file.size > mostBytes) throw tooLarge();
    return { sheet: readSheet(new Uint8Array(await file.arrayBuffer()), encoding) };
  } catch (error) {
    if (error instanceof UnclearEncoding) return { wrong: error.message, readings: error.readings };
    if (error instanceof WrongFile) return { wrong: error.message };
    if (error instanceof DOMException) return { wrong: text.file.unreadable };
    throw error;
  }
}

/** Many licenses from a CSV file. */
export default function ImportLicenses() {
  const [opened, setOpened] = useState<Opened>();
  const products = useProducts();
  const productNames = useMemo(() => new Map(products.data?.items.map((p) => [p.product_id, p.name])), [products.data]);
  const reset = useRef<() => void>(null);
  const take = async (file: File | null | undefined, encoding?: string): Promise<void> => {
    if (!file) return;
    const read = await open(file, encoding);
    reset.current?.(); // the same file may be chosen again once it is corrected
    setOpened((old) => ({ number: (old?.number ?? 0) + 1, file, ...read }));
  };
  const sheet = opened?.sheet;
  const choose = (
    <FileButton resetRef={reset} accept=".csv,.tsv,.txt,text/csv" onChange={(file) => void take(file)}>
      {({ onClick }) => <Button variant={sheet === undefined ? 'filled' : 'default'} onClick={onClick}>{sheet === undefined ? text.choose : text.another}</Button>}
    </FileButton>
  );
  const download = (
    <Button variant="default" leftSection={<IconDownload size={16} />} onClick={() => save(new Blob([template()], { type: 'text/csv' }), text.templateName)}>{text.template}</Button>
  );
  return (
    <Stack gap={0} onDragOver={(e) => e.preventDefault()} onDrop={(e) => { e.preventDefault(); void take(e.dataTransfer.files[0]); }}>
      <PageHeader title={salesNav.import} description={sheet === undefined ? text.description : opened?.file.name} actions={sheet === undefined ? download : choose} />
      {opened?.wrong !== undefined && <Notice mood="bad" title={`${text.file.title}: ${opened.file.name}`}>{opened.wrong}</Notice>}
      {opened?.readings !== undefined && (
        <Group gap="sm" mb="md">
          {opened.readings.map(({ encoding, sample }) => <Button key={encoding} variant="default" onClick={() => void take(opened.file, encoding)}>{`${sample} (${encoding})`}</Button>)}
        </Group>
      )}
      {sheet === undefined && (
        <Stack className="card" align="center" ta="center" gap="xs" py={56} px="md" style={{ borderStyle: 'dashed' }}>
          <ThemeIcon variant="default" size={44} radius="xl" mb="xs" aria-hidden><IconFileSpreadsheet size={22} stroke={1.5} /></ThemeIcon>
          {choose}
          <Text size="sm" c="dimmed" visibleFrom="sm">{text.drop}</Text>
          <Text size="sm" c="dimmed" maw={520} mt="md">{text.needs(requiredFields.map((field) => text.columns[field]).join(', '))} {text.repeat}</Text>
        </Stack>
      )}
      {sheet !== undefined && (products.isPending ? <Skeleton h={320} /> : <Preview key={opened?.number} sheet={sheet} productNames={productNames} />)}
    </Stack>
  );
}
