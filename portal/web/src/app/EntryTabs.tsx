import { useEffect, useRef } from 'react';
import { Link } from 'react-router';

import type { Entry, Tab } from './navigation';

/** The pages of an entry, in one row that scrolls where it is too narrow. */
export function EntryTabs({ entry, here }: { entry: Entry; here: Tab }) {
  const current = useRef<HTMLAnchorElement>(null);
  useEffect(() => {
    // Not scrollIntoView, which moves the place where the Tab key starts.
    const tab = current.current;
    tab?.parentElement?.scrollTo({ left: tab.offsetLeft - (tab.parentElement.clientWidth - tab.clientWidth) / 2 });
  }, [here.page]);
  return (
    <nav className="entry-tabs no-print" aria-label={entry.label}>
      {entry.tabs.map((tab) => (
        <Link key={tab.page.path} to={`/${tab.page.path}`} ref={tab === here ? current : undefined} aria-current={tab === here ? 'page' : undefined}>{tab.label}</Link>
      ))}
    </nav>
  );
}
