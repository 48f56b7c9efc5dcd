import { beforeEach, expect, test } from 'vitest';

import { forgetDrafts, keepDraft, readDraft } from './drafts';

const empty = { company: { name: '', country: 'DE' }, seats: 1, features: ['a'], password: '' };

beforeEach(() => sessionStorage.clear());

test('a draft comes back without its secrets', () => {
  keepDraft('form', { company: { name: 'HELLA', country: 'AT', clientSecret: 's3' }, seats: NaN, features: [], password: 'hunter2' });
  expect(readDraft('form', empty)).toEqual({ company: { name: 'HELLA', country: 'AT' }, seats: NaN, features: [], password: '' });
  expect(JSON.stringify({ ...sessionStorage })).not.toMatch(/hunter2|s3/);
  expect(readDraft('another', empty)).toEqual(empty);
});

test('the draft of an older form fills what it can', () => {
  keepDraft('form', { company: 'HELLA', seats: 5, features: 'b' });
  expect(readDraft('form', empty)).toEqual({ ...empty, seats: 5 });
});

test('drafts are forgotten, and nothing else is', () => {
  sessionStorage.setItem('other', 'stays');
  for (const key of ['a', 'b', 'c']) keepDraft(key, { seats: 5 });
  keepDraft('a', null);
  expect(readDraft('a', empty)).toEqual(empty);
  forgetDrafts();
  expect(Object.keys(sessionStorage)).toEqual(['other']);
});
