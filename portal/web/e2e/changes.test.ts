import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, openBrowser, openPage, phone } from './browser';
import { Cluster, until } from './cluster';
import { checkouts, ownerToken, read } from './tenant-data';
import { asVendor } from './vendor-data';

// The demo's license, 5 committed seats for €5,000 a month: what its vendor changes, its customer refuses or accepts.

let cluster: Cluster;
let browser: Browser;
let token: string;
let vendor: Page;
let customer: Page;
let path: string;
let noErrors: () => void;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start(), openBrowser()]);
  token = await ownerToken(cluster);
  path = `/licenses/${cluster.ready.demo.license_id}`;
  expect((await asVendor(cluster, 'PATCH', `/api/v1${path}`, { contract: { end_date: `${new Date().getUTCFullYear() + 1}-12-31` } })).status).toBe(200);
  const [one, other] = [await openPage(browser), await openPage(browser)];
  [vendor, customer] = [one.page, other.page];
  noErrors = () => [one, other].forEach((opened) => opened.noErrors());
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

const quoteIn = (place: Locator): Locator => place.getByRole('group', { name: 'Quote' });
const changes = (): Locator => customer.getByRole('region', { name: 'Contract changes' });

const now = new Date();
/** The first day of a month after this one. */
const firstIn = (months: number): string => new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() + months)).toISOString().slice(0, 10);
const shown = (day: string): string => new Date(day).toLocaleDateString('en-US', { dateStyle: 'medium', timeZone: 'UTC' });

async function openAmend(): Promise<Locator> {
  await enter(vendor, cluster, 'vendor', path);
  await vendor.getByRole('button', { name: 'Actions' }).click();
  await vendor.getByRole('menuitem', { name: 'Amend' }).click();
  return vendor.getByRole('dialog');
}

async function amend(dialog: Locator): Promise<void> {
  await dialog.getByRole('button', { name: 'Amend' }).click();
  await dialog.waitFor({ state: 'detached' });
}

/** The amounts that a quote gives for this month, a full month and the whole term. */
async function figuresOf(place: Locator): Promise<string[]> {
  return [...(await quoteIn(place).innerText()).matchAll(/costs (€[\d,]+\.\d\d)/g)].map(([, amount = '']) => amount);
}

/** Costs has this as the month's commit fee. A node keeps its sums for a second. */
async function expectCosts(fee = ''): Promise<void> {
  const amount = Number(fee.replaceAll(/[€,]/g, ''));
  await until(`costs of ${fee}`, async () => (await cluster.ask(cluster.ready.demo.tenant_id, 'GET', '/api/v1/costs', { token })).json<{ totals: { total: number }[] }>().totals[0]?.total === amount || undefined);
  await enter(customer, cluster, 'tenant', '/costs');
  await customer.getByRole('row').filter({ hasText: 'DaVinci' }).getByRole('cell', { name: fee, exact: true }).first().waitFor();
}

/** Opens the customer's confirmation and confirms it. Returns the figures that it showed. */
async function confirm(name: string): Promise<string[]> {
  await changes().getByRole('button', { name }).click();
  const dialog = customer.getByRole('dialog');
  const figures = await figuresOf(dialog);
  await dialog.getByRole('button', { name }).click();
  await dialog.waitFor({ state: 'detached' });
  return figures;
}

test('the customer sees what the vendor was quoted for more seats, and refuses them', async () => {
  await enter(vendor, cluster, 'vendor', path);
  await vendor.getByRole('button', { name: 'Change seats' }).click();
  const dialog = vendor.getByRole('dialog');
  await dialog.getByLabel('Committed seats').fill('8');
  expect(await dialog.getByLabel('Commit fee per month').inputValue()).toBe('8,000.00');
  await quoteIn(dialog).getByText('Total seats: 20 → 23').waitFor();
  expect(await dialog.getByLabel('Applies from').inputValue()).toBe(now.toISOString().slice(0, 10));
  await quoteIn(dialog).getByText(/^The customer can refuse this until/).waitFor();
  const quoted = await figuresOf(dialog);
  expect(quoted).toEqual([expect.any(String), '€8,000.00', expect.any(String)]);
  await axe(vendor);
  await dialog.getByRole('button', { name: 'Change seats' }).click();
  await dialog.waitFor({ state: 'detached' });
  await expectCosts(quoted[0]);

  await enter(customer, cluster, 'tenant', '/products');
  await changes().getByRole('button', { name: 'Terms and costs' }).click();
  expect(await figuresOf(changes())).toEqual(quoted);
  await axe(customer);
  await fits(customer, phone);
  expect((await confirm('Refuse change')).slice(0, 2)).toEqual(['€5,000.00', '€5,000.00']);
  await expectCosts('€5,000.00');
  expect(await read(cluster, token, `/api/v1${path}`)).toMatchObject({ commit_qty: 5, total_licenses: 20 });

  await enter(vendor, cluster, 'vendor');
  await vendor.getByRole('listitem').filter({ hasText: 'Mercedes-Benz AG has refused' }).getByRole('link', { name: 'View license' }).click();
  await vendor.getByRole('region', { name: 'History' }).getByText('Change of seats refused').waitFor();
  noErrors();
});

