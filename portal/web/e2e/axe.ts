import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

import type axeCore from 'axe-core';
import type { Page } from 'playwright-core';

const axeSource = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** The styles of text that have passed the contrast check in this worker. */
const legible = new Set<string>();

interface AxeWindow {
  axe: typeof axeCore & {
    _audit: { checks: { 'color-contrast': { evaluate: (this: unknown, element: Element, ...rest: unknown[]) => boolean | undefined } } };
    commons: { dom: { isVisibleOnScreen: (element: Element) => boolean } };
  };
  newlyLegible: string[];
}

/**
 * In the page: contrast takes two thirds of axe's time, so it is computed once for each style of text. A style is a color and
 * a font, the backgrounds of all ancestors, and the nearest classes. Axe has no public hook for this.
 */
function checkEachStyleOnce(known: string): void {
  const inPage = window as unknown as AxeWindow;
  const passed = new Set(known.split('\n'));
  const check = inPage.axe['_audit'].checks['color-contrast'];
  const { evaluate } = check;
  inPage.newlyLegible = [];
  check.evaluate = function (element, ...rest) {
    // Its background is a sibling, which a style doesn't cover.
    if (element.closest('.mantine-SegmentedControl-root')) return evaluate.call(this, element, ...rest);
    const { webkitTextFillColor, webkitTextStroke, fontSize, fontWeight, textShadow } = getComputedStyle(element);
    const parts = [element.classList, element.parentElement?.classList, webkitTextFillColor, webkitTextStroke, fontSize, fontWeight, textShadow];
    for (let e: Element | null = element; e; e = e.parentElement) {
      const { backgroundColor, opacity } = getComputedStyle(e);
      if (backgroundColor !== 'rgba(0, 0, 0, 0)' || opacity !== '1') parts.push(backgroundColor, opacity);
    }
    const style = parts.join('|');
    if (passed.has(style)) return true;
    const verdict = evaluate.call(this, element, ...rest);
    // Hidden text passes in any color.
    if (verdict === true && inPage.axe.commons.dom.isVisibleOnScreen(element)) {
      passed.add(style);
      inPage.newlyLegible.push(style);
    }
    return verdict;
  };
}

/** In the page: what axe finds, and the markup with what of it is visible. */
async function runAxe(checked: string): Promise<{ violations: axeCore.Result[]; markup: string; styles: string[] }> {
  const { axe: inPage, newlyLegible } = window as unknown as AxeWindow;
  const visible = [...document.body.querySelectorAll('*')].map((e) => Number(e.checkVisibility({ visibilityProperty: true })));
  const markup = document.body.outerHTML + visible.join('');
  const rules = markup === checked ? { runOnly: ['color-contrast', 'link-in-text-block'] } : {};
  const open = [...document.querySelectorAll('[aria-modal="true"]')].filter((dialog) => dialog.checkVisibility());
  // Only an experimental rule reads the style sheets that axe would load.
  const { violations } = await inPage.run(open.length > 0 ? open : document, { resultTypes: ['violations'], preload: { assets: ['media'] }, ...rules });
  return { violations, markup, styles: newlyLegible.splice(0) };
}

/**
 * Fails on anything that axe finds, in both themes: in the open dialogs, or else in the whole page. Axe runs in
 * the page itself, which has no frames, and lists violations alone: most of its time goes into the rest.
 * Where the dark theme shows the same markup as the light one, only colors are left to check.
 */
export async function axe(page: Page): Promise<void> {
  await page.getByRole('heading', { level: 1 }).first().waitFor(); // the page is there, or says that it is on its way
  if (!(await page.evaluate(() => 'axe' in window))) {
    await page.evaluate(axeSource);
    await page.evaluate(checkEachStyleOnce, [...legible].join('\n'));
  }
  let checked = '';
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    await page.locator(`html[data-mantine-color-scheme="${colorScheme}"]`).waitFor();
    const { violations, markup, styles } = await page.evaluate(runAxe, checked);
    checked = markup;
    for (const style of styles) legible.add(style);
    if (violations.length > 0) {
      const found = violations.map((v) => `${v.id} (${v.impact}): ${v.help}\n${v.nodes.slice(0, 4).map((n) => `  ${n.html}\n  ${n.failureSummary ?? ''}`).join('\n')}`);
      throw new Error(`axe, ${colorScheme}:\n${found.join('\n')}`);
    }
  }
  await page.emulateMedia({ colorScheme: 'light' });
}
