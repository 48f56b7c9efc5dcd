import { expect, test } from 'vitest';

import { renewalInWords } from './renewal';

test.each([
  [undefined, 'No'],
  [{ renews: true, end_date: '2028-12-31' }, 'Yes. The next term ends on Dec 31, 2028.'],
  [{ renews: true, end_date: '2028-03-31', license_id: 'next' }, 'Yes. The next term ends on Mar 31, 2028, because of next.'],
  [{ renews: false, reason: 'off' }, 'No'],
  [{ renews: false, reason: 'successor', license_id: 'next' }, 'No. The license next follows it.'],
  [{ renews: false, reason: 'no_license' }, 'No. It is an add-on, and no license of its product is in force on the next day.'],
  [{ renews: false, reason: 'leaving' }, 'No. The customer is deleting its account.'],
] as const)('%j reads "%s"', (renewal, words) => {
  expect(renewalInWords(renewal)).toBe(words);
});
