import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { readExport } from './steps';
import { asVendor, checkOut, lastMonth, licenseLastMonth, makeCustomers, people, type Customer } from './vendor-data';

let cluster: Cluster;
let browser: Browser;
let customers: Customer[];

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
  customers = await makeCustomers(cluster, lastMonth());
  await licenseLastMonth(cluster);
  const { demo } = cluster.ready;
  await checkOut(cluster, demo.tenant_id, demo.api_key, demo.product_id, people(21)); // one too many
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

test('customers are found by name, CRM account and tenant; automatic delivery is set', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor');
  await go(page, 'Customers');
  await page.getByRole('heading', { name: 'Customers', level: 1 }).waitFor(); // Home has a table of customers, too
  const table = page.getByRole('table');
  await table.getByText('Mercedes-Benz AG').waitFor();
  await axe(page);
  const search = page.getByRole('main').getByRole('searchbox').or(page.getByRole('main').getByRole('textbox'));
  await page.goto(cluster.url('vendors', '/customers?q=bosch')); // so few rows have no search of their own
  await table.getByText('Robert Bosch GmbH').waitFor();
  await table.getByText('Mercedes-Benz AG').waitFor({ state: 'detached' });
  await search.fill('nobody');
  await page.getByText('Nothing matches these filters').waitFor();
  await search.fill('ACC-98765');
  await table.getByText('Mercedes-Benz AG').click();

  await page.getByRole('heading', { name: 'Mercedes-Benz AG', level: 1 }).waitFor();
  const provisioning = page.getByRole('region', { name: 'Automatic delivery' });
  await provisioning.getByText('Off').click();
  await page.getByText('Automatic delivery to Mercedes-Benz AG is set.').waitFor();
  const { items } = (await asVendor(cluster, 'GET', '/api/v1/customers?consistency=linearizable')).json<{ items: { crm_account_id: string; auto_provision: boolean | null }[] }>();
  expect(items.find((c) => c.crm_account_id === 'ACC-98765')?.auto_provision).toBe(false);
  await page.getByRole('region', { name: 'This month' }).getByRole('cell', { name: '€7,500.00', exact: true }).waitFor();
  await axe(page);
  noErrors();
  await context.close();
});

test('overage is exported, and a use taken back', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor');
  await go(page, 'Billing');
  const row = page.getByRole('table').getByRole('row').filter({ hasText: 'Mercedes-Benz AG' });
  await row.getByRole('cell', { name: '€7,500.00', exact: true }).waitFor();
  await page.getByText('Overage in EUR').waitFor();
  await axe(page);
  const csv = await readExport(page, 'CSV');
  expect(csv.file).toMatch(/^overage-\d{4}-\d\d-01-.*\.csv$/);
  expect(csv.content).toMatch(/ACC-98765,Mercedes-Benz AG,.*7500\.00/);
  expect((await readExport(page, 'PDF')).content.slice(0, 5)).toBe('%PDF-');
  expect(JSON.parse((await readExport(page, 'JSON')).content)).toMatchObject({ vendor_id: 'vector-de' });
  expect((await readExport(page, 'Table with fees (Excel)')).content.slice(0, 2)).toBe('PK');

  await row.getByRole('link', { name: /^Overage records of/ }).click();
  const records = page.getByRole('table');
  await records.getByRole('button', { name: /^Take back/ }).first().click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Reason').fill('Test run of the installer');
  await axe(page);
  await dialog.getByRole('button', { name: 'Take back' }).click();
  await page.getByText('The uses are taken back.').waitFor();
  await records.getByText('-€500.00').waitFor();
  await axe(page);
  await fits(page, phone);

  await go(page, 'Billing');
  await row.getByRole('cell', { name: '€7,000.00', exact: true }).waitFor();
  noErrors();
  await context.close();
});

