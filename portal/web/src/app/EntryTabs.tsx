import { Link } from 'react-router';

import type { Entry, Tab } from './navigation';

/** Scrolls a row of tabs to one of them. scrollIntoView would move the place where the Tab key starts. */
function center(tab: HTMLElement | null): void {
  tab?.parentElement?.scrollTo({ left: tab.offsetLeft - (tab.parentElement.clientWidth - tab.clientWidth) / 2 });
}

/** The pages of an entry, in one row that scrolls where it is too narrow. */
export function EntryTabs({ entry, here }: { entry: Entry; here: Tab }) {
  return (
    <nav className="entry-tabs no-print" aria-label={entry.label}>
      {entry.tabs.map((tab) => (
        <Link key={tab.to} to={tab.to} ref={tab === here ? center : undefined} aria-current={tab === here ? 'page' : undefined}>{tab.label}</Link>
      ))}
    </nav>
  );
}
