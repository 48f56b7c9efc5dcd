import { Text } from '@mantine/core';

import { api, type Schemas } from '../../api/client';
import { logRows, useList, type Page } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { adminText } from '../../text/admin';

const text = adminText.audit;

type Entry = Schemas['Audit'];

/** What operators have changed, with their names and addresses. */
export default function Audit() {
  const list = useList<Entry>(['audit'], (page, signal) => api.GET('/v1/audit', { params: { query: { ...page, order: 'desc' } }, signal }) as Promise<Answer<Page<Entry>>>, { most: logRows });
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <DataTable<Entry> label={text.title} list={list} columns={columns} id={(e) => String(e.sequence)} empty={{ title: text.emptyTitle, text: text.emptyText }} />
    </>
  );
}

const columns: readonly Column<Entry>[] = [
  { accessor: 'timestamp', title: text.time, date: true, render: (e) => <><When at={e.timestamp} /><Clip size="xs" c="dimmed" hiddenFrom="sm" maw={120}>{e.actor}</Clip></> },
  { accessor: 'actor', title: text.operator, wide: true, render: (e) => <Clip maw={200}>{e.actor}</Clip> },
  { accessor: 'action', title: text.action, value: (e) => text.actions[e.action] ?? e.action, render: (e) => <Action entry={e} /> },
  { accessor: 'user', title: text.changed, wide: true, render: (e) => <Clip maw={360}>{e.user}</Clip> },
  { accessor: 'result', title: text.result, wide: true, value: (e) => results[e.result] ?? text.failed, render: (e) => <StatusBadge status={e.result} mood={e.result === 'success' ? 'good' : 'bad'} label={results[e.result] ?? text.failed} /> },
  { accessor: 'ip_address', title: text.address, wide: true, render: (e) => <span className="mono">{e.ip_address}</span> },
];

const results: Readonly<Record<string, string>> = { success: text.success, outcome_unknown: text.unknown };

/** On a phone, what was changed stands below. */
function Action({ entry }: { entry: Entry }) {
  return (
    <>
      <Text size="sm">{text.actions[entry.action] ?? entry.action}</Text>
      <Clip size="xs" c="dimmed" hiddenFrom="sm" maw={200}>{entry.user}</Clip>
    </>
  );
}