test('a change is scheduled for the day that the vendor names, and both see what applies today', async () => {
  let dialog = await openAmend();
  await dialog.getByLabel('Committed seats').fill('10');
  await dialog.getByLabel('Commit fee per month').fill('12000');
  await dialog.getByLabel('Applies from').fill(firstIn(2));
  await quoteIn(dialog).getByText(`Scheduled for ${shown(firstIn(2))}.`).waitFor();
  await amend(dialog);
  await vendor.getByText(`Scheduled: 10 seats for €12,000.00 a month from ${shown(firstIn(2))}.`).waitFor();
  await vendor.getByRole('region', { name: 'Seats and price' }).getByText('€5,000.00').waitFor();
  await vendor.getByRole('region', { name: 'History' }).getByText('Amended').first().waitFor();

  // Fewer seats would join the scheduled change, and more than it has would apply at once.
  await vendor.getByRole('button', { name: 'Change seats' }).click();
  for (const [seats, day] of [['4', firstIn(2)], ['12', now.toISOString().slice(0, 10)]] as const) {
    await dialog.getByLabel('Committed seats').fill(seats);
    await quoteIn(dialog).getByText(`Committed seats: 5 → ${seats}`).waitFor();
    expect(await dialog.getByLabel('Applies from').inputValue()).toBe(day);
  }
  expect(await dialog.getByLabel('Commit fee per month').inputValue()).toBe('12,000.00');

  dialog = await openAmend();
  expect(await dialog.getByLabel('Applies from').inputValue()).toBe(firstIn(2));
  await dialog.getByLabel('Applies from').fill(firstIn(3));
  await quoteIn(dialog).getByText(`Scheduled for ${shown(firstIn(3))}.`).waitFor();
  await axe(vendor);
  await amend(dialog);
  const line = `changes to 10 seats for €12,000.00 a month on ${shown(firstIn(3))}`;
  await enter(vendor, cluster, 'vendor');
  await vendor.getByRole('region', { name: 'Today' }).getByText(line).waitFor();
  await vendor.getByRole('row').filter({ hasText: 'DaVinci' }).filter({ hasText: '€5,000.00' }).getByText('0 / 20').waitFor();

  await enter(customer, cluster);
  await customer.getByRole('listitem').filter({ hasText: line }).getByRole('link', { name: 'View license' }).click();
  await changes().getByText(`Scheduled: 10 seats for €12,000.00 a month from ${shown(firstIn(3))}.`).waitFor();
  expect(await changes().innerText()).not.toContain('The vendor has changed');
  await changes().getByRole('button', { name: 'Refuse change' }).click();
  await customer.getByRole('dialog').getByText('the earlier terms apply: 5 seats for €5,000.00 a month.').waitFor();
  noErrors();
});

test('the vendor withdraws a scheduled change', async () => {
  const dialog = await openAmend();
  await dialog.getByRole('button', { name: 'Go back to today’s terms' }).click();
  await amend(dialog);
  await vendor.getByText(/^Scheduled: /).waitFor({ state: 'detached' });
  const license = (await asVendor(cluster, 'GET', `/api/v1${path}?consistency=linearizable`)).json<object>();
  expect(license).toMatchObject({ entitlement: { commit_qty: 5, pricing: { commit_fee_monthly: 5_000 } } });
  expect(license).not.toHaveProperty('in_force');
  noErrors();
});

test('a scheduled rise has no button, and more seats say that they replace it', async () => {
  const dialog = await openAmend();
  await dialog.getByLabel('Commit fee per month').fill('5500');
  await dialog.getByLabel('Applies from').fill(firstIn(2));
  await quoteIn(dialog).getByText(`Scheduled for ${shown(firstIn(2))}.`, { exact: true }).waitFor();
  await amend(dialog);
  await enter(customer, cluster, 'tenant', `/products/${cluster.ready.demo.license_id}`);
  await quoteIn(changes()).getByText(/^Scheduled: 5 seats for €5,500/).waitFor();
  expect(await changes().getByRole('button', { name: /now$/ }).count()).toBe(0);

  expect((await cluster.ask(cluster.ready.demo.tenant_id, 'PUT', `/api/v1${path}/seat-request`, { token, body: { commit_qty: 7 } })).status).toBe(200);
  await enter(vendor, cluster, 'vendor', path);
  await vendor.getByRole('button', { name: 'Answer request' }).click();
  await vendor.getByRole('dialog').getByText(/^Scheduled: 5 seats for €5,500/).waitFor();
  await quoteIn(vendor.getByRole('dialog')).getByText(`This replaces what was scheduled for ${shown(firstIn(2))} (Commit fee per month: €5,500.00).`).waitFor();
  noErrors();
});

