// The tabs of sales and billing pages. They are apart from those pages' texts because the log-in page loads them.

import { inLanguage } from '../language';

const en = {
  waiting: 'Waiting', renewals: 'Renewals', demand: 'Lost demand', audit: 'Audit log', import: 'Import licenses',
  invoices: 'Invoices', journal: 'Journal', received: 'Platform fees', invoiceSettings: 'Invoice settings',
};

const de: typeof en = {
  waiting: 'Ausstehend', renewals: 'Verlängerungen', demand: 'Offener Bedarf', audit: 'Audit-Protokoll', import: 'Lizenzen importieren',
  invoices: 'Rechnungen', journal: 'Journal', received: 'Plattformgebühren', invoiceSettings: 'Rechnungsangaben',
};

export const salesNav = inLanguage({ en, de });
