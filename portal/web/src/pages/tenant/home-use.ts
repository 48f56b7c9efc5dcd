import { formatCount } from '../../format';
import { homeText as text } from '../../text/home';
import type { License } from './data';
import { byPool, freeInAll, inForce, poolKey, sumOf, weightsOf } from './pools';
import type { FreeSeats } from './seats/free';

/** How many seats are in use, and of how many. The units of a pool with weights add up with nothing else. */
export function usageOf(all: readonly License[], free: readonly FreeSeats[]): { licenses: License[]; inUse: number; rest: string } {
  const licenses = [...byPool(all).values()].filter((pool) => weightsOf(pool).length === 0).flat();
  const pools = new Set(licenses.map(poolKey));
  const rows = free.filter((row) => pools.has(poolKey(row)));
  const { commit, overage } = freeInAll(rows);
  let rest = text.ofSeats(formatCount(sumOf(licenses.filter(inForce), (l) => l.total_licenses)));
  if (rows.length > 0) rest += ` · ${text.freeSeats(formatCount(commit))}`;
  if (overage > 0) rest += `, ${text.atExtraCost(formatCount(overage))}`;
  return { licenses, inUse: sumOf(licenses, (l) => l.in_use), rest };
}
