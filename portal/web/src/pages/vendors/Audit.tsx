import { Anchor, Box, Text } from '@mantine/core';
import { Link } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { logRows, useList, type Page } from '../../api/hooks';
import type { Answer } from '../../api/problem';
import { formatTime } from '../../format';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { useFilters, type Filter } from '../../parts/UrlFilters';
import { When } from '../../parts/When';
import { salesNav } from '../../text/sales-nav';
import { auditText } from '../../text/tenant-audit';
import { vendorAuditText as text } from '../../text/vendors-audit';
import { AuditKeeping } from '../shared/AuditKeeping';
import { licensePath } from './license-columns';
import { isComing, joined } from './sales';

type Entry = Schemas['Audit'];

const filters: readonly (Filter | string)[] = [
  'license_id',
  { name: 'from', label: text.from, kind: 'date' },
  { name: 'to', label: text.to, kind: 'date' },
];

/** Who of the vendor's people and programs changed what. */
export default function Audit() {
  const filter = useFilters(['license_id', 'from', 'to']);
  const list = useList<Entry>(
    ['audit', filter],
    (page, signal) => api.GET('/api/v1/audit', { params: { query: { ...filter, ...page, order: 'desc' } }, signal }) as Promise<Answer<Page<Entry>>>,
    { most: logRows },
  );
  const keys = useList<{ key_id: string; app_name: string }>(['keys'], (query, signal) => api.GET('/api/v1/keys', { params: { query }, signal }));
  const keyNames = new Map(keys.items.map((k) => [k.key_id, k.app_name]));
  return (
    <>
      <PageHeader title={salesNav.audit} description={filter.license_id === undefined ? text.description : text.only(filter.license_id)} />
      <AuditKeeping />
      <DataTable<Entry> label={salesNav.audit} list={joined(list, list.items, isComing(keys))} columns={columns(keyNames)} id={(e) => String(e.sequence)} filters={filters} empty={{ title: text.emptyTitle, text: text.emptyText }} />
    </>
  );
}

// Users, keys and webhooks are the same for vendors as for customers.
const actions: Readonly<Record<string, string>> = { ...auditText.actions, ...text.actions };

function what(e: Entry): string {
  return actions[e.action.split(' ')[0] ?? ''] ?? e.action;
}

function failure(e: Entry): string | undefined {
  if (e.result === 'success') return undefined;
  return e.result === 'outcome_unknown' ? text.unknown : text.failed;
}

/** The page of the license or invoice that an entry concerns. */
function pageOf(e: Entry, subject: string): string | undefined {
  if (e.license_id !== '') return licensePath(e.license_id);
  return subject !== '' && ['invoice.issue', 'invoice.void'].includes(e.action) ? `/billing/invoices/${encodeURIComponent(subject)}` : undefined;
}

function columns(keyNames: ReadonlyMap<string, string>): Column<Entry>[] {
  const who = (e: Entry): string => {
    const key = keyNames.get(e.actor);
    if (key !== undefined) return text.key(key);
    return e.actor === 'platform' ? text.platform : e.actor || e.user;
  };
  const subject = (e: Entry): string => (e.user === who(e) ? '' : e.user) || keyNames.get(e.api_key_id) || e.product;
  return [
    { accessor: 'timestamp', title: text.time, date: true, render: (e) => <><When at={e.timestamp} /><Text size="xs" c="dimmed" className="num" visibleFrom="sm" aria-hidden>{e.timestamp && formatTime(e.timestamp)}</Text></> },
    { accessor: 'who', title: text.who, wide: true, value: who, render: (e) => <Clip maw={240}>{who(e)}</Clip> },
    {
      accessor: 'action', title: text.action, value: what, also: [{ title: text.failed, value: failure }],
      render: (e) => (
        <>
          <Text size="sm" fw={500}>{what(e)}</Text>
          {failure(e) !== undefined && <Box fz="xs"><StatusBadge status="failed" label={failure(e)} /></Box>}
          <Clip size="xs" c="dimmed" hiddenFrom="sm">{who(e)}</Clip>
          <Clip size="xs" c="dimmed" hiddenFrom="sm">{e.license_id || subject(e)}</Clip>
        </>
      ),
    },
    {
      accessor: 'subject', title: text.subject, wide: true, value: subject, also: [{ title: text.license, value: (e) => e.license_id }],
      render: (e) => {
        const name = <Clip maw={280}>{e.license_id || subject(e)}</Clip>;
        const to = pageOf(e, subject(e));
        return to === undefined ? name : <Anchor component={Link} to={to} className="mono" display="block">{name}</Anchor>;
      },
    },
    { accessor: 'ip_address', title: text.address, wide: true, optional: true },
  ];
}
