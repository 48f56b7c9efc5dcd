import { Anchor, Group, SimpleGrid, Stack, Text, Title } from '@mantine/core';
import { IconArrowLeft } from '@tabler/icons-react';
import { useCallback, useMemo, useState } from 'react';
import { Link, useLocation, useParams } from 'react-router';

import { useMay } from '../../api/session';
import { formatCount, formatTime } from '../../format';
import { RecentActivity } from '../../live/RecentActivity';
import { AddOn } from '../../parts/AddOn';
import { ExportMenu, offeredFiles } from '../../parts/ExportMenu';
import { Facts } from '../../parts/Facts';
import { Loading } from '../../parts/Loading';
import { PageHeader } from '../../parts/PageHeader';
import { PoolBar, PoolLegend, Waiting } from '../../parts/PoolBar';
import { addDays, today } from '../../parts/period';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { useFilters } from '../../parts/UrlFilters';
import { LicenseBadge } from '../../parts/license-status';
import { TableOffers, type OfferedTable } from '../../parts/table/exports';
import { WeightCards } from '../../parts/weights';
import { freeText as text } from '../../text/free-seats';
import { poolText, seatsText } from '../../text/seats';
import { tenantText } from '../../text/tenant';
import { rulesText } from '../../text/tenant-seats';
import { asUnits, weightsText } from '../../text/weights';
import { LeaseTable, useLeases, type Lease } from './LeaseTable';
import { useUsage } from './LicenseUsage';
import { LingeringTable } from './LingeringTable';
import { NamedUsers } from './NamedUsers';
import { OpenChanges, useChanges } from './OpenChanges';
import { ProductLicenses, ProductUsage } from './ProductLicenses';
import { QueueTable } from './QueueTable';
import { useLicense, useLicenses, useVendorName, type License } from './data';
import { Availability, Watch, useFreeSeats, whyNone, type FreeSeats } from './free';
import { freeInPool, inForce, isRunning, poolKey, productOf, type Product } from './pools';
import { RulesCard } from './rules/RulesCard';
import { effectOf, kinds, whoOf } from './rules/rules';
import { RequestState } from './size/RequestState';
import { useSeatRequests } from './size/data';

/** A vendor's product: its seats and their use, who holds them and who waits, and its licenses. The URL names any of those. */
export default function ProductPage() {
  const { id = '' } = useParams();
  const { data, error, refetch } = useLicense(id);
  return (
    <>
      <Anchor component={Link} to="/products" size="sm" mb="xs" display="inline-flex" style={{ alignItems: 'center', gap: 4 }}><IconArrowLeft size={14} aria-hidden />{text.all}</Anchor>
      {data !== undefined ? <Body key={id} linked={data} /> : (
        <div>
          <PageHeader title={error === null ? tenantText.licenses.product : id} />
          {error === null ? <Loading /> : <ProblemAlert title={error.status === 404 ? tenantText.license.missing : undefined} error={error} onRetry={() => void refetch()} />}
        </div>
      )}
    </>
  );
}

/** A renewal is news for as long as Today announces it. */
const noticeDays = 30;

