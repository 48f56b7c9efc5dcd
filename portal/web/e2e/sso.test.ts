import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';
import { Cluster } from './cluster';
import { client, Issuer } from './issuer';

let cluster: Cluster;
let issuer: Issuer;
let browser: Browser;

beforeAll(async () => {
  [cluster, issuer, browser] = await Promise.all([Cluster.start(), Issuer.start(), openBrowser()]);
});

afterAll(async () => {
  await browser?.close();
  issuer?.stop();
  await cluster?.stop();
});

test('the provider confirms who one is, and leads back to where one was', async () => {
  const { demo } = cluster.ready;
  const login = await cluster.ask(demo.tenant_id, 'POST', '/api/v1/login', { body: { email: demo.admin_email, password: demo.admin_password } });
  const { token } = login.json<{ token: string }>();
  const [, domain] = demo.admin_email.split('@');
  const set = await cluster.ask(demo.tenant_id, 'PUT', '/api/v1/sso', {
    token, body: { issuer: issuer.url, client_id: client.id, client_secret: client.secret, email_domains: [domain], enforce: true },
  });
  expect(set.status, set.body).toBe(200);
  issuer.claims = { sub: '1', email: demo.admin_email, email_verified: true };

  const { context, page, noErrors } = await openPage(browser);
  await page.goto(cluster.url(demo.tenant_id, '/account'));
  await page.getByRole('link', { name: 'Log in with 127.0.0.1' }).click();
  await page.waitForURL('**/account'); // the provider has asked nobody
  await page.getByRole('button', { name: 'Set up' }).click();
  const proof = page.getByRole('dialog', { name: 'Confirm it’s you' });
  const confirm = proof.getByRole('link', { name: 'Confirm with 127.0.0.1' });
  await confirm.waitFor();
  await axe(page);
  await confirm.click();
  await page.getByRole('link', { name: 'It is me' }).click();
  await page.waitForURL('**/account');
  await page.getByRole('button', { name: 'Set up' }).click();
  await page.getByRole('group', { name: 'Secret' }).waitFor();
  noErrors();
  await context.close();
});
