import type { UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../../api/client';
import { useApi } from '../../../api/hooks';
import type { Problem } from '../../../api/problem';
import { useMay } from '../../../api/session';
import { formatMoney } from '../../../format';
import { formatUses, unitOf, type Unit } from '../../../parts/metering';
import { sizeText as text } from '../../../text/right-size';

export type Size = Schemas['RightSize'];
export type Commitment = Schemas['Commitment'];
export type SeatRequest = Schemas['SeatRequest'];

// A vendor's answer is no event.
const requestsMillis = 30_000;

/** The latest request about each license, for those who may see costs. */
export function useSeatRequests(): UseQueryResult<Schemas['SeatRequests'], Problem> {
  const sees = useMay('view_costs');
  return useApi(['seat-requests'], (signal) => api.GET('/api/v1/seat-requests', { signal }), { enabled: sees, refetchInterval: requestsMillis });
}

export function unitOfSize({ metering }: Size): Unit {
  return unitOf({ ...metering, free_minutes: 0, included_uses: 0 });
}

/** An amount that rests on the overage of some commitments. */
export function formatResting(amount: number, currency: string, ...on: Commitment[]): string {
  const shown = formatMoney(amount, currency);
  return on.some((c) => c.accuracy === 'estimate') ? text.about(shown) : shown;
}

/** "27 overage uses cost €13,500.00; 8 more committed seats would have cost €8,000.00." */
export function comparison(size: Size, other: Commitment): string {
  const { current, currency } = size;
  const seats = other.commit_qty - current.commit_qty;
  const unit = unitOfSize(size);
  const cost = formatResting(current.overage_cost, currency, current);
  const overage = unit === 'use' ? text.usesCost(current.overage_uses, cost) : text.overageCost(formatUses(current.overage_uses, unit), cost);
  const was = current.overage_cost > 0 ? `${overage}; ` : '';
  const change = (seats > 0 ? text.more : text.fewer)(Math.abs(seats), formatMoney(Math.abs(other.extra_commit_fee), currency));
  const left = other.overage_cost > 0 || other.accuracy === 'estimate' ? text.withOverage(formatResting(other.overage_cost, currency, other)) : '';
  return [`${was}${change}${left}.`, other.accuracy === 'at_least' && text.atLeast, other.turns_away && text.turnsAway].filter(Boolean).join(' ');
}
