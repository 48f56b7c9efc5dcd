import { inLanguage } from '../language';

const en = { month: 'Month', fees: 'Commit fees', overage: 'Overage', total: 'Total', empty: 'Nothing was charged in these months.' };

const de: typeof en = { month: 'Monat', fees: 'Grundgebühren', overage: 'Mehrnutzung', total: 'Summe', empty: 'In diesen Monaten wurde nichts berechnet.' };

export const chartText = inLanguage({ en, de });
