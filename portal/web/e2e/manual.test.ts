import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage, phone } from './browser';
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

async function copy(page: Page, block: Locator): Promise<string> {
  await block.getByRole('button').click();
  await block.getByRole('button', { name: 'Copied', exact: true }).waitFor();
  return page.evaluate(() => navigator.clipboard.readText());
}

test('the copy button takes commands without their prompts and output', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.goto(cluster.url('', '/docs/vendors/generate-a-license'));
  const request = page.locator('figure', { hasText: 'licenses/generate' });
  expect(await request.locator('code').textContent()).toMatch(/^\$ TODAY=[^]*"provisioned"/);
  await request.locator('kbd .hljs-attr', { hasText: 'end_date' }).waitFor(); // after the shell's variable
  const commands = await copy(page, request);
  expect(commands).toMatch(/^TODAY=\$\(date -u \+%F\)\ncurl "\$VENDORS[^]*"end_date": null\}\n +\}'$/);
  expect(commands).not.toContain('$ ');

  await page.goto(cluster.url('', '/docs/clients/python'));
  const program = page.locator('figure', { has: page.locator('figcaption', { hasText: 'editor.py' }) });
  await program.locator('.hljs-keyword').first().waitFor();
  expect(`${await copy(page, program)}\n`).toBe(await program.locator('code').textContent());
  noErrors();
  await context.close();
});

test('pages are readable in both schemes and on a phone, and ask no other host', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const origins = new Set<string>();
  page.on('request', (request) => origins.add(new URL(request.url()).origin));
  await page.setViewportSize(phone);
  for (const path of ['/docs/how-it-works', '/docs/vendors/generate-a-license', '/docs/api/developers/leases']) {
    await page.goto(cluster.url('', path));
    expect(await page.evaluate(async () => (await document.fonts.load('1em Inter')).length)).toBe(1);
    expect(await page.evaluate(() => document.documentElement.scrollWidth), path).toBe(phone.width);
    await axe(page);
  }
  await page.getByRole('searchbox').fill('hardware requirements');
  await page.locator('#Results li:first-child a[href*="/prepare-machines#"]').waitFor();
  expect([...origins]).toEqual([new URL(cluster.url('')).origin]);
  noErrors();
  await context.close();
});
