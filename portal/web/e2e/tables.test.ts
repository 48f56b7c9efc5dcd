import { readFile } from 'node:fs/promises';

import { strFromU8, unzipSync } from 'fflate';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, laptop, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { fill, large, lastDay, leasesEach, sizes } from './tables-data';
import { checkout, ownerToken, read } from './tenant-data';
import { asVendor } from './vendor-data';

let cluster: Cluster;
let browser: Browser;
let owner: string;

beforeAll(async () => {
  cluster = await Cluster.start();
  owner = await ownerToken(cluster);
  [browser] = await Promise.all([openBrowser({ optimized: true }), fill(cluster, owner)]);
}, large ? 600_000 : undefined);

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

const count = (n: number): string => n.toLocaleString('en-US');
const rows = (page: Page): Locator => page.locator('main tbody tr');
const button = (within: Page | Locator, name: string): Locator => within.getByRole('button', { name, exact: true });
const says = (page: Page, text: string): Promise<void> => page.getByText(text, { exact: true }).waitFor();
const firstRowHas = (page: Page, text: string): Promise<void> => rows(page).first().getByText(text, { exact: true }).filter({ visible: true }).first().waitFor();
const search = (page: Page, words: string): Promise<void> => page.getByLabel('Search rows').fill(words);

/** With large lists, prints how long a step took. */
async function timed<T>(what: string, step: () => Promise<T>): Promise<T> {
  const began = performance.now();
  const result = await step();
  if (large) console.log(`${what}: ${Math.round(performance.now() - began)} ms`);
  return result;
}

async function exported(page: Page, as: 'CSV' | 'Excel'): Promise<Buffer> {
  await button(page, 'Export').click();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name: as }).click()]);
  return readFile(await download.path());
}

async function choose(page: Page, filter: string, option: string): Promise<void> {
  await page.getByRole('combobox', { name: filter }).fill(option);
  await page.getByRole('option', { name: option, exact: true }).click();
}

async function find(page: Page, words: string, result: string | RegExp): Promise<void> {
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.keyboard.press('Control+K');
  const palette = page.getByRole('dialog', { name: 'Search' });
  const found = palette.getByRole('button', { name: result }).first();
  await timed(`Ctrl K, ${words}`, async () => {
    await palette.getByRole('textbox').fill(words);
    await found.waitFor();
  });
  await found.click();
}

test('keys are sorted, searched, exported and revoked over the whole list', async () => {
  const { page, noErrors } = await openPage(browser);
  const all = sizes.keys + 1; // with the demo's
  await enter(page, cluster, 'tenant', '/account');
  await timed('keys, all', async () => {
    await timed('keys, first rows', async () => {
      await go(page, 'API keys');
      await rows(page).first().waitFor();
    });
    await page.getByText(`${count(all)} rows`, { exact: true }).waitFor();
  });
  await button(page, 'Application').press('Enter');
  await page.locator('th[aria-sort="ascending"]', { hasText: 'Application' }).waitFor();
  await timed('keys, sort', async () => {
    await button(page, 'Application').press('Enter');
    await firstRowHas(page, `Workstation ${sizes.keys - 1}`);
  });
  const sheet = await timed('keys, Excel', () => exported(page, 'Excel'));
  const xml = Object.values(unzipSync(sheet)).map((file) => strFromU8(file)).join();
  expect(xml.match(/<row /g)).toHaveLength(all + 1);
  expect(xml).toContain('=HYPERLINK(');
  expect(xml).not.toContain('<f>');

  await timed('keys, search', async () => {
    await search(page, 'chassis');
    await says(page, `${count(sizes.keys / 2)} of ${count(all)} rows`);
  });
  await button(page, 'Columns').click();
  await page.getByRole('checkbox', { name: 'Permissions' }).uncheck();
  await axe(page);
  await page.keyboard.press('Escape');
  await button(page, 'Next').click();
  await page.reload();
  await page.getByText(`26–50 of ${count(sizes.keys / 2)}`).waitFor();
  const lines = (await timed('keys, CSV', () => exported(page, 'CSV'))).toString().trimEnd().split('\r\n');
  expect(lines[0]).toMatch(/^\ufeffApplication,ID,Application type,Department,Contact,Status,/);
  expect(lines[0]).not.toContain('Permissions');
  expect(lines).toHaveLength(sizes.keys / 2 + 1);
  expect(lines[1]).toMatch(new RegExp(`^Workstation ${sizes.keys - 1},`));
  expect(lines.at(-1)).toMatch(/^"'=HYPERLINK\(""x""\)",/);

  await page.getByRole('checkbox', { name: 'Select row' }).nth(0).check();
  await page.getByRole('checkbox', { name: 'Select row' }).nth(1).check();
  await button(page, 'Revoke').click();
  const dialog = page.getByRole('dialog', { name: 'Revoke 2 keys?' });
  expect(await button(dialog, 'Revoke').isDisabled()).toBe(true);
  await dialog.getByRole('textbox').fill('2');
  await page.keyboard.press('Enter');
  await says(page, '2 keys revoked.');
  const { items } = await read<{ items: { status: string }[] }>(cluster, owner, `/api/v1/keys?limit=100&q=workstation+${sizes.keys - 51}`);
  expect(items.map((k) => k.status)).toContain('revoked');
  await fits(page, laptop);
  await fits(page, phone);
  noErrors();
}, large ? 300_000 : undefined);

