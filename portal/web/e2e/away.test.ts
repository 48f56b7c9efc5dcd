import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, go, openBrowser, openPage } from './browser';
import { Cluster } from './cluster';

let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

const alarm = (page: Page) => page.getByRole('alert').filter({ hasText: 'The server cannot be reached' });

test('vendors and operators are told that nothing is answered, until it is', async () => {
  const vendor = await openPage(browser);
  await enter(vendor.page, cluster, 'vendor');
  await go(vendor.page, 'Customers');
  await vendor.page.getByRole('row').filter({ hasText: 'Mercedes-Benz AG' }).waitFor();
  const operator = await openPage(browser);
  await operator.page.goto(`${cluster.ready.nodes[0]?.admin ?? ''}/login`);
  await operator.page.getByLabel('Operator token').fill(cluster.ready.admin_token);
  await operator.page.keyboard.press('Enter');
  await operator.page.getByText('Everything is healthy').waitFor();

  cluster.freeze();
  await go(vendor.page, 'Licenses', 'Products');
  await Promise.all([vendor, operator].map(({ page }) => alarm(page).waitFor()));
  await axe(vendor.page);
  cluster.thaw();
  await Promise.all([vendor, operator].map(({ page }) => alarm(page).waitFor({ state: 'detached' })));
  await vendor.page.getByRole('heading', { name: 'Products', level: 1 }).waitFor();

  await vendor.context.setOffline(true);
  await alarm(vendor.page).waitFor();
  await vendor.context.setOffline(false);
  await alarm(vendor.page).waitFor({ state: 'detached' });
  expect(await alarm(operator.page).count()).toBe(0);
  vendor.noErrors();
  operator.noErrors();
  await vendor.context.close();
  await operator.context.close();
});
