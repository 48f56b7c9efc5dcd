import { Box, Text } from '@mantine/core';

import { api, type Schemas } from '../../api/client';
import { listOf, useApi } from '../../api/hooks';
import { formatClock, formatUTC } from '../../format';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { Count } from '../../parts/numbers';
import { adminText } from '../../text/admin';
import { TenantLink } from './TenantLink';

const text = adminText.refusals;
const refreshMillis = 10_000;

type Refusal = Schemas['RefusalPage']['items'][number];

/** Refusals that stand in no audit log: of strangers, and for rate and overload. */
export default function Refusals() {
  const query = useApi(['refusals'], (signal) => api.GET('/v1/refusals', { signal }), { refetchInterval: refreshMillis });
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <DataTable<Refusal> label={text.title} list={listOf(query, query.data?.items)} columns={columns} id={(r) => `${r.minute} ${r.layer} ${r.ip_address} ${r.code ?? ''} ${r.tenant_id ?? ''}`} empty={{ title: text.emptyTitle, text: text.emptyText }} />
    </>
  );
}

function address(r: Refusal) {
  return r.ip_address === 'other' ? <Text span inherit c="dimmed">{text.other}</Text> : <span className="mono">{r.ip_address}</span>;
}

function tenant(r: Refusal) {
  return r.tenant_id !== undefined && <TenantLink id={r.tenant_id} />;
}

const columns: readonly Column<Refusal>[] = [
  { accessor: 'minute', title: text.minute, date: true, render: (r) => <time dateTime={r.minute} className="num" title={formatUTC(r.minute)}>{formatClock(r.minute)}</time> },
  { accessor: 'layer', title: text.layer, value: (r) => text.layers[r.layer], render: (r) => <>{text.layers[r.layer]}<Box hiddenFrom="sm" fz="xs" style={{ overflowWrap: 'anywhere' }}>{address(r)} {tenant(r)}</Box></> },
  { accessor: 'ip_address', title: text.address, wide: true, render: address },
  { accessor: 'tenant_id', title: text.tenant, wide: true, render: tenant },
  { accessor: 'count', title: text.count, number: true, render: (r) => <Count value={r.count} /> },
];
