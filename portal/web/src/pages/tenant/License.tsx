import { Anchor, Button, Grid, Group, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import { IconArrowLeft } from '@tabler/icons-react';
import { useState } from 'react';
import { Link, useParams, useSearchParams } from 'react-router';

import { useMay } from '../../api/session';
import { formatCount, formatDay } from '../../format';
import { RecentActivity } from '../../live/RecentActivity';
import { AddOn } from '../../parts/AddOn';
import { ExportMenu, offeredFiles } from '../../parts/ExportMenu';
import { Facts } from '../../parts/Facts';
import { Loading } from '../../parts/Loading';
import { pricedUnit, unitOf, usesHeading } from '../../parts/metering';
import { PageHeader } from '../../parts/PageHeader';
import { PoolBar, PoolLegend, PoolUse, Waiting } from '../../parts/PoolBar';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { Restricted } from '../../parts/Restricted';
import { LicenseBadge } from '../../parts/license-status';
import { TermsCard } from '../../parts/TermsCard';
import { useSetFilters } from '../../parts/UrlFilters';
import { Count, Money } from '../../parts/numbers';
import { TableOffers, type OfferedTable } from '../../parts/table/exports';
import { Runs, WeightCards } from '../../parts/weights';
import { changesText } from '../../text/changes';
import { spendingText } from '../../text/costs';
import { poolText } from '../../text/seats';
import { tenantText as text } from '../../text/tenant';
import { asUnits, weightsText } from '../../text/weights';
import { LicenseHolders } from './LeaseTable';
import { LicenseUsage, useUsage } from './LicenseUsage';
import { LingeringTable } from './LingeringTable';
import { NamedUsers } from './NamedUsers';
import { OpenChanges, useChanges } from './OpenChanges';
import { QueueTable } from './QueueTable';
import { useNextUses } from './costs/data';
import { NextPrice } from './costs/NextPrice';
import { useCostsByLicense, useLicense, useLicenses, usePool, useVendorName, type License } from './data';
import { licensePath } from './license-columns';
import { counts, freeInAll, inForce, sumOf } from './pools';
import { RulesCard } from './rules/RulesCard';
import { askFree, isWhole, useListOfEach, type FreeSeats } from './seats/free';
import { AskVendor } from './size/AskVendor';
import { RequestState } from './size/RequestState';
import { useSeatRequests, type SeatRequest } from './size/data';

/** One license: its pool as it is now, its history, who holds seats, and its terms. */
export default function LicensePage() {
  const { id = '' } = useParams();
  const { data: license, error, refetch } = useLicense(id);
  const requests = useSeatRequests();
  const usage = useUsage(id);
  const licenses = useLicenses();
  const changes = useChanges(id);
  const [tables, setTables] = useState<OfferedTable[]>([]);
  // These decide how high the top of the page is, so it waits for them, once.
  const [shown, setShown] = useState<string>();
  if (shown !== id && !changes.pending && [requests, usage, licenses].every((query) => !query.isLoading || query.failureCount > 0)) setShown(id);
  return (
    <>
      <Anchor component={Link} to="/licenses" size="sm" mb="xs" display="inline-flex" style={{ alignItems: 'center', gap: 4 }}><IconArrowLeft size={14} aria-hidden />{text.license.back}</Anchor>
      {license !== undefined && shown === id ? (
        <>
          <PageHeader title={license.product_name || license.product_id} description={<><span className="mono">{license.license_id}</span> <AddOn of={license} /></>} actions={<><ExportMenu files={offeredFiles(tables)} /><ChangeSeats license={license} /></>} />
          <OpenChanges list={changes} />
          <TableOffers value={setTables}><Body license={license} request={requests.data?.items.find((r) => r.license_id === id)} /></TableOffers>
        </>
      ) : (
        <div>
          <PageHeader title={id} />
          {error === null ? <Loading /> : <ProblemAlert title={error.status === 404 ? text.license.missing : undefined} error={error} onRetry={() => void refetch()} />}
        </div>
      )}
    </>
  );
}

/** Asks the vendor for other seats. `?ask=8` opens it for eight, `?ask=` for the suggested number. */
function ChangeSeats({ license }: { license: License }) {
  const ask = useSearchParams()[0].get('ask');
  const set = useSetFilters();
  if (!useMay('manage_settings') || !['provisioned', 'suspended'].includes(license.status)) return null;
  return (
    <>
      <Button variant="default" onClick={() => set({ ask: 'seats' })}>{asUnits(changesText.changeSeats, inUnits(license))}</Button>
      {ask !== null && <AskVendor id={license.license_id} product={license.product_name || license.product_id} seats={/^\d{1,9}$/.test(ask) ? Number(ask) : undefined} onClose={() => set({ ask: null })} />}
    </>
  );
}

function Body({ license, request }: { license: License; request: SeatRequest | undefined }) {
  const others = usePool(license.license_id).filter((l) => l.license_id !== license.license_id && counts(l));
  const seats = useListOfEach<FreeSeats>('free', [license, ...others].map((l) => l.license_id), askFree);
  const sums = (rows: FreeSeats[]) => (isWhole(seats) ? freeInAll(rows) : undefined);
  return (
    <Grid gap="md">
      <Grid.Col span={{ base: 12, lg: 8 }}>
        <Stack gap="md">
          {request !== undefined && <RequestState request={request} />}
          <PoolCard license={license} others={others} free={sums(seats.items.filter((s) => s.license_id === license.license_id))} />
          {others.length > 0 && <WholePool license={license} others={others} free={sums(seats.items)} />}
          <LicenseUsage license={license} />
          {[license, ...others].some((l) => l.weights !== undefined) && <Runs id={license.license_id} expected />}
          <Restricted to="view_leases">
            <QueueTable license={license} waiting={sumOf([license, ...(inForce(license) ? others : [])], (l) => l.waiting ?? 0)} />
            <LicenseHolders license={license} />
            <LingeringTable license={license} />
            {(license.seat_terms?.named_users ?? 0) > 0 && <NamedUsers license={license.license_id} />}
          </Restricted>
        </Stack>
      </Grid.Col>
      <Grid.Col span={{ base: 12, lg: 4 }}>
        <SimpleGrid cols={{ base: 1, sm: 2, lg: 1 }} spacing="md">
          <Terms license={license} />
          <TermsCard terms={license} />
          <WeightCards terms={license} />
          <Restricted to="view_leases"><RulesCard product={license.product_id} /></Restricted>
          <MonthCosts license={license} />
          <Restricted to="view_events"><RecentActivity named={(product) => (product === license.product_id ? license.product_name : undefined)} license={license.license_id} most={8} /></Restricted>
        </SimpleGrid>
      </Grid.Col>
    </Grid>
  );
}

interface PoolProps {
  license: License;
  others: License[];
  free: { commit: number; overage: number } | undefined;
}

/** The other licenses that a product's seats come from, and their sum with this one. */
function WholePool({ license, others, free }: PoolProps) {
  const all = [license, ...others];
  return (
    <Stack className="card" p="md" gap="xs" component="section" aria-label={text.license.wholePool}>
      <Title order={2} size="h3">{text.license.wholePool}</Title>
      <Text size="sm" className="num">{text.license.together(formatCount(sumOf(all, (l) => l.in_use)), formatCount(sumOf(all.filter(inForce), (l) => l.total_licenses)), free === undefined ? '…' : formatCount(free.commit))}</Text>
      {others.map((l) => (
        <Group key={l.license_id} gap="xs" justify="space-between" fz="sm">
          <Group gap="xs">
            <Anchor component={Link} to={licensePath(l.license_id)} className="mono" style={{ overflowWrap: 'anywhere' }}>{l.license_id}</Anchor>
            <AddOn of={l} />
            {!inForce(l) && <LicenseBadge status={l.status} start={l.start_date} />}
          </Group>
          <PoolUse pool={l} />
        </Group>
      ))}
    </Stack>
  );
}

const inUnits = (license: License): boolean => license.weights !== undefined;

function PoolCard({ license, others, free }: PoolProps) {
  const excess = sumOf([license, ...others], (l) => l.in_use) - sumOf([license, ...others.filter(inForce)], (l) => l.total_licenses);
  const { waiting = 0, held = 0, borrowed = 0 } = license;
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.license.pool}>
      <Group justify="space-between" gap="xs">
        <Title order={2} size="h3" className="num">{(inUnits(license) ? weightsText : text.license).inUseOf(formatCount(license.in_use), formatCount(license.total_licenses))}</Title>
        {waiting > 0 && <Text size="sm"><Waiting count={waiting} /></Text>}
      </Group>
      <PoolBar pool={license} height={12} />
      <PoolLegend pool={license} free={free} />
      {borrowed + held > 0 && <Text size="sm" c="dimmed">{borrowed > 0 && poolText.borrowed(formatCount(borrowed))} {held > 0 && poolText.heldText}</Text>}
      {excess > 0 && <Text size="sm" c="var(--portal-warn)">{text.license.over(formatCount(excess))}</Text>}
    </Stack>
  );
}

