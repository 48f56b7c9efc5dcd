import { expect, onTestFinished, test } from 'vitest';

import { axe, openBrowser, openPage } from './browser';

const sample = (content: string): string => `<!doctype html><html lang="en"><title>Sample</title>
<style>@media (prefers-color-scheme: dark) { .night { background: #111 } }</style>
<main><h1>Sample</h1>${content}</main>
<script>{
  const dark = matchMedia('(prefers-color-scheme: dark)');
  (dark.onchange = () => (document.documentElement.dataset.mantineColorScheme = dark.matches ? 'dark' : 'light'))();
}</script>`;

test('text that has passed hides no poor contrast of similar text', async () => {
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const { page } = await openPage(browser);
  await page.setContent(sample('<p>Plain</p><p style="color: #ddd; position: absolute; left: -9999px">Hidden</p>'));
  await axe(page);
  for (const [content, theme] of [
    ['<p style="color: #ddd">Pale</p>', 'light'],
    ['<div style="opacity: 0.2"><div><p>Faded</p></div></div>', 'light'],
    ['<div class="night"><div><p>Black on black</p></div></div>', 'dark'],
  ] as const) {
    await page.setContent(sample(content));
    await expect(axe(page)).rejects.toThrow(`axe, ${theme}:\ncolor-contrast`);
  }
});
