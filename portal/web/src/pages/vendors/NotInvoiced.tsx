import { Anchor, Stack, Text, Title } from '@mantine/core';
import { Link } from 'react-router';

import { api, type Schemas } from '../../api/client';
import { listOf, useApi } from '../../api/hooks';
import { formatMonth } from '../../format';
import { currencyFact, DataTable, type Column } from '../../parts/DataTable';
import { Differences, differs } from '../../parts/Differences';
import { tableFile } from '../../parts/ExportMenu';
import { Money } from '../../parts/numbers';
import { differencesText as text } from '../../text/differences';
import { listsText } from '../../text/lists';
import { billingText } from '../../text/vendors-billing';
import { licensePath } from './license-columns';

type Row = Schemas['LicenseNotInvoiced'];

/** The licenses with something left to invoice for a month. */
export function useNotInvoiced(period: string, crm: string | undefined) {
  const query = useApi(['invoices', 'not-invoiced', period], (signal) => api.GET('/api/v1/billing/not-invoiced', { params: { query: { period } }, signal }));
  const rows = query.data?.items.filter((r) => crm === undefined || r.crm_account_id === crm) ?? [];
  return { query, rows, files: rows.length === 0 ? [] : [tableFile(text.notInvoiced, `not-invoiced-${period}`, rows, columns)] };
}

/** How the invoices of a month that is over differ from what it has earned, if they do: for all customers, or for one. */
export function NotInvoiced({ period, crm }: { period: string; crm: string | undefined }) {
  const params = { query: { period } };
  const overview = useApi(['invoices', 'overview', period], (signal) => api.GET('/api/v1/billing/overview', { params, signal }), { enabled: crm === undefined });
  const { query, rows } = useNotInvoiced(period, crm);
  const totals = crm === undefined ? (overview.data?.revenue ?? []) : [];
  const listed = rows.length > 0 || query.error !== null;
  if (overview.isLoading || query.isPending || !(listed || totals.some(differs))) return null;
  const title = text.title(formatMonth(period));
  return (
    <Stack gap="sm" mt="xl" component="section" aria-label={title}>
      <Title order={2}>{title}</Title>
      <Differences totals={totals} />
      {listed && (
        <>
          <DataTable<Row> label={text.notInvoiced} name="open" exported={false} sorted="-total" pageSize={10} list={listOf(query, rows)} columns={columns} id={(r) => r.license_id} empty={{ title, text: '' }} />
          <Text size="xs" c="dimmed">{text.why}</Text>
        </>
      )}
    </Stack>
  );
}

function amount(accessor: 'commit_fee' | 'overage_cost' | 'total', title: string): Column<Row> {
  return { accessor, title, number: true, wide: accessor !== 'total', also: [currencyFact((r) => r.currency)], render: (r) => <Money amount={r[accessor]} currency={r.currency} /> };
}

const columns: readonly Column<Row>[] = [
  { accessor: 'customer_name', title: billingText.customer },
  {
    accessor: 'product_name', title: billingText.product, also: [{ title: listsText.licenseId, value: (r) => r.license_id }],
    render: (r) => <Anchor component={Link} to={licensePath(r.license_id)} inherit>{r.product_name}</Anchor>,
  },
  amount('overage_cost', billingText.cost),
  amount('commit_fee', billingText.fee),
  amount('total', text.notInvoiced),
];
