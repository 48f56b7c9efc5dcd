import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, openBrowser, openPage, phone } from './browser';
import { Cluster } from './cluster';
import { checkout, checkouts, ownerToken, read } from './tenant-data';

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

test('an alert appears, is acknowledged and resolved, and one click revokes a key', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/alerts');
  await page.getByText('No alerts').waitFor();
  await checkouts(cluster, Array.from({ length: 20 }, (_, i) => `user-${i}@mercedes.com`));
  expect((await checkout(cluster, 'late@mercedes.com')).status).toBe(409);
  const table = page.getByRole('table', { name: 'Alerts' });
  await table.getByText('No seat was free').waitFor();
  await table.getByText('late@mercedes.com').waitFor();
  await axe(page);
  const row = page.getByRole('row', { name: /No seat was free/ });
  await row.getByRole('button', { name: /^Acknowledge/ }).click();
  await row.getByRole('cell', { name: /^Acknowledged/ }).waitFor();
  await row.getByRole('button', { name: /^Resolve/ }).click();
  await row.getByRole('cell', { name: /^Resolved/ }).waitFor();
  await fits(page, phone);

  // A seat is asked back; the link of the message asks whether to release it.
  const [lease] = (await read<{ items: { lease_id: string; license_id: string; user: string }[] }>(cluster, await ownerToken(cluster), '/api/v1/leases')).items;
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, `/products/${lease?.license_id}`));
  await page.getByRole('button', { name: `Request seat: ${lease?.user}` }).click();
  await page.getByText(`Your administrators see that you need the seat of ${lease?.user}.`).waitFor();
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, `/alerts?release=${lease?.lease_id}`));
  await page.getByRole('dialog', { name: `Release the seat of ${lease?.user}?` }).getByRole('button', { name: 'Release' }).click();
  await page.getByRole('row', { name: /Somebody asks for a seat/ }).getByRole('cell', { name: /^Resolved/ }).waitFor();

  // The link of messages: the question is open, and one click is enough.
  const token = await ownerToken(cluster);
  const [key] = (await read<{ items: { key_id: string; app_name: string }[] }>(cluster, token, '/api/v1/keys')).items;
  await page.goto(cluster.url(cluster.ready.demo.tenant_id, `/alerts?revoke=${key?.key_id}`));
  const question = page.getByRole('dialog', { name: `Revoke ${key?.app_name}?` });
  await question.waitFor();
  await axe(page);
  await question.getByRole('button', { name: 'Revoke key' }).click();
  await page.getByText(`${key?.app_name} is revoked.`).waitFor();
  expect((await checkout(cluster, 'thief@example.com')).status).toBe(401);
  noErrors();
  await context.close();
});

test('rules, hours and Slack are set up', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster, 'tenant', '/settings?tab=alerts');
  await page.getByRole('switch', { name: 'No seat was free' }).click();
  await page.getByText('The settings for alerts are saved.').first().waitFor();
  const business = page.getByRole('group', { name: 'Business hours, Monday to Friday' });
  await business.getByLabel('From').fill('07:00');
  await business.getByLabel('To').fill('19:00');
  await axe(page);
  await page.getByRole('button', { name: 'Save' }).click();
  const token = await ownerToken(cluster);
  await expect.poll(() => read<{ alerts: unknown }>(cluster, token, '/api/v1/settings').then((s) => s.alerts)).toMatchObject({
    business_hours: { from: '07:00', to: '19:00' }, quiet_hours: null, rules: { seats_refused: false, overage: true },
  });

  await page.goto(cluster.url(cluster.ready.demo.tenant_id, '/webhooks'));
  await page.getByRole('button', { name: 'Add endpoint' }).first().click();
  const form = page.getByRole('dialog', { name: 'Add a webhook endpoint' });
  await form.getByRole('combobox', { name: 'For' }).click();
  await page.getByRole('option', { name: 'Slack (alerts)' }).click();
  await form.getByLabel('URL').fill('http://127.0.0.1:9/services/T/B/X');
  await axe(page);
  await form.getByRole('button', { name: 'Add endpoint' }).click();
  await page.getByRole('table', { name: 'Webhooks' }).getByText('http://127.0.0.1:9/services/T/B/X').waitFor();
  await page.getByRole('table', { name: 'Webhooks' }).getByRole('button', { name: /services\/T\/B\/X/ }).click();
  await expect.poll(() => page.getByRole('menuitem', { name: 'Send test event' }).isEnabled()).toBe(true);
  noErrors();
  await context.close();
});
