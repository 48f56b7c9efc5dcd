import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, laptop, openBrowser, openPage, phone, shoot } from './browser';
import { Cluster, until, type Reply } from './cluster';
import { unfold } from './steps';
import { ownerToken, read, type Granted } from './tenant-data';

// One license with every seat term, from the vendor's form to the customer's queue and costs, and an add-on to it.

const product = { id: 'canoe-pro', name: 'CANoe Pro' };

let cluster: Cluster;
let browser: Browser;
let token: string;

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start(), openBrowser()]);
  token = await ownerToken(cluster);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

function asApplication(path: string, body: object, user = 'anna'): Promise<Reply> {
  const { tenant_id: tenant, api_key: key } = cluster.ready.demo;
  return cluster.ask(tenant, 'POST', `/api/v1/licenses/${path}`, { token: key, body, headers: { 'X-Hostname': `ws-${user}.mercedes.com`, 'X-App-Fingerprint': 'ab'.repeat(32) } });
}

async function take(user: string, status: number, more: object = { ttl_seconds: 3_600 }): Promise<Granted & { ticket_id: string }> {
  const reply = await asApplication('checkout', { product_id: product.id, user, ...more }, user);
  expect(reply.status, reply.body).toBe(status);
  return reply.json();
}

function rowOf(page: Page, region: string, text: string): Locator {
  return page.getByRole('region', { name: region }).getByRole('row').filter({ hasText: text });
}

/** Submits the open dialog, and waits until it has closed. */
async function submit(page: Page, button = 'Save'): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name: button, exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

async function generate(page: Page): Promise<string> {
  await enter(page, cluster, 'vendor', `/licenses/new?crm=ACC-98765&name=Mercedes-Benz+AG&tenant=${cluster.ready.demo.tenant_id}`);
  await page.getByRole('combobox', { name: 'Product ID' }).fill(product.id);
  await unfold(page);
  await page.getByLabel('Charge overage').selectOption('By the month’s peak');
  await page.getByLabel('Checkouts that share a seat').selectOption('Those of one user');
  const typed = {
    'Product name': product.name, 'Committed seats': '4', 'Overage seats': '2', 'Commit fee per month': '2000',
    'Price per monthly peak seat': '300', 'Included each month': '1', 'Named users': '12', 'Maximum borrow period': '7',
  };
  for (const [name, value] of Object.entries(typed)) await page.getByRole('textbox', { name }).fill(value);
  await page.getByText('Each month includes 1 monthly peak seat at no charge.').waitFor();
  await page.getByRole('button', { name: 'Generate license' }).click();
  await page.getByRole('link', { name: 'Open the license' }).click();
  await page.getByText('Committed seats can be borrowed for offline use for up to 7 days.').waitFor();
  return new URL(page.url()).pathname.replace('/licenses/', '/products/'); // the customer's page of it
}

async function amend(page: Page): Promise<void> {
  await page.reload();
  await page.getByText('2 monthly peak seats (€300.00)').waitFor();
  await page.getByRole('button', { name: 'Actions' }).click();
  await page.getByRole('menuitem', { name: 'Amend' }).click();
  await unfold(page);
  await page.getByText('This can’t be changed once the license is in force.').waitFor();
  expect(await page.getByLabel('Charge overage').count()).toBe(0);
  await page.getByRole('textbox', { name: 'Hold a returned seat for' }).fill('2');
  await page.getByLabel('Unit of “Hold a returned seat for”').selectOption('hours');
  await page.getByLabel('Names can change after').fill('30');
  await submit(page, 'Amend');
  await page.getByText('A returned seat is held for its user for 2 hours.').waitFor();
  await page.getByText('All checkouts of one user share their seats.').waitFor();
  await go(page, 'Billing');
  await page.getByRole('row').filter({ hasText: product.name }).getByText('2 monthly peak seats').waitFor();
}

