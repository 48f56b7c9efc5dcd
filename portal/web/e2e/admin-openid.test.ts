import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';
import { client, Issuer } from './issuer';
import { Servers } from './servers';
import { totp } from './totp';

// Operators log in at their company's OpenID provider.

let servers: Servers;
let issuer: Issuer;
let browser: Browser;
let folder: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cloudlicenses-openid-'));
  const secret = join(folder, 'secret');
  await writeFile(secret, `${client.secret}\n`, { mode: 0o600 });
  issuer = await Issuer.start();
  [servers, browser] = await Promise.all([
    Servers.start('--openid-issuer', issuer.url, '--openid-client-id', client.id, '--openid-secret-file', secret),
    openBrowser(),
  ]);
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
  issuer?.stop();
  await rm(folder, { recursive: true, force: true });
});

test('an operator logs in at the provider, and leaves a name in the audit log', async () => {
  const { context, page, noErrors } = await openPage(browser);
  issuer.claims = { sub: '1', email: 'ann@example.com', email_verified: true };
  await page.goto(servers.adminURL('n1', '/tenants'));
  const logIn = page.getByRole('button', { name: 'Log in with 127.0.0.1' });
  await logIn.click();
  await page.getByText('ann@example.com is no operator').waitFor();
  await axe(page);

  expect((await servers.admin('POST', '/v1/tokens', { name: 'ann', scope: 'all', email: 'Ann@example.com' })).status).toBe(201);
  await logIn.click();
  await page.waitForURL('**/tenants');
  await page.getByRole('heading', { name: 'Tenants', level: 1 }).waitFor();
  expect((await page.evaluate(async () => {
    const token = sessionStorage.getItem('cloudlicenses.operator') ?? '';
    const made = await fetch('/v1/tenants', { method: 'POST', headers: { Authorization: `Bearer ${token}` }, body: JSON.stringify({ id: 'acme' }) });
    return made.status;
  }))).toBe(201);
  await page.goto(servers.adminURL('n1', '/audit'));
  await page.getByRole('table').getByText('ann@example.com').filter({ visible: true }).first().waitFor();
  await page.getByRole('table').getByText('Login by OpenID').waitFor();

  expect((await servers.admin('POST', '/v1/tokens/ann/revoke')).status).toBe(200);
  await page.reload();
  await logIn.waitFor();
  noErrors();
  await context.close();
});

test('who has a second factor here is asked for it', async () => {
  const { context, page, noErrors } = await openPage(browser);
  issuer.claims = { sub: '2', email: 'bob@example.com', email_verified: true };
  const made = await servers.admin('POST', '/v1/tokens', { name: 'bob', scope: 'read', email: 'bob@example.com', totp: true });
  await page.goto(servers.adminURL('n2', '/login'));
  await page.getByRole('button', { name: 'Log in with 127.0.0.1' }).click();
  await page.getByLabel('Code').fill(totp(made.json<{ secret: string }>().secret, Date.now()));
  await axe(page);
  await page.keyboard.press('Enter');
  await page.getByRole('navigation', { name: 'Main navigation' }).waitFor();
  noErrors();
  await context.close();
});
