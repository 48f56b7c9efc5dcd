import { Anchor, Grid, Group, SimpleGrid, Stack, Title } from '@mantine/core';
import { useQueryClient } from '@tanstack/react-query';
import { useEffect, useRef } from 'react';
import { Link, useNavigate } from 'react-router';

import { listOf } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatMoney } from '../../format';
import { RecentActivity } from '../../live/RecentActivity';
import { DataTable } from '../../parts/DataTable';
import { PageHeader } from '../../parts/PageHeader';
import { Waiting } from '../../parts/PoolBar';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { Stat } from '../../parts/Stat';
import { Count, Money } from '../../parts/numbers';
import { month } from '../../parts/period';
import { freeText } from '../../text/free-seats';
import { homeText as text } from '../../text/home';
import { HomeSteps, useCheckedOut } from './HomeSteps';
import { Today } from './Today';
import { MonthsChart } from './costs/Months';
import { useCosts, useLicenses } from './data';
import { mainCurrencyFirst, useFullestFirst } from './home-order';
import { usageOf } from './home-use';
import { licensePath, useProductColumns } from './license-columns';
import { noLicenses } from './no-licenses';
import { productsOf, sumOf, type Product } from './pools';
import { useWaiting } from './queue';
import { isWhole, useFreeSeats } from './free';

/** A customer's home: what needs the reader, what is in use, what it costs, and what happens now. */
export default function Home() {
  const licenses = useLicenses();
  const checkedOut = useCheckedOut();
  const free = useFreeSeats();
  const waiting = [licenses, checkedOut, useCosts(month())].some((query) => query.isLoading) || free.pending;
  const none = licenses.data?.items.length === 0;
  useFollowLicenses(licenses.data?.items.length);
  return (
    <>
      <PageHeader title={useMay('view_costs') ? text.title : text.titleUse} />
      <Today waiting={waiting}>
        {(none || checkedOut.data === false) && <HomeSteps licensed={!none} />}
        {!none && <Overview />}
      </Today>
    </>
  );
}

/** No event tells of a new license: what depends on the licenses is read anew when their number changes. */
function useFollowLicenses(count: number | undefined): void {
  const client = useQueryClient();
  const known = useRef(count);
  useEffect(() => {
    if (known.current !== undefined && known.current !== count) {
      for (const queryKey of [['leases', 'free'], ['costs'], ['cost-months']]) void client.invalidateQueries({ queryKey });
    }
    known.current = count;
  }, [client, count]);
}

function Overview() {
  const navigate = useNavigate();
  const licenses = useLicenses();
  const list = listOf(licenses, useFullestFirst(productsOf(licenses.data?.items ?? [])));
  const columns = useProductColumns(false);
  const [seesCosts, seesEvents] = [useMay('view_costs'), useMay('view_events')];
  const activity = seesEvents && <RecentActivity named={(id) => licenses.data?.items.find((l) => l.product_id === id)?.product_name} />;
  return (
    <Stack gap="md">
      <Figures />
      {seesCosts && (
        <Grid gap="md">
          <Grid.Col span={{ base: 12, lg: seesEvents ? 8 : 12 }} display="grid" style={oneColumn}><MonthsChart /></Grid.Col>
          {seesEvents && <Grid.Col span={{ base: 12, lg: 4 }} display="grid" style={oneColumn}>{activity}</Grid.Col>}
        </Grid>
      )}
      <Stack gap="xs" mt="xs" component="section" aria-label={text.products}>
        <Group justify="space-between">
          <Title order={2}>{text.products}</Title>
          <Anchor component={Link} to="/products" size="sm">{freeText.all}</Anchor>
        </Group>
        <DataTable<Product>
          label={text.products}
          list={list}
          pageSize={10}
          bare
          columns={columns}
          id={(l) => l.license_id}
          empty={noLicenses}
          onRowClick={(l) => void navigate(licensePath(l.license_id))}
        />
      </Stack>
      {!seesCosts && activity}
    </Stack>
  );
}

const oneColumn = { gridTemplateColumns: 'minmax(0, 1fr)' };

function Figures() {
  const licenses = useLicenses();
  const seesCosts = useMay('view_costs');
  const costs = useCosts(month());
  const free = useFreeSeats();
  const seats = usageOf(licenses.data?.items ?? [], isWhole(free) ? free.items : []);
  const waiting = useWaiting(licenses.data?.items ?? []);
  const pending = licenses.data === undefined; // an error is told by the table
  return (
    <>
      {costs.error !== null && <ProblemAlert error={costs.error} onRetry={() => void costs.refetch()} />}
      <SimpleGrid cols={{ base: 1, xs: seesCosts ? 3 : 2 }} spacing="md">
        {(pending || seats.products.length > 0) && (
          <>
            <Stat label={text.inUse} pending={pending} value={<Count value={seats.inUse} />} hint={<div>{seats.rest}{waiting > 0 && <> · <Waiting count={waiting} /></>}</div>} />
            <Stat label={text.overageSeats} pending={pending} value={<Count value={sumOf(seats.products, (l) => l.overage_in_use)} />} hint={text.overageSeatsHint} />
          </>
        )}
        {seesCosts && <MonthCost />}
      </SimpleGrid>
    </>
  );
}

function MonthCost() {
  const costs = useCosts(month());
  const [main, ...others] = costs.data === undefined ? [] : mainCurrencyFirst(costs.data);
  return (
    <Stat
      label={text.cost}
      pending={costs.data === undefined}
      value={<Money amount={main?.total ?? null} currency={main?.currency ?? null} />}
      hint={main === undefined ? '' : (
        <>
          <div>{text.costParts(formatMoney(main.commit_fee, main.currency), formatMoney(main.overage_cost, main.currency))}</div>
          {others.length > 0 && <div>{text.costAlso(others.map((t) => formatMoney(t.total, t.currency)).join(', '))}</div>}
        </>
      )}
    />
  );
}
