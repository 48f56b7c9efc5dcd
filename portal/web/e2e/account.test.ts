import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';
import { mailTo, welcomeLink } from './mail';
import { Servers } from './servers';
import { totp } from './totp';

// How people guard their accounts.

let servers: Servers;
let browser: Browser;
const tenant = 'acme';
const owner = 'olga@acme.com';
let password = 'a sentence of my own';

beforeAll(async () => {
  servers = await Servers.start();
  browser = await openBrowser();
  expect((await servers.admin('POST', '/v1/tenants', { id: tenant, company: 'Acme', owner_email: owner })).status).toBe(201);
  const link = new URL(welcomeLink(await mailTo(servers.mailDir, owner)));
  const set = await servers.ask(tenant, 'POST', '/api/v1/password', '', { token: link.searchParams.get('token'), password });
  expect(set.status, set.body).toBe(200);
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

async function logIn(path: string): Promise<{ context: BrowserContext; page: Page; noErrors: () => void }> {
  const opened = await openPage(browser);
  await opened.page.goto(servers.url(tenant, `/login?next=${encodeURIComponent(path)}`));
  await opened.page.getByLabel('Email address').fill(owner);
  await opened.page.getByLabel('Password', { exact: true }).fill(password);
  await opened.page.keyboard.press('Enter');
  return opened;
}

test('sessions are listed and ended, and a new password ends the others', async () => {
  const { context, page, noErrors } = await logIn('/account');
  const list = page.getByRole('region', { name: 'Where you are logged in' });
  await list.getByText('This browser').waitFor();
  const first = await logIn('/account');
  await first.page.getByRole('heading', { name: 'Your account' }).waitFor();
  await page.reload();
  await list.getByRole('button', { name: /^End the session of .*Chrome.* on Linux$/ }).click();
  await page.getByText('The session has ended.').waitFor();
  await first.page.reload();
  await first.page.waitForURL('**/login?next=*');
  await first.context.close();

  const second = await logIn('/account');
  await second.page.getByRole('heading', { name: 'Your account' }).waitFor();
  await page.getByRole('button', { name: 'Change password' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Current password').fill(password);
  await dialog.getByLabel('New password').fill('Password1234!');
  await axe(page);
  await page.keyboard.press('Enter');
  await dialog.getByText('easy to guess').waitFor();
  password = 'four other words here';
  await dialog.getByLabel('New password').fill(password);
  await page.keyboard.press('Enter');
  await page.getByText('Your password is changed.').waitFor();
  await mailTo(servers.mailDir, owner, 'has changed');
  await second.page.reload();
  await second.page.waitForURL('**/login?next=*');
  await second.context.close();
  noErrors();
  await context.close();
});

test('long after logging in, a new owner takes a proof of who one is', async () => {
  const { context, page, noErrors } = await logIn('/users');
  await page.getByRole('button', { name: 'Invite user' }).waitFor();
  await servers.restart('11m');
  await page.reload();
  const invite = async (): Promise<void> => {
    await page.getByRole('button', { name: 'Invite user' }).click();
    await page.getByLabel('Name', { exact: true }).fill('Otto Owner');
    await page.getByLabel('Email address').fill('otto@acme.com');
    await page.getByRole('dialog').getByRole('radio', { name: /^Owner/ }).check();
    await page.keyboard.press('Enter');
  };
  await invite();
  const proof = page.getByRole('dialog', { name: 'Confirm it’s you' });
  await proof.getByLabel('Password', { exact: true }).fill('not the password');
  await page.keyboard.press('Enter');
  await proof.getByText("is not this account's password").waitFor();
  await axe(page);
  await proof.getByRole('button', { name: 'Log in again instead' }).click();
  await page.waitForURL('**/login?next=%2Fusers*');
  await page.getByLabel('Email address').fill(owner);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').getByRole('radio', { name: /^Owner/ }).waitFor();
  await servers.restart('22m');
  await page.goto(servers.url(tenant, '/users'));
  await invite();
  await proof.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.getByRole('table').getByText('otto@acme.com').waitFor();
  noErrors();
  await context.close();
});

test('a company demands the second factor: who has none sets it up at the log-in', async () => {
  const before = await logIn('/settings?tab=login');
  await before.page.getByRole('switch', { name: 'Require a second factor' }).check();
  await axe(before.page);
  await before.page.getByRole('button', { name: 'Save' }).click();
  await before.page.getByText('The login rules are saved.').waitFor();
  before.noErrors();
  await before.context.close();

  const { context, page, noErrors } = await logIn('/users');
  await page.getByText('Your company requires a second factor.').waitFor();
  await axe(page);
  await servers.restart('33m');
  await page.reload();
  const proof = page.getByRole('dialog', { name: 'Confirm it’s you' });
  await proof.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  const secret = await page.getByRole('group', { name: 'Secret' }).innerText();
  await page.getByLabel('Code').fill(totp(secret, Date.now() + 33 * 60_000)); // the servers' clocks are ahead
  await page.getByRole('button', { name: 'Turn on' }).click();
  await page.getByRole('heading', { name: 'Users', level: 1 }).waitFor();
  noErrors();
  await context.close();
});
