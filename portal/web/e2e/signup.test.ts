import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, go, openBrowser, openPage, shoot } from './browser';
import { Cluster } from './cluster';
import { mailTo, welcomeLink } from './mail';
import { setPassword, setRecord } from './steps';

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

const password = 'a sentence of my own';

/** Finds out on the way that a short password is refused. */
async function choosePassword(page: Page, link: string): Promise<void> {
  await page.goto(link);
  await page.getByLabel('New password').fill('short');
  await page.keyboard.press('Enter');
  await page.getByText('At least 12 characters.', { exact: true }).waitFor();
  await axe(page);
  await setPassword(page, link, password);
}

test('the landing page says what this is and what it costs', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(cluster.url(''));
  await page.getByRole('link', { name: 'Sign up your company' }).waitFor();
  const plans = (await cluster.ask('', 'GET', '/api/v1/plans')).json<{ items: { plan: string }[] }>();
  await page.getByRole('link', { name: 'Choose Enterprise' }).waitFor();
  await page.getByText('$199.00 per month from next month').waitFor();
  await page.getByText('Vendors pay 2.5% of their overage revenue').waitFor();
  expect(await page.getByRole('link', { name: /^Choose/ }).count()).toBe(plans.items.length);
  await page.getByRole('img', { name: /^A customer’s portal/ }).evaluate((picture: HTMLImageElement) => picture.decode());
  expect(await page.getByRole('contentinfo').getByRole('link').allTextContents()).toEqual(['Docs', 'API reference']); // dev has no legal links
  await axe(page);
  await page.getByRole('link', { name: 'API reference' }).click();
  await page.getByRole('searchbox').fill('/api/v1/licenses/heartbeat ttl_seconds');
  await page.getByRole('link', { name: 'Extend a lease', exact: true }).click();
  await page.waitForURL(cluster.url('', '/docs/api/developers/leases#extend-a-lease'));
  for (const [question, answer] of [
    ['Who has my seat?', 'who-has-my-seat'], ['why was I refused', 'why-was-i-refused'], ['roles', 'roles-and-invitations'], ['plans', 'plans'], ['closing an account', 'close-an-account'],
  ] as const) {
    await page.getByRole('searchbox').fill(question);
    await page.locator(`#Results li:first-child a[href*="/${answer}#"]`).waitFor();
  }
  await page.goto(cluster.url(''));
  await page.getByLabel('Customer ID').fill(cluster.ready.demo.tenant_id);
  await page.keyboard.press('Enter');
  await page.waitForURL(cluster.url(cluster.ready.demo.tenant_id, '/login'));
  noErrors();
  await context.close();
});

test('a company signs up, proves its domain and logs in', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(cluster.url('', '/signup?plan=startup'));
  await page.getByRole('group', { name: 'Company' }).getByLabel('Name').fill(' Bayerische Motoren Werke AG\u00a0');
  await page.getByLabel('Domain').fill('https://www.bmw.example/de/index.html?a=1');
  expect(await page.getByLabel('Customer ID').inputValue()).toBe('bmw');
  await page.getByLabel('Customer ID').fill('mercedes');
  await page.getByRole('combobox', { name: 'Country' }).fill('Germany');
  await page.getByRole('option', { name: 'Germany' }).click();
  const admin = page.getByRole('group', { name: 'First administrator' });
  await admin.getByLabel('Name').fill('Bea Becker');
  await admin.getByLabel('Email address').fill('bea@bmw.example');
  await page.reload(); // what was typed stays
  expect(await page.getByLabel('Customer ID').inputValue()).toBe('mercedes');
  await page.getByRole('combobox', { name: 'Region' }).click();
  await page.getByRole('option', { name: 'eu-central' }).click();
  expect((await cluster.ask('', 'GET', '/api/v1/regions')).json()).toEqual({ items: ['eu-central'] });
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('Is taken, or looks like one that is').waitFor();
  await axe(page);
  await page.getByLabel('Customer ID').fill('bmw');
  await page.getByRole('button', { name: 'Continue' }).click();

  await page.getByText('Waiting for the record').waitFor();
  expect(await page.evaluate(() => JSON.stringify(sessionStorage))).not.toContain('Becker');
  await axe(page);
  await shoot(page, 'apex', 'verify');
  await page.reload(); // what was begun goes on
  await page.getByText('Waiting for the record').waitFor();
  await setRecord(cluster, page);
  await page.getByRole('heading', { name: 'Domain verified' }).waitFor();
  await axe(page);

  const tenants = (await cluster.admin('GET', '/v1/tenants/bmw')).json<{ id: string; status: string }>();
  expect(tenants).toMatchObject({ id: 'bmw', status: 'active' });
  await choosePassword(page, welcomeLink(await mailTo(cluster.ready.mail_dir, 'bea@bmw.example')));
  await page.getByLabel('Email address').fill('bea@bmw.example');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation', { name: 'Main navigation' }).waitFor();
  await page.getByRole('region', { name: 'Get started' }).getByText('bmw', { exact: true }).waitFor();
  await page.getByRole('button', { name: 'Copy customer ID' }).waitFor();
  await axe(page);
  await go(page, 'Settings', 'Webhooks');
  await page.getByText('Add one to be told when licenses are provisioned').waitFor();
  noErrors();
  await context.close();
});

