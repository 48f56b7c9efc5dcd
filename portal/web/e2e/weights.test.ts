import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { enter, openBrowser, openPage } from './browser';
import { Cluster, until } from './cluster';

let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start(), openBrowser()]);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('tokens, from the vendor’s form to the customer’s holders, rules and costs', async () => {
  const { tenant_id: tenant, api_key: key } = cluster.ready.demo;
  const { page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', `/licenses/new?crm=ACC-98765&name=Mercedes-Benz+AG&tenant=${tenant}`);
  await page.getByRole('combobox', { name: 'Product ID' }).fill('sim-tokens');
  await page.getByText('Weights and attributes').click();
  const typed = { Weights: 'solver 10\nhpc', 'Overage units': '15', 'Commit fee per month': '0', 'Price per overage unit': '4', Attributes: 'edition=pro' };
  for (const [name, value] of Object.entries(typed)) await page.getByRole('textbox', { name }).fill(value);
  await page.getByRole('button', { name: 'Generate license' }).click();
  await page.getByRole('link', { name: 'Open the license' }).click();
  await page.getByRole('region', { name: 'Weights' }).getByText('10 units').waitFor();
  await page.getByRole('region', { name: 'Units and price' }).getByText('Committed units').waitFor();
  const path = new URL(page.url()).pathname.replace('/licenses/', '/products/'); // the customer's page of it

  const job = { product_id: 'solver', version: '2027.1', user: 'anna', ttl_seconds: 3_600, with: [{ product_id: 'hpc', count: 2 }] };
  const granted = await cluster.ask(tenant, 'POST', '/api/v1/licenses/checkout', { token: key, body: job });
  expect(granted.status, granted.body).toBe(201);
  await until('the job on the node of the pages', async () => (await cluster.ask(tenant, 'GET', '/api/v1/leases', { token: key })).body.includes('job_id') || undefined);
  await enter(page, cluster, 'tenant', path);
  await page.getByText('Terms and prices').click();
  await page.getByRole('region', { name: 'Attributes' }).getByText('pro', { exact: true }).waitFor();
  await page.getByRole('region', { name: 'What ran this month' }).getByRole('cell', { name: '2027.1' }).waitFor();
  const holder = page.getByRole('row').filter({ hasText: 'solver 2027.1 · 10 units' });
  await holder.getByRole('cell', { name: 'in one job with 2 × hpc' }).waitFor();
  await page.getByText('12 of 20 units in use').waitFor();
  await page.getByRole('heading', { name: 'Peak units in use' }).waitFor();
  await holder.getByRole('button', { name: 'Release' }).click();
  await page.getByRole('dialog').getByText('all of the job’s seats are released with it').waitFor();

  const open = (to: string) => page.goto(new URL(to, page.url()).href);
  await open('/products');
  await page.getByText('Serves hpc, solver').waitFor();
  await page.getByRole('button', { name: 'Tell me: sim-tokens' }).click(); // 8 units are free
  await page.getByRole('menuitem', { name: 'solver: 10 units' }).click();
  await page.getByText('You’ll get an email when a seat of solver is free.').waitFor();
  await open('/seat-rules');
  await page.getByRole('link', { name: 'solver' }).waitFor();
  await open('/costs?tab=breakdown&by=version');
  await page.waitForURL('**/costs?by=version#breakdown');
  await page.getByRole('row').filter({ hasText: 'solver 2027.1' }).getByText('€20.00').waitFor();
  noErrors();
});
