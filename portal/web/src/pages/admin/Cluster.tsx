import { Group as Row, SegmentedControl, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import { useMemo, type ReactNode } from 'react';

import { api, type Schemas } from '../../api/client';
import { listOf, useApi } from '../../api/hooks';
import { formatCount } from '../../format';
import { DataTable, type Column } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { Stat } from '../../parts/Stat';
import { StatusBadge } from '../../parts/StatusBadge';
import { useFilters, useSetFilters } from '../../parts/UrlFilters';
import { When } from '../../parts/When';
import { Count } from '../../parts/numbers';
import { adminText } from '../../text/admin';
import { watchText } from '../../text/admin-watch';
import { fittingHours, groupName, largestLag, type Cluster as ClusterView, type Group, type Node } from './health';
import { Load } from './Load';
import { Past } from './Past';
import { Replicas } from './Replicas';
import { Today } from './Today';
import { useCluster, useIncidents, useOutbox } from './data';
import { formatBytes, formatMillis } from './measures';

const text = adminText.cluster;
const refreshMillis = 2_000;
const machinesMillis = 10_000;

type Machine = Schemas['Machine'];

/** Nodes and groups, read anew every two seconds; what is wrong stands on top. */
export default function Cluster() {
  const query = useCluster(refreshMillis);
  const machines = useApi(['machines'], (signal) => api.GET('/v1/machines', { signal }), { refetchInterval: machinesMillis }).data;
  const nodeColumns = useMemo(() => columnsOfNodes(query.data?.groups ?? [], machines?.items ?? []), [query.data, machines]);
  const failing = query.error !== null;
  const empty = { title: text.emptyTitle, text: text.emptyText };
  return (
    <>
      <PageHeader
        title={text.title}
        description={text.description}
        actions={<Text size="sm" component="div" role="status"><StatusBadge status={failing ? 'stale' : 'fresh'} mood={failing ? 'bad' : 'good'} label={failing ? text.stale : text.every(refreshMillis / 1000)} /></Text>}
      />
      <Today cluster={query.data} failed={query.error}>
        <Stack gap="xl">
          <Figures cluster={query.data} />
          <OverTime />
          <Section id="nodes" title={text.nodes}>
            <DataTable<Node> label={text.nodes} name="nodes" sorted="id" list={listOf(query, query.data?.nodes)} columns={nodeColumns} id={(n) => n.id} empty={empty} />
          </Section>
          {query.data !== undefined && (
            <Section id="groups" title={text.groups}>
              <DataTable<Group> label={text.groups} name="groups" list={listOf(query, query.data.groups)} columns={groupColumns} id={(g) => String(g.id)} empty={empty} />
            </Section>
          )}
        </Stack>
      </Today>
    </>
  );
}

/** The lines of the inbox lead here by `id`. */
function Section({ id, title, aside, children }: { id: string; title: string; aside?: ReactNode; children: ReactNode }) {
  return (
    <Stack id={id} tabIndex={-1} gap="sm" component="section" aria-label={title} style={{ outline: 'none', scrollMarginTop: 72 }}>
      <Row justify="space-between"><Title order={2}>{title}</Title>{aside}</Row>
      {children}
    </Stack>
  );
}

const periods = Object.entries(watchText.load.periods).map(([value, label]) => ({ value, label }));

function OverTime() {
  const { hours: asked } = useFilters(['hours']);
  const setFilters = useSetFilters();
  const incidents = useIncidents();
  const since = Date.parse(incidents.data?.known_since ?? '') || 0;
  const hours = periods.find((p) => p.value === asked)?.value ?? String(fittingHours(periods.map((p) => Number(p.value)), incidents.data?.items ?? [], incidents.dataUpdatedAt, since));
  return (
    <Section id="load" title={watchText.load.title} aside={<SegmentedControl size="xs" aria-label={watchText.load.period} value={hours} onChange={(value) => setFilters({ hours: value })} data={periods} />}>
      <Load hours={Number(hours)} since={since} />
      <Past hours={Number(hours)} since={since} />
    </Section>
  );
}

function Figures({ cluster }: { cluster: ClusterView | undefined }) {
  const outbox = useOutbox();
  const pending = cluster === undefined;
  const { nodes, groups } = cluster ?? { nodes: [], groups: [] };
  const regions = [...new Set(nodes.map((n) => n.region).filter((r) => r !== ''))].join(', ');
  const deliveries = outbox.data?.groups ?? [];
  const waiting = deliveries.reduce((sum, g) => sum + g.pending.mails + g.pending.webhooks, 0);
  const dead = deliveries.reduce((sum, g) => sum + g.dead.mails + g.dead.webhooks, 0);
  const part = (n: number, all: number) => <span style={{ color: n < all ? 'var(--portal-bad)' : undefined }}>{text.of(formatCount(n), formatCount(all))}</span>;
  return (
    <SimpleGrid cols={{ base: 2, lg: 4 }} spacing="sm">
      <Stat label={text.nodes} pending={pending} value={part(nodes.filter((n) => n.state === 'alive').length, nodes.length)} hint={regions === '' ? undefined : text.nodesHint(regions)} />
      <Stat label={text.groupsLed} pending={pending} value={part(groups.filter((g) => g.leader !== null).length, groups.length)} hint={text.groupsHint} />
      <Stat label={text.lag} pending={pending} value={<Count value={largestLag(groups)} />} hint={text.lagHint} />
      <Stat label={text.undelivered} pending={outbox.isPending} value={outbox.data === undefined ? '–' : <Count value={waiting} />} hint={outbox.data === undefined ? outbox.error?.message : text.undeliveredHint(formatCount(dead))} />
    </SimpleGrid>
  );
}

const nodeMoods = { alive: 'good', suspect: 'warn', dead: 'bad', left: 'quiet' } as const;

function columnsOfNodes(groups: readonly Group[], machines: readonly Machine[]): Column<Node>[] {
  const led = (n: Node): number => groups.filter((g) => g.leader === n.id).length;
  const of = (n: Node): Machine | undefined => machines.find((m) => m.node === n.id);
  const measured = (field: 'disk_free_bytes' | 'memory_bytes' | 'clock_ahead_seconds', title: string, format: (value: number) => string): Column<Node> =>
    ({ accessor: field, title, number: true, wide: true, value: (n) => of(n)?.[field], render: (n) => { const value = of(n)?.[field]; return value === undefined ? place('') : format(value); } });
  const time = (field: 'started_at' | 'backed_up_at' | 'certificates_expire_at', title: string): Column<Node> =>
    ({ accessor: field, title, date: true, wide: true, value: (n) => of(n)?.[field], render: (n) => <When at={of(n)?.[field] ?? null} never="–" /> });
  const words = watchText.machine;
  return [
    { accessor: 'id', title: text.node, render: (n) => <Text span inherit fw={500}>{n.id}</Text> },
    { accessor: 'state', title: text.state, value: (n) => text.states[n.state], render: (n) => <StatusBadge status={n.state} mood={nodeMoods[n.state]} label={text.states[n.state]} /> },
    { accessor: 'leads', title: text.leads, value: led, render: (n) => (led(n) === 0 ? <Text span inherit c="dimmed">{text.leadsNone}</Text> : <span className="num">{text.leadsGroups(formatCount(led(n)))}</span>) },
    measured('disk_free_bytes', words.disk, formatBytes),
    measured('memory_bytes', words.memory, formatBytes),
    { ...measured('clock_ahead_seconds', words.clock, (seconds) => formatMillis(seconds * 1000)), optional: true },
    { ...time('started_at', words.started), optional: true },
    time('backed_up_at', words.backup),
    time('certificates_expire_at', words.certificates),
    { accessor: 'region', title: text.region, optional: true, render: (n) => place(n.region) },
    { accessor: 'zone', title: text.zone, optional: true, render: (n) => place(n.zone) },
    { accessor: 'version', title: text.version, wide: true, render: (n) => <span className="mono">{n.version}</span> },
    { accessor: 'http', title: text.http, optional: true, render: (n) => <span className="mono">{n.http}</span> },
  ];
}

function place(name: string) {
  return name === '' ? <Text span inherit c="dimmed">–</Text> : name;
}

const groupColumns: readonly Column<Group>[] = [
  { accessor: 'id', title: text.group, value: groupName, render: (g) => <Text span inherit fw={500} style={{ whiteSpace: 'nowrap' }}>{groupName(g)}</Text> },
  { accessor: 'leader', title: text.leader, wide: true, render: (g) => (g.leader === null ? <StatusBadge status="leaderless" mood="bad" label={text.leaderNone} /> : g.leader) },
  { accessor: 'term', title: text.term, number: true, wide: true, render: (g) => <Count value={g.term} /> },
  { accessor: 'commit_index', title: text.commit, number: true, wide: true, render: (g) => <Count value={g.commit_index} /> },
  { accessor: 'replicas', title: text.replicas, value: (g) => g.replicas.map((r) => r.node).join(', '), render: (g) => <Row gap="xs"><Replicas group={g} /></Row> },
];
