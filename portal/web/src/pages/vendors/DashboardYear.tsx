import { Button, Grid, Group, NativeSelect, Progress, Skeleton, Stack, Text, Title } from '@mantine/core';
import { Link } from 'react-router';

import type { Schemas } from '../../api/client';
import { chartHeight, MonthlyMoney } from '../../parts/charts';
import { Money } from '../../parts/numbers';
import { ProblemAlert } from '../../parts/ProblemAlert';
import { useFilters, useSetFilters } from '../../parts/UrlFilters';
import { salesText } from '../../text/sales';
import { customerPath, useRevenue } from './sales';
import { NameLink } from './TwoLines';

const text = salesText.dashboard;
const largest = 6;

/** The last twelve months in one currency: by month, and who paid most. */
export function Year() {
  const query = useRevenue();
  const { currency: asked } = useFilters(['currency']);
  const setFilters = useSetFilters();
  if (query.error !== null && query.data === undefined) return <ProblemAlert error={query.error} onRetry={() => void query.refetch()} />;
  const all = query.data?.currencies;
  const shown = all?.find((c) => c.currency === asked) ?? all?.[0];
  const points = all && (shown?.months ?? []).map((m) => ({ month: m.period, commit: m.commit_fee, overage: m.overage_cost, total: m.total }));
  const choice = all !== undefined && all.length > 1 && (
    <NativeSelect size="xs" my={-4} aria-label={text.currency} data={all.map((c) => c.currency)} value={shown?.currency} onChange={(e) => setFilters({ currency: e.currentTarget.value })} />
  );
  return (
    <Grid gap="sm" align="flex-start">
      <Grid.Col span={{ base: 12, lg: 7.5 }}><MonthlyMoney title={text.chart} points={points} currency={shown?.currency ?? ''} aside={choice} /></Grid.Col>
      <Grid.Col span={{ base: 12, lg: 4.5 }}>
        <Stack className="card" p="md" gap="sm" component="section" aria-label={text.top}>
          <Group justify="space-between" gap="xs" wrap="nowrap">
            <Title order={2} size="h3">{text.top}</Title>
            <Button component={Link} to="/customers" size="compact-xs" variant="subtle" flex="none">{text.all}</Button>
          </Group>
          {all === undefined ? <Skeleton h={chartHeight} /> : <Largest of={shown} />}
        </Stack>
      </Grid.Col>
    </Grid>
  );
}

function Largest({ of }: { of: Schemas['CurrencyRevenue'] | undefined }) {
  if (of === undefined) return <Text size="sm" c="dimmed" mih={chartHeight}>{text.noRevenue}</Text>;
  const most = of.customers[0]?.total || 1;
  return (
    <Stack component="ol" gap={14} m={0} p={0} mih={{ lg: chartHeight }}>
      {of.customers.slice(0, largest).map((c) => (
        <Stack key={`${c.tenant_id} ${c.crm_account_id}`} component="li" gap={4}>
          <Group justify="space-between" wrap="nowrap" gap="sm" fz="sm">
            <NameLink to={customerPath(c.crm_account_id)}>{c.customer_name}</NameLink>
            <Money amount={c.total} currency={of.currency} />
          </Group>
          <Progress.Root size={4} aria-hidden>
            <Progress.Section withAria={false} value={(100 * c.commit_fee) / most} color="var(--portal-commit)" />
            <Progress.Section withAria={false} value={(100 * Math.max(0, c.overage_cost)) / most} color="var(--portal-overage)" />
          </Progress.Root>
        </Stack>
      ))}
    </Stack>
  );
}
