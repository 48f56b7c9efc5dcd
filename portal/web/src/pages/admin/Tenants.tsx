import { Anchor, Skeleton, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import { Link, useNavigate } from 'react-router';

import { api } from '../../api/client';
import { useList, type List } from '../../api/hooks';
import { formatCount } from '../../format';
import { Clip } from '../../parts/Clip';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { StatusBadge } from '../../parts/StatusBadge';
import { When } from '../../parts/When';
import { text as shared } from '../../text/common';
import { adminText } from '../../text/admin';
import type { Tenant } from './data';
import { groupName } from './health';
import { planName } from './plan-name';
import { tenantPath } from './TenantLink';

const text = adminText.tenants;

/** Every tenant, with the group that keeps it. */
export default function Tenants() {
  const navigate = useNavigate();
  const list = useList<Tenant>(['tenants'], (query, signal) => api.GET('/v1/tenants', { params: { query }, signal }));
  return (
    <>
      <PageHeader title={text.title} description={text.description} />
      <Stack gap="xl">
        <PerGroup list={list} />
        <DataTable<Tenant>
          label={text.title}
          list={list}
          columns={columns}
          id={(t) => t.id}
          empty={{ title: text.emptyTitle, text: text.emptyText }}
          onRowClick={(t) => void navigate(tenantPath(t.id))}
        />
      </Stack>
    </>
  );
}

function PerGroup({ list }: { list: List<Tenant> }) {
  const counts = new Map<number, number>();
  for (const { group } of list.items) counts.set(group, (counts.get(group) ?? 0) + 1);
  const groups = [...counts].toSorted(([a], [b]) => a - b);
  if (!list.pending && groups.length === 0) return null;
  return (
    <Stack gap="xs" component="section" aria-label={text.perGroup}>
      <Title order={2}>{text.perGroup}</Title>
      <SimpleGrid cols={{ base: 2, xs: 3, md: 6 }} spacing="sm">
        {list.pending
          ? [1, 2].map((k) => <Skeleton key={k} h={62} />)
          : groups.map(([group, n]) => (
            <Stack key={group} className="card" gap={0} px="md" py="xs">
              <Text size="xs" c="dimmed">{group === 0 ? text.notPlaced : groupName({ id: group })}</Text>
              <Text size="sm" fw={600} className="num">{text.inGroup(formatCount(n))}</Text>
            </Stack>
          ))}
      </SimpleGrid>
      {list.more === true && <Text size="xs" c="dimmed">{text.perGroupOf(formatCount(list.items.length))}</Text>}
    </Stack>
  );
}

const columns: readonly Column<Tenant>[] = [
  { accessor: 'id', title: text.tenant, render: (t) => <><Anchor component={Link} to={tenantPath(t.id)} size="sm" fw={500}>{t.id}</Anchor><Clip size="xs" c="dimmed" hiddenFrom="sm">{t.company}</Clip></> },
  { accessor: 'company', title: text.company, wide: true, render: (t) => t.company },
  { accessor: 'plan', title: text.plan, wide: true, value: (t) => planName(t.plan), render: (t) => planName(t.plan) },
  { accessor: 'status', title: text.status, value: (t) => shared.status[t.status] ?? t.status, render: (t) => <StatusBadge status={t.status} /> },
  { accessor: 'group', title: text.group, number: true, render: (t) => (t.group === 0 ? '–' : t.group) },
  { accessor: 'region', title: text.region, wide: true, render: (t) => <span style={{ whiteSpace: 'nowrap' }}>{t.region || '–'}</span> },
  { accessor: 'created_at', title: text.since, date: true, wide: true, render: (t) => <When at={t.created_at} /> },
];
