import { Button, Group } from '@mantine/core';
import { Link } from 'react-router';

import { api } from '../../api/client';
import { useApi } from '../../api/hooks';
import { FirstSteps } from '../../parts/FirstSteps';
import { firstDay, month, today } from '../../parts/period';
import { salesText } from '../../text/sales';
import { vendorText } from '../../text/vendors';
import { paths, useInvoiceSettings } from '../shared/invoices/data';
import { useOverview } from './DashboardFigures';
import { useProducts } from './data';
import { askUsage } from './usage';

const text = salesText.steps;
const quietMonths = 24;

/**
 * Whether no customer has checked out a seat yet; undefined until that is known. The overview answers for most
 * vendors. One with a long list of licenses, or with any use in two years, is no beginner.
 */
export function useBeginner(enabled: boolean): boolean | undefined {
  const months = [useOverview(0, enabled), useOverview(-1, enabled)];
  const quiet = enabled && months.every((m) => m.data?.checkouts === 0);
  const usage = useApi(['usage', 'any'], (signal) => askUsage({ start_date: firstDay(month(-quietMonths)), end_date: today(), resolution: 'month', limit: 100 }, signal), { enabled: quiet });
  if (months.some((m) => m.isLoading) || usage.isLoading) return undefined;
  return quiet && usage.data?.next_cursor === null && usage.data.items.every((u) => u.totals.checkouts === 0);
}

function go(to: string, label: string) {
  return <Button component={Link} to={to} size="xs" variant="default">{label}</Button>;
}

/** What a vendor does up to the first checkout. */
export function Steps({ sold }: { sold: boolean }) {
  const products = useProducts().data?.items ?? [];
  const active = useApi(['licenses', 'any active'], (signal) => api.GET('/api/v1/licenses', { params: { query: { status: 'provisioned', limit: 1 } }, signal })).data?.items ?? [];
  const invoicing = useInvoiceSettings().data;
  return (
    <FirstSteps
      steps={[
        { title: text.product, text: text.productText, done: products.length > 0, action: go('/products?new=1', text.addProduct) },
        { title: text.invoices, text: text.invoicesText, done: invoicing?.gaps?.length === 0, action: go(paths.settings, text.choose) },
        { title: text.license, text: text.licenseText, done: sold, action: <Group gap="xs">{go('/licenses/new', vendorText.generate.action)}{go('/licenses/import', text.import)}</Group> },
        { title: text.customer, text: text.customerText, done: active.length > 0, action: sold ? go('/customers/waiting', salesText.waiting.title) : undefined },
        { title: text.library, text: text.libraryText, done: false, action: <Button component="a" href="/docs/developers" size="xs" variant="default">{text.guide}</Button> },
      ]}
    />
  );
}
