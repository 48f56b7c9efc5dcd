import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { axe, fits, openBrowser, openPage, phone } from './browser';
import { Cluster, until } from './cluster';
import { mailTo, welcomeLink } from './mail';
import { ownerToken, read } from './tenant-data';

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

const heading = (page: Page, name: string | RegExp) => page.getByRole('heading', { name, level: 1 }).waitFor();
const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });

async function logIn(page: Page, email: string, password: string): Promise<void> {
  await page.getByLabel('E-Mail-Adresse').fill(email);
  await page.getByLabel('Passwort', { exact: true }).fill(password);
  await page.keyboard.press('Enter');
}

test('a customer switches to German, and so do errors and mails', async () => {
  const { context, page, noErrors } = await openPage(browser, { locale: 'en-US' });
  const { demo, mail_dir: mails } = cluster.ready;
  const token = await ownerToken(cluster);
  const stored = (wanted: string) => until(`mails in ${wanted}`, async () =>
    (await read<{ user: { language?: string } }>(cluster, token, '/api/v1/me')).user.language === wanted || undefined);

  await page.goto(cluster.url(demo.tenant_id, `/products/${demo.license_id}`));
  await button(page, 'Deutsch').click();
  await heading(page, /^Bei .* anmelden$/);
  expect(await page.locator('html').getAttribute('lang')).toBe('de');
  await logIn(page, demo.admin_email, 'nicht das Passwort');
  await page.getByRole('alert').getByText('E-Mail-Adresse, Passwort oder Code ist falsch').waitFor();
  await axe(page);
  await logIn(page, demo.admin_email, demo.admin_password);
  await page.getByText('0 von 20 Plätzen belegt').waitFor();
  await page.getByText('Bedingungen und Preise').click();
  await page.getByText(/^5\.000,00\s€$/).first().waitFor();
  await fits(page, phone);
  await stored('de');

  await page.goto(cluster.url(demo.tenant_id, '/users?invite=1'));
  const form = page.getByRole('dialog');
  await form.getByLabel('Name', { exact: true }).fill('Bea Becker');
  await form.getByLabel('E-Mail-Adresse').fill(demo.admin_email);
  await page.keyboard.press('Enter');
  await form.getByText('Es gibt schon einen Benutzer mit dieser E-Mail-Adresse').waitFor();
  await form.getByLabel('E-Mail-Adresse').fill('bea@mercedes.com');
  await page.keyboard.press('Enter');
  const invitation = await mailTo(mails, 'bea@mercedes.com', 'Einladung zu');
  expect(invitation).toContain('Guten Tag Bea Becker,');

  await button(page, /^Konto von/).click();
  await page.getByRole('menuitem', { name: 'English' }).click();
  await heading(page, 'Users');
  await stored('en');

  // The link's token is no longer in the address, and still survives the switch.
  await page.goto(welcomeLink(invitation));
  await page.waitForURL('**/welcome');
  await button(page, 'Deutsch').click();
  await page.getByLabel('Neues Passwort').fill('Fahrrad Wolke Tinte 7');
  await page.keyboard.press('Enter');
  await page.getByText('Ihr Passwort ist festgelegt.').waitFor();
  noErrors();
  await context.close();
});

async function titleOfRefusal(headers: Record<string, string>): Promise<string> {
  return (await cluster.ask(cluster.ready.demo.tenant_id, 'GET', '/api/v1/me', { headers })).json<{ title: string }>().title;
}

test('a program that asks for no language gets English', async () => {
  expect(await titleOfRefusal({ 'Accept-Language': 'de-DE' })).toBe('Not authenticated');
  expect(await titleOfRefusal({ 'X-Language': 'de' })).toBe('Nicht angemeldet');
});

test('a German browser gets German from the start, as a visitor, a vendor and an operator', async () => {
  const { context, page, noErrors } = await openPage(browser, { locale: 'de-DE' });
  const { demo, nodes } = cluster.ready;
  await page.goto(cluster.url(''));
  await page.getByText('Support per E-Mail').waitFor();
  await fits(page, phone);

  await page.goto(cluster.url('vendors', '/licenses/new'));
  await page.getByLabel('Hersteller-ID').fill(demo.vendor_id);
  await logIn(page, demo.vendor_email, demo.vendor_password);
  const fee = page.getByLabel('Grundgebühr pro Monat');
  await fee.fill('1,234.50');
  await fee.blur();
  await page.getByText('Keine Zahl. Schreiben Sie z. B. 1.234,50.').waitFor();

  await page.goto(`http://${nodes[0]?.admin.replace('http://', '')}/tenants`);
  await page.getByLabel('Betreiber-Token').fill(cluster.ready.admin_token);
  await page.keyboard.press('Enter');
  await heading(page, 'Mandanten');
  await page.goto(new URL('/tenants/niemand', page.url()).href);
  await page.getByText('Diesen Mandanten gibt es nicht').first().waitFor();
  noErrors();
  await context.close();
});
