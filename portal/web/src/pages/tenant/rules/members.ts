import type { Problem } from '../../../api/problem';
import { formatCount } from '../../../format';
import { groupsText as text } from '../../../text/tenant-seats';
import type { Group } from './data';
import { kinds, type Rules } from './rules';

export const lists = ['users', 'hosts', 'email_domains', 'sso_groups'] as const;
export type ListName = (typeof lists)[number];

/** The entries of a list as it was typed. Only lines part them: names of people and of providers' groups have commas. */
export function entriesOf(typed: string): string[] {
  return typed.split('\n').map((line) => line.trim()).filter((line) => line !== '');
}

const mostShown = 3;

/** The first entries of a list, and how many follow. */
export function someOf(entries: readonly string[]): string {
  return entries.slice(0, mostShown).join(', ') + (entries.length > mostShown ? text.andMore(formatCount(entries.length - mostShown)) : '');
}

/** The products whose rules name a group. */
export function productsUsing(group: string, all: readonly Rules[]): string[] {
  return all.filter((rules) => kinds.some((kind) => rules[kind].some((r) => r.group === group))).map((rules) => rules.product_id);
}

/** What the API says of a list that was sent, with the entry that it points to. */
export function wrongIn(error: Problem | null, list: ListName, sent: Group | undefined): string | undefined {
  for (const [pointer, why] of error?.fields ?? []) {
    const [name, index] = pointer.split('/');
    const entry = sent?.[list][Number(index)];
    if (name === list) return entry === undefined ? why : text.entryWrong(entry, why);
  }
  return undefined;
}
