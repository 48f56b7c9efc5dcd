const mostSteps = 5;

/** Round numbers for an axis, from 0 or below to just above the largest value. Those of recharts are either odd, or leave half a chart empty. */
export function roundTicks(values: readonly number[]): number[] {
  const [least, most] = [Math.min(0, ...values), Math.max(1, ...values)];
  const exact = (most - least) / mostSteps;
  const power = 10 ** Math.floor(Math.log10(exact));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= exact) ?? 10);
  const first = Math.floor(least / step);
  return Array.from({ length: Math.ceil(most / step) - first + 1 }, (_, i) => (first + i) * step);
}