test('a month is invoiced, and an invoice voided by a credit note', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor');
  await go(page, 'Billing', 'Invoices');
  await page.getByText('No invoices yet').waitFor();
  await page.getByRole('button', { name: 'Create invoices' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Create invoices' }).click();
  await page.getByText(/created, 0 already existed/).waitFor();
  await page.getByRole('dialog').getByRole('link', { name: /^Robert Bosch GmbH/ }).waitFor(); // it has no address
  await axe(page);
  await page.keyboard.press('Escape');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const invoices = page.getByRole('table').filter({ hasText: 'RE-100' });
  await invoices.getByRole('cell', { name: 'Mercedes-Benz AG', exact: true }).waitFor();
  await axe(page);

  await invoices.getByRole('row').filter({ hasText: 'Mercedes-Benz AG' }).getByRole('link').click();
  const lines = page.getByRole('region', { name: 'Lines' });
  await lines.getByText('DaVinci Configurator SE: commit fee').waitFor();
  await lines.getByRole('cell', { name: '€5,000.00' }).last().waitFor();
  await axe(page);
  const id = page.url().split('/').at(-1) ?? '';
  const number = (await page.getByRole('heading', { level: 1 }).textContent()) ?? '';
  expect(number).toMatch(/^RE-100\d$/);
  await page.getByRole('button', { name: 'Void' }).click();
  await page.getByLabel('Reason').fill('The contract was canceled');
  await axe(page);
  await page.getByLabel(`Type ${number} to confirm`).fill(number);
  await page.keyboard.press('Enter');
  await page.getByText('A credit note was created.').waitFor();
  await page.getByText('Cancels').waitFor();
  await page.getByText('The contract was canceled').waitFor();
  expect((await asVendor(cluster, 'GET', `/api/v1/billing/invoices/${id}?consistency=linearizable`)).json()).toMatchObject({ state: 'void', void_reason: 'The contract was canceled' });
  noErrors();
  await context.close();
});

test('analytics tell who uses what, when, and what was refused', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor');
  await go(page, 'Analytics');
  await page.getByRole('region', { name: 'Checkouts by customer and product' }).getByText(/^\d+ refused$/).first().waitFor();
  await page.getByRole('region', { name: 'Peak times: seats in use on average' }).waitFor();
  await axe(page);
  await fits(page, phone);
  await page.getByRole('region', { name: 'Peak times' }).getByRole('button', { name: 'Show as a table' }).click();
  await fits(page, phone);
  await axe(page);
  await page.getByRole('button', { name: 'Show as a chart' }).click();
  const csv = await readExport(page, 'CSV');
  expect(csv.content.split('\n')[0]).toContain('CRM_Account_ID,Customer_Name,Product');
  for (const c of customers) expect(csv.content).toContain(c.crm);
  await page.getByRole('combobox', { name: 'Product' }).click();
  await page.getByRole('option', { name: 'CANoe' }).click();
  await page.waitForURL('**/analytics?product_id=canoe');
  await page.getByText('Hour', { exact: true }).click();
  await page.waitForURL('**by=hour**');
  const overTime = page.getByRole('region', { name: 'Checkouts over time' });
  await overTime.getByRole('button', { name: 'Show as a table' }).click();
  await overTime.getByRole('cell', { name: /UTC$/ }).first().waitFor();
  await page.goto(cluster.url('vendors', '/analytics?from=2026-11-20&to=2026-11-10'));
  await page.getByText('After the last day').waitFor();
  expect(await page.getByLabel('From').inputValue()).toBe('2026-11-20');
  await axe(page);
  await page.getByLabel('From').fill('2026-11-01');
  await page.getByText('After the last day').waitFor({ state: 'detached' });
  await page.goto(cluster.url('vendors', '/billing/invoices?period=2026-13'));
  await page.getByRole('alert').getByText('“2026-13” is not a month.').waitFor();
  await axe(page);
  await page.goto(cluster.url('vendors', '/analytics?product_id=canoe'));
  await page.getByRole('table').getByText('Robert Bosch GmbH').first().waitFor();
  expect(await page.getByRole('table').getByText('Mercedes-Benz AG').count()).toBe(0);
  noErrors();
  await context.close();
});
