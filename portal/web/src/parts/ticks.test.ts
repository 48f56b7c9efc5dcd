import { expect, test } from 'vitest';

import { roundTicks } from './ticks';

test('an axis has round numbers, and ends just above its values', () => {
  expect(roundTicks([12_400, 25_880])).toEqual([0, 10_000, 20_000, 30_000]);
  expect(roundTicks([5_000])).toEqual([0, 1_000, 2_000, 3_000, 4_000, 5_000]);
  expect(roundTicks([-500, 6_000])).toEqual([-2_000, 0, 2_000, 4_000, 6_000]);
});
