import { expect, test } from 'vitest';

import { statusName } from './license-status';

test('a license is active only from its first day', () => {
  expect(statusName('provisioned', '2999-01-10')).toBe('Starts Jan 10, 2999');
  expect(statusName('provisioned', '2020-01-10')).toBe('Active');
  expect(statusName('provisioned', null)).toBe('Active');
  expect(statusName('revoked', '2999-01-10')).toBe('Revoked');
});
