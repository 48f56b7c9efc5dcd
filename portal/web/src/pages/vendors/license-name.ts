import { vendorText } from '../../text/vendors';
import type { License } from './data';

/** What titles call a license. */
export function nameOf({ product, customer }: License): string {
  return vendorText.license.name(product.name || product.id, customer.name || customer.crm_account_id);
}