test('more seats are scheduled, and the customer gets them early', async () => {
  const dialog = await openAmend();
  await dialog.getByLabel('Committed seats').fill('6');
  await dialog.getByLabel('Overage seats').fill('14');
  await dialog.getByLabel('Commit fee per month').fill('6500');
  await quoteIn(dialog).getByText(`Scheduled for ${shown(firstIn(2))}. The customer can get the added seats earlier.`).waitFor();
  const quoted = await figuresOf(dialog);
  expect(quoted.slice(0, 2)).toEqual(['€5,000.00', '€6,500.00']);
  await amend(dialog);
  await expectCosts(quoted[0]);

  await enter(customer, cluster, 'tenant', `/products/${cluster.ready.demo.license_id}`);
  expect(await figuresOf(changes())).toEqual(quoted);
  const [thisMonth] = await confirm('Get the seats now');
  expect(thisMonth).not.toBe('€5,000.00');
  await expectCosts(thisMonth);
  noErrors();
});

test('a dearer license in place of a revoked one has seats at once', async () => {
  await enter(vendor, cluster, 'vendor', `/licenses/new?copy=${cluster.ready.demo.license_id}`);
  await vendor.getByRole('combobox', { name: 'Customer' }).click();
  await vendor.getByRole('option', { name: /Mercedes/ }).click();
  await vendor.getByLabel('Commit fee per month').fill('9000');
  await vendor.getByRole('main').getByRole('button', { name: 'Generate license' }).click();
  expect(await vendor.getByRole('link', { name: `Open ${cluster.ready.demo.license_id}` }).getAttribute('href')).toBe(path);
  expect((await asVendor(cluster, 'POST', `/api/v1${path}/revoke`)).status).toBe(200);
  await vendor.getByRole('main').getByRole('button', { name: 'Generate license' }).click();
  await vendor.getByRole('link', { name: 'Open the license' }).waitFor();

  await enter(customer, cluster, 'tenant', '/products');
  await customer.getByRole('row').filter({ hasText: 'DaVinci' }).getByText('0 / 20').waitFor();

  // A link to the former license shows the product's seats of today.
  await checkouts(cluster, ['anna@mercedes.com']);
  await enter(customer, cluster, 'tenant', `/products/${cluster.ready.demo.license_id}?by=month`);
  await customer.getByText('1 of 20 seats in use').waitFor();
  await customer.getByRole('button', { name: 'Release the seat of anna@mercedes.com' }).waitFor();
  await customer.getByRole('radiogroup', { name: 'Licenses' }).getByRole('radio', { checked: false }).click();
  await customer.getByRole('region', { name: 'Seats and prices' }).getByText('€9,000.00').waitFor();
  noErrors();
});

test('a license that began in the past shows what its past days cost', async () => {
  await enter(vendor, cluster, 'vendor', `/licenses/new?copy=${cluster.ready.demo.license_id}`);
  await vendor.getByRole('combobox', { name: 'Customer' }).click();
  await vendor.getByRole('option', { name: /Mercedes/ }).click();
  await vendor.getByRole('checkbox', { name: /^Add-on/ }).check();
  await vendor.getByLabel('First day').fill(firstIn(-1));
  await vendor.getByText(/^The days before today cost €[\d,.]+\.$/).waitFor();
  noErrors();
});

