import type { Browser, BrowserContext, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { enter, openBrowser, openPage } from './browser';
import { Cluster } from './cluster';
import { checkouts } from './tenant-data';

// What has to be quick, measured by `npm run speed`.

let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser({ optimized: true });
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

const budgetMillis = 1_500;
const tries = 5;

type Opened = { context: BrowserContext; page: Page };

/**
 * Opens a page in fresh contexts, with empty caches, until `there` can be used,
 * and returns the milliseconds of the best try: the others say what else the
 * machine was doing.
 */
async function interactive(url: string, there: (page: Page) => Locator, open: () => Promise<Opened> = () => openPage(browser, { loadAhead: true })): Promise<number> {
  const took: number[] = [];
  for (let i = 0; i < tries; i++) {
    const { context, page } = await open();
    await page.goto(url, { waitUntil: 'commit' });
    await there(page).click({ trial: true }); // visible, at rest, and nothing lies above it
    took.push(await page.evaluate(() => performance.now()));
    await context.close();
  }
  return Math.round(Math.min(...took));
}

const logIn = (page: Page): Locator => page.getByRole('button', { name: 'Log in', exact: true });
const firstRow = (page: Page): Locator => page.getByRole('main').getByRole('table').getByRole('link').first();

/** Opens contexts with the session, and without the files, of somebody who logged in. */
async function loggedIn(as: 'tenant' | 'vendor'): Promise<() => Promise<Opened>> {
  const { context, page } = await openPage(browser, { loadAhead: true });
  await enter(page, cluster, as);
  const cookies = await context.cookies();
  await context.close();
  return async () => {
    const opened = await openPage(browser, { loadAhead: true });
    await opened.context.addCookies(cookies);
    return opened;
  };
}

test('the first page of every site can be used within its budget', async () => {
  const { demo } = cluster.ready;
  const took = {
    apex: await interactive(cluster.url(''), (page) => page.getByRole('link', { name: 'Sign up your company' })),
    tenant: await interactive(cluster.url(demo.tenant_id), logIn),
    vendors: await interactive(cluster.url('vendors'), logIn),
    admin: await interactive(`${cluster.ready.nodes[0]?.admin ?? ''}/`, logIn),
  };
  console.log(`interactive after (ms): ${JSON.stringify(took)}`);
  for (const [site, millis] of Object.entries(took)) expect(millis, site).toBeLessThan(budgetMillis);
});

test('the first page behind the log-in can be used within its budget', async () => {
  const { demo } = cluster.ready;
  const took = {
    tenant: await interactive(cluster.url(demo.tenant_id), firstRow, await loggedIn('tenant')),
    vendors: await interactive(cluster.url('vendors'), firstRow, await loggedIn('vendor')),
  };
  console.log(`interactive after (ms): ${JSON.stringify(took)}`);
  for (const [site, millis] of Object.entries(took)) expect(millis, site).toBeLessThan(budgetMillis);
});

test('the landing page is there in no time', async () => {
  const { context, page } = await openPage(browser, { loadAhead: true });
  await page.goto(cluster.url('')); // fills caches of the process, not of the next context
  await context.close();
  const { context: fresh, page: first } = await openPage(browser, { loadAhead: true });
  await first.goto(cluster.url(''));
  await first.getByRole('link', { name: 'Sign up your company' }).waitFor();
  const took = await first.evaluate(() => performance.now());
  console.log(`interactive after ${Math.round(took)} ms`);
  expect(took).toBeLessThan(budgetMillis);
  await fresh.close();
});

test('an open page shows a checkout within a second', async () => {
  const { context, page } = await openPage(browser, { loadAhead: true });
  await enter(page, cluster);
  const row = page.getByRole('row').filter({ hasText: 'DaVinci Configurator SE' });
  await row.getByText('0 / 20').waitFor();
  await page.locator('[data-live="live"]').waitFor();
  for (const [user, seats] of [['robot', '1 / 20'], ['zoe', '2 / 20']] as const) {
    await checkouts(cluster, [`${user}@mercedes.com`]);
    const since = Date.now();
    await page.getByText(`${user}@mercedes.com checked out`).waitFor();
    await row.getByText(seats).waitFor();
    expect(Date.now() - since).toBeLessThan(1_000);
  }
  await context.close();
});
