// The navigation of the vendors' sales pages. It is apart from their texts because the log-in page loads it.

import { inLanguage } from '../language';

const en = { renewals: 'Renewals', demand: 'Lost demand', audit: 'Audit log', import: 'Import licenses' };

const de: typeof en = { renewals: 'Verlängerungen', demand: 'Offener Bedarf', audit: 'Audit-Protokoll', import: 'Lizenzen importieren' };

export const salesNav = inLanguage({ en, de });
