// A vendor hosts the server for itself: the operator creates every account, and no page leads to a sign-up or offers a plan.
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { axe, fits, go, openBrowser, openPage, phone } from './browser';
import { mailTo, welcomeLink } from './mail';
import { Servers } from './servers';
import { setPassword } from './steps';

const password = 'a sentence of my own';
const unwanted = /sign(s|ed)?[ -]?up|upgrade|\bplans\b|larger plan|startup|\$\d|mercedes|vector/i;

let servers: Servers;
let browser: Browser;
let opened: Awaited<ReturnType<typeof openPage>>;
let page: Page;

beforeAll(async () => {
  [servers, browser] = await Promise.all([Servers.start('--no-sign-ups'), openBrowser()]);
  opened = await openPage(browser);
  ({ page } = opened);
});

afterEach(() => opened.noErrors());

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

const apex = (path: string): string => `http://localhost:${servers.port}${path}`;

/** Waits for a text, and reads the page that has it. */
async function read(text: string | RegExp): Promise<void> {
  await page.getByText(text).filter({ visible: true }).first().waitFor();
  expect(await page.locator('body').innerText()).not.toMatch(unwanted);
  expect(await page.locator('a[href*="signup"]').count()).toBe(0);
}

async function becomeOwner(email: string): Promise<void> {
  await setPassword(page, welcomeLink(await mailTo(servers.mailDir, email)), password);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /^Account of/ }).waitFor();
}

test('the front page is a way to log in, and tells others what to do', async () => {
  await page.goto(apex('/signup?plan=startup')); // from an older mail
  await read('ask your software vendor');
  await axe(page);
  await fits(page, phone);
  await page.getByLabel('Customer ID').fill('nobody');
  await page.keyboard.press('Enter');
  await read('Company not found');
  await page.getByRole('link', { name: 'Find your company' }).click();
  await read('Look at the link in your invitation');
  await page.goto(apex('/problems/tenant_not_found'));
  await read('ask the operator for an account');
  await page.goto(servers.url('vendors', '/signup'));
  await read('Ask the operator of this server');
});

test('a vendor invites a customer, who is told to ask for an account, and accepts with it', async () => {
  const vendor = await servers.admin('POST', '/v1/vendors', { id: 'norden', name: 'Norden GmbH', owner_email: 'nora@norden.example' });
  expect(vendor.status, vendor.body).toBe(201);
  await becomeOwner('nora@norden.example');
  await read('The operator creates each customer’s account');
  await page.getByRole('link', { name: 'Add product' }).click();
  await page.getByRole('dialog').getByLabel('Product ID').fill('gear-studio');
  await page.getByRole('dialog').getByLabel('Name').fill('Gear Studio');
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.goto(servers.url('vendors', '/licenses/new'));
  await page.getByLabel('Company name').fill('Kranich AG');
  await page.getByLabel('Contact email').fill('it@kranich.example');
  await page.getByLabel('Commit fee per month').fill('5000');
  await read('the account that the operator creates');
  await page.getByRole('main').getByRole('button', { name: 'Generate license' }).click();
  await read('Ask the operator to create an account for Kranich AG');
  await page.getByRole('button', { name: 'Invite', exact: true }).click();
  await read('Only the operator creates new ones');
  await page.getByRole('button', { name: 'Send invitation' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await go(page, 'Customers', 'Waiting');
  await read('Awaiting account');

  const mail = (await mailTo(servers.mailDir, 'it@kranich.example')).replaceAll(/=\r?\n/g, '').replaceAll('=3D', '=');
  expect(mail).toContain('ask Norden GmbH for one');
  expect(mail).not.toMatch(unwanted);
  const link = /https?:\/\/\S+\/invitation\?\S+/.exec(mail)?.[0] ?? '';
  await page.goto(link);
  await read('ask the vendor for one');

  const tenant = await servers.admin('POST', '/v1/tenants', { id: 'kranich', company: 'Kranich AG', owner_email: 'kai@kranich.example' });
  expect(tenant.status, tenant.body).toBe(201);
  await becomeOwner('kai@kranich.example');
  await page.goto(link);
  await page.getByLabel('Customer ID').fill('kranich');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Accept', exact: true }).click();
  await page.getByRole('region', { name: 'Licensed products' }).getByText('Gear Studio').waitFor();
});

test('the customer is offered no plan, and owes for none', async () => {
  await read('Seats and costs');
  await go(page, 'Costs');
  await read('Gear Studio');
  await go(page, 'Settings');
  await read('Enterprise');
  expect(await page.getByText('Price per month').count()).toBe(0);
});

test('the front page of a real server with sign-ups pictures no customers', async () => {
  const open = await Servers.start();
  try {
    await page.goto(`http://localhost:${open.port}/`);
    await page.getByRole('link', { name: 'Choose Enterprise' }).waitFor();
    expect(await page.locator('img[src*="screenshots"]').count()).toBe(0);
  } finally {
    await page.goto('about:blank');
    await open.stop();
  }
});
