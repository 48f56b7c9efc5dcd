import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, bePatient, enter, fits, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { checkout, makeLicenses, ownerToken, read } from './tenant-data';
import { asVendor, lastMonth } from './vendor-data';

let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start(), openBrowser()]);
  await makeLicenses(cluster);
  const ends = new Date(Date.now() + 10 * 86_400_000).toISOString().slice(0, 10);
  const made = await asVendor(cluster, 'POST', '/api/v1/licenses/generate', {
    crm_opportunity_id: 'SF-preevision',
    customer: { crm_account_id: 'ACC-98765', name: 'Mercedes-Benz AG', tenant_id: cluster.ready.demo.tenant_id },
    product: { id: 'preevision', name: 'PREEvision' },
    entitlement: { total_licenses: 4, commit_qty: 4, max_overage: 0, pricing: { commit_fee_monthly: 900_000, overage_per_use: 0, currency: 'JPY' } },
    contract: { start_date: '2026-01-01', end_date: ends, billed_until: lastMonth().toISOString().slice(0, 10) },
    auto_provision: true,
  });
  expect(made.status, made.body).toBe(201);
  for (const user of ['xenia', 'yann']) expect((await checkout(cluster, `${user}@mercedes.com`, undefined, 'davinci-ide')).status).toBe(409);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

/** The sum of all layout shifts since the page began to load. */
function shifted(page: Page): Promise<number> {
  return page.evaluate(() => {
    const observer = new PerformanceObserver(() => undefined);
    observer.observe({ type: 'layout-shift', buffered: true });
    return observer.takeRecords().reduce((sum, shift) => sum + (shift as unknown as { value: number }).value, 0);
  });
}

test('a customer’s home says what to do, the most pressing first, and nothing jumps', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await bePatient(page);
  await enter(page, cluster);
  const lines = page.getByRole('region', { name: 'Today' }).getByRole('listitem');
  await lines.first().getByText('DaVinci IDE is full: 2 people were refused today').waitFor();
  await lines.getByText('PREEvision ends in 10 days, without renewal').waitFor();
  await page.getByText(/^of [\d,]+ seats/).waitFor();
  const shift = await shifted(page);
  console.log(`layout shift of Home: ${shift.toFixed(4)}`);
  expect(shift).toBeLessThan(0.05);

  expect((await page.getByRole('region', { name: 'Licensed products' }).getByRole('row').getByRole('link').allTextContents()).slice(0, 2)).toEqual(['DaVinci IDE', 'Multi 8.2']);
  await page.getByText(/^plus ¥[\d,]+$/).waitFor();
  await axe(page);
  await fits(page, phone);

  await checkout(cluster, 'zoe@mercedes.com', undefined, 'davinci-ide');
  await lines.first().getByText('3 people were refused today').waitFor();
  expect(await lines.first().getByRole('link', { name: 'Release a seat' }).getAttribute('href')).toBe(await page.getByRole('link', { name: 'DaVinci IDE', exact: true }).getAttribute('href'));
  await lines.first().getByRole('link', { name: 'Ask the vendor for more' }).click();
  await page.getByRole('dialog', { name: /DaVinci IDE/ }).waitFor();
  noErrors();
  await context.close();
});

test('a vendor’s Home says who needs seats, and whose contract ends', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor');
  const lines = page.getByRole('region', { name: 'Today' }).getByRole('listitem');
  await lines.first().getByText('Mercedes-Benz AG needs 3 more seats of DaVinci IDE').waitFor();
  await lines.filter({ hasText: 'Mercedes-Benz AG: the contract for PREEvision ends in 10 days, without renewal' }).getByRole('link', { name: 'Renew' }).click();
  await page.waitForURL('**/licenses/new?renew=*');
  noErrors();
  await context.close();
});

test('an owner turns the weekly mail off', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/account');
  await page.getByRole('switch', { name: 'Send me what needs attention on Monday mornings' }).click();
  await page.getByText('The weekly email is off.').waitFor();
  expect(await read(cluster, await ownerToken(cluster), '/api/v1/me')).toMatchObject({ user: { weekly_mail: false } });
  noErrors();
  await context.close();
});

test('a restore is told with the lost period and what to check', async () => {
  const { context, page } = await openPage(browser);
  const restored = { kind: 'restored', severity: 'warning', as_of: '2027-01-02T03:00:00Z', since: '2027-01-02T09:00:00Z', date: '2027-01-02' };
  await page.route('**/api/v1/today', (route) => route.fulfill({ json: { items: [restored], omitted: 0 } }));
  await enter(page, cluster);
  const line = page.getByRole('region', { name: 'Today' }).getByRole('listitem').filter({ hasText: /The service was restored: changes between .+ and .+ are lost/ });
  await line.waitFor();
  expect(await line.textContent()).toContain('that you revoked');
  await context.close();
});
