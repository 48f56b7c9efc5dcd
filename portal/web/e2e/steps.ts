import { readFile } from 'node:fs/promises';

import type { Download, Page } from 'playwright-core';
import { expect } from 'vitest';

import type { Cluster } from './cluster';

/** Sets the record that a sign-up's page shows, as the company's DNS would. */
export async function setRecord(cluster: Cluster, page: Page): Promise<void> {
  const name = await page.getByRole('group', { name: 'Name' }).innerText();
  const value = await page.getByRole('group', { name: 'Value' }).innerText();
  const set = await cluster.admin('PUT', '/v1/dev/dns', { name: name.trim(), type: 'TXT', value: value.trim() });
  expect(set.status).toBe(200);
}

/** Sets a password by the link of a mail, and comes to the log-in. */
export async function setPassword(page: Page, link: string, password: string): Promise<void> {
  await page.goto(link);
  await page.getByLabel('New password').fill(password);
  await page.keyboard.press('Enter');
  await page.waitForURL('**/login');
}

/** Takes a file from the page's one Export. */
export async function exportAs(page: Page, name: string): Promise<Download> {
  await page.getByRole('button', { name: 'Export', exact: true }).click();
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('menuitem', { name, exact: true }).click()]);
  return download;
}

/** Opens those options of the license form that are folded. */
export async function unfold(page: Page): Promise<void> {
  await page.locator('summary').first().waitFor();
  await page.locator('details').evaluateAll((all) => all.forEach((fold) => fold.setAttribute('open', '')));
}

/** The name and the bytes of such a file. */
export async function readExport(page: Page, name: string): Promise<{ file: string; content: string }> {
  const got = await exportAs(page, name);
  return { file: got.suggestedFilename(), content: await readFile(await got.path(), 'latin1') };
}