async function setRules(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog');
  await enter(page, cluster, 'tenant', '/seat-rules?tab=groups');
  await page.getByRole('button', { name: 'Add group' }).click();
  await dialog.getByLabel('Name').fill('ADAS');
  await dialog.getByLabel('Users').fill('Greta\nhana');
  await dialog.getByLabel('Email domains').fill('no domain');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await dialog.getByText('“no domain”:').waitFor();
  await dialog.getByLabel('Email domains').fill('adas.mercedes.com');
  await submit(page);
  await page.getByRole('cell', { name: 'Users: greta, hana' }).waitFor();

  await go(page, 'Products', 'Seat rules');
  await page.getByRole('link', { name: product.name }).click();
  await page.getByRole('button', { name: 'Add reservation' }).click();
  await dialog.getByRole('combobox', { name: 'Group' }).click();
  await page.getByRole('option', { name: 'adas' }).click();
  await dialog.getByLabel('Seats').fill('5');
  await dialog.getByRole('button', { name: 'Save' }).click();
  await dialog.getByText('the license has only 4 committed').waitFor();
  await dialog.getByLabel('Seats').fill('1');
  await submit(page);

  // What somebody else saves meanwhile stays.
  const path = `/api/v1/seat-rules/${product.id}`;
  const theirs = { exclude: [{ user: 'intern*' }], priority: [{ project: 'release', level: 10 }, { user: 'nightly', level: -5 }] };
  const put = await cluster.ask(cluster.ready.demo.tenant_id, 'PUT', path, { token, body: { ...(await read<object>(cluster, token, path)), ...theirs } });
  expect(put.status, put.body).toBe(200);
  await page.getByRole('button', { name: 'Add limit' }).click();
  await dialog.getByLabel('Seats').fill('2');
  await submit(page);
  await page.getByRole('textbox', { name: 'Idle timeout' }).fill('15');
  await page.keyboard.press('Enter');
  await until('the idle timeout', async () => (await read<{ idle_timeout_seconds: number }>(cluster, token, path)).idle_timeout_seconds === 900);
  expect(await read(cluster, token, path)).toMatchObject({ ...theirs, reserve: [{ group: 'adas', seats: 1 }], max: [{ per: 'user', seats: 2 }] });
  await page.getByText('Users matching intern*').waitFor();
  await axe(page);
  await shoot(page, 'tenant', 'seat-rules', { fullPage: true });
  await page.getByRole('link', { name: 'All seat rules' }).click();
  await page.getByText('1 seat reserved, 1 limit').waitFor();
}

/** Returns the id of Dario's lease. */
async function watchSeats(page: Page, license: string): Promise<string> {
  await take('anna', 201, { borrow_seconds: 3 * 86_400 });
  await take('ben', 201, { ttl_seconds: 3_600, project: 'eq-2027' });
  await take('ben', 201);
  const chen = await take('chen', 201);
  expect((await asApplication('heartbeat', { lease_id: chen.lease_id, idle: true }, 'chen')).status).toBe(200);
  const dario = await take('dario', 201);
  await take('elif', 201);
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, license));
  await page.locator('[data-live="live"]').waitFor();
  await page.getByText('Reserved 1').waitFor();
  const greta = await take('greta', 201); // the month's peak: two above the commitment
  expect((await asApplication('return', { lease_id: greta.lease_id }, 'greta')).status).toBe(200);
  const borrowed = rowOf(page, 'Holders', 'anna');
  await borrowed.getByText('Borrowed', { exact: true }).filter({ visible: true }).waitFor();
  expect(await borrowed.getByRole('button', { name: /^Release/ }).count()).toBe(0);
  await rowOf(page, 'Holders', 'Project eq-2027').waitFor();
  await rowOf(page, 'Holders', 'Shared').waitFor();
  await rowOf(page, 'Holders', 'Went idle').filter({ hasText: 'chen' }).waitFor();
  return dario.lease_id;
}

/** Joins the queue, and keeps the place with an open request, however long the page takes. */
async function waitInQueue(user: string, more: object = {}): Promise<{ ticket: string; reply: Promise<Reply> }> {
  const { ticket_id: ticket } = await take(user, 202, { wait_seconds: 1, ...more });
  return { ticket, reply: asApplication('checkout', { product_id: product.id, user, wait_seconds: 3_600, ticket_id: ticket, ...more }, user) };
}

