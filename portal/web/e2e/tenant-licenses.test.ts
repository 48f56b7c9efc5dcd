import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, laptop, openBrowser, openPage } from './browser';
import { Cluster } from './cluster';
import { checkout, checkouts, giveBack, makeLicenses, ownerToken, people, read, type Granted, type Pool } from './tenant-data';

let cluster: Cluster;
let browser: Browser;
let token: string;
let first: Granted[];

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
  token = await ownerToken(cluster);
  first = await checkouts(cluster, people);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('home shows seats, overage and costs, and moves with every checkout', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster);
  await page.waitForURL('**/home');
  const row = page.getByRole('row').filter({ hasText: 'DaVinci Configurator SE' });
  await row.getByText('7 / 20').waitFor();
  // 5 are commit, 2 overage: 5,000 a month and 2 × 500.
  await page.getByText('€6,000.00').first().waitFor();
  await page.locator('[data-live="live"]').waitFor();

  const [zoe] = await checkouts(cluster, ['zoe@mercedes.com']);
  await page.getByText('zoe@mercedes.com checked out').waitFor();
  await row.getByText('8 / 20').waitFor();
  await page.getByText('€6,500.00').first().waitFor();
  await giveBack(cluster, [zoe as Granted]);
  await row.getByText('7 / 20').waitFor();
  await page.getByText('zoe@mercedes.com returned').waitFor();

  // A page that is opened later has what was before, goes on live, and tells nothing twice.
  await page.reload();
  const recent = page.getByRole('region', { name: 'Recent activity' });
  await recent.getByText('zoe@mercedes.com returned').waitFor();
  await page.locator('[data-live="live"]').waitFor();
  const [yara] = await checkouts(cluster, ['yara@mercedes.com']);
  await recent.getByText('yara@mercedes.com checked out').waitFor();
  await giveBack(cluster, [yara as Granted]);
  await recent.getByText('yara@mercedes.com returned').waitFor();
  const told = (): Promise<string[]> => recent.getByText(/^(zoe|yara)@mercedes.com (checked out|returned)/).allTextContents();
  const names = (await told()).map((t) => t.split(' DaVinci')[0]);
  expect(await recent.locator('time').count()).toBe(5);
  expect(names).toEqual(['yara@mercedes.com returned', 'yara@mercedes.com checked out', 'zoe@mercedes.com returned', 'zoe@mercedes.com checked out']);
  await page.getByRole('link', { name: 'DaVinci Configurator SE' }).click();
  await page.getByRole('heading', { name: 'DaVinci Configurator SE', level: 1 }).waitFor();
  await recent.getByText('zoe@mercedes.com checked out').waitFor();
  expect((await told()).map((t) => t.split(' DaVinci')[0])).toEqual(names);
  await go(page, 'Home');

  await makeLicenses(cluster);
  await page.reload();
  await page.getByRole('row').filter({ hasText: 'Multi 8.2' }).getByText('8 / 20').waitFor();
  await page.locator('[data-live="live"]').waitFor();
  const [held] = await checkouts(cluster, ['zoe@mercedes.com', 'yann@mercedes.com']);
  await giveBack(cluster, [held as Granted]);
  await checkout(cluster, 'xenia@mercedes.com', cluster.ready.demo.api_key, 'davinci-ide'); // refused: 10 of 10 are in use
  await page.getByText(/xenia@mercedes.com was refused/).waitFor();
  await page.getByText('zoe@mercedes.com returned').waitFor();
  await fits(page, laptop);
  await axe(page);
  noErrors();
  await context.close();
});

test('the catalog is filtered by its URL', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster);
  await go(page, 'Products');
  const product = page.getByRole('link', { name: 'DaVinci Configurator SE' });
  await page.getByRole('link', { name: 'Multi 8.2' }).waitFor();
  await product.waitFor();
  await fits(page, laptop);
  await axe(page);
  expect(await page.getByLabel('Search rows').count()).toBe(0); // three rows need none
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, '/products?q=no+such+thing&status=provisioned'));
  await page.getByText('Nothing matches these filters').waitFor();
  await page.getByLabel('Search rows').fill('davinci');
  await page.waitForURL('**q=davinci*');
  await product.click();
  await page.getByRole('heading', { name: 'DaVinci Configurator SE', level: 1 }).waitFor();
  noErrors();
  await context.close();
});