function Body({ linked }: { linked: License }) {
  // By a product's ID the API also lists other vendors' products, and pools in which it has a weight.
  const ours = (row: Pick<License, 'vendor_id' | 'product_id'>): boolean => poolKey(row) === poolKey(linked);
  const licenses = useLicenses(linked.product_id);
  const product = productOf([linked, ...(licenses.data?.items ?? []).filter((l) => ours(l) && l.license_id !== linked.license_id)]);
  const ids = product.licenses.map((l) => l.license_id);
  const asked = useFilters(['license']).license;
  const chosen = product.licenses.find((l) => l.license_id === asked) ?? linked;
  const named = product.licenses.find((l) => (isRunning(l) || l === chosen) && (l.seat_terms?.named_users ?? 0) > 0);

  const free = useFreeSeats(linked.product_id);
  const shares = free.items.filter(ours);
  const seats = shares.length > 0 ? freeInPool(shares) : undefined;
  const holders = useHolders(product);
  const name = product.product_name;
  const nameOf = useCallback((l: Lease) => (l.units === undefined ? name : l.product_id), [name]);

  // Only the list of all changes has offers, and only a license's own has its automatic renewal.
  const [all, own] = [useChanges(), useChanges(chosen.license_id)];
  const listed = all.items.filter((c) => ids.includes(c.license_id) || (c.offer && c.vendor_id === product.vendor_id && c.product_name === name));
  const open = [...new Map([...listed, ...own.items].map((c) => [c.license_id, c])).values()];
  // A new license can be refused for weeks. That comes first only for those who follow Today's link.
  const [announced] = useState(useLocation().hash === '#changes');
  const pressing = announced || open.some((c) => c.quote.waits || c.refusable.some((item) => (item.kind === 'renewal' ? item.until <= addDays(today(), noticeDays) : item.kind !== 'license')));
  const changes = <OpenChanges list={{ ...(all.error === null ? own : all), items: open }} />;
  const requests = useSeatRequests().data?.items.filter((r) => ids.includes(r.license_id)).map((r) => <RequestState key={r.license_id} request={r} />);

  const pays = useMay('view_costs');
  const whole = pays || asked !== undefined;
  const usage = useUsage(chosen.license_id, whole);
  const vendorName = useVendorName();
  const [tables, setTables] = useState<OfferedTable[]>([]);
  // These decide how high the top of the page is, so it waits for them, once.
  const [shown, setShown] = useState(false);
  if (!shown && ![free, holders, all, own].some((list) => list.pending) && !licenses.isLoading && !usage.isLoading) setShown(true);
  const error = licenses.error ?? free.error;
  return (
    <TableOffers value={setTables}>
      <PageHeader title={name} description={<><span className="mono">{product.product_id}</span> · {vendorName(product.vendor_id)}</>} actions={<ExportMenu files={offeredFiles(tables)} />} />
      {shown && pressing && changes}
      {!shown ? <Loading /> : (
        <Stack gap="lg">
          {error !== null && <ProblemAlert error={error} onRetry={() => void licenses.refetch().then(free.retry)} />}
          <Seats product={product} seats={seats} />
          <OwnRules rules={seats?.rules ?? []} />
          {shares.length > 1 && <Restrictions rows={shares} pool={product.licenses} />}
          {whole && <ProductUsage product={product} license={chosen} />}
          <LeaseTable list={holders} productOf={nameOf} pageSize={pays ? 10 : 25} />
          <QueueTable product={product} />
          <LingeringTable product={product} />
          {named && <NamedUsers license={named.license_id} />}
          {whole ? <ProductLicenses product={product} license={chosen}>{requests}{!pressing && changes}</ProductLicenses> : (
            <>
              {requests}
              <WeightCards terms={{ weights: product.weights }} />
              <Anchor component={Link} to={`?license=${encodeURIComponent(linked.license_id)}`} replace size="sm" className="no-print">{text.showLicenses}</Anchor>
            </>
          )}
          <SimpleGrid cols={{ base: 1, sm: 2 }} spacing="md">
            <RulesCard product={product.product_id} />
            <RecentActivity named={(id) => (id === product.product_id ? name : undefined)} licenses={ids} />
          </SimpleGrid>
        </Stack>
      )}
    </TableOffers>
  );
}

/** Idle seats are the easiest to get back, so they come first. The API lists the oldest first. */
function useHolders(product: Product) {
  const list = useLeases({ product_id: product.product_id });
  const ids = product.licenses.map((l) => l.license_id).join(' ');
  const items = useMemo(() => {
    const ours = new Set(ids.split(' '));
    return list.items.filter((l) => ours.has(l.license_id)).toSorted((a, b) => Number(!a.idle_since) - Number(!b.idle_since));
  }, [list.items, ids]);
  return { ...list, items };
}

function Seats({ product, seats }: { product: Product; seats: FreeSeats | undefined }) {
  const { in_use: inUse, total_licenses: total, waiting = 0, held = 0, borrowed = 0, reserved = 0, weights = [] } = product;
  const inUnits = weights.length > 0;
  const why = seats && whyNone(seats, weights, reserved);
  return (
    <Stack className="card" p="md" gap="sm" component="section" aria-label={text.freeSeats}>
      <Group justify="space-between" gap="xs">
        <Title order={2} className="num">{(inUnits ? weightsText : tenantText.license).inUseOf(formatCount(inUse), formatCount(total))}</Title>
        <Group gap="sm" fw={500}>
          <span role="status">{seats ? <Availability seats={seats} weights={weights} /> : <LicenseBadge status={product.status} start={product.start_date} />}</span>
          {waiting > 0 && <Waiting count={waiting} />}
          {seats && <Watch seats={seats} weights={weights} />}
        </Group>
      </Group>
      <PoolBar pool={product} height={12} />
      <PoolLegend pool={product} />
      {why && <Text size="sm">{why}</Text>}
      {seats?.watched_until && <Text size="sm">{text.watchedUntil(formatTime(seats.watched_until))}</Text>}
      {borrowed + held > 0 && <Text size="sm" c="dimmed">{borrowed > 0 && asUnits(poolText.borrowed(formatCount(borrowed)), inUnits)} {held > 0 && asUnits(poolText.heldText, inUnits)}</Text>}
      {inUse > total && inForce(product) && <Text size="sm" c="var(--portal-warn)">{asUnits(tenantText.license.over(formatCount(inUse - total)), inUnits)}</Text>}
    </Stack>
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
