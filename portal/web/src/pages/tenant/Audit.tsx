import { Button, Drawer, Group, Text, TextInput, UnstyledButton } from '@mantine/core';
import { useMemo, useState } from 'react';

import { api, type Schemas } from '../../api/client';
import { logRows, useList, type Page } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { formatCount, formatTime, formatUTC } from '../../format';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { excelAndCSV, ExportMenu } from '../../parts/ExportMenu';
import { Facts } from '../../parts/Facts';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { optionsOf, useFilters, useSetFilters, type Filter } from '../../parts/UrlFilters';
import { When, useNow } from '../../parts/When';
import { activityText } from '../../text/activity';
import { auditText as text } from '../../text/tenant-audit';
import { weightsText } from '../../text/weights';
import { AuditKeeping } from '../shared/AuditKeeping';
import { actionOptions, nameOfAction, nameOfResult } from './audit-names';
import { AuditChain } from './AuditChain';
import { useKeyNames } from './key-names';
import { useProductNames } from './rules/data';

type Entry = Schemas['Audit'];

const names = ['from', 'to', 'q', 'user', 'action', 'product_id', 'key_id', 'result'] as const;
// Any code can stand in the URL.
const results = ['success', ...Object.keys(activityText.reasons)];

/** The audit log: filters in the URL, every record's details, CSV and the chain's proof. */
export default function Audit() {
  const set = useFilters(names);
  const [opened, setOpened] = useState<Entry>();
  const [more, setMore] = useState(false);
  const products = useProductNames();
  const query = useMemo(() => toQuery(set), [set]);
  const list = useList<Entry>(['audit', query], (page, signal) => api.GET('/api/v1/audit', { params: { query: { ...query, ...page, order: 'desc' } }, signal }) as Promise<Answer<Page<Entry>>>, { most: logRows });
  const { keyName, keyChoices } = useKeyNames([set.key_id, ...list.items.map((e) => e.api_key_id)]);
  const download = async () => {
    const answer = await api.GET('/api/v1/audit', { params: { query }, headers: { Accept: 'text/csv' }, parseAs: 'blob' });
    setMore(answer.response.headers.has('Link'));
    return answer;
  };
  const filters: Filter[] = [
    ...(set.user === undefined ? [] : [{ name: 'user', label: text.user, kind: 'select' } as const]),
    { name: 'action', label: text.action, kind: 'select', options: actionOptions },
    { name: 'product_id', label: text.product, kind: 'select', options: optionsOf([...(products ?? [])], ([id]) => id, ([, name]) => name) },
    { name: 'key_id', label: text.key, kind: 'select', ...keyChoices },
    { name: 'result', label: text.result, kind: 'select', options: results.map((r) => ({ value: r, label: nameOfResult(r) })) },
  ];
  return (
    <>
      <PageHeader
        title={text.title}
        description={text.description}
        actions={
          <>
            <AuditChain />
            <ExportMenu files={excelAndCSV('audit', download)} />
          </>
        }
      />
      {more && <Text size="sm" c="var(--portal-warn)" mb="sm">{text.downloadPart(formatCount(text.csvRecords))}</Text>}
      <AuditKeeping />
      <Times />
      <DataTable<Entry>
        label={text.title}
        list={list}
        columns={useMemo(() => auditColumns(keyName, setOpened), [keyName])}
        id={(e) => String(e.sequence)}
        searched
        exported={false}
        pageSize={50}
        filters={[...filters, 'from', 'to']}
        empty={{ title: text.emptyTitle, text: text.emptyText }}
        onRowClick={setOpened}
      />
      <Drawer opened={opened !== undefined} onClose={() => setOpened(undefined)} position="right" title={opened && text.detail(formatCount(opened.sequence))}>
        {opened !== undefined && <Detail entry={opened} keyName={keyName} />}
      </Drawer>
    </>
  );
}

function valid(at: string | undefined): at is string {
  return at !== undefined && !Number.isNaN(Date.parse(at));
}

/** Times in the URL are UTC; a field of the browser has the reader's clock. */
function toQuery({ from, to, ...rest }: Partial<Record<(typeof names)[number], string>>) {
  return { ...rest, ...(valid(from) ? { from: new Date(from).toISOString() } : {}), ...(valid(to) ? { to: new Date(to).toISOString() } : {}) };
}

