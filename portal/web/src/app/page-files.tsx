import { lazy, useEffect, useState, type ComponentType } from 'react';

import { queryClient } from '../api/hooks';
import { expected } from '../api/reach';
import type { Page } from './pages';

const loaded = new WeakMap<Page, ComponentType>();

async function load(page: Page): ReturnType<Page['load']> {
  const file = await page.load();
  loaded.set(page, file.default);
  return file;
}

/** A page that suspends until its file is there, and not at all if that came ahead. */
export function componentOf(page: Page): ComponentType {
  const Lazy = lazy(() => expected(load(page)));
  return function Opened() {
    const [Component] = useState<ComponentType>(() => loaded.get(page) ?? Lazy);
    return <Component />;
  };
}

const firstMillis = 3_000;
const nextMillis = 250;

/** Loads pages' files one by one while nothing else is read. After a failure the rest waits for a click. */
export function useLoadAhead(pages: readonly Page[]): void {
  useEffect(() => {
    if ((navigator as { connection?: { saveData?: boolean } }).connection?.saveData === true) return undefined;
    let ended = false;
    const after = (millis: number): void => {
      setTimeout(() => {
        const page = pages.find((p) => !loaded.has(p));
        if (ended || page === undefined || !navigator.onLine) return;
        if (queryClient.isFetching() > 0) after(firstMillis);
        else load(page).then(() => after(nextMillis), () => undefined);
      }, millis);
    };
    after(firstMillis);
    return () => {
      ended = true;
    };
  }, [pages]);
}
