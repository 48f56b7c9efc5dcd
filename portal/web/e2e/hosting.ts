import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { expect, test } from 'vitest';

import { openBrowser, wide } from './browser';
import { stepTimeout, until } from './cluster';
import { welcomeLink } from './mail';
import { setPassword } from './steps';
import { Tutorial } from './tutorial';

interface Mail {
  Text: string;
  Attachments: { FileName: string }[];
}

async function fromMailServer<T>(path: string): Promise<T> {
  return (await fetch(`${process.env.MAIL_API}${path}`)).json() as Promise<T>;
}

function mail(search: string): Promise<Mail> {
  return until(`a mail with ${search}`, async () => {
    const [found] = (await fromMailServer<{ messages: { ID: string }[] }>(`/search?query=${encodeURIComponent(search)}`)).messages;
    return found && fromMailServer<Mail>(`/message/${found.ID}`);
  });
}

test('the guide for vendors leads from the invitation to an invoice', async () => {
  const browser = await openBrowser();
  // The ACME server's root is new at each start. The checkout verifies the certificate.
  const page = await browser.newPage({ viewport: wide, locale: 'en-US', ignoreHTTPSErrors: true });
  page.setDefaultTimeout(stepTimeout);
  const reader = new Tutorial('operators/host-it-for-your-products.md', page);
  const password = 'a sentence of my own';
  const logIn = async (email: string, vendor?: string): Promise<void> => {
    await setPassword(page, welcomeLink((await mail(`to:${email} subject:invited`)).Text), password);
    if (vendor !== undefined) await page.getByLabel('Vendor ID').fill(vendor);
    await page.getByLabel('Email address').fill(email);
    await page.getByLabel('Password', { exact: true }).fill(password);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/home');
  };
  await logIn('ada@norden.example', 'norden');

  await reader.click('link', 'Billing');
  await reader.click('link', 'Invoice settings');
  await reader.click('radio', 'This service issues the invoices');
  await reader.fill();
  await reader.see('Bill commit fees in advance');
  await page.getByRole('switch', { name: 'in advance' }).check();
  await reader.click('button', 'Save');
  await page.getByText('Saved.', { exact: true }).waitFor();

  await reader.click('link', 'Home');
  await reader.click('link', 'Generate license');
  await reader.fill();
  await reader.click('button', 'Generate license');
  await page.getByRole('link', { name: 'Open the license' }).waitFor();
  await promisify(execFile)('bash', ['-euo', 'pipefail', '-c', process.env.CHECKS_OUT ?? 'false']);

  await reader.click('link', 'Customers');
  await reader.click('link', 'Acme GmbH');
  await reader.click('link', 'Billing details');
  await reader.fill();
  await reader.see('Email');
  await page.getByLabel('Email', { exact: true }).fill('bob@acme.example');
  await reader.click('button', 'Save');
  await page.getByText('Saved.', { exact: true }).last().waitFor();
  await reader.click('link', 'Billing');
  await reader.click('link', 'Invoices');
  await reader.click('button', 'Create invoices');
  await page.getByRole('dialog').getByRole('button', { name: 'Create invoices' }).click();
  const invoice = await mail('to:bob@acme.example has:attachment');
  expect(invoice.Attachments.map((file) => file.FileName)).toContain('Rechnung-INV-0001.pdf');
  expect(invoice.Text).not.toContain('zahlen Sie nicht');
  expect(reader.left).toEqual([]);

  await logIn('bob@acme.example');
  await page.getByRole('region', { name: 'Licensed products' }).getByText('0 / 8').waitFor();
  await browser.close();
});