test('the palette leads to a person’s seats, which are released together', async () => {
  const { page, noErrors } = await openPage(browser);
  const refusal = await checkout(cluster, 'refused@mercedes.com', undefined, 'unlicensed');
  await enter(page, cluster, 'tenant', '/account');
  await timed('products, all', async () => {
    await go(page, 'Products');
    await says(page, `${count(sizes.licenses + 1)} rows`);
  });
  await timed('leases, all', async () => {
    await page.getByRole('link', { name: 'Show the holders of all products' }).click();
    await says(page, `${count(sizes.leases)} rows`);
  });
  await page.evaluate(() => window.dispatchEvent(new Event('beforeprint')));
  await page.emulateMedia({ media: 'print' });
  expect(await rows(page).count()).toBe(Math.min(sizes.leases, 1_000));
  expect(await page.getByLabel('Search rows').isVisible()).toBe(false);
  expect(await button(page, 'Product').isVisible()).toBe(true);
  await page.evaluate(() => window.dispatchEvent(new Event('afterprint')));
  await page.emulateMedia({ media: 'screen' });

  await find(page, 'PERSON-5@', /^person-5@mercedes.com Using Tool/);
  await says(page, `${leasesEach} rows`);
  await page.getByRole('checkbox', { name: 'Select this page' }).check();
  await axe(page);
  await fits(page, phone);
  await button(page, 'Release').click();
  const dialog = page.getByRole('dialog', { name: 'Release 4 checkouts?' });
  await dialog.waitFor();
  const held = () => read<{ items: { lease_id: string }[] }>(cluster, owner, '/api/v1/leases?user=person-5@mercedes.com');
  const kept = (await held()).items[2]?.lease_id;
  await page.route(`**/leases/${kept}/release`, (route) => route.fulfill({ status: 409, json: { detail: 'the lease is borrowed' } }), { times: 1 });
  await button(dialog, 'Release').click();
  await dialog.getByText('3 of 4 done, 1 failed').waitFor();
  await dialog.getByText(/^person-5@mercedes.com, Tool \d+: The lease is borrowed$/).waitFor();
  await button(dialog, 'Done').click();
  expect((await held()).items).toMatchObject([{ lease_id: kept }]);
  await says(page, '1 selected');

  await find(page, 'ws-9.merc', /^ws-9.mercedes.com In use by person-9@/);
  await firstRowHas(page, 'person-9@mercedes.com');
  await page.getByLabel('Find a person or host').fill('ws-11.');
  await firstRowHas(page, 'person-11@mercedes.com');
  await page.goto(new URL('/products?user=person-12@mercedes.com', page.url()).href); // as in mails
  await firstRowHas(page, 'person-12@mercedes.com');
  await find(page, `workstation ${sizes.keys - 2}`, new RegExp(`^Workstation ${sizes.keys - 2} `));
  await timed('the key that was found', () => firstRowHas(page, `Workstation ${sizes.keys - 2}`));
  await find(page, 'refused@', /^refused@mercedes.com No seat right now/);
  await firstRowHas(page, 'refused@mercedes.com');
  await find(page, `failed (${refusal.json<{ request_id: string }>().request_id})`, /^Look up this request/);
  await page.getByRole('region', { name: refusal.json<{ title: string }>().title }).getByText('checkout', { exact: true }).waitFor();
  await axe(page);
  await page.getByRole('link', { name: 'Show the audit log at that time' }).click();
  await search(page, 'refused');
  await says(page, '1 row');
  await button(page, 'Clear filters').click();
  await choose(page, 'Action', 'Seat released');
  await says(page, '3 rows');
  await choose(page, 'Product', 'Tool 0');
  await says(page, 'Nothing matches these filters');

  // Enter may come before the results.
  await page.keyboard.press('Control+K');
  await page.getByRole('dialog', { name: 'Search' }).getByRole('textbox').fill('tool 42');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { level: 1, name: 'Tool 42' }).waitFor();

  await go(page, 'API keys', 'Fingerprints');
  await page.waitForURL('**/fingerprints');
  await page.goto(`${page.url()}?q=sha256`); // so few rows have no field for it
  await page.getByText(/^3 (of \S+ )?rows$/).waitFor();
  await page.getByRole('checkbox', { name: 'Select this page' }).check();
  await button(page, 'Block').click();
  await button(page.getByRole('dialog'), 'Block').click();
  await says(page, '3 fingerprints blocked.');
  expect((await read<{ items: unknown[] }>(cluster, owner, '/api/v1/fingerprints?status=blocked')).items).toHaveLength(3);
  noErrors();
}, large ? 300_000 : undefined);