/** YYYY-MM-DDTHH:MM on the reader's clock. */
function toLocal(at: string | undefined): string {
  if (!valid(at)) return '';
  const d = new Date(at);
  return new Date(d.getTime() - d.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

const hourMillis = 3_600_000;

function Times() {
  const { from, to } = useFilters(['from', 'to']);
  const now = useNow();
  const set = useSetFilters();
  const put = (name: 'from' | 'to') => (local: string): void => set({ [name]: local === '' ? null : new Date(local).toISOString() });
  const since = (at: number): void => set({ from: new Date(at).toISOString(), to: null });
  const midnight = new Date(now).setHours(0, 0, 0, 0);
  return (
    <Group gap="xs" mb="sm" align="flex-end" className="no-print">
      <TextInput size="sm" w={200} type="datetime-local" label={text.from} value={toLocal(from)} onChange={(e) => put('from')(e.currentTarget.value)} />
      <TextInput size="sm" w={200} type="datetime-local" label={text.to} value={toLocal(to)} onChange={(e) => put('to')(e.currentTarget.value)} />
      <Button.Group>
        <Button size="sm" variant="default" onClick={() => since(now - hourMillis)}>{text.ranges.hour}</Button>
        <Button size="sm" variant="default" onClick={() => since(midnight)}>{text.ranges.day}</Button>
      </Button.Group>
    </Group>
  );
}

function Result({ result }: { result: string }) {
  return <span title={result}><StatusBadge status={result} mood={result === 'success' ? 'good' : 'bad'} label={nameOfResult(result)} /></span>;
}

function auditColumns(keyName: (id: string) => string, open: (entry: Entry) => void): Column<Entry>[] {
  return [
    { accessor: 'timestamp', title: text.time, date: true, render: (e) => <When at={e.timestamp} /> },
    { accessor: 'action', title: text.action, value: (e) => nameOfAction(e.action), render: (e) => <Action entry={e} open={open} /> },
    { accessor: 'result', title: text.result, wide: true, value: (e) => nameOfResult(e.result), render: (e) => <Result result={e.result} /> },
    { accessor: 'user', title: text.user, wide: true, value: (e) => e.user || e.actor, render: (e) => <Clip miw={{ lg: 140 }} maw={240}>{e.user || e.actor}</Clip> },
    { accessor: 'product', title: text.product, wide: true, also: [{ title: weightsText.version, value: (e) => e.version }], render: (e) => <><Clip maw={176}>{e.product}</Clip>{e.version && <Clip size="xs" c="dimmed" maw={176}>{e.version}</Clip>}</> },
    { accessor: 'api_key_id', title: text.key, wide: true, value: (e) => keyName(e.api_key_id), render: (e) => <Clip maw={120}>{keyName(e.api_key_id)}</Clip> },
    { accessor: 'ip_address', title: text.where, wide: true, value: (e) => e.hostname || e.ip_address, also: [{ title: text.address, value: (e) => e.ip_address }], render: (e) => <Where entry={e} /> },
    { accessor: 'license_id', title: text.license, optional: true },
    { accessor: 'count', title: text.seats, number: true, optional: true, value: (e) => e.count || null },
    { accessor: 'units', title: weightsText.unitsHeading, number: true, optional: true },
    { accessor: 'sequence', title: text.sequence, number: true, optional: true },
  ];
}

function Action({ entry, open }: { entry: Entry; open: (entry: Entry) => void }) {
  return (
    <>
      <UnstyledButton className="print-text" fz="sm" fw={500} title={entry.action} onClick={(event) => { event.stopPropagation(); open(entry); }}>{nameOfAction(entry.action)}</UnstyledButton>
      <Text size="xs" component="div" hiddenFrom="sm"><Result result={entry.result} /></Text>
      <Clip size="xs" c="dimmed" hiddenFrom="sm" maw={200}>{entry.user || entry.actor}</Clip>
    </>
  );
}

function Where({ entry }: { entry: Entry }) {
  return (
    <>
      {entry.hostname !== '' && <Clip maw={200}>{entry.hostname}</Clip>}
      <Text size={entry.hostname === '' ? 'sm' : 'xs'} c={entry.hostname === '' ? undefined : 'dimmed'} className="num">{entry.ip_address}</Text>
    </>
  );
}

function some(value: string | null): string | undefined {
  return value === null || value === '' ? undefined : value;
}

function Detail({ entry: e, keyName }: { entry: Entry; keyName: (id: string) => string }) {
  const mono = (value: string | null) => (some(value) === undefined ? undefined : <span className="mono">{value}</span>);
  return (
    <Facts
      title={nameOfAction(e.action)}
      facts={[
        [text.result, <Result key="r" result={e.result} />],
        [text.time, e.timestamp === null ? undefined : formatTime(e.timestamp)],
        [text.utc, e.timestamp === null ? undefined : formatUTC(e.timestamp)],
        [text.user, some(e.user)],
        [text.actor, some(e.actor)],
        [text.key, some(e.api_key_id) === undefined ? undefined : <>{keyName(e.api_key_id)} <span className="mono">{e.api_key_id}</span></>],
        [text.product, some(e.product)],
        [weightsText.version, e.version],
        [text.license, mono(e.license_id)],
        [text.lease, mono(e.lease_id)],
        [text.seats, e.count === 0 ? undefined : formatCount(e.count)],
        [weightsText.unitsHeading, e.units && formatCount(e.units)],
        [text.overage, e.overage_count === 0 ? undefined : formatCount(e.overage_count)],
        [text.host, some(e.hostname)],
        [text.address, some(e.ip_address)],
        [text.library, some(e.lib_version)],
        [text.fingerprint, mono(e.fingerprint)],
        [text.codes, mono(e.result === 'success' ? e.action : `${e.action}, ${e.result}`)],
        [text.sequence, formatCount(e.sequence)],
      ]}
    />
  );
}
