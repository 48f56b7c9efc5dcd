// The first hour, as people would click it. A new vendor and a new customer type only what no form
// can know, and come to a checkout and an invoice. Both see the same numbers: the form's 20 seats,
// 5 of them committed for €5,000 a month, and 44 overage uses of €500 each.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { axe, fits, go, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { mailTo, welcomeLink } from './mail';
import { readExport, setPassword, setRecord } from './steps';

type Opened = Awaited<ReturnType<typeof openPage>>;

const seller = { name: 'Toolworks GmbH', id: 'toolworks', domain: 'toolworks.example', person: 'Tom Tanner', email: 'tom@toolworks.example' };
const buyer = { name: 'AUDI AG', id: 'audi-group', domain: 'audi-group.example', person: 'Ada Ames', email: 'ada@audi-group.example' };
const password = 'a sentence of my own';
const product = { id: 'gear-studio', name: 'Gear Studio' };
const commit = 5;
const heldOverage = 2;
const overageUses = 44;

let cluster: Cluster;
let browser: Browser;
let customer: Opened;
let vendor: Opened;
let apiKey = '';

/** It all begins on a first, so that the fee is a whole month's. */
const year = new Date().getUTCFullYear() + 1;
const [begin, invoiced] = [new Date(Date.UTC(year, 2, 1, 9)), new Date(Date.UTC(year, 3, 2, 9))];

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start({ at: begin }), openBrowser()]);
  customer = await openPage(browser);
  vendor = await openPage(browser);
  for (const { context } of [customer, vendor]) await context.clock.setSystemTime(begin);
});

afterEach(() => {
  customer.noErrors();
  vendor.noErrors();
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

async function fillIn(page: Page, values: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(values)) await page.getByLabel(label, { exact: true }).fill(value);
}

async function logIn(page: Page, email: string): Promise<void> {
  await page.getByLabel('Email address').fill(email);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /^Account of/ }).waitFor();
}

/** From the form of a sign-up to Home: a record in the DNS, a mail, a password. */
async function signUp(page: Page, who: typeof seller): Promise<void> {
  await page.getByLabel('Domain').pressSequentially(who.domain);
  await page.getByRole('combobox', { name: 'Country' }).fill('Germany');
  await page.getByRole('option', { name: 'Germany' }).click();
  const fields = page.getByRole('group', { name: 'First administrator' });
  await fields.getByLabel('Name').fill(who.person);
  await fields.getByLabel('Email address').fill(who.email);
  await page.keyboard.press('Enter');
  await page.getByText('Waiting for the record').waitFor();
  await setRecord(cluster, page);
  await page.getByRole('heading', { name: 'Domain verified' }).waitFor(); // without a click
  await setPassword(page, welcomeLink(await mailTo(cluster.ready.mail_dir, who.email, 'is ready')), password);
  await logIn(page, who.email);
}

async function checkOut(user: string): Promise<{ lease_id: string; type: string }> {
  const reply = await cluster.ask(buyer.id, 'POST', '/api/v1/licenses/checkout', { token: apiKey, body: { product_id: product.id, user, ttl_seconds: 3600 } });
  expect(reply.status, reply.body).toBe(201);
  return reply.json();
}

const steps = (page: Page) => page.getByRole('region', { name: 'Get started' });

test('a vendor signs up, adds its product and says who issues invoices', async () => {
  const { page } = vendor;
  await page.goto(cluster.url('vendors', '/signup'));
  await page.getByRole('group', { name: 'Company' }).getByLabel('Name').fill(seller.name);
  await signUp(page, seller);

  await steps(page).getByRole('link', { name: 'Add product' }).click();
  await page.getByRole('dialog').getByLabel('Product ID').fill(product.id);
  await page.getByRole('dialog').getByLabel('Name').fill(product.name);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await go(page, 'Home');
  await steps(page).getByRole('link', { name: 'Choose' }).click();
  await page.getByRole('radio', { name: 'This service issues the invoices' }).check();
  await fillIn(page, {
    'Street address': 'Werkstraße 1', 'Postal code': '70499', City: 'Stuttgart', Email: 'billing@toolworks.example', Phone: '+49 711 555 0100',
    'VAT ID': 'DE123456789', 'VAT rate': '19', IBAN: 'DE02 1203 0000 0000 2020 51',
  });
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved.', { exact: true }).waitFor();
  await go(page, 'Home');
  await steps(page).getByText('2 of 5 done').waitFor();
});