test('a vendor finds licenses by opportunity, sorts them by their end, and suspends several', async () => {
  const { page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', '/account');
  await timed('vendor’s licenses, all', async () => {
    await go(page, 'Licenses');
    await says(page, `${count(sizes.licenses + 1)} rows`);
  });
  await search(page, 'opp- mercedes');
  await says(page, `${count(sizes.licenses)} of ${count(sizes.licenses + 1)} rows`);
  await button(page, 'Until').click();
  await firstRowHas(page, `Tool ${sizes.licenses - 1}`);
  expect((await exported(page, 'CSV')).toString().split('\r\n')[1]).toContain(`,OPP-${sizes.licenses - 1}-X,`);
  expect((await exported(page, 'CSV')).toString().split('\r\n')[2]).toContain(lastDay(sizes.licenses - 2));
  await fits(page, laptop);
  await fits(page, phone);

  const suspended = async () => (await asVendor(cluster, 'GET', '/api/v1/licenses?status=suspended&consistency=linearizable')).json<{ items: unknown[] }>().items;
  await page.getByRole('checkbox', { name: 'Select this page' }).check();
  await button(page, 'Suspend').click();
  await page.getByRole('dialog').getByRole('textbox').fill('25');
  await timed('25 licenses suspended', async () => {
    await page.keyboard.press('Enter');
    await says(page, '25 licenses suspended.');
  });
  expect(await suspended()).toHaveLength(25);
  await rows(page).last().getByText('Suspended').filter({ visible: true }).waitFor();
  await page.getByRole('checkbox', { name: 'Select row' }).first().check();
  await button(page, `Select all ${sizes.licenses}`).click();
  await button(page, 'Resume').click();
  const dialog = page.getByRole('dialog', { name: 'Resume 25 licenses?' });
  await dialog.getByText(`${sizes.licenses - 25} selected rows are skipped`).waitFor();
  await button(dialog, 'Resume').click();
  await says(page, '25 licenses resumed.');
  expect(await suspended()).toHaveLength(0);

  await find(page, 'opp-77-', /^Tool 77 · Mercedes-Benz AG/);
  await says(page, 'OPP-77-X');
  await find(page, 'mercedes-b', /^Mercedes-Benz AG ACC-98765/);
  await page.getByRole('heading', { level: 1, name: 'Mercedes-Benz AG' }).waitFor();
  noErrors();
}, large ? 300_000 : undefined);
