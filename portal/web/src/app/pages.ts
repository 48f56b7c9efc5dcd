import type { Icon } from '@tabler/icons-react';
import type { ComponentType } from 'react';

import type { Permission } from '../api/session';

/** A page of a site: its file comes when it is opened. */
export interface Page {
  /** As react-router has it, without a leading slash. */
  path: string;
  load: () => Promise<{ default: ComponentType }>;
}

/** A page for who is logged in, inside the shell. */
export interface ShellPage extends Page {
  /** Those without it get no link, and are told so at the page's address. */
  permission?: Permission;
  /** The guide that Help opens. Write the whole address: a test of the manual follows it. */
  help: string;
  /** An entry of the navigation, and its first tab. A page with neither this nor `tab` is reached from another page. */
  nav?: { label: string; icon: Icon };
  /** A tab of the entry whose path is `of`. An entry's own page has one only if its tab is named otherwise than the entry. */
  tab?: { of: string; label: string };
  /** More tabs of this page, at `?tab=<name>`. They follow its own in the entry's row. */
  sections?: readonly { name: string; label: string; help: string; permission?: Permission }[];
  /** Users of this role have only this page in their navigation. */
  aloneFor?: 'viewer';
}

/** Something to do at once, from the palette (Ctrl-K). */
export interface QuickAction {
  id: string;
  label: string;
  icon: Icon;
  permission?: Permission;
  /** Where it is done, such as /users?invite=1. */
  to: string;
}

/** Something that the palette has found. */
export interface Found {
  /** The heading that it stands under: "People". */
  group: string;
  label: string;
  description?: string;
  icon: Icon;
  /** A page that shows it. */
  to: string;
}

/** Finds what matches two or more typed characters, as far as the role may see it. Throws a `Problem`. */
export type Finder = (query: string, signal: AbortSignal) => Promise<Found[]>;

export interface SiteDefinition {
  /** Pages in the order of the navigation; the first one permitted is home. */
  pages: readonly ShellPage[];
  /** Paths that this installation has no page for, and where each leads instead. */
  moved?: Readonly<Record<string, string>>;
  /** Pages that need no session. */
  open: readonly Page[];
  actions: readonly QuickAction[];
  /** What the palette finds besides pages and actions; its file comes with the first search. */
  finder?: () => Promise<{ find: Finder }>;
  /** Stands above every page. */
  Banner?: ComponentType;
  /** Whether there is a stream of events. */
  live: boolean;
}
