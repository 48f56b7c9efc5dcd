import { MantineProvider } from '@mantine/core';
import { QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { MemoryRouter } from 'react-router';
import { expect, test, vi } from 'vitest';

import { meKey, queryClient } from '../../api/hooks';
import type { Session } from '../../api/session';

const owner: Session = {
  user: { id: 'ann', email: 'ann@acme.com', name: 'Ann', role: 'owner', status: 'active', totp: false, created_at: null, last_login_at: null, sso: true, passkeys: 1 },
  vendorId: undefined,
  companyName: 'Acme',
  suspended: false,
  needsFactor: false,
  permissions: new Set(),
  operator: false,
};

const buttons = (text: string): number => [...document.querySelectorAll('button')].filter((b) => b.textContent === text).length;

test.each([
  ['without single sign-on', null],
  ['with single sign-on', { name: 'id.acme.com', login_url: '/api/v1/sso/login', enforced: true }],
])('an owner who has no password can log in again %s', async (_, sso) => {
  vi.stubGlobal('matchMedia', () => ({ matches: false, addEventListener: () => undefined, removeEventListener: () => undefined }));
  vi.stubGlobal('isSecureContext', true);
  vi.stubGlobal('PublicKeyCredential', vi.fn());
  const { default: ConfirmIdentity } = await import('./ConfirmIdentity');
  queryClient.setQueryData(meKey, owner);
  queryClient.setQueryData(['login-ways'], { password: true, sso });
  const root = createRoot(document.body.appendChild(document.createElement('div')));
  root.render(
    <MantineProvider env="test">
      <QueryClientProvider client={queryClient}>
        <MemoryRouter><ConfirmIdentity /></MemoryRouter>
      </QueryClientProvider>
    </MantineProvider>,
  );
  await expect.poll(() => buttons('Log in again instead')).toBe(1);
  expect(buttons('Use a passkey')).toBe(1);
  root.unmount();
});
