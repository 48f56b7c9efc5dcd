import { expect, test } from 'vitest';

import { decideLanguage } from './language';

test.each([
  [null, ['de-CH', 'en-US'], 'de', 'de-CH'],
  [null, ['fr-FR', 'de-DE'], 'de', 'de-DE'],
  [null, ['fr-FR'], 'en', 'en'],
  [null, [], 'en', 'en'],
  ['en', ['de-DE', 'en-GB'], 'en', 'en-GB'],
  ['de', ['en-US'], 'de', 'de'],
  ['klingon', ['DE'], 'de', 'DE'],
])('chosen %s, with a browser that prefers %j', (chosen, preferred, language, locale) => {
  expect(decideLanguage(chosen, preferred)).toEqual({ language, locale });
});
