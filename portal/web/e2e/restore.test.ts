import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, fits, go, openBrowser, openPage, phone } from './browser';
import { until } from './cluster';
import { Servers } from './servers';

let servers: Servers;
let browser: Browser;

/** Asks as the operator, and again while the cluster can't answer. */
function ask(method: string, body?: unknown): Promise<{ paused: boolean }> {
  return until(`an answer to ${method}`, async () => {
    const reply = await servers.admin(method, '/v1/billing/settings', body);
    if (reply.status === 503) return undefined;
    expect(reply.status, reply.body).toBe(200);
    return reply.json<{ paused: boolean }>();
  });
}

beforeAll(async () => {
  servers = await Servers.start();
  browser = await openBrowser();
  await ask('PUT', { seller: { name: 'Plattform GmbH' }, number_prefix: 'PF-' });
  await servers.restore();
  await until('invoicing to be paused', async () => (await ask('GET')).paused);
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

test('after a restore, the operator confirms the next invoice number', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(servers.adminURL('n1', '/login'));
  await page.getByLabel('Operator token').fill(servers.adminToken);
  await page.keyboard.press('Enter');
  await page.getByText('Invoicing is paused until you confirm the next invoice number').waitFor();
  await go(page, 'Billing', 'Invoices');
  await page.getByRole('heading', { name: 'Invoices', level: 1 }).waitFor();
  await page.getByRole('main').getByRole('link', { name: 'Resume invoicing' }).click();

  const form = page.getByRole('form', { name: 'Resume invoicing' });
  await form.getByLabel('Next invoice number').fill('PF-0042');
  await form.getByLabel('Last month that you have invoices for').selectOption({ index: 1 });
  await axe(page);
  await fits(page, phone);
  await form.getByRole('button', { name: 'Resume invoicing' }).click();
  await form.waitFor({ state: 'detached' });
  await page.getByText('Next: PF-0042').waitFor();
  noErrors();
  await context.close();
});
