import { readFile } from 'node:fs/promises';

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, go, openBrowser, openPage } from './browser';
import { Cluster, until } from './cluster';
import { mailTo } from './mail';
import { exportAs } from './steps';
import { checkout, checkouts, giveBack, makeLicenses, ownerToken, people, read } from './tenant-data';

interface AuditPage {
  items: { action: string; result: string; user: string }[];
}

let cluster: Cluster;
let browser: Browser;
let token: string;

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
  token = await ownerToken(cluster);
  const held = await checkouts(cluster, people);
  await giveBack(cluster, held.slice(0, 2));
  await cluster.ask(cluster.ready.demo.tenant_id, 'POST', '/api/v1/licenses/checkout', { token: cluster.ready.demo.api_key, body: { product_id: cluster.ready.demo.product_id, user: 'late@mercedes.com', count: 20 } });
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('costs are shown by product, as a forecast and as a file', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster);
  await go(page, 'Costs');
  const row = page.getByRole('row').filter({ hasText: 'DaVinci Configurator SE' });
  await row.getByText('€6,000.00').waitFor();
  const costs = await read<{ period: string; totals: { total: number }[] }>(cluster, token, '/api/v1/costs');
  expect(costs.totals[0]?.total).toBe(6_000);
  await page.getByText('Forecast to month’s end').waitFor();
  await makeLicenses(cluster);
  // A node keeps sums of costs for a second, and the page that is open asks for them, too.
  await until('the costs of the new licenses', async () => (await cluster.ask(cluster.ready.demo.tenant_id, 'GET', '/api/v1/costs', { token })).body.includes('Multi 8.2') || undefined);
  await page.reload();
  await page.getByRole('row').filter({ hasText: 'Multi 8.2' }).getByText('€8,000.00').last().waitFor();
  await axe(page);

  const download = await exportAs(page, 'CSV');
  expect(download.suggestedFilename()).toBe(`costs-${costs.period}.csv`);
  expect(await readFile(await download.path(), 'utf8')).toContain(',5,5000.00,2,1000.00,6000.00,EUR');
  const workbook = await exportAs(page, 'Excel');
  expect(workbook.suggestedFilename()).toBe(`costs-${costs.period}.xlsx`);
  expect((await readFile(await workbook.path())).subarray(0, 2).toString()).toBe('PK'); // a zip file

  // Months before have no forecast; which one is shown stands in the URL.
  await page.getByLabel('Month', { exact: true }).selectOption('2026-01');
  await page.waitForURL('**month=2026-01*');
  await page.getByText('Forecast to month’s end').waitFor({ state: 'detached' });
  await row.getByText('€6,000.00').waitFor({ state: 'detached' });
  await page.getByRole('row').filter({ hasText: 'Multi 8.2' }).getByText('€8,000.00').last().waitFor();
  noErrors();
  await context.close();
});

test('overage is broken down, and a budget set in its row is mailed about', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/costs');
  const rowOf = (text: string) => page.getByRole('row').filter({ hasText: text });
  await rowOf('DaVinci IDE').getByText('Would be refused').waitFor();
  await rowOf('Multi 8.2').getByText('A committed seat is available').waitFor();

  expect(await page.locator('.entry-tabs a').allInnerTexts()).toEqual(['Overview', 'Budgets', 'Right size', 'Invoices', 'Overage rules']);
  await page.getByText('Overage in total: €1,000.00.').waitFor();
  await rowOf('farid@mercedes.com').getByText('€500.00').waitFor();
  await page.getByRole('button', { name: 'Set budget for greta@mercedes.com' }).click();
  await page.getByLabel('Overage per month').fill('600');
  await axe(page);
  await page.getByRole('button', { name: 'Save' }).click();
  await rowOf('greta@mercedes.com').getByText('83% of €600.00').waitFor();
  await axe(page);
  await page.getByRole('radiogroup', { name: 'Group by' }).getByText('Project').click();
  await rowOf('No project').getByText('€1,000.00').waitFor();

  const mail = await mailTo(cluster.ready.mail_dir, cluster.ready.demo.admin_email, '80% of the budget for greta');
  expect(mail).toContain('Person greta@mercedes.com: €500.00 of €600.00');
  await go(page, 'Costs', 'Budgets');
  await page.getByRole('button', { name: 'Add budget' }).click();
  await page.getByRole('combobox', { name: 'Department' }).fill('Powertrain');
  await page.getByLabel('Overage per month').fill('2000');
  await page.getByRole('button', { name: 'Save' }).click();
  await rowOf('Powertrain').getByText('0% of €2,000.00').waitFor();
  await axe(page);
  await page.getByRole('button', { name: 'Edit budget for greta@mercedes.com' }).click();
  await page.getByRole('button', { name: 'Delete budget' }).click();
  await rowOf('greta@mercedes.com').waitFor({ state: 'detached' });

  await page.goto(new URL('/costs?tab=months', page.url()).href);
  await page.waitForURL('**/costs#months');
  await rowOf('so far').getByText('€17,000.00').waitFor();
  await axe(page);

  await go(page, 'Home');
  const chart = page.getByRole('region', { name: 'Last 12 months' });
  await chart.locator('.recharts-bar-rectangle path').first().waitFor();
  await chart.getByRole('button', { name: 'Show as a table' }).click();
  expect(await chart.getByRole('row').nth(1).getByRole('cell').allInnerTexts()).toEqual(['€16,000.00', '€1,000.00', '€17,000.00']);
  noErrors();
  await context.close();
});

