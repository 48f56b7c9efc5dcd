import type { Schemas } from '../../../api/client';
import { formatCount } from '../../../format';
import { isNumber, type Typed } from '../../../numbers';
import { formatDuration } from '../../../parts/duration';
import { rulesText as text } from '../../../text/tenant-seats';

// A product's seat rules (docs/administrators/set-seat-rules.md): how each is read, typed and put among the others.

export const kinds = ['reserve', 'max', 'include', 'exclude', 'priority'] as const;
export const traits = ['group', 'user', 'host', 'project', 'key_id'] as const;
export type Kind = (typeof kinds)[number];
export type Trait = (typeof traits)[number];
export type Rules = Schemas['SeatRules'];
export type Rule = Schemas['SeatRule'];

export function rulesPath(product: string): string {
  return `/seat-rules/${encodeURIComponent(product)}`;
}

/** Whom a rule names; undefined: everyone. */
export function subjectOf(rule: Rule): { trait: Trait; name: string } | undefined {
  const trait = traits.find((t) => rule[t] !== undefined);
  return trait && { trait, name: rule[trait] ?? '' };
}

/** Whom a rule is for, as a word and a name: "Hosts matching", "hil-*". */
export function whoOf(rule: Rule, keyName: (id: string) => string): { what: string; name: string } {
  const subject = subjectOf(rule);
  if (subject === undefined) return { what: '', name: text.everyone };
  const { trait, name } = subject;
  return { what: (name.includes('*') ? text.matching[trait] : undefined) ?? text.traits[trait], name: trait === 'key_id' ? keyName(name) : name };
}

/** What a rule does beyond naming somebody. */
export function effectOf(kind: Kind, rule: Rule): string {
  const seats = formatCount(rule.seats ?? 0);
  if (rule.license_id !== undefined) return text.ofLicense(rule.license_id);
  if (kind === 'reserve') return text.seats(seats);
  if (kind === 'max') {
    const limit = rule.per === undefined ? text.together(seats) : text.each(seats, rule.per);
    return rule.overrides === true ? text.overriding(limit) : limit;
  }
  return kind === 'priority' ? text.level(formatCount(rule.level ?? 0)) : '';
}

function some(n: number, say: (n: string) => string): string[] {
  return n > 0 ? [say(formatCount(n))] : [];
}

/** A product's rules in a few words each; none if it has none. */
export function summaryOf(rules: Rules | undefined): string[] {
  if (rules === undefined) return [];
  const { summary } = text;
  return [
    ...some(rules.reserve.reduce((sum, r) => sum + (r.seats ?? 0), 0), summary.reserve),
    ...some(rules.max.length, summary.max),
    ...some(rules.include.length, () => summary.include),
    ...some(rules.exclude.length, summary.exclude),
    ...some(rules.priority.length, summary.priority),
    ...some(rules.borrow_lowwater, summary.floor),
    ...some(rules.idle_timeout_seconds, () => summary.idle(formatDuration(rules.idle_timeout_seconds))),
  ];
}

/** Whether two rules of a kind are about the same people, counted in the same way. */
export function sameSubject(a: Rule, b: Rule): boolean {
  return a.per === b.per && a.license_id === b.license_id && traits.every((t) => a[t]?.toLowerCase() === b[t]?.toLowerCase());
}

function indexIn(list: readonly Rule[], rule: Rule): number {
  return list.findIndex((r) => sameSubject(r, rule) && r.seats === rule.seats && r.level === rule.level && r.overrides === rule.overrides);
}

/** A change of a product's rules; undefined if the rule that it is about is no longer there. */
export type Change = (rules: Rules) => Rules | undefined;

/** Adds a rule (no `was`), replaces one, or removes one (no `now`). */
export function replace(kind: Kind, was: Rule | undefined, now: Rule | undefined): Change {
  return (rules) => {
    const list = rules[kind];
    const at = was === undefined ? list.length : indexIn(list, was);
    return at < 0 ? undefined : { ...rules, [kind]: list.toSpliced(at, 1, ...(now === undefined ? [] : [now])) };
  };
}

/** Puts a priority before the one above it: the first that fits counts. */
export function moveUp(rule: Rule): Change {
  return (rules) => {
    const at = indexIn(rules.priority, rule);
    if (at < 0) return undefined;
    return { ...rules, priority: rules.priority.toSpliced(at, 1).toSpliced(Math.max(0, at - 1), 0, ...rules.priority.slice(at, at + 1)) };
  };
}

/** A rule as its form has it. */
export interface Draft {
  trait: Trait | 'everyone';
  name: string;
  per: Schemas['SeatRulePer'] | '';
  /** Seats, or levels. */
  amount: Typed;
  behind: boolean;
  overrides: boolean;
  /** The license of an include, which the form keeps. */
  license?: string | undefined;
}

export function draftOf(kind: Kind, rule: Rule | undefined, hasGroups: boolean): Draft {
  if (rule === undefined) {
    const whom = kind === 'max' ? { trait: 'everyone', per: 'user' } as const : { trait: hasGroups ? 'group' : 'user', per: '' } as const;
    return { ...whom, name: '', amount: kind === 'priority' ? 10 : 1, behind: false, overrides: false };
  }
  const { trait = 'everyone', name = '' } = subjectOf(rule) ?? {};
  return { trait, name, per: rule.per ?? '', amount: rule.seats ?? Math.abs(rule.level ?? 0), behind: (rule.level ?? 0) < 0, overrides: rule.overrides === true, license: rule.license_id };
}

/** The rule of a form; undefined while something is missing. */
export function ruleOf(kind: Kind, { trait, name, per, amount, behind, overrides, license }: Draft): Rule | undefined {
  if (trait === 'everyone' ? per === '' : name.trim() === '') return undefined;
  const whom: Rule = trait === 'everyone' ? {} : { [trait]: name.trim() };
  if (kind === 'include' || kind === 'exclude') return license === undefined ? whom : { ...whom, license_id: license };
  if (!isNumber(amount)) return undefined;
  if (kind === 'priority') return { ...whom, level: behind && amount > 0 ? -amount : amount };
  return { ...whom, ...(kind === 'max' && per !== '' ? { per } : {}), seats: amount, ...(overrides && { overrides }) };
}
