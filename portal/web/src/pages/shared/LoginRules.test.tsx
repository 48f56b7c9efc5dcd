import { MantineProvider } from '@mantine/core';
import { QueryClientProvider } from '@tanstack/react-query';
import { createRoot } from 'react-dom/client';
import { expect, test, vi } from 'vitest';

import { api } from '../../api/client';
import { meKey, queryClient } from '../../api/hooks';
import type { Session } from '../../api/session';
import LoginRules from './LoginRules';

const session: Session = { user: undefined, vendorId: undefined, companyName: 'Acme', suspended: false, needsFactor: false, permissions: new Set(['manage_settings']), operator: false };

test('what somebody else changed meanwhile is shown, and not sent', async () => {
  vi.stubGlobal('matchMedia', () => ({ matches: false, addEventListener: () => undefined, removeEventListener: () => undefined }));
  let saved = { session_minutes: 720, idle_minutes: 30, require_totp: false };
  const answer = () => Promise.resolve({ data: saved, response: new Response() });
  vi.spyOn(api, 'GET').mockImplementation(answer as never);
  const patch = vi.spyOn(api, 'PATCH').mockImplementation(((_: string, { body }: { body: Partial<typeof saved> }) => {
    saved = { ...saved, ...body };
    return answer();
  }) as never);
  queryClient.setQueryData(meKey, session);
  const box = document.body.appendChild(document.createElement('div'));
  createRoot(box).render(
    <MantineProvider env="test"><QueryClientProvider client={queryClient}><LoginRules /></QueryClientProvider></MantineProvider>,
  );
  await expect.poll(() => box.querySelectorAll('input')).toHaveLength(3);
  const [factor, idle, life] = [...box.querySelectorAll('input')] as [HTMLInputElement, HTMLInputElement, HTMLInputElement];
  const button = box.querySelector('button') as HTMLButtonElement;
  const type = async (value: string, changes: boolean): Promise<void> => {
    Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, 'value')?.set?.call(idle, value);
    idle.dispatchEvent(new Event('input', { bubbles: true }));
    await expect.poll(() => button.disabled).toBe(!changes);
  };
  const shows = (...values: [boolean, string, string]): Promise<void> => expect.poll(() => [factor.checked, idle.value, life.value]).toEqual(values);

  await type('45', true);
  saved = { ...saved, require_totp: true }; // by somebody else
  button.click();
  await shows(true, '45', '720');
  expect(patch).toHaveBeenCalledExactlyOnceWith('/api/v1/settings/login', { body: { idle_minutes: 45 } });

  await type('50', true);
  saved = { ...saved, idle_minutes: 20, session_minutes: 600 };
  await queryClient.invalidateQueries({ queryKey: ['login-rules'] });
  await shows(true, '50', '600');
  await type('20', false); // as it is saved
  saved = { ...saved, idle_minutes: 25 };
  await queryClient.invalidateQueries({ queryKey: ['login-rules'] });
  await shows(true, '25', '600');
});
