import { expect, test } from 'vitest';

import { addsSeats, periodOf } from './covered';

const line = (start: string, end: string, kind = 'commit') => ({ kind, period_start: start, period_end: end });
const label = (...lines: ReturnType<typeof line>[]) => periodOf({ line_items: lines }).replaceAll(/\s/g, ' ');

test('a document is labeled by the days of its lines', () => {
  expect(label(line('2027-01-02', '2027-01-31'))).toBe('Jan 2 – 31, 2027');
  expect(label(line('2027-02-15', '2027-02-28'), line('2027-02-01', '2027-02-14'))).toBe('February 2027');
  expect(label(line('2027-01-01', '2027-01-31'), line('2026-12-01', '2026-12-31', 'overage'))).toBe('Dec 1, 2026 – Jan 31, 2027');
  expect(label(line('2027-01-31', '2027-01-31'))).toBe('Jan 31, 2027');
  expect(label(line('2027-01-01', '2027-01-31'), line('2026-12-01', '2026-12-31', 'correction'))).toBe('January 2027');
  expect(label(line('2026-12-01', '2026-12-31', 'correction'))).toBe('December 2026');
});

test('a document adds seats if it corrects nothing', () => {
  const fee = line('2027-03-15', '2027-03-31');
  const discount = { ...fee, kind: 'correction' };
  const added = { ...fee, added_seats: 7 };
  expect([[added], [added, discount], [added, fee], [discount]].map((lines) => addsSeats({ line_items: lines }))).toEqual([true, true, false, false]);
});
