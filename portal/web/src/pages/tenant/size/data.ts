import type { UseQueryResult } from '@tanstack/react-query';

import { api, type Schemas } from '../../../api/client';
import { useApi } from '../../../api/hooks';
import type { Problem } from '../../../api/problem';
import { useMay } from '../../../api/session';
import { formatMoney } from '../../../format';
import { unitOf, type Unit } from '../../../parts/metering';
import { sizeText as text } from '../../../text/right-size';
import { asUnits } from '../../../text/weights';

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

/** What a commitment costs in an average month. The current one's fee tells how many months are compared. */
export function monthlyCost({ current }: Size, c: Commitment): number {
  const months = current.commit_fee / current.commit_fee_monthly || 1;
  return c.commit_fee_monthly + c.overage_cost / months;
}

/** "Now €12,500.00 a month; with 9 seats €14,500.00." */
export function comparison(size: Size, other: Commitment): string {
  const cost = (c: Commitment): string => formatResting(monthlyCost(size, c), size.currency, c);
  const totals = text.compared(cost(size.current), other.commit_qty, cost(other));
  return asUnits([totals, other.accuracy === 'at_least' && text.atLeast, other.turns_away && text.turnsAway].filter(Boolean).join(' '), size.units);
}
