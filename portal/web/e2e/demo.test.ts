import { readFile } from 'node:fs/promises';

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { openBrowser, openPage, shoot } from './browser';
import { Cluster, until } from './cluster';
import { exportAs } from './steps';

// What a visitor sees after `make run`.

let cluster: Cluster;
let browser: Browser;

beforeAll(async () => {
  cluster = await Cluster.start({ live: true });
  browser = await openBrowser();
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

function linkOf(who: string): Promise<string> {
  return until(`the ${who}'s link`, () => new RegExp(`^  ${who} +(\\S+)\n`, 'm').exec(cluster.printed)?.[1]);
}

async function loaded(page: Page): Promise<void> {
  await page.locator('main h1').waitFor();
  await page.locator('.page-bar, main .mantine-Skeleton-root[data-visible], main .mantine-Loader-root').first().waitFor({ state: 'detached' });
}

test.each([
  { who: 'customer', site: 'tenant', picture: 'home', pages: 7, tab: '/overage-rules' },
  { who: 'vendor', site: 'vendors', picture: 'dashboard', pages: 6, tab: '/customers/waiting' },
])('the link of the $who logs in, and no entry of the navigation is empty', async ({ who, site, picture, pages, tab }) => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(await linkOf(who));
  await loaded(page);
  await shoot(page, site, picture, { fullPage: who === 'customer', dark: who === 'customer' });
  const paths = await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link').evaluateAll((all) => all.map((a) => a.getAttribute('href') ?? ''));
  expect(paths).toHaveLength(pages);
  const empty: string[] = [];
  for (const path of [...paths, tab]) {
    await page.goto(new URL(path, page.url()).href);
    await loaded(page);
    empty.push(...(await page.locator('main .empty-state :is(h1, h2)').allInnerTexts()).map((title) => `${path}: ${title}`));
  }
  expect(empty).toEqual([]);
  noErrors();
  await context.close();
});

test('a license’s tables share one Export', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(await linkOf('customer'));
  await page.goto(new URL('/licenses', page.url()).href);
  await page.getByRole('link', { name: 'Bus Analyzer' }).first().click();
  const holders = page.getByRole('region', { name: 'Holders' });
  await holders.getByLabel('Search rows').waitFor();
  await holders.getByRole('button', { name: /^User/ }).click();
  await holders.locator('th[aria-sort="ascending"]', { hasText: 'User' }).waitFor();
  expect(await page.getByRole('button', { name: 'Export', exact: true }).count()).toBe(1);
  const [, ...lines] = (await readFile(await (await exportAs(page, 'Holders (CSV)')).path(), 'utf8')).trimEnd().split('\r\n');
  expect(lines[0]).toContain('@mercedes.example');
  expect(lines).toEqual(lines.toSorted());
  noErrors();
  await context.close();
});

test('the link of the operator logs in', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(await linkOf('operator'));
  await page.getByRole('region', { name: 'Nodes' }).getByRole('row').filter({ hasText: 'n3' }).waitFor();
  noErrors();
  await context.close();
});