test('a product shows who holds it, and a lease is released', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const { license_id: id } = cluster.ready.demo;
  for (let n = 0; n < 13; n++) expect((await checkout(cluster, `workstation-${n + 1}@mercedes.com`)).status).toBe(n < 12 ? 201 : 409);
  await enter(page, cluster, 'tenant', `/products/${id}`);
  await page.getByText('20 of 20 seats in use').waitFor();
  await page.getByText('Peak seats in use').waitFor();
  await page.locator('.recharts-surface').first().waitFor();
  const row = page.getByRole('row').filter({ hasText: 'bea@mercedes.com' });
  await row.getByText('Commit').last().waitFor();
  expect((await row.boundingBox())?.height).toBeLessThan(48); // one line
  expect((await page.locator('main h2:visible').allInnerTexts()).slice(0, 3)).toEqual(['20 of 20 seats in use', 'Peak seats in use', 'Holders']);
  const prices = page.getByRole('region', { name: 'Seats and prices' });
  expect(await prices.isVisible()).toBe(false);
  await page.getByText('Terms and prices').click();
  await prices.getByText('€5,000.00').waitFor();
  await fits(page, laptop);
  await axe(page);

  await row.getByRole('button', { name: 'Release the seat of bea@mercedes.com' }).click();
  const dialog = page.getByRole('dialog', { name: 'Release the seat of bea@mercedes.com?' });
  await axe(page);
  await dialog.getByRole('button', { name: 'Release' }).click();
  await row.waitFor({ state: 'detached' });
  await page.getByText('19 of 20 seats in use').waitFor();
  expect(await read<Pool>(cluster, token, `/api/v1/licenses/${id}`)).toMatchObject({ in_use: 19, commit_in_use: 4, overage_in_use: 15 });
  const beat = await cluster.ask(cluster.ready.demo.tenant_id, 'POST', '/api/v1/licenses/heartbeat', { token: cluster.ready.demo.api_key, body: { lease_id: first[1]?.lease_id } });
  expect(beat.json<{ code: string }>().code).toBe('lease_released');

  // Hours, days and months stand in the URL, and a table says the same as the chart.
  await page.getByText('Hour', { exact: true }).click();
  await page.waitForURL('**by=hour*');
  await page.getByRole('button', { name: 'Show as a table' }).click();
  await page.getByRole('cell', { name: '15', exact: true }).first().waitFor();

  // Today's link to a new license puts the chance to refuse it first.
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, `/products/${id}#changes`));
  await page.getByText('19 of 20 seats in use').waitFor();
  expect(await page.locator('main h2').first().innerText()).toBe('Contract changes');
  noErrors();
  await context.close();
});

test('another vendor’s product with the same ID has its own seats and holders', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const { tenant_id, product_id } = cluster.ready.demo;
  const vendor = await cluster.admin('POST', '/v1/vendors', { id: 'twin', name: 'Twin Tools', with_key: true });
  const made = await cluster.ask('vendors', 'POST', '/api/v1/licenses/generate', {
    token: vendor.json<{ api_key: string }>().api_key,
    body: {
      crm_opportunity_id: 'SF-twin',
      customer: { crm_account_id: 'ACC-1', name: 'Mercedes-Benz AG', tenant_id },
      product: { id: product_id, name: 'Namesake' },
      entitlement: { total_licenses: 2, commit_qty: 2, max_overage: 0, pricing: { commit_fee_monthly: 10, overage_per_use: 0, currency: 'EUR' } },
      contract: { start_date: '2026-01-01', end_date: '2099-12-31' },
      auto_provision: true,
    },
  });
  expect(made.status, made.body).toBe(201);
  await enter(page, cluster, 'tenant', '/products');
  await page.getByRole('link', { name: 'Namesake' }).click();
  await page.getByText('0 of 2 seats in use').waitFor();
  await page.getByText('No seats in use').waitFor();
  noErrors();
  await context.close();
});
