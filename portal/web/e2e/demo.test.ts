import { exec } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { openBrowser, openPage, shoot } from './browser';
import { Cluster, until } from './cluster';
import { exportAs } from './steps';
import { Tutorial } from './tutorial';
import { asVendor } from './vendor-data';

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

test('the printed checkout makes overage, which Home shows in the font that is shipped', async () => {
  const line = await until('the checkout', () => /^(curl .*)\n/m.exec(cluster.printed)?.[1]);
  const { stdout } = await promisify(exec)(`${line}\n`.repeat(9), { env: { ...process.env, no_proxy: '*' } });
  expect(stdout.match(/(?<="type":")\w+/g)).toEqual([...Array<string>(5).fill('commit'), ...Array<string>(4).fill('overage')]);
  expect(new Set(stdout.match(/"user":"user\d+@mercedes\.com"/g)).size).toBe(9);

  const { context, page, noErrors } = await openPage(browser, { deviceScaleFactor: 2 }); // for the README's picture
  await page.goto(await linkOf('customer'));
  await page.getByRole('row').filter({ hasText: 'DaVinci Configurator SE' }).getByText('9 / 20').waitFor();
  await page.getByRole('region', { name: 'Last 12 months' }).locator('.recharts-bar-rectangle path').first().waitFor();
  await loaded(page);
  expect(await page.evaluate(async () => [...(await document.fonts.ready)].filter((f) => f.status === 'loaded').map((f) => f.family))).toEqual(['Inter']);
  expect((await cluster.ask('', 'GET', '/fonts/LICENSE.txt')).body).toContain('SIL Open Font License');
  await shoot(page, 'tenant', 'home', { dark: true, height: 864 }); // 5 : 3, as on the landing page
  noErrors();
  await context.close();
});

test.each([
  { who: 'customer', pages: 7, tab: '/overage-rules' },
  { who: 'vendor', pages: 6, tab: '/customers/waiting' },
])('the link of the $who logs in, and no entry of the navigation is empty', async ({ who, pages, tab }) => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(await linkOf(who));
  await loaded(page);
  await page.locator('.recharts-surface').first().waitFor();
  if (who === 'vendor') await shoot(page, 'vendors', 'dashboard');
  const paths = await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link').evaluateAll((all) => all.map((a) => a.getAttribute('href') ?? ''));
  expect(paths).toHaveLength(pages);
  const empty: string[] = [];
  for (const path of [...paths, tab]) {
    const link = page.locator(`nav a[href="${path}"]`).first();
    await (path === tab ? page.goto(new URL(path, page.url()).href) : link.click());
    await link.and(page.locator('[aria-current]')).waitFor();
    await loaded(page);
    empty.push(...(await page.locator('main .empty-state :is(h1, h2)').allInnerTexts()).map((title) => `${path}: ${title}`));
  }
  expect(empty).toEqual([]);
  noErrors();
  await context.close();
});

test('no draft waits for the vendor, and no invoice is overdue', async () => {
  for (const path of ['drafts', 'invoices?payment_state=overdue']) {
    expect((await asVendor(cluster, 'GET', `/api/v1/billing/${path}`)).json(), path).toMatchObject({ items: [] });
    expect((await cluster.admin('GET', `/v1/billing/${path}`)).json(), path).toMatchObject({ items: [] });
  }
});

test('a product’s tables share one Export', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(await linkOf('customer'));
  await page.goto(new URL('/products', page.url()).href);
  await page.getByRole('link', { name: 'Bus Analyzer' }).first().click();
  const holders = page.getByRole('region', { name: 'Holders' });
  await holders.getByLabel('Search rows').waitFor();
  await loaded(page);
  await shoot(page, 'tenant', 'queue', { fullPage: true });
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

test.concurrent('the customers’ tutorial leads from the sign-up to a checkout', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const reader = new Tutorial('administrators/get-started.md', page, cluster.port);
  const dialog = page.getByRole('dialog');
  await reader.signUp(cluster, 'fanny@falke.example');

  await page.goto(await linkOf('vendor'));
  await reader.click('link', 'Generate license');
  await (await reader.see('New customer')).click();
  await reader.fill();
  await reader.click('button', 'Generate license');
  await page.getByText('can check it out now').waitFor();

  await page.goto(cluster.url('falke'));
  await reader.click('link', 'Generate API key');
  await reader.fill(dialog);
  await reader.click('button', 'Next', dialog);
  await dialog.getByRole('button', { name: 'Next' }).click();
  await reader.click('button', 'Generate key', dialog);
  await reader.click('tab', 'curl');
  expect(await reader.run(await dialog.getByText('/licenses/checkout').innerText())).toContain('"type":"commit"');
  await reader.click('button', 'I have stored it safely');
  await reader.click('link', 'Products');
  await page.getByRole('table').getByRole('link').click();
  await reader.see('1 of 8 seats in use');
  await reader.see('Holders');
  await reader.see('Release');
  expect(reader.left).toEqual([]);
  noErrors();
  await context.close();
});

test.concurrent('the vendors’ tutorial leads from the sign-up to an invoice', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const reader = new Tutorial('vendors/issue-your-first-license.md', page, cluster.port);
  const dialog = page.getByRole('dialog');
  await reader.signUp(cluster, 'ada@norden.example');

  await reader.click('link', 'Billing');
  await reader.click('link', 'Invoice settings');
  await reader.click('radio', 'This service issues the invoices');
  await reader.fill();
  await reader.see('Bill commit fees in advance');
  await page.getByRole('switch', { name: 'in advance' }).check();
  await reader.click('button', 'Save');
  await page.getByText('Saved.', { exact: true }).waitFor();

  await reader.click('link', 'Home');
  await reader.click('link', 'Generate license');
  await reader.fill();
  await reader.click('button', 'Generate license');
  await page.getByText('has to accept you as a vendor first').waitFor();

  await page.goto(await linkOf('customer'));
  await reader.click('link', 'Settings');
  await reader.click('link', 'Vendors');
  await reader.click('button', 'Accept');
  await page.getByText('Norden Werkzeuge GmbH is accepted.').waitFor();

  await page.goto(cluster.url('vendors'));
  await reader.click('link', 'Billing');
  await reader.click('link', 'Invoices');
  await reader.click('button', 'Create invoices');
  await dialog.getByRole('button', { name: 'Create invoices' }).click();
  await dialog.waitFor({ state: 'detached' });
  await page.getByRole('row').filter({ hasText: 'Mercedes' }).getByRole('link').first().click();
  await page.getByRole('region', { name: 'Lines' }).getByText('norden-trace: commit fee').waitFor();
  expect(reader.left).toEqual([]);
  noErrors();
  await context.close();
});
