import { expect, test, vi } from 'vitest';

import type * as Language from '../language';

const pairs = vi.hoisted(() => new Map<unknown, { en: unknown; de: unknown }>());

vi.mock('../language', async (original) => ({
  ...(await original<typeof Language>()),
  inLanguage: (texts: { en: unknown; de: unknown }) => {
    pairs.set(texts.en, texts);
    return texts.en;
  },
}));

const files = import.meta.glob<Record<string, unknown>>(['./**/*.ts', '!./**/*.test.ts'], { eager: true });
const tables = Object.entries(files).flatMap(([file, exports]) =>
  Object.entries(exports).filter(([, value]) => typeof value === 'object' && !Array.isArray(value)).map(([name, value]) => [`${file} ${name}`, value] as const));

/** Every text of a table, by its path. */
function leaves(value: unknown, path = ''): [string, unknown][] {
  if (typeof value !== 'object' || value === null) return [[path, value]];
  return Object.entries(value).flatMap(([key, inner]) => leaves(inner, `${path}/${key}`));
}

const shape = (table: unknown): string[] => leaves(table).map(([path, value]) => `${path}: ${value === '' ? 'empty' : typeof value}`).toSorted();

// The compiler can't tell for tables by code, which take any key.
test.each(tables)('%s has in German all that it has in English', (_, table) => {
  const pair = pairs.get(table);
  expect(pair, 'it is made by inLanguage').toBeDefined();
  expect(shape(pair?.de)).toEqual(shape(pair?.en));
});
