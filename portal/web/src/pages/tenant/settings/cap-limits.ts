import { formatCount, formatMoney } from '../../../format';
import { formatUses, unitOf } from '../../../parts/metering';
import { costsText as text } from '../../../text/tenant';
import { useLicenseOf, type Cap } from '../data';

/** Puts a cap's limits into words. */
export function useCapLimits(): (cap: Cap) => string {
  const licenseOf = useLicenseOf();
  return (cap) => [
    ...(cap.max_uses === null ? [] : [text.capMonthly(formatUses(cap.max_uses, unitOf(licenseOf(cap.license_id)?.metering), licenseOf(cap.license_id)?.weights !== undefined))]),
    ...(cap.max_cost === null ? [] : [text.capMonthly(cap.currency === undefined ? formatCount(cap.max_cost) : formatMoney(cap.max_cost, cap.currency))]),
  ].join(' · ');
}
