import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, test } from 'vitest';

import { go, openBrowser, openPage, signIn } from './browser';
import { Cluster } from './cluster';
import { checkouts } from './tenant-data';

// One short test of each portal. CI runs these after every change, and the other files only when the portal or the API changes.

let cluster: Cluster;
let browser: Browser;
let page: Page;
let noErrors: () => void;

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
  await checkouts(cluster, ['ann@mercedes.com']);
});

beforeEach(async () => {
  ({ page, noErrors } = await openPage(browser));
});

afterEach(async () => {
  noErrors();
  await page.context().close();
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

const row = (words: string) => page.getByRole('row').filter({ hasText: words });

test('a visitor follows a link within the front page, leaves it, and comes back', async () => {
  await page.goto(cluster.url(''));
  await page.getByRole('link', { name: 'Log in', exact: true }).click();
  await page.getByRole('link', { name: 'Forgot your ID?' }).click();
  await page.getByLabel('Email address').waitFor();
  await page.goBack();
  await page.waitForURL('**/#login');
  await page.getByRole('link', { name: 'Forgot your ID?' }).waitFor();
});

test('a vendor sees the seat in use, and opens its license', async () => {
  await signIn(page, cluster, 'vendor');
  await row('DaVinci Configurator SE').getByText('1 / 20').waitFor();
  await row('DaVinci Configurator SE').getByText('DaVinci Configurator SE').last().click();
  await page.getByRole('heading', { name: /^DaVinci Configurator SE for Mercedes/, level: 1 }).waitFor();
  await page.getByText(cluster.ready.demo.license_id, { exact: true }).waitFor();
});

test('a customer sees a checkout as it happens, and releases the seat', async () => {
  await signIn(page, cluster);
  await row('DaVinci Configurator SE').getByRole('link').click();
  await page.locator('[data-live="live"]').waitFor();
  await checkouts(cluster, ['bob@mercedes.com']);
  await page.getByText('2 of 20 seats in use').waitFor();
  await page.getByRole('button', { name: 'Release the seat of bob@mercedes.com' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Release' }).click();
  await page.getByText('1 of 20 seats in use').waitFor();
});

test('an operator sees the nodes and the tenant', async () => {
  await page.goto(`${cluster.ready.nodes[0]?.admin ?? ''}/login`);
  await page.getByLabel('Operator token').fill(cluster.ready.admin_token);
  await page.keyboard.press('Enter');
  await page.getByRole('img', { name: /^Node n3: Alive/ }).waitFor();
  await go(page, 'Tenants');
  await row('Mercedes-Benz AG').waitFor();
});
