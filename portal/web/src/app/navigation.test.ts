import { expect, test } from 'vitest';

import type { Session } from '../api/session';
import { definition } from '../sites/tenant';
import { entriesOf, tabAt } from './navigation';

function entries(role: string, ...permissions: string[]) {
  return entriesOf(definition.pages, { user: { role }, permissions: new Set(permissions) } as unknown as Session);
}

const outline = (all: ReturnType<typeof entries>): string[] => all.map((e) => `${e.label}: ${e.tabs.map((t) => t.page.path).join(' ')}`);

test('an entry has the tabs that the role permits, and leads to the first of them', () => {
  expect(outline(entries('billing', 'view_costs', 'view_fingerprints'))).toEqual(['Costs: costs right-size invoices', 'API keys: fingerprints']);
});

test('a viewer has one entry, and all that the role permits in its tabs', () => {
  expect(outline(entries('viewer', 'view_licenses', 'view_leases', 'view_alerts'))).toEqual(['Seats: seats home alerts licenses leases seat-rules']);
});

test('a page below a tab belongs to it', () => {
  const all = entries('admin', 'view_leases');
  expect(['/seats/LIC-1', '/seat-rules', '/seatsx', '/account'].map((path) => tabAt(all, path)?.label)).toEqual(['Seats', 'Seat rules', undefined, undefined]);
});
