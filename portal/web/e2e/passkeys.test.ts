import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';
import { mailTo, welcomeLink } from './mail';
import { Servers } from './servers';

// Passkeys of the browser's own virtual authenticator.

let servers: Servers;
let browser: Browser;
let context: BrowserContext;
let page: Page;
let noErrors: () => void;
const tenant = 'acme';
const owner = 'olga@acme.com';
const password = 'a sentence of my own';

beforeAll(async () => {
  servers = await Servers.start();
  browser = await openBrowser();
  expect((await servers.admin('POST', '/v1/tenants', { id: tenant, company: 'Acme', owner_email: owner })).status).toBe(201);
  const link = new URL(welcomeLink(await mailTo(servers.mailDir, owner)));
  const set = await servers.ask(tenant, 'POST', '/api/v1/password', '', { token: link.searchParams.get('token'), password });
  expect(set.status, set.body).toBe(200);
  ({ context, page, noErrors } = await openPage(browser));
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

const passkeys = () => page.getByRole('region', { name: 'Passkeys' });

test('who has added a passkey logs in without a password', async () => {
  await page.goto(servers.url(tenant, '/login?next=/account'));
  await page.getByRole('button', { name: 'Log in with a passkey' }).waitFor();
  await page.getByLabel('Email address').fill(owner);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');

  const cdp = await context.newCDPSession(page);
  await cdp.send('WebAuthn.enable');
  await cdp.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true },
  });
  const add = async (name: string): Promise<void> => {
    await passkeys().getByRole('button', { name: 'Add a passkey' }).click();
    await page.getByRole('dialog').getByLabel('Name').fill(name);
    await page.keyboard.press('Enter');
  };
  await add('Work laptop');
  await page.getByText('Your passkey is added.').waitFor();
  await passkeys().getByText('Work laptop').waitFor();
  await mailTo(servers.mailDir, owner, 'new passkey');
  await add('The same device');
  await page.getByText('This device already has a passkey for your account.').waitFor();
  await axe(page);
  await page.keyboard.press('Escape');
  await axe(page);

  await page.getByRole('button', { name: /^Account of/ }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).click();
  await page.waitForURL('**/login');
  await axe(page);
  await page.getByRole('button', { name: 'Log in with a passkey' }).click();
  await page.getByRole('button', { name: /^Account of/ }).waitFor();
  await page.goto(servers.url(tenant, '/account'));
  await passkeys().getByText('last used').waitFor();
  noErrors();
});

test('a passkey proves who one is, and one that is removed opens nothing', async () => {
  await servers.restart('11m');
  await page.reload();
  await passkeys().getByRole('button', { name: 'Remove Work laptop' }).click();
  await page.getByRole('dialog', { name: 'Remove Work laptop?' }).getByRole('button', { name: 'Remove' }).click();
  const proof = page.getByRole('dialog', { name: 'Confirm it’s you' });
  await proof.getByLabel('Password', { exact: true }).waitFor();
  await axe(page);
  await proof.getByRole('button', { name: 'Use a passkey' }).click();
  await page.getByText('The passkey is removed.').waitFor();
  await passkeys().getByText('Work laptop').waitFor({ state: 'detached' });

  await page.getByRole('button', { name: /^Account of/ }).click();
  await page.getByRole('menuitem', { name: 'Log out' }).click();
  await page.getByRole('button', { name: 'Log in with a passkey' }).click();
  await page.getByText('This passkey is not known here, or was removed').waitFor();
  noErrors();
});
