import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { axe, openBrowser, openPage, shoot } from './browser';
import { Servers } from './servers';

let servers: Servers;
let browser: Browser;

beforeAll(async () => {
  servers = await Servers.start();
  browser = await openBrowser();
});

afterAll(async () => {
  await browser?.close();
  await servers?.stop();
});

test('a node that is away and groups without leader stand on top, and afterwards whom that hurt', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await page.goto(servers.adminURL('n1', '/'));
  await page.getByLabel('Operator token').fill(servers.adminToken);
  await page.keyboard.press('Enter');
  await page.getByText('Everything is healthy').waitFor();

  const made = await servers.admin('POST', '/v1/tenants', { id: 'hella', company: 'HELLA GmbH & Co. KGaA', licenses: { product: 'cad', commit: 5, max_overage: 0 } });
  const checkOut = () => servers.ask('hella', 'POST', '/api/v1/licenses/checkout', made.json<{ api_key: string }>().api_key, { product_id: 'cad', user: 'ann' });
  expect((await checkOut()).status).toBe(201);

  await servers.kill('n3');
  const alert = page.getByRole('region', { name: 'Today' }).getByRole('alert');
  await alert.getByText(/^Node n3 is (suspect|dead)\. /).waitFor();
  await page.getByRole('region', { name: 'Groups', exact: true }).getByText('no answer').first().waitFor();
  await page.getByRole('region', { name: 'Nodes' }).getByRole('row').filter({ hasText: 'n3' }).getByText('Dead').waitFor();
  await page.getByRole('img', { name: /^Node n3: Dead since / }).waitFor();
  await axe(page);
  await shoot(page, 'admin', 'cluster-away');

  await servers.kill('n2'); // one of three is no quorum
  await alert.getByText(/^2 of 3 nodes are down: nobody can check out/).waitFor();
  await page.getByRole('alert').filter({ hasText: /^Outage: .*Missing: n2, n3\. Start them/ }).getByRole('link', { name: 'Open the runbook' }).waitFor();
  const failed = await checkOut(); // the balancer leads to n1
  expect(failed.status).toBe(503);

  servers.run('n2');
  servers.run('n3');
  const outage = page.getByRole('listitem').filter({ hasText: /^Checkouts were interrupted for .*: License group/ }).filter({ hasText: '1 request failed' });
  await outage.getByRole('link', { name: 'HELLA GmbH & Co. KGaA' }).waitFor();
  await alert.first().waitFor({ state: 'detached' });
  await page.getByRole('img', { name: /^Node n3: Alive since / }).waitFor();
  await page.getByRole('region', { name: 'Errors per second' }).locator('.recharts-line').waitFor();
  await axe(page);

  const id = failed.json<{ request_id: string }>().request_id;
  await page.keyboard.press('Control+k');
  await page.getByRole('dialog').getByRole('textbox').fill(id);
  await page.getByRole('dialog').getByRole('button', { name: id }).click();
  await page.getByRole('region', { name: /^Reply: 503 / }).getByRole('link', { name: 'HELLA GmbH & Co. KGaA' }).waitFor();
  noErrors();
  await context.close();
});

test('mail that can’t leave stands on top, and so does a node that has started without a majority', async () => {
  const mute = await Servers.start('--mail-dir', '');
  onTestFinished(() => mute.stop());
  await mute.admin('POST', '/v1/tenants', { id: 'hella', owner_email: 'ann@hella.example' });
  const logIn = async (node: string) => {
    const { context, page } = await openPage(browser);
    onTestFinished(() => context.close());
    await page.goto(mute.adminURL(node, '/'));
    await page.getByLabel('Operator token').fill(mute.adminToken);
    await page.keyboard.press('Enter');
    return page.getByRole('region', { name: 'Today' }).getByRole('alert');
  };
  await (await logIn('n1')).getByText(/^1 email waits, because node n\d has no way to send email/).waitFor();

  await Promise.all(['n1', 'n2', 'n3'].map((node) => mute.kill(node)));
  mute.run('n2');
  await expect.poll(() => fetch(mute.adminURL('n2', '/healthz')).then((reply) => reply.ok, () => false), { timeout: 60_000 }).toBe(true);
  await (await logIn('n2')).getByText('Node n2 is not ready: the node has not joined its cluster yet.').waitFor();
});
