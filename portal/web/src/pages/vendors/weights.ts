// Weights and attributes as they are typed into a form or a cell: one on each line, or with semicolons between them.

import type { Schemas } from '../../api/client';
import { weightsText as text } from '../../text/weights';

export interface TypedWeights {
  weights: string;
  attributes: string;
}

/** What a text says, which is undefined if it is empty or wrong. */
export interface Read<T> {
  value?: T;
  error?: string;
}

const mostUnits = 1_000_000;

function entriesOf(typed: string): string[] {
  return (typed.match(/(?:=[ \t]*"(?:[^"\\\r\n]|\\.)*"|[^;\r\n])+/g) ?? []).map((entry) => entry.trim()).filter((entry) => entry !== '');
}

export function readWeights(typed: string): Read<Schemas['NewWeight'][]> {
  const all = new Map<string, Schemas['NewWeight']>();
  for (const entry of entriesOf(typed)) {
    const [, id, digits = '1', version] = /^([^\s,=:]+)(?:\s+(\d+)(?:\s+(.+))?)?$/.exec(entry) ?? [];
    const units = Number(digits);
    if (id === undefined || units < 1 || units > mostUnits) return { error: text.notAWeight(entry) };
    if (all.has(id)) return { error: text.twice(id) };
    all.set(id, { product_id: id, units, version });
  }
  return all.size === 0 ? {} : { value: [...all.values()] };
}

function unquoted(value: string): string | undefined {
  try {
    return value.startsWith('"') ? (JSON.parse(value) as string) : value;
  } catch {
    return undefined;
  }
}

export function readAttributes(typed: string): Read<Record<string, string>> {
  const all = new Map<string, string>();
  for (const entry of entriesOf(typed)) {
    const [, name, written = ''] = /^([^\s=]+)\s*=\s*(.*)$/s.exec(entry) ?? [];
    const value = unquoted(written);
    if (name === undefined || value === undefined) return { error: text.notAnAttribute(entry) };
    if (all.has(name)) return { error: text.twice(name) };
    all.set(name, value);
  }
  return all.size === 0 ? {} : { value: Object.fromEntries(all) };
}

export function areWeights({ weights, attributes }: TypedWeights): boolean {
  return (readWeights(weights).error ?? readAttributes(attributes).error) === undefined;
}

export function typedWeightsOf({ weights = [], attributes = {} }: Pick<Schemas['License'], 'weights' | 'attributes'>): TypedWeights {
  return {
    weights: weights.map((w) => `${w.product_id} ${w.units} ${w.version ?? ''}`.trim()).join('\n'),
    attributes: Object.entries(attributes).map(([name, value]) => `${name}=${/^\s|\s$|[;"\r\n]/.test(value) ? JSON.stringify(value) : value}`).join('\n'),
  };
}

export function sellsUnits(t: TypedWeights): boolean {
  return t.weights.trim() !== '';
}
