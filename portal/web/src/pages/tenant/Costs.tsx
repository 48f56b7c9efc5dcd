import { NativeSelect } from '@mantine/core';
import { useState } from 'react';
import { Navigate, useSearchParams } from 'react-router';

import { api } from '../../api/client';
import { unwrap } from '../../api/problem';
import { formatMonth } from '../../format';
import { excelAndCSV, ExportMenu, offeredFiles } from '../../parts/ExportMenu';
import { useMonth } from '../../parts/month';
import { PageHeader } from '../../parts/PageHeader';
import { lastMonths, month as thisMonth } from '../../parts/period';
import { TableOffers, type OfferedTable } from '../../parts/table/exports';
import { useSetFilters } from '../../parts/UrlFilters';
import { spendingText as text } from '../../text/costs';
import { costsText } from '../../text/tenant';
import { navText } from '../../text/tenant-nav';
import { costsCSV } from './costs-csv';
import { Breakdown } from './costs/Breakdown';
import { Budgets } from './costs/Budgets';
import { ByLicense } from './costs/ByLicense';
import { MonthsTable } from './costs/Months';

/** What months cost, and who causes it. The tab and the month stand in the URL. */
export default function CostsPage() {
  const params = new URLSearchParams(useSearchParams()[0]);
  const tab = params.get('tab');
  if (tab === 'budgets') return <><PageHeader title={navText.sections.budgets} /><Budgets /></>;
  if (tab !== 'breakdown' && tab !== 'months') return <Overview />;
  // Bookmarks name these sections as tabs.
  params.delete('tab');
  return <Navigate replace to={{ search: params.toString(), hash: tab }} />;
}

function Overview() {
  const { asked, wrong } = useMonth('month');
  const month = asked ?? thisMonth();
  const set = useSetFilters();
  const [tables, setTables] = useState<OfferedTable[]>([]);
  const months = [...new Set([...lastMonths(60), month])];
  const read = async () => ({ data: new Blob([costsCSV(await unwrap(api.GET('/api/v1/costs', { params: { query: { period: month } } })))], { type: 'text/csv' }), response: new Response() });
  const actions = (
    <>
      <NativeSelect w={190} aria-label={costsText.month} data={months.map((value) => ({ value, label: formatMonth(value) }))} value={month} onChange={(e) => set({ month: e.currentTarget.value === thisMonth() ? null : e.currentTarget.value })} />
      <ExportMenu files={[...excelAndCSV(`costs-${month}`, read), ...offeredFiles(tables)]} />
    </>
  );
  return (
    <>
      <PageHeader title={costsText.title} description={text.description} actions={actions} />
      {wrong}
      <ByLicense month={month}>
        <TableOffers value={setTables}>
          <Breakdown month={month} />
          <MonthsTable />
        </TableOffers>
      </ByLicense>
    </>
  );
}