function Terms({ license }: { license: License }) {
  const vendorName = useVendorName();
  return (
    <>
      <Facts
        title={text.license.entitlement}
        facts={[
          [(inUnits(license) ? weightsText : text.license).total, <Count key="t" value={license.total_licenses} />],
          [asUnits(text.license.commit, inUnits(license)), <Count key="c" value={license.commit_qty} />],
          [asUnits(text.license.maxOverage, inUnits(license)), <Count key="m" value={license.max_overage} />],
          [text.license.version, license.version ?? text.license.anyVersion],
          ...(license.pricing === undefined ? [] : [
            [text.license.commitPrice, <Money key="f" amount={(license.pricing.former ?? license.pricing).commit_fee_monthly} currency={license.pricing.currency} />],
            [text.license.overagePrice(pricedUnit(unitOf(license.metering), inUnits(license))), <Money key="u" amount={(license.pricing.former ?? license.pricing).overage_per_use} currency={license.pricing.currency} />],
          ] as const),
        ]}
      />
      <Facts
        title={text.license.contract}
        facts={[
          [text.license.status, <LicenseBadge key="s" status={license.status} start={license.start_date} />],
          [text.license.vendor, vendorName(license.vendor_id)],
          [text.license.product, <span key="p" className="mono">{license.product_id}</span>],
          [text.license.start, license.start_date === null ? '–' : formatDay(license.start_date)],
          [text.license.end, license.end_date === null ? text.licenses.openEnd : formatDay(license.end_date)],
        ]}
      />
    </>
  );
}

function MonthCosts({ license }: { license: License }) {
  const cost = useCostsByLicense().of.get(license.license_id);
  const next = useNextUses(license.license_id).data?.get(license.license_id);
  if (cost === undefined) return null;
  const included = license.metering?.included_uses ?? 0;
  return (
    <Facts
      title={text.license.monthCosts}
      facts={[
        [text.license.commitFee, <Money key="c" amount={cost.commit_fee} currency={cost.currency} />],
        [usesHeading(unitOf(license.metering), inUnits(license)), <Count key="n" value={cost.overage_checkouts} />],
        [text.license.included, included === 0 ? undefined : text.license.includedUsed(formatCount(Math.min(included, Math.max(0, cost.overage_checkouts))), formatCount(included))],
        [text.license.overageCost, <Money key="o" amount={cost.overage_cost} currency={cost.currency} />],
        [text.license.costTotal, <Money key="t" amount={cost.total} currency={cost.currency} />],
        [spendingText.next.title, next && <NextPrice key="p" next={next} inUnits={inUnits(license)} />],
      ]}
    />
  );
}
