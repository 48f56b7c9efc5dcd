import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, laptop, openBrowser, openPage, phone, signIn } from './browser';
import { Cluster } from './cluster';
import { mailTo, welcomeLink } from './mail';
import { checkouts, giveBack, ownerToken, read, type Granted } from './tenant-data';

// The demo's license, 5 committed seats and 15 of overage: an engineer finds it full, and the company buys more.

let cluster: Cluster;
let browser: Browser;
let token: string;
let held: Granted[];

const engineers = (count: number): string[] => Array.from({ length: count }, (_, i) => `engineer${i + 1}@mercedes.com`);

beforeAll(async () => {
  [cluster, browser] = await Promise.all([Cluster.start(), openBrowser()]);
  token = await ownerToken(cluster);
  await checkouts(cluster, engineers(5));
  for (const overage of [8, 8, 8]) await giveBack(cluster, await checkouts(cluster, engineers(5 + overage).slice(5)));
  held = await checkouts(cluster, ['anna@mercedes.com', 'ben@mercedes.com', 'chen@mercedes.com']);
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
});

function asOwner(method: string, path: string, body: object) {
  return cluster.ask(cluster.ready.demo.tenant_id, method, path, { token, body });
}

/** How much the page has jumped since it was loaded. */
function layoutShift(page: Page): Promise<number> {
  return page.evaluate(() => {
    const observer = new PerformanceObserver(() => undefined);
    observer.observe({ type: 'layout-shift', buffered: true });
    return observer.takeRecords().reduce((sum, shift) => sum + (shift as unknown as { value: number }).value, 0);
  });
}

test('an engineer sees who holds the seats, asks for one back, and is told when one is free', async () => {
  const { mail_dir: mails, demo } = cluster.ready;
  const vera = { email: 'vera@mercedes.com', password: 'only ever looking at it' };
  await asOwner('PATCH', '/api/v1/settings', { overage: { deny: true } });
  await asOwner('POST', '/api/v1/users', { email: vera.email, name: 'Vera Vogt', role: 'viewer' });
  const invitation = new URL(welcomeLink(await mailTo(mails, vera.email))).searchParams.get('token');
  await cluster.ask(demo.tenant_id, 'POST', '/api/v1/password', { body: { token: invitation, password: vera.password } });

  const { context, page, noErrors } = await openPage(browser);
  await page.setViewportSize(phone);
  await signIn(page, cluster, 'tenant', vera);
  await page.getByRole('heading', { name: 'Products' }).waitFor();
  await page.getByRole('link', { name: /DaVinci/ }).click();
  await page.getByRole('button', { name: /^Tell me when one is free/ }).click();
  await page.getByText('It won’t be reserved for you.').waitFor();
  await page.getByRole('button', { name: 'Request seat: ben@mercedes.com' }).click();
  await mailTo(mails, demo.admin_email, 'vera@mercedes.com asks');
  await page.reload();
  await page.getByRole('button', { name: 'Requested: ben@mercedes.com' }).waitFor();
  await fits(page, phone);
  await axe(page);

  await asOwner('PATCH', '/api/v1/settings', { overage: { deny: false } });
  expect(await mailTo(mails, vera.email, 'is free')).toContain(`/products/${demo.license_id}`);
  await giveBack(cluster, held);
  await page.getByText('0 free, 15 at extra cost').waitFor();
  expect(await page.getByRole('button', { name: /^Cancel email/ }).count()).toBe(0);

  expect((await asOwner('PUT', `/api/v1/seat-rules/${demo.product_id}`, { exclude: [{ user: 'vera*' }] })).status).toBe(200);
  await page.reload();
  await page.getByText('No seat for you').waitFor();
  await page.getByRole('region', { name: 'Seat rules that apply to you' }).getByText('Users matching vera*').waitFor();
  noErrors();
  await context.close();
});

test('one click asks for the seats that would have cost less, and one click grants them', async () => {
  const { mail_dir: mails, demo } = cluster.ready;
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/right-size');
  await page.getByRole('cell', { name: /^More seats cost less/ }).getByText('Now €18,500.00 a month; with 13 seats €13,000.00.').waitFor();
  await axe(page);
  await fits(page, phone);
  await fits(page, laptop);
  await page.getByRole('button', { name: /^Raise to 13/ }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Committed seats').fill('9');
  await dialog.getByText('Now €18,500.00 a month; with 9 seats about €16,000.00.').waitFor();
  await dialog.getByLabel('Committed seats').fill('13');
  await dialog.getByText('a full month costs €13,000.00.').waitFor();
  await dialog.getByLabel('Note to the vendor').fill('Two <b>new</b> teams');
  await dialog.getByRole('button', { name: 'Send request' }).click();
  await page.getByRole('button', { name: /^Withdraw/ }).waitFor();

  const link = /\/requests\?license=\S+/.exec(await mailTo(mails, demo.vendor_email, 'asks for more seats'))?.[0];
  await enter(page, cluster, 'vendor', link);
  await dialog.getByText('Two <b>new</b> teams').waitFor();
  expect(await dialog.getByLabel('Commit fee per month').inputValue()).toBe('13,000.00');
  await axe(page);
  await dialog.getByLabel('Commit fee per month').fill('12000');
  await dialog.getByText('a full month costs €12,000.00.').waitFor();
  expect(await dialog.getByText('can refuse').count()).toBe(0);
  await dialog.getByRole('button', { name: 'Change seats' }).click();
  await page.getByRole('cell', { name: 'Granted', exact: true }).waitFor();
  expect(await mailTo(mails, demo.admin_email, 'granted')).toContain('€12,000.00');
  expect(await read(cluster, token, `/api/v1/licenses/${demo.license_id}`)).toMatchObject({ commit_qty: 13, total_licenses: 28, pricing: { commit_fee_monthly: 12000 } });

  await page.goto(cluster.url(demo.tenant_id, `/products/${demo.license_id}`));
  await page.getByText('The vendor granted your request. Committed seats: 13.').waitFor();
  await page.getByRole('row').filter({ hasText: 'engineer1@' }).waitFor();
  await page.locator('.recharts-surface').first().waitFor();
  expect(await layoutShift(page)).toBeLessThan(0.05);
  noErrors();
  await context.close();
});