async function leaveQueue(ticket: string): Promise<void> {
  await cluster.ask(cluster.ready.demo.tenant_id, 'DELETE', `/api/v1/queue/${ticket}`, { token: cluster.ready.demo.api_key });
}

/** The queue comes without a reload, by priority. */
async function watchQueue(page: Page): Promise<void> {
  const farid = await waitInQueue('farid');
  const ines = await waitInQueue('ines', { project: 'release' });
  await page.getByText('2 waiting').waitFor();
  await rowOf(page, 'Waiting for a seat', 'farid').getByRole('cell', { name: '2', exact: true }).waitFor();
  await page.getByText('ines joined the queue for CANoe Pro').waitFor();
  await page.getByRole('button', { name: 'Remove ines from the queue' }).click();
  await submit(page, 'Remove');
  expect((await ines.reply).status).toBe(403);
  await go(page, 'Home');
  await page.getByRole('row').filter({ hasText: product.name }).getByText('1 waiting').waitFor();
  await leaveQueue(farid.ticket);
  expect((await farid.reply).status).toBe(410);
  await page.getByText('1 waiting').first().waitFor({ state: 'detached' });
  await page.goBack();
}

/** A seat that is freed is offered to the first in the queue. An offer lasts 30 seconds, so only one look falls into it. */
async function watchOffer(page: Page): Promise<void> {
  await page.locator('[data-live="live"]').waitFor();
  await page.getByRole('button', { name: 'Release the seat of chen' }).click();
  const [farid, ines] = await Promise.all([take('farid', 202, { wait_seconds: 1 }), take('ines', 202, { wait_seconds: 1, project: 'release' })]);
  await Promise.all([submit(page, 'Release'), rowOf(page, 'Waiting for a seat', 'ines').getByText('Offered').waitFor(), page.getByText('Held 1').waitFor()]);
  await leaveQueue(farid.ticket_id);
  await leaveQueue(ines.ticket_id);
  await page.getByRole('region', { name: 'Waiting for a seat' }).waitFor({ state: 'detached' });
}

async function nameUsers(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Remove chen' }).click();
  await submit(page, 'Remove');
  await page.getByRole('button', { name: 'Add user' }).click();
  await page.getByRole('dialog').getByLabel('User').fill('Jonas');
  await submit(page, 'Add user');
  await rowOf(page, 'Named users', 'jonas').waitFor();
  expect(await rowOf(page, 'Named users', 'chen').count()).toBe(0);
  await fits(page, laptop);
  await fits(page, phone);
  await axe(page);
}

/** Five more seats for anybody, beside the base license's four for named users. */
async function addOn(vendor: Page, tenant: Page): Promise<void> {
  await vendor.goto(new URL(`/licenses/new?crm=ACC-98765&name=Mercedes-Benz+AG&tenant=${cluster.ready.demo.tenant_id}`, vendor.url()).href);
  await vendor.getByRole('combobox', { name: 'Product ID' }).fill(product.id);
  await unfold(vendor);
  const typed = { 'Product name': product.name, 'Committed seats': '5', 'Commit fee per month': '0', 'Grace after revocation': '2', 'Opportunity ID': 'five-more' };
  for (const [name, value] of Object.entries(typed)) await vendor.getByRole('textbox', { name }).fill(value);
  await vendor.getByRole('button', { name: 'Generate license' }).click();
  await vendor.getByRole('button', { name: 'Make it an add-on' }).click();
  await vendor.getByText('Each month includes 1 monthly peak seat at no charge.').waitFor();
  await vendor.getByRole('textbox', { name: 'Names can change after' }).fill('0');
  await vendor.getByRole('textbox', { name: 'Named users' }).fill('0');
  await vendor.getByRole('button', { name: 'Generate license' }).click();
  await vendor.getByRole('link', { name: 'Open the license' }).click();
  await vendor.getByText('All checkouts of one user share their seats.').waitFor();
  await vendor.getByText('or 2 days after it is revoked').waitFor();
  await vendor.getByText('Add-on', { exact: true }).waitFor();

  // Of nine committed seats three are in use and one is reserved, and a user may take two.
  await tenant.goto(cluster.url(cluster.ready.demo.tenant_id, '/products'));
  await tenant.getByRole('row').filter({ hasText: product.name }).getByRole('cell', { name: '2 free', exact: true }).click();
  await tenant.getByRole('region', { name: 'Free seats' }).getByText('3 of 11 seats in use').waitFor();
  await tenant.getByRole('region', { name: 'Not every seat is for everyone' }).getByText('Add-on').waitFor();
  await axe(tenant);
  expect(await tenant.getByRole('radiogroup', { name: 'Licenses' }).getByRole('radio').count()).toBe(2);
}

