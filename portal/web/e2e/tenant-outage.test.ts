import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';
import { mailTo, welcomeLink } from './mail';
import { Servers } from './servers';

let servers: Servers;
let browser: Browser;
const tenant = 'acme';
const owner = 'owner@acme.com';
const password = 'a sentence of my own';

beforeAll(async () => {
  servers = await Servers.start();
  browser = await openBrowser();
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

test('without a leader every page says in red that nobody can check out, until it is over', async () => {
  const made = await servers.admin('POST', '/v1/tenants', { id: tenant, company: 'Acme', owner_email: owner, licenses: { product: 'cad', commit: 5, max_overage: 5 } });
  expect(made.status, made.body).toBe(201);
  const link = new URL(welcomeLink(await mailTo(servers.mailDir, owner)));
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(servers.url(tenant, link.pathname + link.search));
  await page.getByLabel('New password').fill(password);
  await page.keyboard.press('Enter');
  await page.waitForURL('**/login');
  await page.getByLabel('Email address').fill(owner);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
  await page.locator('[data-live="live"]').waitFor();
  await page.locator('section[aria-label="Today"][aria-busy="false"]').waitFor();
  const alarm = page.getByRole('alert').filter({ hasText: 'Checkouts are interrupted' });
  expect(await alarm.count()).toBe(0);

  // The balancer leads to n1, which stays.
  await servers.kill('n2');
  await servers.kill('n3');
  await alarm.waitFor();
  await page.locator('[data-live="interrupted"]').waitFor();
  await page.getByRole('region', { name: 'Today' }).getByText('Nobody can check out licenses right now.').waitFor();
  await axe(page);

  await page.reload();
  await alarm.waitFor();
  expect(await page.getByRole('main').getByText('of 0 seats').count()).toBe(0);

  servers.run('n2');
  await alarm.waitFor({ state: 'detached' });
  await page.locator('[data-live="live"]').waitFor();
  await page.getByRole('row').filter({ hasText: 'cad' }).getByText('0 / 10').waitFor();
  noErrors();
  await context.close();
});
