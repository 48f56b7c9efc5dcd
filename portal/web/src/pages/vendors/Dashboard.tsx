import { Button, Group, Stack, Title } from '@mantine/core';
import { IconBuilding, IconFileExport, IconFileSpreadsheet, IconPlus } from '@tabler/icons-react';
import { useMemo } from 'react';
import { Link, useNavigate } from 'react-router';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { useMay } from '../../api/session';
import { formatMonth } from '../../format';
import { currencyFact, DataTable, type Column } from '../../parts/DataTable';
import { isAhead } from '../../parts/license-status';
import { Money } from '../../parts/numbers';
import { PageHeader } from '../../parts/PageHeader';
import { month } from '../../parts/period';
import { salesText } from '../../text/sales';
import { salesNav } from '../../text/sales-nav';
import { vendorText as text } from '../../text/vendors';
import { Figures, useOverview } from './DashboardFigures';
import { Steps, useBeginner } from './DashboardSteps';
import { Year } from './DashboardYear';
import { useLicenses, type License } from './data';
import { activeColumns, licensePath } from './license-columns';
import { Today } from './Today';

/** What needs the vendor today, its month beside the last, its year, and what is in use now. */
export default function Dashboard() {
  const manages = useMay('manage_licenses');
  const mayCosts = useMay('view_costs');
  const any = useApi(['licenses', 'any'], (signal) => api.GET('/api/v1/licenses', { params: { query: { limit: 1 } }, signal }));
  const months = [useOverview(0, mayCosts), useOverview(-1, mayCosts)]; // their currencies decide how high the page is
  const empty = manages && any.data?.items.length === 0;
  const beginner = useBeginner(manages && mayCosts);
  const actions = !empty && (
    <Group gap="xs" component="section" aria-label={text.dashboard.actions} className="no-print" style={{ visibility: any.isPending ? 'hidden' : undefined }}>
      <Button component={Link} to="/customers" variant="default" leftSection={<IconBuilding size={16} />}>{text.customers.title}</Button>
      {mayCosts && <Button component={Link} to="/billing" variant="default" leftSection={<IconFileExport size={16} />}>{text.dashboard.exportBilling}</Button>}
      {manages && <Button component={Link} to="/licenses/import" variant="default" leftSection={<IconFileSpreadsheet size={16} />}>{salesNav.import}</Button>}
      {manages && <Button component={Link} to="/licenses/new" leftSection={<IconPlus size={16} />}>{text.generate.action}</Button>}
    </Group>
  );
  return (
    <>
      <PageHeader title={text.dashboard.title} description={text.dashboard.description(formatMonth(month()))} actions={actions} />
      {empty ? <Steps sold={false} /> : (
        <Today waiting={any.isPending || beginner === undefined || months.some((m) => m.isLoading)}>
          {beginner === true && <Steps sold />}
          <Stack gap="lg">
            {mayCosts && <Figures />}
            {mayCosts && <Year />}
            <Active />
          </Stack>
        </Today>
      )}
    </>
  );
}

const fee: Column<License> = {
  accessor: 'fee', title: salesText.perMonth, number: true, wide: true, value: (l) => l.entitlement.pricing.commit_fee_monthly,
  also: [currencyFact((l) => l.entitlement.pricing.currency)],
  render: ({ entitlement: { pricing } }) => <Money amount={pricing.commit_fee_monthly} currency={pricing.currency} />,
};
const columns = [...activeColumns, fee];

function currencyOf(l: License): string {
  return l.entitlement.pricing.currency;
}

function worthOf(l: License): number {
  return l.entitlement.pricing.commit_fee_monthly + (l.this_month?.overage_cost ?? 0);
}

/** What brings most this month first. Currencies can't be compared, so the usual one leads. */
function byWorth(licenses: readonly License[]): License[] {
  const counts = new Map<string, number>();
  for (const l of licenses) counts.set(currencyOf(l), (counts.get(currencyOf(l)) ?? 0) + 1);
  const usual = (l: License): number => counts.get(currencyOf(l)) ?? 0;
  return licenses.toSorted((a, b) => usual(b) - usual(a) || currencyOf(a).localeCompare(currencyOf(b)) || worthOf(b) - worthOf(a));
}

function Active() {
  const navigate = useNavigate();
  const list = useLicenses({ status: 'provisioned' });
  const items = useMemo(() => byWorth(list.items.filter((l) => !isAhead(l.status, l.contract.start_date))), [list.items]);
  return (
    <Stack gap="sm" component="section" aria-label={text.dashboard.active}>
      <Title order={2}>{text.dashboard.active}</Title>
      <DataTable<License>
        label={text.dashboard.active}
        list={{ ...list, items }}
        columns={columns}
        id={(l) => l.license_id}
        pageSize={10}
        onRowClick={(l) => void navigate(licensePath(l.license_id))}
        empty={{ title: text.dashboard.emptyTitle, text: text.dashboard.emptyText }}
      />
    </Stack>
  );
}
