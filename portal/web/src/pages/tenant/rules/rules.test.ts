import { expect, test } from 'vitest';

import { Problem } from '../../../api/problem';
import { entriesOf, productsUsing, someOf, wrongIn } from './members';
import { draftOf, effectOf, kinds, moveUp, replace, ruleOf, summaryOf, whoOf, type Rules } from './rules';

const rules: Rules = {
  product_id: 'cad',
  reserve: [{ group: 'adas', seats: 5 }, { host: 'hil-*', seats: 2 }],
  max: [{ per: 'user', seats: 1 }, { project: 'eq-2027', seats: 10 }, { user: 'ci', seats: 8, overrides: true }],
  include: [{ key_id: 'key-1' }],
  exclude: [{ user: 'intern*' }],
  priority: [{ group: 'release', level: 10 }, { user: 'nightly', level: -5 }],
  borrow_lowwater: 3,
  idle_timeout_seconds: 900,
};

test('every rule comes out of its form as it went in', () => {
  for (const kind of kinds) expect(rules[kind].map((rule) => ruleOf(kind, draftOf(kind, rule, true)))).toEqual(rules[kind]);
});

test('a form without a name or a number is no rule', () => {
  const draft = draftOf('reserve', undefined, false);
  expect(ruleOf('reserve', { ...draft, name: ' ' })).toBeUndefined();
  expect(ruleOf('reserve', { ...draft, name: 'anna', amount: Number.NaN })).toBeUndefined();
  expect(ruleOf('reserve', { ...draft, name: ' anna ' })).toEqual({ user: 'anna', seats: 1 });
});

test('rules are said in words', () => {
  const said = kinds.flatMap((kind) => rules[kind].map((rule) => [...Object.values(whoOf(rule, () => 'Jenkins')), effectOf(kind, rule)].join(' ').trim()));
  expect(said).toEqual([
    'Group adas 5 seats', 'Hosts matching hil-* 2 seats', 'Everyone 1 seat per user', 'Project eq-2027 10 seats in total',
    'User ci 8 seats in total, instead of other limits per user, host or project',
    'API key Jenkins', 'Users matching intern*', 'Group release Level 10', 'User nightly Level -5',
  ]);
  expect(summaryOf(rules)).toEqual(['7 seats reserved', '3 limits', 'Restricted access', '1 exclusion', '2 priorities', '3 seats not for borrowing', 'Idle timeout 15 minutes']);
});

test('a change finds its rule wherever it stands now, and leaves the others', () => {
  const hil = { host: 'hil-*', seats: 2 };
  expect(replace('reserve', hil, { ...hil, seats: 3 })(rules)).toEqual({ ...rules, reserve: [rules.reserve[0], { ...hil, seats: 3 }] });
  expect(replace('reserve', hil, undefined)(rules)?.reserve).toEqual([rules.reserve[0]]);
  expect(replace('exclude', undefined, { user: 'ben' })(rules)?.exclude).toEqual([{ user: 'intern*' }, { user: 'ben' }]);
  expect(moveUp({ user: 'nightly', level: -5 })(rules)?.priority).toEqual(rules.priority.toReversed());
});

test('a rule that somebody else has changed is not overwritten', () => {
  expect(replace('reserve', { host: 'hil-*', seats: 1 }, undefined)(rules)).toBeUndefined();
  expect(moveUp({ user: 'gone', level: 1 })(rules)).toBeUndefined();
});

test('a group has an entry a line, and a refusal names the entry', () => {
  expect(entriesOf(' Doe, John \r\n\nanna\n')).toEqual(['Doe, John', 'anna']);
  expect(someOf(['a', 'b', 'c', 'd', 'e'])).toBe('a, b, c and 2 more');
  expect([productsUsing('release', [rules]), productsUsing('other', [rules])]).toEqual([['cad'], []]);
  const error = new Problem({ errors: [{ pointer: '/email_domains/1', detail: 'is no domain' }] }, 422);
  const sent = { name: 'g', users: [], hosts: [], email_domains: ['a.example', 'b c'], sso_groups: [] };
  expect([wrongIn(error, 'email_domains', sent), wrongIn(error, 'users', sent)]).toEqual(['“b c”: Is no domain', undefined]);
});