test('the audit log is filtered, verified and downloaded', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster);
  await go(page, 'Audit log');
  await page.getByText(/^Chain verified up to record \d+$/).waitFor();
  await page.getByRole('row').filter({ hasText: 'alice@mercedes.com' }).first().waitFor();
  await axe(page);

  await page.getByRole('combobox', { name: 'Result' }).click();
  await page.getByRole('option', { name: 'All overage seats taken' }).click();
  await page.waitForURL('**result=overage_max_exceeded*');
  const refused = page.getByRole('row', { name: /Checkout/ }).filter({ hasText: 'late@mercedes.com' });
  await refused.waitFor();
  await page.getByRole('row').filter({ hasText: 'alice@mercedes.com' }).first().waitFor({ state: 'detached' });
  const { items } = await read<AuditPage>(cluster, token, '/api/v1/audit?result=overage_max_exceeded');
  expect(items).toHaveLength(1);
  await refused.getByRole('button', { name: 'Checkout' }).click();
  const drawer = page.getByRole('dialog');
  await drawer.getByText('127.0.0.1').waitFor();
  await drawer.getByText('checkout, overage_max_exceeded').waitFor();
  await axe(page);
  await page.keyboard.press('Escape');
  await drawer.waitFor({ state: 'detached' });

  const download = await exportAs(page, 'CSV');
  const csv = await readFile(await download.path(), 'utf8');
  expect(csv.trim().split('\n')).toHaveLength(2);
  expect(csv).toContain('late@mercedes.com');

  await page.getByRole('button', { name: 'Clear filters' }).click();
  await page.getByRole('button', { name: 'Last hour' }).click();
  await page.waitForURL('**from=*');
  expect(new URL(page.url()).searchParams.has('result')).toBe(false);
  await page.getByRole('row').filter({ hasText: 'alice@mercedes.com' }).first().waitFor();

  await page.getByRole('button', { name: 'Change retention' }).click();
  await page.getByLabel('Keep records as long as the plan does').uncheck();
  await page.getByLabel('Days to keep records').fill('30');
  await page.getByText(/will be deleted permanently. After that, records older than 30 days/).waitFor();
  await axe(page);
  await page.getByRole('button', { name: 'Set retention' }).click();
  await page.getByText(/^Records are kept for 30 days. This retention deletes nothing before/).waitFor();

  const period = new Date().toISOString().slice(0, 7);
  await page.getByRole('button', { name: 'Download archive' }).click();
  await page.getByLabel('Month (UTC)').fill(period);
  const [archive] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download', exact: true }).click()]);
  expect(archive.suggestedFilename()).toBe(`audit-${period}.jsonl`);
  expect(await readFile(await archive.path(), 'utf8')).toMatch(/^{"archive":1,.*"run":.*"signed":/s);
  expect((await checkout(cluster, 'more@mercedes.com')).status).toBe(201);
  noErrors();
  await context.close();
});