test('it sells a license for a name, an address and two prices, and invites the customer', async () => {
  const { page } = vendor;
  await steps(page).getByRole('link', { name: 'Generate license' }).click();
  const submit = page.getByRole('main').getByRole('button', { name: 'Generate license' });
  await page.getByLabel('Company name').fill(buyer.name);
  await page.getByLabel('Contact email').fill(buyer.email);
  await page.getByLabel('Overage seats').fill('15');
  await page.getByLabel('Commit fee per month').fill('5000');
  await page.getByLabel('Price per overage use').fill('500');
  await page.getByText(`First invoice on Apr 1, ${year}: €5,000.00.`).waitFor();
  expect(await page.locator('details[open]').count()).toBe(0);
  await submit.click();
  await page.getByRole('heading', { name: 'Awaiting sign-up' }).waitFor();
  await page.getByRole('button', { name: 'Invite', exact: true }).click();
  await page.getByRole('button', { name: 'Send invitation' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await go(page, 'Home');
  await steps(page).getByText('3 of 5 done').waitFor();
  await steps(page).getByText('Put a client library into your product.').waitFor();
  await axe(page);
  await fits(page, phone);
});

test('the customer signs up by the invitation, comes back to it at the first login, accepts the offer and makes a key', async () => {
  const { page } = customer;
  const mail = (await mailTo(cluster.ready.mail_dir, buyer.email, 'ready for')).replaceAll(/=\r?\n/g, '').replaceAll('=3D', '=');
  const link = /https?:\/\/\S+\/invitation\?\S+/.exec(mail)?.[0] ?? '';
  await page.goto(link);
  await page.getByRole('link', { name: 'Sign up' }).click();
  await signUp(page, buyer);
  await page.waitForURL('**/invitation?token=*');
  await page.getByText(`${product.name}: 5 seats included for €5,000.00 a month, up to 15 more at €500.00 per overage use`).waitFor();
  await page.getByRole('button', { name: 'Accept', exact: true }).click();
  await page.getByRole('region', { name: 'Licensed products' }).getByRole('row').filter({ hasText: product.name }).getByText('0 / 20').waitFor();

  await steps(page).getByRole('link', { name: /^Generate/ }).click();
  const wizard = page.getByRole('dialog', { name: 'Generate an API key' });
  await wizard.getByLabel('Name').fill('Workstation 042');
  await page.keyboard.press('Enter');
  await wizard.getByRole('checkbox', { name: 'Check out' }).waitFor();
  await wizard.getByRole('button', { name: 'Next' }).click();
  await wizard.getByRole('button', { name: 'Generate key' }).click();
  const secret = page.getByRole('dialog', { name: 'Your new API key' });
  apiKey = (await secret.getByRole('group', { name: 'API key' }).innerText()).trim();
  await secret.getByRole('button', { name: 'I have stored it safely' }).click();

  await go(page, 'Costs', 'Invoices');
  await page.getByRole('link', { name: 'Billing details' }).click();
  await fillIn(page, { 'Street address': 'Auto-Union-Straße 1', 'Postal code': '85057', City: 'Ingolstadt', Email: 'payable@audi-group.example' });
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByText('Saved.', { exact: true }).waitFor();
});

test('the application checks out past the commitment, and both sides see the same', async () => {
  const { page } = customer;
  await go(page, 'Home');
  await page.locator('[data-live="live"]').waitFor();
  for (let i = 0; i < commit; i++) expect((await checkOut(`developer-${i}`)).type).toBe('commit');
  const own = page.getByRole('region', { name: 'Licensed products' }).getByRole('row').filter({ hasText: product.name });
  await own.getByText('5 / 20').waitFor();
  for (let i = 0; i < overageUses; i++) {
    const lease = await checkOut(`guest-${i}`);
    expect(lease.type).toBe('overage');
    if (i < overageUses - heldOverage) {
      const back = await cluster.ask(buyer.id, 'POST', '/api/v1/licenses/return', { token: apiKey, body: { lease_id: lease.lease_id } });
      expect(back.status, back.body).toBe(200);
    }
  }
  await own.getByText('7 / 20').waitFor();
  await page.getByRole('region', { name: 'Recent activity' }).getByText(`guest-${overageUses - 1} checked out`).waitFor();
  await steps(page).waitFor({ state: 'detached' });
  await page.reload();
  await page.getByText('€5,000.00 commit fees + €22,000.00 overage').waitFor();

  await vendor.page.goto(cluster.url('vendors', '/home'));
  const sold = vendor.page.getByRole('table').getByRole('row').filter({ hasText: buyer.name });
  await sold.getByText('7 / 20').waitFor();
  await sold.getByText('44 uses (€22,000.00)').waitFor();
  await steps(vendor.page).waitFor({ state: 'detached' });
  expect(await vendor.page.getByRole('link', { name: 'Generate license' }).count()).toBe(1);
  await vendor.page.getByRole('link', { name: 'Revenue €27,000.00' }).click();
  await vendor.page.getByRole('heading', { name: 'Billing', level: 1 }).waitFor();
  await vendor.page.locator('.card', { hasText: /^Revenue€27,000.00$/ }).waitFor();
  await vendor.page.getByRole('row').filter({ hasText: buyer.name }).getByRole('cell', { name: '€22,000.00', exact: true }).waitFor();
  expect((await readExport(vendor.page, 'CSV')).content).toMatch(/AUDI AG,AUDI AG,.*22000\.00/);
});

test('the operators see tenant, leases and their share', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await context.clock.setSystemTime(begin);
  await page.goto(`${cluster.ready.nodes[0]?.admin ?? ''}/tenants/${buyer.id}`);
  await page.getByLabel('Operator token').fill(cluster.ready.admin_token);
  await page.keyboard.press('Enter');
  await page.getByRole('region', { name: 'Licenses' }).getByRole('row').filter({ hasText: new RegExp(`lic-toolworks-new-\\w+-${year}-001`) }).getByText('7 / 20').waitFor();
  await page.getByRole('button', { name: 'Show leases' }).click();
  await page.getByRole('region', { name: 'Live leases' }).getByText(`guest-${overageUses - 1}`, { exact: true }).waitFor();
  await go(page, 'Billing');
  await page.getByRole('row').filter({ hasText: seller.id }).getByText('€22,000.00').waitFor();
  noErrors();
  await context.close();
});

test('after the month the customer is mailed a complete invoice, and finds it without remembering its ID', async () => {
  const { context, page } = customer;
  await Promise.all([page, vendor.page].map((open) => open.goto('about:blank')));
  cluster = await cluster.later(invoiced);
  await context.clock.setSystemTime(invoiced);
  await mailTo(cluster.ready.mail_dir, 'payable@audi-group.example', 'Toolworks');

  await page.goto(cluster.url(''));
  await page.getByRole('link', { name: 'Forgot your ID?' }).click();
  await page.getByLabel('Email address').fill(buyer.email);
  await page.keyboard.press('Enter');
  expect(await mailTo(cluster.ready.mail_dir, buyer.email, 'new password')).toContain(`your account at ${buyer.id}.`);
  await page.goto(cluster.url(buyer.id, '/invoices'));
  await logIn(page, buyer.email);
  await page.getByRole('row').filter({ hasText: seller.name }).getByRole('link').click();
  const lines = page.getByRole('region', { name: 'Lines' });
  await lines.getByText('€32,130.00').waitFor();
  expect(await lines.getByRole('definition').allTextContents()).toEqual(['€27,000.00', '€5,130.00', '€32,130.00']);
  const sheet = await page.getByRole('main').innerText();
  for (const fact of [seller.name, 'Werkstraße 1', 'DE123456789', buyer.name, '85057 Ingolstadt', product.name, 'DE02', 'On receipt']) expect(sheet).toContain(fact);
  await page.getByRole('button', { name: /as XRechnung$/ }).waitFor();
});
