import { readFile } from 'node:fs/promises';

import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { readExport } from './steps';
import { asVendor, checkOut, makeCustomers, people } from './vendor-data';

let cluster: Cluster;
let browser: Browser;

/** A day of this month; 0 and less are in the month before. */
function day(of: number): Date {
  const now = new Date();
  return new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth(), of));
}

function iso(date: Date): string {
  return date.toISOString().slice(0, 10);
}

// A month with overage has passed, and its invoices wait as drafts.
beforeAll(async () => {
  cluster = await Cluster.start({ at: day(-10) });
  browser = await openBrowser();
  await makeCustomers(cluster, day(-10));
  const { demo } = cluster.ready;
  await checkOut(cluster, demo.tenant_id, demo.api_key, demo.product_id, people(7));
  // Nothing is left of the demo's details.
  for (const [path, body] of [['settings', { draft_days: 10 }], ['buyer?customer=ACC-98765', {}]] as const) {
    const set = await asVendor(cluster, 'PUT', `/api/v1/billing/${path}`, body);
    expect(set.status, set.body).toBe(200);
  }
  expect((await cluster.admin('PATCH', `/v1/tenants/${demo.tenant_id}`, { plan: 'professional' })).status).toBe(200);
  cluster = await cluster.later(day(2));
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function download(page: Page, button: Locator): Promise<{ file: string; content: string }> {
  const [got] = await Promise.all([page.waitForEvent('download'), button.click()]);
  return { file: got.suggestedFilename(), content: await readFile(await got.path(), 'utf8') };
}

async function fillIn(page: Page, values: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(values)) await page.getByLabel(label, { exact: true }).fill(value);
}

async function save(page: Page): Promise<void> {
  const [reply] = await Promise.all([page.waitForResponse((r) => r.request().method() === 'PUT'), page.getByRole('button', { name: 'Save' }).click()]);
  expect(reply.status(), await reply.text()).toBe(200);
  await page.locator('button[type=submit][data-loading]').waitFor({ state: 'detached' });
}

async function look(page: Page): Promise<void> {
  await axe(page);
  await fits(page, phone);
}

const address = { 'Street address': 'Ingersheimer Straße 24', 'Postal code': '70499', City: 'Stuttgart' };

test('a customer enters its billing details, and sees no drafts', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/invoices');
  await page.getByText('No invoices yet').waitFor();
  await page.getByRole('link', { name: 'Billing details' }).click();
  await fillIn(page, { 'Legal name': 'Mercedes-Benz AG', 'Street address': 'Mercedesstraße 120', 'Postal code': '70372', City: 'Stuttgart', Email: 'kreditoren@mercedes.example' });
  await page.reload(); // what was typed stays
  await page.getByLabel('Country', { exact: true }).selectOption('Germany');
  expect(await page.getByLabel('Postal code').inputValue()).toBe('70372');
  await save(page);
  await look(page);
  noErrors();
  await context.close();
});

