import { MantineProvider } from '@mantine/core';
import { QueryClientProvider } from '@tanstack/react-query';
import { lazy, Suspense } from 'react';
import { createRoot } from 'react-dom/client';
import { MemoryRouter, Route, Routes } from 'react-router';
import { expect, test, vi } from 'vitest';

import { meKey, queryClient } from '../api/hooks';
import { askProof } from '../api/proof';
import type { Session } from '../api/session';
import { Home, nextPath, RequireSession, returnPath } from './guards';

test.each([
  ['/users?status=active#top', '/users?status=active#top'],
  [null, '/'],
  ['', '/'],
  ['users', '/'],
  ['https://evil.example/', '/'],
  ['//evil.example', '/'],
  ['/\\evil.example', '/'],
  ['/\t/evil.example', '/'],
  ['/\n\\evil.example', '/'],
  ['//', '/'],
])('the log-in leads from %j to %s', (next, path) => expect(nextPath(next)).toBe(path));

const sessionOf = (id: string): Session => ({
  user: { id, email: `${id}@acme.com`, name: id, role: 'owner', status: 'active', totp: false, created_at: null, last_login_at: null, sso: false, passkeys: 0 },
  vendorId: undefined,
  companyName: 'Acme',
  suspended: false,
  needsFactor: false,
  permissions: new Set(),
  operator: false,
});

const shows = (text: string): Promise<void> => expect.poll(() => document.body.textContent).toContain(text);

test.each([
  ['the session is gone', null],
  ['another person is logged in', sessionOf('bob')],
])('a write that waits for a proof is given up when %s', async (_, next) => {
  vi.stubGlobal('matchMedia', () => ({ matches: false, addEventListener: () => undefined, removeEventListener: () => undefined }));
  const root = createRoot(document.body.appendChild(document.createElement('div')));
  queryClient.setQueryData(meKey, sessionOf('ann'));
  root.render(
    <MantineProvider env="test">
      <QueryClientProvider client={queryClient}>
        <MemoryRouter>
          <Routes>
            <Route path="/login" element="Log in" />
            <Route path="/" element={<RequireSession>Home</RequireSession>} />
          </Routes>
        </MemoryRouter>
      </QueryClientProvider>
    </MantineProvider>,
  );
  await shows('Home');
  const answered = vi.fn<(proved: boolean) => void>();
  void askProof().then(answered);
  await shows('Confirm it’s you');
  expect(answered).not.toHaveBeenCalled();
  queryClient.setQueryData(meKey, next);
  await expect.poll(() => answered.mock.calls).toEqual([[false]]);
  await expect.poll(() => document.body.textContent).not.toContain('Confirm it’s you');
  root.unmount();
});

test('single sign-on leads back to its page once, even if React discards the first render', async () => {
  const Late = lazy(() => Promise.resolve({ default: () => null }));
  const definition = { open: [], actions: [], live: false, pages: [{ path: 'first', help: '/docs/glossary', load: () => Promise.resolve({ default: () => null }) }] };
  queryClient.setQueryData(meKey, sessionOf('ann'));
  const homeLeadsTo = async (page: string): Promise<void> => {
    const root = createRoot(document.body.appendChild(document.createElement('div')));
    root.render(
      <QueryClientProvider client={queryClient}>
        <MemoryRouter>
          <Routes>
            <Route path="/" element={<Suspense><Home definition={definition} /><Late /></Suspense>} />
            <Route path="/first" element="First page" />
            <Route path="/users" element="Users" />
          </Routes>
        </MemoryRouter>
      </QueryClientProvider>,
    );
    await shows(page);
    root.unmount();
  };
  returnPath.keep('/users');
  await homeLeadsTo('Users');
  expect(returnPath.read()).toBe('/');
  await homeLeadsTo('First page');

  returnPath.keepUntilLogin('/users');
  await homeLeadsTo('First page'); // in a tab that only follows another's login
  returnPath.claim();
  await homeLeadsTo('Users');
  returnPath.claim();
  await homeLeadsTo('First page');
});
