import { expect, test } from 'vitest';

import type { Session } from '../api/session';
import { definition } from '../sites/tenant';
import { helpAt, navigationOf, tabAt } from './navigation';

function entries(role: string, ...permissions: string[]) {
  return navigationOf(definition.pages, { user: { role }, permissions: new Set(permissions) } as unknown as Session);
}

const outline = (all: ReturnType<typeof entries>): string[] => all.map((e) => `${e.label}: ${e.tabs.map((t) => t.to.slice(1)).join(' ')}`);

test('an entry has the tabs that the role permits, and leads to the first of them', () => {
  expect(outline(entries('billing', 'view_costs', 'view_fingerprints'))).toEqual(['Costs: costs costs?tab=budgets right-size invoices', 'API keys: fingerprints']);
});

test('a viewer has one entry, without tabs', () => {
  expect(outline(entries('viewer', 'view_licenses', 'view_leases', 'view_alerts'))).toEqual(['Products: products']);
});

const at = (address: string): URL => new URL(address, 'http://localhost');

test('an address belongs to its section, or to the tab above it', () => {
  const all = entries('admin', 'view_licenses', 'view_leases');
  const addresses = ['/products/LIC-1', '/seat-rules?tab=x', '/seat-rules?q=a&tab=groups', '/productsx', '/account'];
  expect(addresses.map((address) => tabAt(all, at(address))?.label)).toEqual(['Products', 'Seat rules', 'Groups', undefined, undefined]);
});

test('Help opens the guide of the page or section', () => {
  const guides = ['/products/LIC-1', '/settings', '/settings?tab=deletion', '/nowhere'].map((address) => helpAt(definition.pages, at(address))?.split('/').at(-1));
  expect(guides).toEqual(['who-has-my-seat', 'plans', 'close-an-account', undefined]);
});
