import { MantineProvider } from '@mantine/core';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { expect, onTestFinished, test, vi } from 'vitest';

import { api } from '../../api/client';
import { today } from '../../parts/period';
import { asUnits } from '../../text/weights';
import type { License } from './data';
import { LicenseActions } from './LicenseActions';

vi.mock('../../api/session', async (original) => ({ ...(await original<object>()), useMay: () => true }));

const eventually = <T,>(read: () => T) => expect.poll(read, { timeout: 20_000 });
const shown = () => document.body.textContent;

async function press(label: string, more: Partial<License>): Promise<void> {
  vi.stubGlobal('matchMedia', () => ({ matches: false, addEventListener: () => undefined, removeEventListener: () => undefined }));
  const entitlement = { commit_qty: 100, weights: [{ product_id: 'solver', units: 25 }], pricing: { currency: 'EUR', commit_fee_monthly: 100 } };
  const license = { license_id: 'lic-1', product: { name: 'Tokens' }, customer: { name: 'BMW AG' }, contract: {}, entitlement, ...more } as License;
  const root = createRoot(document.body.appendChild(document.createElement('div')));
  onTestFinished(() => root.unmount());
  root.render(<MantineProvider env="test"><QueryClientProvider client={new QueryClient()}><LicenseActions license={license} /></QueryClientProvider></MantineProvider>);
  await eventually(shown).toContain(label);
  [...document.querySelectorAll('button')].find((button) => button.textContent === label)?.click();
}

test('a waiver is quoted for the last day that is chosen, with what the vendor credits itself', { timeout: 60_000 }, async () => {
  const data = { currency: 'EUR', from: today(), commit_fee_monthly: 0, this_month: null, total: 300, total_before: 1200, vendor_bills: -200, terms: [{ term: 'billed_until', value: '2099-05-31' }] };
  const post = vi.spyOn(api, 'POST').mockResolvedValue({ data, response: new Response() });
  await press('Waive fee', { status: 'revoked', owed_until: '2099-12-31' });
  await eventually(shown).toContain('The whole term costs €300.00 instead of €1,200.00.');
  expect(shown()).toContain('credits €200.00 for them');

  const field = document.querySelector('input[type=date]');
  Reflect.set(HTMLInputElement.prototype, 'value', '2099-03-31', field); // React ignores what its own setter has seen
  field?.dispatchEvent(new Event('input', { bubbles: true }));
  await eventually(() => post.mock.lastCall).toMatchObject(['/api/v1/licenses/{id}/quote', { params: { query: { instead: 'waive' } }, body: { owed_until: '2099-03-31' } }]);
});

test('a license with weights has units to change', { timeout: 60_000 }, async () => {
  await press('Change units', { status: 'provisioned' });
  await eventually(shown).toContain('Committed units');
  expect(shown()).not.toMatch(/seat/i);
  expect(asUnits('Feste Plätze: mit 1 Platz, mit 9 Plätzen', true)).toBe('Feste Einheiten: mit 1 Einheit, mit 9 Einheiten');
});
