import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, enter, fits, go, openBrowser, openPage, phone } from './browser';
import { binary, Cluster } from './cluster';
import { checkout, ownerToken, read } from './tenant-data';

let cluster: Cluster;
let browser: Browser;
let folder: string;

beforeAll(async () => {
  cluster = await Cluster.start();
  browser = await openBrowser();
  folder = await mkdtemp(join(tmpdir(), 'client-ca-'));
  cert('create-client-ca', '--name', 'Mercedes clients');
  cert('create-client', '--name', 'ws-042');
  cert('revoke-client', '--name', 'ws-042');
});

afterAll(async () => {
  await browser?.close();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
});

function cert(command: string, ...flags: string[]): void {
  execFileSync(binary, ['cert', command, '--cert-dir', folder, ...flags]);
}

async function choose(page: Page, button: string, file: string): Promise<void> {
  const asked = page.waitForEvent('filechooser');
  await page.getByRole('button', { name: button }).click();
  await (await asked).setFiles(file);
}

test('a CA is added, revokes certificates and is removed', async () => {
  const { context, page, noErrors } = await openPage(browser);
  await enter(page, cluster);
  await go(page, 'API keys');
  const section = page.getByRole('region', { name: 'Client certificates' });

  // The wrong file first: the alert says what it is.
  await choose(page, 'Add CA', join(folder, 'ws-042.crt'));
  await section.getByRole('alert').getByText(/Certificate 1 \(ws-042\) is not a CA's/).first().waitFor();
  await axe(page);
  await writeFile(join(folder, 'no-mark.crt'), await readFile(join(folder, 'ca.crt'), 'utf8'), 'utf16le');
  await choose(page, 'Add CA', join(folder, 'no-mark.crt'));
  await section.getByRole('alert').getByText(/save it as text in UTF-8/).first().waitFor();
  await choose(page, 'Add CA', join(folder, 'ca.crt'));
  const row = section.getByRole('listitem').filter({ hasText: 'Mercedes clients' });
  await row.getByText('No revocation list').waitFor();
  expect(await section.getByRole('alert').count()).toBe(0);

  // DER works as well.
  const der = join(folder, 'ca-der.crl');
  const pem = await readFile(join(folder, 'ca.crl'), 'utf8');
  await writeFile(der, Buffer.from(pem.replaceAll(/-----[^-]+-----|\s/g, ''), 'base64'));
  await choose(page, 'Upload revocation list', der);
  await row.getByText('1 certificate revoked').waitFor();
  await axe(page);
  await fits(page, phone);

  await page.getByRole('button', { name: 'Generate key' }).click();
  const wizard = page.getByRole('dialog', { name: 'Generate an API key' });
  await wizard.getByLabel('Name').fill('Robot cell');
  await wizard.getByRole('button', { name: 'Next' }).click();
  await wizard.getByRole('button', { name: 'Next' }).click();
  await wizard.getByLabel('Require a client certificate').check();
  await wizard.getByLabel('Alternative name').fill('not a name');
  await wizard.getByRole('button', { name: 'Generate key' }).click();
  await wizard.getByText(/Must be a DNS name/).first().waitFor();
  await wizard.getByLabel('Alternative name').fill('ws-042.Mercedes.com');
  await axe(page);
  await wizard.getByRole('button', { name: 'Generate key' }).click();
  const secret = page.getByRole('dialog', { name: 'Your new API key' });
  const apiKey = await secret.getByRole('group', { name: 'API key' }).innerText();
  await secret.getByRole('button', { name: 'I have stored it safely' }).click();
  await page.getByRole('row').filter({ hasText: 'Robot cell' }).getByText('client certificate').waitFor();
  const { items } = await read<{ items: { app_name: string; client_cert_san: string }[] }>(cluster, await ownerToken(cluster), '/api/v1/keys');
  expect(items.find((k) => k.app_name === 'Robot cell')).toMatchObject({ require_mtls: true, client_cert_san: 'ws-042.mercedes.com' });
  expect((await checkout(cluster, 'bea@mercedes.com', apiKey)).json<{ code: string }>().code).toBe('client_certificate_required');

  await row.getByRole('button', { name: 'Remove Mercedes clients' }).click();
  await page.getByRole('dialog', { name: 'Remove Mercedes clients?' }).getByRole('button', { name: 'Remove' }).click();
  await row.waitFor({ state: 'detached' });
  noErrors();
  await context.close();
});
