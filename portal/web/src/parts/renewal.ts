import type { Schemas } from '../api/client';
import { formatDay } from '../format';
import { contractText } from '../text/contracts';

const text = contractText.renewal;

/** The server's answer to "Renews automatically?", with its reason. */
export function renewalInWords(renewal: Schemas['LicenseRenewal'] | undefined): string {
  if (renewal?.renews === true) return text.yes(formatDay(renewal.end_date ?? ''), renewal.license_id);
  switch (renewal?.reason) {
    case 'successor':
      return text.successor(renewal.license_id ?? '');
    case 'no_license':
      return text.noLicense;
    case 'leaving':
      return text.leaving;
    default:
      return text.no;
  }
}
