import { inLanguage } from '../language';

export const leasesNav = inLanguage({ en: { leases: 'Leases' }, de: { leases: 'Belegungen' } });