test('a vendor sets seat terms, and its customer sets rules and sees who holds and who waits', async () => {
  const [vendor, tenant] = await Promise.all([openPage(browser), openPage(browser)]);
  const { page } = tenant;
  const license = await generate(vendor.page);
  await setRules(page);
  const dario = await watchSeats(page, license);
  await watchQueue(page);
  await watchOffer(page);
  await nameUsers(page);

  // A month's peak does not grow with the days: two seats, of which one is included, and the fees of two licenses.
  await page.clock.setFixedTime(new Date(`${new Date().toISOString().slice(0, 7)}-10T12:00:00Z`));
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, '/costs'));
  await page.getByRole('cell', { name: '2 monthly peak seats', exact: true }).waitFor();
  const { totals } = await read<{ totals: { total: number; overage_cost: number }[] }>(cluster, token, '/api/v1/costs');
  expect(totals[0]?.overage_cost).toBe(300);
  const total = new Intl.NumberFormat('en-US', { style: 'currency', currency: 'EUR' }).format(totals[0]?.total ?? 0);
  await page.locator('.card').filter({ hasText: 'Forecast to month’s end' }).getByRole('cell').last().getByText(total).waitFor();

  await amend(vendor.page);
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, license));
  await until('the names to be locked', () => page.getByRole('button', { name: 'Remove jonas' }).isDisabled());
  await page.locator('[data-live="live"]').waitFor();
  expect((await asApplication('return', { lease_id: dario }, 'dario')).status).toBe(200);
  const freeAgain = await rowOf(page, 'Kept for their last user', 'ws-dario.mercedes.com').locator('time').getAttribute('datetime');
  expect((Date.parse(freeAgain ?? '') - Date.now()) / 3_600_000).toBeCloseTo(2, 1);
  await page.getByRole('button', { name: 'Release the seats kept for dario' }).click();
  await submit(page, 'Release');
  await page.getByRole('region', { name: 'Kept for their last user' }).waitFor({ state: 'detached' });
  await page.clock.setSystemTime(new Date());
  await addOn(vendor.page, page);
  vendor.noErrors();
  tenant.noErrors();
});

test('a large group is searched on the server, and changed by entries', async () => {
  const { context, page, noErrors } = await openPage(browser);
  const users = Array.from({ length: 1_500 }, (_, n) => `engineer-${1_000 + n}`);
  expect((await cluster.ask(cluster.ready.demo.tenant_id, 'PUT', '/api/v1/groups/all', { token, body: { users } })).status).toBe(200);
  await enter(page, cluster, 'tenant', '/seat-rules?tab=groups&entries.q=engineer-2499');
  await page.getByRole('button', { name: 'Change the group all' }).click();
  const dialog = page.getByRole('dialog', { name: 'Group all' });
  await dialog.getByRole('button', { name: 'Remove engineer-2499' }).click();
  await dialog.getByRole('button', { name: 'Remove engineer-2499' }).waitFor({ state: 'detached' });
  await dialog.getByLabel('New entries').fill('ida\njon');
  await dialog.getByRole('button', { name: 'Add entries' }).click();
  await until('the new entries', async () => (await read<{ users: string[] }>(cluster, token, '/api/v1/groups/all')).users.length === 1_501);
  noErrors();
  await context.close();
});
