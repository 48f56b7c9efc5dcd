import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';

import { chromium, type Browser, type BrowserContext, type Page } from 'playwright-core';

import { stepTimeout, until, type Cluster } from './cluster';

export { axe } from './axe';

// The shell is the same browser without the windows, which take a third of its time.
const shell = '/usr/bin/chromium-headless-shell';
const whole = '/usr/bin/chromium';
const flags = [
  '--no-sandbox', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run',
  '--host-resolver-rules=MAP *.example 127.0.0.1', // white-label hosts
];
// A test's page is gone before optimized code has paid for its compilation.
const unoptimized = '--js-flags=--no-maglev --no-turbofan';
// With a pause after each step, a locator that is ambiguous once its page has loaded fails every time.
const slowMo = Number(process.env.PAUSE_MS ?? 0);
// Answers that come late and out of order expose what relies on a fast machine.
const jitter = Number(process.env.JITTER_MS ?? 0);
const screenshots = resolve(import.meta.dirname, '../../../docs/screenshots');

export const wide = { width: 1440, height: 900 };
export const laptop = { width: 1280, height: 800 };
export const phone = { width: 390, height: 844 };

/**
 * Debian's browser, with an empty profile. Playwright turns the memory of pages
 * off that a person's Back goes to; `pageMemory` leaves it on, in the whole browser.
 * For long tables, and where times are measured, scripts are `optimized`, as in a person's browser.
 */
export function openBrowser({ pageMemory = false, optimized = false } = {}): Promise<Browser> {
  const executablePath = process.env.CHROMIUM ?? (pageMemory || !existsSync(shell) ? whole : shell);
  return chromium.launch({ executablePath, slowMo, args: optimized ? flags : [...flags, unoptimized], ...(pageMemory ? { ignoreDefaultArgs: ['--disable-back-forward-cache'] } : {}) });
}

/** In the page: delays each request and each answer by a random time, mostly a short one. */
function delayFetches(maxMillis: number): void {
  const send = window.fetch.bind(window);
  const after = window.setTimeout.bind(window); // a test may replace the clock later
  const delay = (): Promise<void> => new Promise((done) => after(done, Math.random() ** 3 * maxMillis));
  window.fetch = (...request) => delay().then(() => send(...request)).finally(delay);
}

/**
 * A page of its own context. What a page logs as an error fails `noErrors`. Unless `loadAhead`
 * is set, the browser saves data, so that the portal loads only the pages that are opened.
 */
export async function openPage(browser: Browser, { locale = 'en-US', loadAhead = false, deviceScaleFactor = 1 } = {}): Promise<{ context: BrowserContext; page: Page; noErrors: () => void }> {
  const context = await browser.newContext({ viewport: wide, deviceScaleFactor, locale, timezoneId: 'Europe/Berlin', colorScheme: 'light', reducedMotion: 'reduce' });
  context.setDefaultTimeout(stepTimeout);
  if (!loadAhead) await context.addInitScript("Object.defineProperty(navigator.connection, 'saveData', { value: true })");
  if (jitter > 0) await context.addInitScript(delayFetches, jitter);
  const page = await context.newPage();
  const errors: string[] = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('console', (message) => {
    // The browser itself logs each refusal of the API; those are asserted on where they matter.
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) errors.push(message.text());
  });
  // The error of a failed import does not say why it failed.
  const causes: string[] = [];
  page.on('requestfailed', (request) => {
    if (request.resourceType() === 'script') causes.push(`${request.url()}: ${request.failure()?.errorText ?? 'failed'}`);
  });
  return {
    context,
    page,
    noErrors: () => {
      if (errors.length > 0) throw new Error(`the page logged errors:\n${[...errors, ...causes].join('\n')}`);
    },
  };
}

/** A page that waits a second or more for an answer shows what it has, and so jumps. This keeps a busy machine from causing that. */
export async function bePatient(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const after = window.setTimeout.bind(window);
    Object.assign(window, { setTimeout: (run: TimerHandler, millis = 0, ...args: unknown[]) => after(run, millis < 1_000 ? millis : millis + 20_000, ...args) });
  });
}