test('a vendor completes a draft, corrects it and issues it', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', '/billing/invoices');
  const drafts = page.getByRole('region', { name: 'Drafts' });
  await drafts.getByRole('link', { name: 'Mercedes-Benz AG' }).click();
  const gaps = page.getByRole('region', { name: 'Missing details' });
  await page.getByRole('button', { name: 'Issue anyway' }).waitFor();
  expect(await gaps.getByRole('link').allTextContents()).toEqual(['Your address', 'Your VAT ID or tax number', 'Your email address and phone number', 'Your VAT rate']);
  await look(page);

  await gaps.getByRole('link', { name: 'Your address' }).click();
  await fillIn(page, { ...address, 'Legal name': 'Vector Informatik GmbH', Email: 'rechnung@vector.example', Phone: '+49 711 555 0100', 'VAT ID': 'de 123 456 789', 'VAT rate': '19', IBAN: 'DE03 1203 0000 0000 2020 51', 'Payment due after': '30', Prefix: 'RE-', 'First number': '41' });
  await page.getByLabel('Country', { exact: true }).selectOption('Germany');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.locator('[aria-invalid=true]:focus').fill('DE02 1203 0000 0000 2020 51');
  await save(page);
  await page.getByText('Next: RE-0041').waitFor();
  expect(await page.getByLabel('VAT ID').inputValue()).toBe('DE123456789');
  await look(page);

  await page.goBack();
  await page.getByRole('link', { name: 'Edit billing details' }).click();
  await page.getByPlaceholder('Mercedesstraße 120').waitFor();
  await fillIn(page, { 'Purchase order': '4500012345' });
  await save(page);
  await look(page);

  await page.goBack();
  await page.getByRole('button', { name: 'Add lines' }).click();
  await page.getByRole('dialog').getByLabel('Description').fill('Goodwill');
  await page.getByRole('dialog').getByLabel('Amount').fill('500');
  await axe(page);
  await save(page);
  const lines = page.getByRole('region', { name: 'Lines' });
  await lines.getByText('-€500.00').waitFor();
  expect(await lines.getByRole('definition').allTextContents()).toEqual(['€5,500.00', '€1,045.00', '€6,545.00']);
  expect(await gaps.count()).toBe(0);

  await page.getByRole('button', { name: 'Issue now' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Issue' }).click();
  await page.getByRole('heading', { level: 1, name: 'RE-0041' }).waitFor();
  const pdf = await download(page, page.getByRole('button', { name: 'Download RE-0041 as PDF' }));
  expect(pdf.file).toBe('RE-0041.pdf');
  expect(pdf.content).toContain('<ram:GrandTotalAmount>6545.00<');
  await look(page);

  await page.goto(cluster.url('vendors', '/billing/invoices'));
  await drafts.getByRole('row').filter({ hasText: 'Tesla Inc' }).getByText('Waits for details', { exact: true }).filter({ visible: true }).waitFor();
  await axe(page);
  await drafts.getByRole('link', { name: 'Tesla Inc' }).click();
  await gaps.getByRole('link', { name: 'The exchange rate for VAT in your national currency' }).click();
  await page.getByLabel('Exchange rate', { exact: true }).and(page.locator(':focus')).fill('0.92');
  await save(page);
  await page.goBack();
  await lines.getByText('VAT is €437.00, at an exchange rate of 0.92.').waitFor();

  await page.goto(cluster.url('vendors', '/billing/invoices'));
  for (const customer of ['BMW AG', 'Tesla Inc']) await drafts.getByRole('row').filter({ hasText: customer }).getByRole('checkbox').check();
  await drafts.getByRole('button', { name: 'Issue', exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Issue', exact: true }).click();
  await page.getByRole('link', { name: 'RE-0043' }).waitFor();
  const total = page.getByRole('group', { name: 'Total' });
  await total.getByText('€12,257.00').waitFor();
  await total.getByText('+ $2,975.00').waitFor();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await look(page);
  await page.goto(cluster.url('vendors', '/billing/invoices?customer=ACC-98765')); // so few rows have no filters of their own
  await total.getByText('€6,545.00').waitFor();
  await page.getByRole('link', { name: 'RE-0043' }).waitFor({ state: 'detached' });
  noErrors();
  await context.close();
});

test('the operator invoices plans and shares, and the vendor finds its invoice', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const admin = cluster.ready.nodes[0]?.admin ?? '';
  await page.goto(`${admin}/login`);
  await page.getByLabel('Operator token').fill(cluster.ready.admin_token);
  await page.keyboard.press('Enter');
  await go(page, 'Billing', 'Invoices');
  await page.getByRole('link', { name: 'Add details' }).click();
  await fillIn(page, { 'Legal name': 'Plattform GmbH', Prefix: 'PF-' });
  await save(page);
  await go(page, 'Billing', 'Invoices');
  await page.getByRole('button', { name: 'Create invoices' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Create invoices' }).click();
  await page.getByRole('dialog').getByRole('link', { name: /^Vector Informatik GmbH, .*€/ }).click(); // the platform has no address
  await page.getByRole('button', { name: 'Issue anyway' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Issue' }).click();
  await page.getByRole('heading', { level: 1, name: /^PF-/ }).waitFor();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await look(page);
  await go(page, 'Billing', 'Invoices');
  const drafts = page.getByRole('region', { name: 'Drafts' });
  await drafts.getByRole('link', { name: /^Mercedes/ }).click();
  await page.getByRole('button', { name: 'Issue anyway' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Issue' }).click();
  await page.getByRole('heading', { level: 1, name: /^PF-/ }).waitFor();

  await enter(page, cluster, 'vendor', '/billing/received');
  await page.getByRole('link', { name: /^PF-/ }).click();
  await page.getByRole('region', { name: 'Lines' }).getByText(/% of €3,180\.00/).waitFor();
  noErrors();
  await context.close();
});

test('the customer downloads its invoice, in German', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/invoices');
  const german = await openPage(browser, { locale: 'de-DE' });
  await german.context.addCookies(await context.cookies());
  await german.page.goto(page.url());
  await german.page.getByRole('cell', { name: 'Plattform GmbH', exact: true }).waitFor();
  expect(await german.page.getByRole('link', { name: /^RE-/ }).allTextContents()).toEqual(['RE-0041']);
  const xml = await download(german.page, german.page.getByRole('button', { name: 'RE-0041 als XRechnung herunterladen' }));
  expect(xml.file).toBe('RE-0041.xml');
  expect(xml.content).toMatch(/xrechnung_3\.0.*Mercedesstraße 120.*4500012345.*<ram:DuePayableAmount>6545\.00</s);
  await german.page.getByRole('link', { name: 'RE-0041' }).click();
  await german.page.getByText('DaVinci Configurator SE: Grundgebühr').waitFor();
  await german.page.getByText('6.545,00 €').waitFor();
  await look(german.page);
  await page.getByRole('link', { name: 'RE-0041' }).waitFor();
  await look(page);
  noErrors();
  german.noErrors();
  await context.close();
  await german.context.close();
});

test('a vendor marks an invoice as paid, credits a part, voids it, and finds all that in its books', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const heading = (name: string) => page.getByRole('heading', { level: 1, name, exact: true });
  const details = page.getByRole('region', { name: 'Details', exact: true });
  const dialog = page.getByRole('dialog');
  await enter(page, cluster, 'vendor', '/billing/invoices');
  await page.getByRole('link', { name: 'RE-0041', exact: true }).click();
  await details.getByText('kreditoren@mercedes.example', { exact: true }).waitFor();
  await button('Mark as paid').click();
  await details.getByText('Paid', { exact: true }).waitFor();
  await button('Mark as unpaid').click();
  await details.getByText('Open', { exact: true }).waitFor();

  await button('Credit…').click();
  await dialog.getByLabel('Description').fill('Outage');
  await dialog.getByLabel('Amount').fill('100');
  await axe(page);
  await button('Issue credit note').click();
  await heading('RE-0044').waitFor();
  await page.getByRole('region', { name: 'Lines' }).getByText('-€119.00', { exact: true }).waitFor();
  await details.getByRole('link', { name: 'RE-0041', exact: true }).click();
  await details.getByRole('link', { name: 'RE-0044', exact: true }).waitFor();
  await look(page);

  await context.clock.setSystemTime(day(3));
  await go(page, 'Billing', 'Invoices');
  await button('Create invoices').click();
  await dialog.filter({ hasText: 'Held drafts stay drafts.' }).getByRole('button', { name: 'Create invoices' }).click();
  await dialog.getByText('These drafts are held.').waitFor();

  await page.goto(cluster.url('vendors', `/billing/journal?start_date=${iso(day(1))}&end_date=${iso(day(28))}`));
  await page.getByRole('table', { name: 'Sums' }).getByRole('cell', { name: '€437.00', exact: true }).waitFor();
  expect((await readExport(page, 'CSV')).content).toMatch(/,RE-0044,[^,]+,credit_note,RE-0041,.*,-100\.00,-19\.00,-119\.00,/);
  expect((await readExport(page, 'ZIP')).content).toContain('RE-0044.pdf');
  await look(page);

  await page.getByRole('table', { name: 'Documents' }).getByRole('link', { name: 'RE-0041', exact: true }).click();
  await button('Void').click();
  await dialog.getByLabel('Type RE-0041 to confirm').fill('RE-0041');
  await page.keyboard.press('Enter');
  await heading('RE-0046').waitFor(); // RE-0045 cancels the credit note
  await page.goto(cluster.url('vendors', '/billing'));
  await page.getByText('€10,580.00 is not invoiced yet.').waitFor(); // with the draft that is still held
  await page.getByRole('table', { name: 'Not invoiced' }).getByRole('cell', { name: 'Mercedes-Benz AG', exact: true }).waitFor();
  await look(page);
  await go(page, 'Home');
  await page.getByText('1 void invoice has not been replaced').waitFor({ state: 'attached' }); // other lines may come first, and fold it away

  await enter(page, cluster, 'tenant', `/costs?month=${iso(day(0)).slice(0, 7)}`);
  await page.getByText('€6,000.00 is not invoiced yet.').waitFor();
  await axe(page);
  noErrors();
  await context.close();
});

test('a vendor counts a held draft as invoiced elsewhere', async () => {
  cluster = await cluster.later(day(12));
  await expect.poll(async () => (await asVendor(cluster, 'GET', '/api/v1/billing/settings')).body, { timeout: 60_000 }).toMatch(/"held_drafts":[1-9]/);
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', '/billing/invoices');
  await page.getByRole('button', { name: 'Already invoiced…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Count as invoiced' }).click();
  await page.getByRole('region', { name: 'Drafts', exact: true }).waitFor({ state: 'detached' });
  noErrors();
  await context.close();
});

test('a vendor changes its VAT rate from a day on, and then leaves invoices to its own system', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'vendor', '/billing/settings');
  await fillIn(page, { 'VAT rate': '21', 'New rate applies from': iso(day(40)) });
  await save(page);
  await page.getByText(`Until ${day(39).toLocaleDateString('en-US', { dateStyle: 'medium', timeZone: 'UTC' })}: 19%`, { exact: true }).waitFor();
  await axe(page);
  await page.getByRole('radio', { name: 'My own system issues the invoices' }).check();
  await page.getByLabel('IBAN', { exact: true }).waitFor({ state: 'detached' });
  await save(page);
  await look(page);

  const run = await asVendor(cluster, 'POST', `/api/v1/billing/invoices/run?period=${iso(day(0)).slice(0, 7)}`);
  expect(run.status, run.body).toBe(200);
  await enter(page, cluster, 'tenant', '/invoices');
  await page.getByRole('link', { name: 'Statement', exact: true }).click();
  await page.getByText('This statement is not an invoice.').waitFor();
  await page.getByRole('region', { name: 'Details', exact: true }).getByRole('link', { name: 'RE-0041', exact: true }).waitFor(); // which it replaces
  expect(await page.getByRole('button', { name: /as XRechnung$/ }).count()).toBe(0);
  await axe(page);
  noErrors();
  await context.close();
});
