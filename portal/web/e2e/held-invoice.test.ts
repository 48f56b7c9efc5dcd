import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { enter, go, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { asVendor } from './vendor-data';

let cluster: Cluster;
let browser: Browser;

const year = new Date().getUTCFullYear();
const today = new Date(Date.UTC(year, 0, 4, 12));

beforeAll(async () => {
  cluster = await Cluster.start({ at: today });
  browser = await openBrowser();
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

function party(name: string): object {
  return { name, street: 'Weg 1', postal_code: '70372', city: 'Stuttgart', country: 'DE', email: 'books@example.com' };
}

async function put(path: string, body: object): Promise<void> {
  const reply = await asVendor(cluster, 'PUT', `/api/v1/billing/${path}`, body);
  expect(reply.status, reply.body).toBe(200);
}

test('a new vendor finds its first invoice held, and it is issued once it has the address', async () => {
  const seller = { ...party('Vector GmbH'), phone: '+49 711 555 0100', vat_id: 'DE123456789' };
  await put('settings', { seller, tax_rate: 19, fees_in_advance: true });
  await put('buyer?customer=ACC-98765', { buyer: party('Mercedes-Benz AG') });
  expect((await cluster.admin('POST', '/v1/tenants', { id: 'falke', company: 'Falke AG' })).status).toBe(201);
  const sold = await asVendor(cluster, 'POST', '/api/v1/licenses/generate', {
    crm_opportunity_id: 'SF-falke',
    customer: { crm_account_id: 'ACC-1', name: 'Falke AG', tenant_id: 'falke' },
    product: { id: 'cad', name: 'CAD' },
    entitlement: { total_licenses: 5, commit_qty: 5, max_overage: 0, pricing: { commit_fee_monthly: 3100, overage_per_use: 0, currency: 'EUR' } },
    contract: { start_date: `${year}-01-04`, end_date: `${year}-12-31` },
  });
  expect(sold.status, sold.body).toBe(201);

  const { context, page, noErrors } = await openPage(browser);
  await context.clock.setSystemTime(today); // the page offers the month before its own
  await enter(page, cluster, 'vendor', '/billing/invoices');
  await page.getByRole('button', { name: 'Create invoices' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Create invoices' }).click();
  await page.getByRole('dialog').getByRole('link', { name: /^Falke AG, Jan 4\s–\s31/ }).waitFor();
  await page.keyboard.press('Escape');
  await go(page, 'Home');
  await page.getByText(/^The oldest is for Jan 4\s–\s31/).waitFor();
  await page.getByRole('link', { name: 'Review' }).click();
  await page.getByRole('region', { name: 'Drafts', exact: true }).getByRole('link', { name: 'Falke AG' }).waitFor();

  await put('buyer?customer=ACC-1', { buyer: party('Falke AG') });
  await expect.poll(async () => (await asVendor(cluster, 'GET', '/api/v1/billing/invoices?customer=ACC-1')).json<{ items: unknown[] }>().items, { timeout: 60_000 }).toHaveLength(1);
  await expect.poll(async () => (await asVendor(cluster, 'GET', '/api/v1/billing/settings')).body).toContain('"held_drafts":0');
  noErrors();
  await context.close();
});

test('months from before the vendor joined wait on Home until it dismisses them', async () => {
  const sold = await asVendor(cluster, 'POST', '/api/v1/licenses/generate', {
    crm_opportunity_id: 'SF-falke-2',
    customer: { crm_account_id: 'ACC-1', name: 'Falke AG', tenant_id: 'falke' },
    product: { id: 'ide', name: 'IDE' },
    entitlement: { total_licenses: 5, commit_qty: 5, max_overage: 0, pricing: { commit_fee_monthly: 100, overage_per_use: 0, currency: 'EUR' } },
    contract: { start_date: `${year - 1}-11-01`, end_date: `${year}-12-31` },
  });
  expect(sold.status, sold.body).toBe(201);

  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', '/');
  await page.getByText('2 months from before you joined can be invoiced or dismissed').waitFor();
  await page.getByRole('link', { name: 'Review' }).click();
  await page.setViewportSize(phone);
  for (const month of ['November', 'December']) await page.getByRole('cell', { name: `Falke AG ${month} ${year - 1} Before you joined` }).waitFor();
  await page.getByRole('button', { name: 'Dismiss all…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Dismiss' }).click();
  await page.getByRole('region', { name: 'Drafts', exact: true }).waitFor({ state: 'detached' });
  noErrors();
  await context.close();
});
