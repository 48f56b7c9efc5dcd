import { exec } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';

import type { Locator, Page } from 'playwright-core';
import { expect } from 'vitest';

import type { Cluster } from './cluster';
import { mailTo, welcomeLink } from './mail';
import { setPassword } from './steps';

/**
 * Follows a tutorial of the manual. Each step uses up the tutorial's next bold label, which has to be on the page.
 * What is typed stands before its label: "`value` as **Label**".
 */
export class Tutorial {
  readonly left: { label: string; value: string | undefined }[];
  private readonly text: string;
  private readonly page: Page;

  constructor(file: string, page: Page, port = 8080) {
    this.text = readFileSync(resolve(import.meta.dirname, '../../../docs', file), 'utf8').replaceAll(':8080', `:${port}`);
    this.left = Array.from(this.text.replaceAll(/\s+/g, ' ').matchAll(/(?:`([^`]+)` as )?\*\*(.+?)\*\*/g), ([, value, label = '']) => ({ label, value }));
    this.page = page;
  }

  private next(label: string): string | undefined {
    const step = this.left.shift();
    expect(step?.label).toBe(label);
    return step?.value;
  }

  async click(role: Parameters<Page['getByRole']>[0], name: string, within: Page | Locator = this.page): Promise<void> {
    this.next(name);
    await within.getByRole(role, { name, exact: true }).first().click();
  }

  async see(label: string): Promise<Locator> {
    this.next(label);
    const found = this.page.getByText(label, { exact: true }).first();
    await found.waitFor();
    return found;
  }

  /** Fills in fields for as long as the tutorial gives values. */
  async fill(within: Page | Locator = this.page): Promise<void> {
    while (this.left[0]?.value !== undefined) {
      const { label } = this.left[0];
      const field = within.getByLabel(new RegExp(`^${label}( \\*)?$`)).and(this.page.locator('input, textarea, select'));
      const value = this.next(label) ?? '';
      await (await field.evaluate((found) => found.tagName) === 'SELECT' ? field.selectOption(value) : field.fill(value));
    }
  }

  async run(command: string): Promise<string> {
    return (await promisify(exec)(command, { env: { ...process.env, no_proxy: '*' } })).stdout;
  }

  /** The first section of both tutorials, up to Home. */
  async signUp({ ready }: Cluster, email: string): Promise<void> {
    const { page } = this;
    const password = 'a sentence of my own';
    await page.goto(/<(http:\S+)>/.exec(this.text)?.[1] ?? '');
    await this.fill(page.getByRole('group', { name: 'Company', exact: true }));
    await page.getByRole('option', { name: 'Germany' }).click();
    await this.fill((await this.see('First administrator')).locator('..'));
    await this.click('button', 'Continue');
    await this.see('Value');
    const value = (await page.getByRole('group', { name: 'Value' }).innerText()).trim();
    const command = /```sh\n([^`]+)```/.exec(this.text)?.[1] ?? '';
    await this.run(command.replace('ADDRESS', ready.nodes[0]?.admin ?? '').replace('VALUE', value).replace('TOKEN', ready.admin_token));
    await this.see('Domain verified');
    await setPassword(page, welcomeLink(await mailTo(ready.mail_dir, email, 'is ready')), password);
    await page.getByLabel('Email address').fill(email);
    await page.getByLabel('Password', { exact: true }).fill(password);
    await page.keyboard.press('Enter');
    await page.waitForURL('**/home');
  }
}
