// The operators' navigation. It is apart from their pages' texts because the log-in page loads it.

import { inLanguage } from '../language';

const en = {
  cluster: 'Cluster',
  tenants: 'Tenants',
  vendors: 'Vendors',
  billing: 'Billing',
  deliveries: 'Deliveries',
  refusals: 'Refusals',
  audit: 'Audit log',
};

const de: typeof en = {
  cluster: 'Cluster',
  tenants: 'Mandanten',
  vendors: 'Hersteller',
  billing: 'Abrechnung',
  deliveries: 'Zustellungen',
  refusals: 'Abweisungen',
  audit: 'Audit-Protokoll',
};

export const navText = inLanguage({ en, de });
