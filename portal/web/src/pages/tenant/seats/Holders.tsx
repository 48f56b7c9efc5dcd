import { Anchor, Group, Stack, Text, Title } from '@mantine/core';
import { IconArrowLeft } from '@tabler/icons-react';
import { useMemo } from 'react';
import { Link, useParams } from 'react-router';

import { api, type Schemas } from '../../../api/client';
import { formatCount, formatTime } from '../../../format';
import { AddOn } from '../../../parts/AddOn';
import { EmptyState } from '../../../parts/EmptyState';
import { Facts } from '../../../parts/Facts';
import { Loading } from '../../../parts/Loading';
import { PageHeader } from '../../../parts/PageHeader';
import { ProblemAlert } from '../../../parts/ProblemAlert';
import { WeightCards } from '../../../parts/weights';
import { freeText as text } from '../../../text/free-seats';
import { seatsText } from '../../../text/seats';
import { tenantText } from '../../../text/tenant';
import { rulesText } from '../../../text/tenant-seats';
import { LeaseTable, type Lease } from '../LeaseTable';
import { useLicenses, usePool, type License } from '../data';
import { freeInPool, sumOf, weightsOf } from '../pools';
import { effectOf, kinds, whoOf } from '../rules/rules';
import { Availability, Watch, askFree, isComing, useListOfEach, whyNone, type FreeSeats } from './free';

/** Idle seats are the easiest to get back, then those held longest. */
function byEase(a: Lease, b: Lease): number {
  return Number(a.idle_since === undefined) - Number(b.idle_since === undefined) || Date.parse(a.issued_at) - Date.parse(b.issued_at);
}

/** Whether a product has a free seat, and who holds the others. The URL names any of its licenses. */
export default function Holders() {
  const { id = '' } = useParams();
  const pool = usePool(id);
  const weights = weightsOf(pool);
  const ids = useLicenses().isLoading ? [] : [id, ...pool.filter((l) => l.license_id !== id && (l.status === 'provisioned' || l.in_use > 0)).map((l) => l.license_id)];
  const free = useListOfEach<FreeSeats>('free', ids, askFree);
  const leases = useListOfEach<Lease>('holders', ids, (query, signal) => api.GET('/api/v1/leases', { params: { query }, signal }));
  // A lease with seats of several licenses is in the list of each.
  const items = useMemo(() => [...new Map(leases.items.map((l) => [l.lease_id, l])).values()].toSorted(byEase), [leases.items]);
  const pending = free.pending || isComing(free);
  const seats = pending || free.items.length === 0 ? undefined : freeInPool(free.items);
  return (
    <>
      <Anchor component={Link} to="/seats" size="sm" mb="xs" display="inline-flex" style={{ alignItems: 'center', gap: 4 }}><IconArrowLeft size={14} aria-hidden />{text.all}</Anchor>
      <PageHeader title={seats?.product_name ?? text.title} />
      {pending && <Loading />}
      {seats === undefined && !pending && (free.error === null ? <EmptyState title={text.missing}>{text.missingText}</EmptyState> : <ProblemAlert error={free.error} onRetry={free.retry} />)}
      {seats !== undefined && (
        <Stack gap="md">
          <Summary seats={seats} weights={weights} why={whyNone(seats, weights, sumOf(pool, (l) => l.reserved ?? 0))} />
          <OwnRules rules={seats.rules ?? []} />
          {free.items.length > 1 && <Restrictions rows={free.items} pool={pool} />}
          <Stack gap={2}>
            <Title order={2}>{tenantText.license.holders}</Title>
            <Text size="xs" c="dimmed">{text.askBackText}</Text>
          </Stack>
          <LeaseTable list={{ ...leases, items }} />
          {weights.length > 0 && <WeightCards terms={{ weights }} />}
        </Stack>
      )}
    </>
  );
}

function Summary({ seats, weights, why }: { seats: FreeSeats; weights: Schemas['Weight'][]; why: string | undefined }) {
  return (
    <Group className="card" p="md" justify="space-between" gap="sm" component="section" aria-label={text.freeSeats}>
      <Stack gap={2} role="status">
        <Text component="div" fz="lg" fw={600}><Availability seats={seats} weights={weights} /></Text>
        {why !== undefined && <Text size="sm">{why}</Text>}
        <Text size="sm" c="dimmed">{text.used(seats.in_use)}{seats.waiting > 0 && ` · ${text.waiting(seats.waiting)}`}</Text>
        {seats.watched_until !== null && <Text size="sm">{text.watchedUntil(formatTime(seats.watched_until))}</Text>}
      </Stack>
      <Watch seats={seats} weights={weights} />
    </Group>
  );
}

/** The seat rules that name the reader. */
function OwnRules({ rules }: { rules: NonNullable<FreeSeats['rules']> }) {
  if (rules.length === 0) return null;
  return (
    <Facts title={text.ownRules} facts={[]}>
      {rules.map(({ kind: named, rule }, i) => {
        const kind = kinds.find((k) => k === named);
        const { what, name } = whoOf(rule, (id) => id);
        return kind && <Text key={i} size="sm" style={{ overflowWrap: 'anywhere' }}>{rulesText.kinds[kind].title}: {[`${what} ${name}`, effectOf(kind, rule)].filter(Boolean).join(', ')}</Text>;
      })}
    </Facts>
  );
}

/** Says so if some of a product's seats are not for everybody. */
function Restrictions({ rows, pool }: { rows: FreeSeats[]; pool: License[] }) {
  const shown = rows.map((seats) => ({ seats, license: pool.find((l) => l.license_id === seats.license_id) }));
  if (new Set(shown.map(({ license }) => restrictionsOf(license))).size === 1) return null;
  return (
    <Stack className="card" p="md" gap="xs" component="section" aria-label={text.byLicense}>
      <Title order={2} size="h3">{text.byLicense}</Title>
      {shown.map(({ seats, license }) => (
        <Group key={seats.license_id} gap="xs" justify="space-between" fz="sm">
          <span>{restrictionsOf(license) || text.unrestricted} <AddOn of={license} /></span>
          <Availability seats={seats} weights={[]} />
        </Group>
      ))}
    </Stack>
  );
}

function restrictionsOf(license: License | undefined): string {
  const named = license?.seat_terms?.named_users ?? 0;
  return [named > 0 && seatsText.named(formatCount(named)), license?.version && text.versions(license.version)].filter(Boolean).join(' ');
}
