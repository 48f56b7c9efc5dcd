import { Flex, Skeleton, Stack, Table, Text } from '@mantine/core';
import type { CSSProperties } from 'react';

import { formatClock, formatTime } from '../../format';
import { ChartCard } from '../../parts/charts';
import { StatusBadge } from '../../parts/StatusBadge';
import { adminText } from '../../text/admin';
import { useHistory } from './data';
import { linesOf, type Bar, type Line } from './past';

const text = adminText.past;
const hourMillis = 3_600_000;
/** The browser's clock may be behind the cluster's. */
const shortestMillis = 10_000;

/** What became of nodes and groups in the last hours. Nothing is known before `since`, in Unix milliseconds. */
export function Past({ hours, since }: { hours: number; since: number }) {
  const query = useHistory();
  if (query.isPending) return <Skeleton h={340} />;
  if (query.data === undefined || query.data.items.length === 0) return null;
  const to = query.dataUpdatedAt;
  const from = Math.max(to - hours * hourMillis, Math.min(since, to - shortestMillis));
  const lines = linesOf(query.data, from, to);
  return (
    <ChartCard title={text.title} table={<Changes lines={lines} />}>
      <Text size="sm" c="dimmed">{text.seenBy(query.data.seen_by)}</Text>
      <Stack gap="xs">
        {lines.map((line) => <TimeLine key={line.name} line={line} />)}
        <Flex justify="space-between" pl={{ sm: nameWidth }}>
          {[from, (from + to) / 2, to].map((time) => <Text key={time} size="xs" c="dimmed" className="num">{formatClock(new Date(time).toISOString())}</Text>)}
        </Flex>
      </Stack>
    </ChartCard>
  );
}

const nameWidth = 160;

function TimeLine({ line: { name, bars } }: { line: Line }) {
  const last = bars.at(-1);
  return (
    <Flex direction={{ base: 'column', sm: 'row' }} align={{ sm: 'center' }}>
      <Text size="sm" w={{ sm: nameWidth }} style={{ flex: 'none' }}>{name}</Text>
      <div role="img" aria-label={last === undefined ? name : text.now(name, last.label, formatTime(last.from))} style={lineStyle}>
        {bars.map((bar) => <span key={bar.from} title={spell(bar)} style={styleOf(bar)}>{bar.mood === 'leads' ? bar.label : ''}</span>)}
      </div>
    </Flex>
  );
}

const lineStyle: CSSProperties = { position: 'relative', flex: 1, height: 22, minHeight: 22, borderRadius: 3, overflow: 'hidden', background: 'var(--portal-canvas)' };

function styleOf({ mood, left, width }: Bar): CSSProperties {
  const color = `var(--portal-${mood === 'leads' ? 'commit' : mood})`;
  const light = `color-mix(in srgb, ${color} 30%, var(--portal-card))`;
  return {
    position: 'absolute',
    left: `${left * 100}%`,
    width: `${width * 100}%`,
    minWidth: 2,
    height: '100%',
    overflow: 'hidden',
    paddingLeft: mood === 'leads' ? 4 : 0,
    boxSizing: 'border-box',
    borderLeft: `2px solid ${color}`,
    fontSize: 'var(--mantine-font-size-xs)',
    lineHeight: '22px',
    whiteSpace: 'nowrap',
    background: mood === 'bad' ? `repeating-linear-gradient(45deg, ${color} 0 3px, ${light} 3px 6px)` : light,
  };
}

function spell({ label, from, to }: Bar): string {
  return to === undefined ? text.since(label, formatTime(from)) : text.between(label, formatTime(from), formatTime(to));
}

/** The same as a table, the latest change first. */
function Changes({ lines }: { lines: readonly Line[] }) {
  const changes = lines.flatMap(({ name, bars }) => bars.map((bar) => ({ ...bar, name }))).toSorted((a, b) => b.from.localeCompare(a.from));
  return (
    <Table.ScrollContainer minWidth={480} mah={320}>
      <Table className="num" striped>
        <Table.Thead>
          <Table.Tr>
            <Table.Th>{text.from}</Table.Th>
            <Table.Th>{text.to}</Table.Th>
            <Table.Th>{text.what}</Table.Th>
            <Table.Th>{text.state}</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {changes.map((c) => (
            <Table.Tr key={`${c.name} ${c.from}`}>
              <Table.Td>{formatTime(c.from)}</Table.Td>
              <Table.Td>{c.to === undefined ? text.lasts : formatTime(c.to)}</Table.Td>
              <Table.Td>{c.name}</Table.Td>
              <Table.Td><StatusBadge status={c.label} mood={c.mood === 'leads' ? 'good' : c.mood} label={c.mood === 'leads' ? text.leads(c.label) : c.label} /></Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Table.ScrollContainer>
  );
}
