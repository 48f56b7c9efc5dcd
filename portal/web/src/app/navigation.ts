import type { Icon } from '@tabler/icons-react';

import { may, type Session } from '../api/session';
import type { ShellPage } from './pages';

export interface Tab {
  label: string;
  page: ShellPage;
}

/** An entry of the navigation. It leads to its first tab. */
export interface Entry {
  label: string;
  icon: Icon;
  tabs: [Tab, ...Tab[]];
}

/** The entries and tabs that the role permits. A role with a page of its own has one entry, with all the rest as its tabs. */
export function entriesOf(pages: readonly ShellPage[], session: Session | null | undefined): Entry[] {
  const entries = pages.flatMap((head): Entry[] => {
    if (head.nav === undefined) return [];
    const { label, icon } = head.nav;
    const [first, ...rest] = pages.filter((p) => (p === head || p.tab?.of === head.path) && may(session, p.permission)).map((page) => ({ label: page.tab?.label ?? label, page }));
    return first === undefined ? [] : [{ label, icon, tabs: [first, ...rest] }];
  });
  const tabs = entries.flatMap((e) => e.tabs);
  const own = tabs.find((t) => t.page.startOf !== undefined && t.page.startOf.role === session?.user?.role);
  if (own?.page.startOf === undefined) return entries;
  return [{ label: own.label, icon: own.page.startOf.icon, tabs: [own, ...tabs.filter((t) => t !== own)] }];
}

/** The tab that an address belongs to: the one with the longest path at or above it. */
export function tabAt(entries: readonly Entry[], pathname: string): Tab | undefined {
  const above = entries.flatMap((e) => e.tabs).filter(({ page }) => `${pathname}/`.startsWith(`/${page.path}/`));
  return above.toSorted((a, b) => b.page.path.length - a.page.path.length)[0];
}