test('a vendor signs up on the vendors’ host and logs in', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(cluster.url('vendors', '/login'));
  await page.getByRole('link', { name: 'Sign up as a vendor' }).click();
  await page.getByRole('group', { name: 'Company' }).getByLabel('Name').fill('Green Hills Software');
  await page.getByLabel('Domain').fill('greenhills.example');
  await page.getByRole('combobox', { name: 'Country' }).fill('United States');
  await page.getByRole('option', { name: 'United States', exact: true }).click();
  const admin = page.getByRole('group', { name: 'First administrator' });
  await admin.getByLabel('Name').fill('Gil Green');
  await admin.getByLabel('Email address').fill('gil@greenhills.example');
  await axe(page);
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('Waiting for the record').waitFor();
  await setRecord(cluster, page);
  await page.getByRole('heading', { name: 'Domain verified' }).waitFor();
  await choosePassword(page, welcomeLink(await mailTo(cluster.ready.mail_dir, 'gil@greenhills.example')));
  expect(await page.getByLabel('Vendor ID').inputValue()).toBe('greenhills');
  await page.getByLabel('Email address').fill('gil@greenhills.example');
  await page.getByLabel('Password', { exact: true }).fill(password);
  await axe(page);
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Account of Gil Green' }).waitFor();
  noErrors();
  await context.close();
});

test('a customer sees what that vendor offers, and accepts it', async () => {
  const { demo } = cluster.ready;
  const login = { vendor_id: 'greenhills', email: 'gil@greenhills.example', password };
  const { token } = (await cluster.ask('vendors', 'POST', '/api/v1/login', { body: login })).json<{ token: string }>();
  const year = new Date().getUTCFullYear();
  const offer = {
    crm_opportunity_id: 'OPP-1',
    customer: { crm_account_id: 'ACC-1', name: 'Mercedes-Benz AG', tenant_id: demo.tenant_id },
    product: { id: 'multi', name: 'MULTI' },
    entitlement: { total_licenses: 8, commit_qty: 5, max_overage: 3, pricing: { commit_fee_monthly: 900, overage_per_use: 50, currency: 'EUR' } },
    contract: { start_date: `${year}-01-01`, end_date: `${year}-12-31`, auto_renew: true },
    auto_provision: true,
  };
  const made = await cluster.ask('vendors', 'POST', '/api/v1/licenses/generate', { token, body: offer });
  expect(made.json()).toMatchObject({ status: 'waiting_for_tenant', reason: 'vendor_not_accepted' });

  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant');
  await page.getByRole('listitem').filter({ hasText: 'Green Hills Software (greenhills.example) wants to provide licenses to you' }).getByRole('button', { name: 'Review' }).click();
  await page.getByText('Green Hills Software (greenhills.example) asks to provide licenses to you').waitFor();
  await page.getByText('MULTI: 5 seats included for €900.00 a month, up to 3 more at €50.00 per overage use').waitFor();
  await page.getByText(`From Jan 1, ${year} to Dec 31, ${year}. Renews automatically for the same term. Billed monthly.`).waitFor();
  await axe(page);
  await page.getByRole('button', { name: 'Accept' }).click();
  await page.getByText('Green Hills Software is accepted.').waitFor();
  await page.getByRole('cell', { name: 'MULTI' }).waitFor();
  noErrors();
  await context.close();
});

test('the record may be set by somebody else, when the page is long closed, and the first login still leads to the invitation', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(cluster.url('', '/invitation?token=lic-1.secret'));
  await page.getByRole('link', { name: 'Sign up' }).click();
  await page.getByRole('group', { name: 'Company' }).getByLabel('Name').fill('Polestar AB');
  await page.getByLabel('Domain').fill('polestar.example');
  await page.getByRole('combobox', { name: 'Country' }).fill('Sweden');
  await page.getByRole('option', { name: 'Sweden' }).click();
  const admin = page.getByRole('group', { name: 'First administrator' });
  await admin.getByLabel('Name').fill('Pia Persson');
  await admin.getByLabel('Email address').fill('pia@polestar.example');
  await page.getByRole('button', { name: 'Continue' }).click();
  const link = await page.getByRole('link', { name: 'Email this to your IT team' }).getAttribute('href');
  noErrors();
  await page.close();

  const body = new URL(link ?? '').searchParams.get('body') ?? '';
  const value = /^Value: (.+)$/m.exec(body)?.[1]?.trim();
  const set = await cluster.admin('PUT', '/v1/dev/dns', { name: /^Name: (.+)$/m.exec(body)?.[1]?.trim(), type: 'TXT', value });
  expect(set.status, set.body).toBeLessThan(300);
  await setPassword(await context.newPage(), welcomeLink(await mailTo(cluster.ready.mail_dir, 'pia@polestar.example')), password);

  const later = await context.newPage();
  await later.goto(cluster.url('polestar'));
  await later.getByLabel('Email address').fill('pia@polestar.example');
  await later.getByLabel('Password', { exact: true }).fill(password);
  await later.keyboard.press('Enter');
  await later.waitForURL(cluster.url('polestar', '/invitation?token=lic-1.secret'));
  await later.goto(cluster.url('polestar'));
  await later.waitForURL('**/home'); // only the first time
  await context.close();
});

test('a host that is nobody’s says so, and an address that is no page', async () => {
  const { context, page } = await openPage(browser);
  await page.goto(cluster.url('nobody-here', '/users'));
  await page.getByRole('heading', { name: 'Company not found' }).waitFor();
  await axe(page);
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, '/no/such/page'));
  await page.getByRole('heading', { name: 'Page not found' }).waitFor();
  await axe(page);
  await page.goto(cluster.url('', '/problems/overage_cap_reached'));
  await page.getByRole('heading', { name: 'Overage cap reached' }).waitFor();
  await axe(page);
  await page.goto(cluster.url('', '/problems/no_such_code'));
  await page.getByRole('heading', { name: 'Unknown problem' }).waitFor();
  await context.close();
});