test('what renews and what ends is said before a renewal, a cancellation and an annulment', async () => {
  const year = now.getUTCFullYear() + 1;
  const sell = async (opportunity: string, more: object): Promise<string> => (await asVendor(cluster, 'POST', '/api/v1/licenses/generate', {
    crm_opportunity_id: opportunity, customer: { crm_account_id: 'ACC-RENEWING', name: 'Mercedes', tenant_id: 'mercedes' }, product: { id: 'canoe' },
    entitlement: { commit_qty: 2, max_overage: 0, total_licenses: 2, pricing: { commit_fee_monthly: 400, overage_per_use: 0, currency: 'EUR' } },
    contract: { start_date: firstIn(0), end_date: `${year}-12-31`, auto_renew: true, billing_cycle: 'monthly' }, ...more,
  })).json<{ license_id: string }>().license_id;
  const [main, addOn] = [await sell('main', {}), await sell('add-on', { add_on: true })];

  await enter(vendor, cluster, 'vendor', `/licenses/new?renew=${main}`);
  await vendor.getByText(`${addOn}: 2 seats for €400.00 a month`).waitFor();

  path = `/licenses/${main}`;
  const dialog = await openAmend();
  await dialog.getByLabel('Last day').fill(`${year}-06-30`);
  await quoteIn(dialog).getByText(`The add-on ${addOn} stops renewing too, and ends on ${shown(`${year}-12-31`)}.`).waitFor();
  await dialog.getByLabel('This corrects a mistake').check();
  expect(await dialog.getByLabel('Renew automatically').isChecked()).toBe(true);
  await dialog.getByLabel('This corrects a mistake').uncheck();
  await dialog.getByLabel('Renew automatically').check();
  await quoteIn(dialog).getByText(`The license doesn’t end on ${shown(`${year}-06-30`)}: it then renews automatically.`).waitFor();

  await enter(vendor, cluster, 'vendor', `/licenses/new?renew=${main}`);
  await vendor.getByText('Billing cycle', { exact: true }).click();
  await vendor.getByRole('combobox', { name: 'Billing' }).click();
  await vendor.getByRole('option', { name: 'Yearly' }).click();
  expect(await vendor.getByLabel('Count months and cycles').isChecked()).toBe(true);
  await vendor.getByRole('main').getByRole('button', { name: 'Generate license' }).click();
  await vendor.getByRole('link', { name: 'Open the license' }).click();
  await vendor.getByRole('button', { name: 'Actions' }).click();
  await vendor.getByRole('menuitem', { name: 'Annul' }).click();
  await vendor.getByText(`The earlier license ${main} is set to renew automatically, and this one then no longer stops that.`).waitFor();
  noErrors();
});

test('a cancellation names the successor, and annuls it only if that is ticked', async () => {
  const year = now.getUTCFullYear() + 1;
  const sell = async (start: string, end: string): Promise<string> => (await asVendor(cluster, 'POST', '/api/v1/licenses/generate', {
    crm_opportunity_id: `from-${start}`, customer: { crm_account_id: 'ACC-RENEWING', name: 'Mercedes', tenant_id: 'mercedes' }, product: { id: 'kayak', name: 'Kayak' },
    entitlement: { commit_qty: 2, max_overage: 0, total_licenses: 2, pricing: { commit_fee_monthly: 400, overage_per_use: 0, currency: 'EUR' } },
    contract: { start_date: start, end_date: end, auto_renew: true, billing_cycle: 'monthly' },
  })).json<{ license_id: string }>().license_id;
  const [first, second, third] = [await sell(firstIn(0), `${year}-12-31`), await sell(`${year + 1}-01-01`, `${year + 1}-12-31`), await sell(`${year + 2}-01-01`, `${year + 2}-12-31`)];
  const annulled = async (id: string): Promise<boolean> => (await asVendor(cluster, 'GET', `/api/v1/licenses/${id}?consistency=linearizable`)).json<{ annulled?: boolean }>().annulled === true;

  path = `/licenses/${first}`;
  let dialog = await openAmend();
  await vendor.getByText(`No. The license ${second} follows it.`).waitFor();
  await dialog.getByLabel('Last day').fill(`${year}-06-30`);
  await quoteIn(dialog).getByText(`The license ${second} still follows on ${shown(`${year + 1}-01-01`)}, and its term costs €4,800.00.`).waitFor();
  await dialog.getByLabel(`Annul ${second} too`).waitFor();
  await amend(dialog);
  expect(await annulled(second)).toBe(false);
  await enter(vendor, cluster, 'vendor', '/renewals');
  await vendor.getByRole('row').filter({ hasText: 'Kayak' }).filter({ hasText: 'Resumes later' }).getByText(`The next license begins on ${shown(`${year + 1}-01-01`)}.`).waitFor();

  dialog = await openAmend();
  await dialog.getByLabel('Last day').fill(`${year}-05-31`);
  await dialog.getByLabel(`Annul ${second} too`).check();
  await amend(dialog);
  expect([await annulled(second), await annulled(third)]).toEqual([true, false]);
  noErrors();

  await vendor.route(`**/licenses/${third}/annul`, (route) => route.fulfill({ status: 403, contentType: 'application/problem+json', json: { status: 403, code: 'forbidden' } }));
  await vendor.getByRole('button', { name: 'Actions' }).click();
  await vendor.getByRole('menuitem', { name: 'Revoke' }).click();
  await dialog.getByLabel(`Annul ${third} too`).check();
  await dialog.getByRole('textbox').fill(first);
  await dialog.getByRole('button', { name: 'Revoke' }).click();
  await vendor.getByText(`${first} is revoked`).waitFor();
  await vendor.getByText(`Your change is saved, but annulling ${third} failed`).waitFor();
});
