import { expect, test } from 'vitest';

import { comparison, type Commitment, type Size } from './data';

test('commitments are compared by the month', () => {
  const current = { commit_qty: 10, commit_fee_monthly: 4200, commit_fee: 12_600, overage_cost: 3000, accuracy: 'exact' } as Commitment;
  const other = { ...current, commit_qty: 12, commit_fee_monthly: 5040, commit_fee: 15_120, overage_cost: 0 };
  expect(comparison({ current, currency: 'EUR' } as Size, other)).toBe('Now €5,200.00 a month; with 12 seats €5,040.00.');
});
