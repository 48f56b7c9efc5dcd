import { formatCount } from '../../format';
import { homeText as text } from '../../text/home';
import type { License } from './data';
import { byPool, freeInAll, inForce, poolKey, sumOf, weightsOf } from './pools';
import type { FreeSeats } from './seats/free';

/** What is in use of how much. Pools with weights count units, which don't add up with seats. */
export function usageOf(all: readonly License[], free: readonly FreeSeats[], units: boolean): { licenses: License[]; inUse: number; rest: string } {
  const licenses = [...byPool(all).values()].filter((pool) => weightsOf(pool).length > 0 === units).flat();
  const pools = new Set(licenses.map(poolKey));
  const rows = free.filter((row) => pools.has(poolKey(row)));
  const { commit, overage } = freeInAll(rows);
  let rest = (units ? text.ofUnits : text.ofSeats)(formatCount(sumOf(licenses.filter(inForce), (l) => l.total_licenses)));
  if (rows.length > 0) rest += ` · ${text.freeSeats(formatCount(commit))}`;
  if (overage > 0) rest += `, ${text.atExtraCost(formatCount(overage))}`;
  return { licenses, inUse: sumOf(licenses, (l) => l.in_use), rest };
}
