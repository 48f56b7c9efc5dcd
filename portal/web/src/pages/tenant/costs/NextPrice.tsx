import { Text } from '@mantine/core';

import { formatCount, formatMoney } from '../../../format';
import { nounOf, unitOf } from '../../../parts/metering';
import { spendingText } from '../../../text/costs';
import type { NextUse } from './data';

const text = spendingText.next;

/** What one more seat costs, as a figure and its explanation: "€500.00", "per use". */
export function nextUseInWords(next: NextUse, inUnits = false): { value: string; hint: string } {
  const price = formatMoney(next.overage_per_use, next.currency);
  const minutes = next.metering?.free_minutes ?? 0;
  switch (next.outcome) {
    case 'committed':
    case 'paid':
      return { value: text.free, hint: text[next.outcome] };
    case 'included':
      return { value: text.included, hint: text.includedLeft(formatCount(next.included_uses_left), price) };
    case 'charged':
      return { value: price, hint: text.per(nounOf(unitOf(next.metering), inUnits).one) + (minutes > 0 ? `, ${text.afterMinutes(formatCount(minutes))}` : '') };
    default:
      return { value: text.refused, hint: text.refusedWhy };
  }
}

export function NextPrice({ next, inUnits }: { next: NextUse; inUnits: boolean }) {
  const { value, hint } = nextUseInWords(next, inUnits);
  return <>{value}<Text size="xs" c="dimmed">{hint}</Text></>;
}
