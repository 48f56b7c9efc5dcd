import { Group, TextInput } from '@mantine/core';

import { api } from '../../api/client';
import { excelAndCSV, ExportMenu, tableFile } from '../../parts/ExportMenu';
import { PageHeader } from '../../parts/PageHeader';
import { firstDay, lastDay, month } from '../../parts/period';
import { useFilters, useSetFilters } from '../../parts/UrlFilters';
import { billingText as text } from '../../text/vendors-billing';
import { CustomerSelect } from './CustomerSelect';
import { NotInvoiced, useNotInvoiced } from './NotInvoiced';
import { chargesOf, exportQuery, useOverage } from './overage';
import { chargeColumns, OverageTable } from './OverageTable';

const filters = ['start_date', 'end_date', 'customer_crm_id'] as const;

/** Overage of all customers, or of one, for some days, to see and to download. */
export default function Billing() {
  const set = useFilters(filters);
  const setFilters = useSetFilters();
  const from = set.start_date ?? firstDay(month());
  const to = set.end_date ?? lastDay(month());
  const crm = set.customer_crm_id;
  const query = exportQuery(from, to, crm);
  const { data, isPending } = useOverage(query);
  const past = /^\d{4}-(0[1-9]|1[0-2])-/.test(from) && from < firstDay(month()) ? from.slice(0, 7) : month(-1);
  const name = `overage-${from}-${to}`;
  const read = (format: 'csv' | 'json' | 'pdf') => () => api.GET('/api/v1/billing/overage', { params: { query: { ...query, format } }, parseAs: 'blob' });
  const files = [
    ...excelAndCSV(name, read('csv')),
    { label: text.pdf, name: `${name}.pdf`, read: read('pdf') },
    { label: text.json, name: `${name}.json`, read: read('json') },
    ...(data === undefined ? [] : [tableFile(text.withFees, `billing-${from}-${to}`, chargesOf(data), chargeColumns)]),
    ...useNotInvoiced(past, crm).files,
  ];
  return (
    <>
      <PageHeader title={text.title} description={text.description} actions={<ExportMenu files={files} />} />
      <Group gap="xs" align="flex-end" mb="md" role="search">
        <TextInput w={160} type="date" label={text.from} value={from} onChange={(e) => setFilters({ start_date: e.currentTarget.value })} />
        <TextInput w={160} type="date" label={text.to} value={to} onChange={(e) => setFilters({ end_date: e.currentTarget.value })} />
        <CustomerSelect w={260} value={crm ?? null} onChange={(value) => setFilters({ customer_crm_id: value })} />
      </Group>
      <OverageTable from={from} to={to} crm={crm} totals />
      {/* It waits for the table's height. */}
      {!isPending && <NotInvoiced period={past} crm={crm} />}
    </>
  );
}