/** Logs in by the page, as a person does: the demo's owner, unless told who. */
export async function signIn(page: Page, cluster: Cluster, as: 'tenant' | 'vendor' = 'tenant', who?: { email: string; password: string }): Promise<void> {
  const { demo } = cluster.ready;
  const { email, password } = who ?? (as === 'tenant' ? { email: demo.admin_email, password: demo.admin_password } : { email: demo.vendor_email, password: demo.vendor_password });
  await page.goto(cluster.url(as === 'tenant' ? demo.tenant_id : 'vendors', '/login'));
  if (as === 'vendor') await page.getByLabel('Vendor ID').fill(demo.vendor_id);
  await page.getByLabel('Email address').fill(email);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.getByRole('button', { name: 'Log in', exact: true }).click();
  await page.getByRole('button', { name: /^Account of/ }).waitFor();
}

/**
 * Opens a page as somebody who has logged in, without the log-in's own page:
 * the API gives a session to the demo's owner or vendor.
 */
export async function enter(page: Page, cluster: Cluster, as: 'tenant' | 'vendor' = 'tenant', path = '/'): Promise<void> {
  const { demo } = cluster.ready;
  const host = as === 'tenant' ? demo.tenant_id : 'vendors';
  const body = as === 'tenant' ? { email: demo.admin_email, password: demo.admin_password } : { vendor_id: demo.vendor_id, email: demo.vendor_email, password: demo.vendor_password };
  const login = await cluster.ask(host, 'POST', '/api/v1/login', { body });
  if (login.status !== 200) throw new Error(`log-in: ${login.status} ${login.body}`);
  await page.context().addCookies([{ name: 'cloudlicenses', value: login.json<{ token: string }>().token, url: cluster.url(host) }]);
  await page.goto(cluster.url(host, path));
  await page.getByRole('button', { name: /^Account of/, includeHidden: true }).waitFor(); // a dialog may be open
}

/** Follows an entry of the main navigation, and then one of its tabs. A page that has loaded may have other links with the same words. */
export async function go(page: Page, name: string, tab?: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Main navigation' }).getByRole('link', { name, exact: true }).click();
  if (tab !== undefined) await page.getByRole('navigation', { name, exact: true }).getByRole('link', { name: tab, exact: true }).click();
}

/** Waits until nothing but rows of tabs scrolls sideways on a screen of some size. */
export async function fits(page: Page, viewport: { width: number; height: number }): Promise<void> {
  await page.setViewportSize(viewport);
  await until('nothing to scroll sideways', async () => {
    const wider = await page.evaluate(() =>
      [...document.querySelectorAll('html, main *:not(.entry-tabs, [role="tablist"])')]
        .filter((e) => e.scrollWidth > e.clientWidth && (e.tagName === 'HTML' || ['auto', 'scroll'].includes(getComputedStyle(e).overflowX)))
        .map((e) => e.className),
    );
    return wider.length === 0 || undefined;
  });
  await page.setViewportSize(wide);
}

/** With SCREENSHOTS=on, takes a picture for the docs: docs/screenshots/<site>-<name>-light-wide.png, and with `dark` its twin. */
export async function shoot(page: Page, site: string, name: string, { fullPage = false, dark = false, height = wide.height } = {}): Promise<void> {
  if (process.env.SCREENSHOTS !== 'on') return;
  await page.mouse.move(0, 0); // notices leave by themselves, but not from under the pointer
  await until('notices to leave', async () => (await page.locator('.mantine-Notification-root').count()) === 0 || undefined);
  await page.setViewportSize({ ...wide, height });
  // The header and the navigation are fixed to the window, so it grows to the page's height.
  if (fullPage) await page.setViewportSize({ ...wide, height: await page.evaluate(() => document.documentElement.scrollHeight) });
  for (const colorScheme of dark ? (['dark', 'light'] as const) : (['light'] as const)) {
    await page.emulateMedia({ colorScheme });
    await page.locator(`html[data-mantine-color-scheme="${colorScheme}"]`).waitFor();
    await page.screenshot({ path: join(screenshots, `${site}-${name}-${colorScheme}-wide.png`), animations: 'disabled', caret: 'hide' });
  }
  await page.setViewportSize(wide);
}
