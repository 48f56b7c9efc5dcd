import { NativeSelect, Tabs } from '@mantine/core';
import { useSearchParams } from 'react-router';

import { formatMonth } from '../../format';
import { useMonth } from '../../parts/month';
import { PageHeader } from '../../parts/PageHeader';
import { lastMonths, month as thisMonth } from '../../parts/period';
import { useSetFilters } from '../../parts/UrlFilters';
import { spendingText as text } from '../../text/costs';
import { costsText } from '../../text/tenant';
import { Breakdown } from './costs/Breakdown';
import { Budgets } from './costs/Budgets';
import { ByLicense } from './costs/ByLicense';
import { Months } from './costs/Months';

const tabs = ['licenses', 'breakdown', 'budgets', 'months'] as const;

/** What months cost, and who causes it. The tab and the month stand in the URL. */
export default function CostsPage() {
  const [params, setParams] = useSearchParams();
  const { asked, wrong } = useMonth('month');
  const month = asked ?? thisMonth();
  const set = useSetFilters();
  const tab = tabs.find((t) => t === params.get('tab')) ?? 'licenses';
  const open = (to: string | null): void => setParams({ ...(to !== null && to !== 'licenses' && { tab: to }), ...(asked !== undefined && { month: asked }) }, { replace: true });
  const months = [...new Set([...lastMonths(60), month])];
  const monthField = (
    <NativeSelect w={190} aria-label={costsText.month} data={months.map((value) => ({ value, label: formatMonth(value) }))} value={month} onChange={(e) => set({ month: e.currentTarget.value === thisMonth() ? null : e.currentTarget.value })} />
  );
  return (
    <>
      <PageHeader title={costsText.title} description={text.description} />
      {wrong}
      <Tabs value={tab} onChange={open} keepMounted={false}>
        <Tabs.List mb="md" aria-label={text.sections}>
          {tabs.map((t) => <Tabs.Tab key={t} value={t} px={{ base: 'xs', xs: 'md' }}>{text.tabs[t]}</Tabs.Tab>)}
        </Tabs.List>
        <Tabs.Panel value="licenses"><ByLicense month={month} monthField={monthField} /></Tabs.Panel>
        <Tabs.Panel value="breakdown"><Breakdown month={month} monthField={monthField} /></Tabs.Panel>
        <Tabs.Panel value="budgets"><Budgets /></Tabs.Panel>
        <Tabs.Panel value="months"><Months /></Tabs.Panel>
      </Tabs>
    </>
  );
}
