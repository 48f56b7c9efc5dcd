import { formatCount } from '../../format';
import { vendorText as text } from '../../text/vendors';

/** Why the server would refuse quantities (contract: 0 ≤ C ≤ T ≤ C + M), or undefined. */
export function wrongQuantities({ total, commit, overage }: Record<'total' | 'commit' | 'overage', number>): string | undefined {
  if (commit > total) return text.generate.commitTooMany;
  if (total > commit + overage) return text.generate.tooMany(formatCount(total), formatCount(commit + overage));
  return undefined;
}
