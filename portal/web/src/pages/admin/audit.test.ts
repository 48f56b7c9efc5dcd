import { expect, test } from 'vitest';

import { adminText } from '../../text/admin';

const sources: Readonly<Record<string, string>> = import.meta.glob(['../../../../../api/admin/*.go', '!**/*_test.go'], { query: '?raw', import: 'default', eager: true });

test('every change by an operator has a name in the audit log', () => {
  // c.Logged("token.revoke", …), c.changeTenant(http.StatusOK, "tenant.keep", …)
  const written = /\b(?:Logged\(|change(?:Tenant|Move)\(http\.\w+, )"([^"]+)"/g;
  const actions = new Set(Object.values(sources).flatMap((source) => [...source.matchAll(written)].map((m) => m[1] ?? '')));
  expect(actions.size).toBeGreaterThan(12);
  expect([...actions].filter((action) => adminText.audit.actions[action] === undefined)).toEqual([]);
});
