import { Center, SimpleGrid, Skeleton, Table, Text } from '@mantine/core';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { lazy, Suspense } from 'react';

import { api, type Schemas } from '../../api/client';
import { unwrap, type Problem } from '../../api/problem';
import { formatClock } from '../../format';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { ChartCard } from '../../parts/charts';
import { watchText } from '../../text/admin-watch';
import { stepsSince } from './health';
import { formatFigure } from './measures';

const Lines = lazy(() => import('./LoadLines'));

const text = watchText.load;
const refreshMillis = 10_000;
const height = 170;

export type Step = Schemas['ClusterLoadStep'];

export interface Series {
  field: Exclude<keyof Step, 'from'>;
  name: string;
  color: string;
}

const charts: readonly { title: string; series: readonly Series[] }[] = [
  { title: text.checkouts, series: [{ field: 'checkouts_per_second', name: text.checkouts, color: 'var(--portal-commit)' }] },
  { title: text.failures, series: [{ field: 'failures_per_second', name: text.failures, color: 'var(--portal-refused)' }] },
  { title: text.latency, series: [{ field: 'checkout_p50_ms', name: text.median, color: 'var(--portal-commit)' }, { field: 'checkout_p99_ms', name: text.slow, color: 'var(--portal-overage)' }] },
];

/** Checkouts, errors and latency of all nodes in the last hours. Nothing is known before `since`, in Unix milliseconds. */
export function Load({ hours, since }: { hours: number; since: number }) {
  const query = useQuery<Schemas['ClusterLoad'], Problem>({
    queryKey: ['load', hours],
    queryFn: ({ signal }) => unwrap(api.GET('/v1/load', { params: { query: { hours } }, signal })),
    refetchInterval: refreshMillis,
    placeholderData: keepPreviousData,
  });
  if (query.data === undefined && query.error !== null) return <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  const steps = query.data && stepsSince(query.data.items, since);
  return <SimpleGrid cols={{ base: 1, lg: 3 }} spacing="sm">{charts.map((chart) => <Chart key={chart.title} {...chart} steps={steps} />)}</SimpleGrid>;
}

function Chart({ title, series, steps }: { title: string; series: readonly Series[]; steps: readonly Step[] | undefined }) {
  const busy = steps?.filter((step) => series.some((s) => (step[s.field] ?? 0) > 0));
  const table = (
    <Table.ScrollContainer minWidth={240} h={height} type="native" style={{ overflowY: 'auto' }} tabIndex={0} role="group" aria-label={title}>
      <Table className="num" striped>
        <Table.Thead>
          <Table.Tr><Table.Th>{text.time}</Table.Th>{series.map((s) => <Table.Th key={s.field} ta="right">{s.name}</Table.Th>)}</Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {busy?.toReversed().map((step) => (
            <Table.Tr key={step.from}>
              <Table.Td>{formatClock(step.from)}</Table.Td>
              {series.map((s) => <Table.Td key={s.field} ta="right">{formatFigure(step[s.field] ?? 0)}</Table.Td>)}
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Table.ScrollContainer>
  );
  const waiting = <Skeleton h={height} />;
  let chart = waiting;
  if (busy?.length === 0) chart = <Center h={height}><Text c="dimmed" size="sm">{text.nothing}</Text></Center>;
  else if (steps !== undefined) chart = <Suspense fallback={waiting}><Lines steps={steps} series={series} height={height} /></Suspense>;
  return <ChartCard title={title} table={table}>{chart}</ChartCard>;
}
