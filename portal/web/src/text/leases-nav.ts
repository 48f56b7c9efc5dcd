import { inLanguage } from '../language';

export const leasesNav = inLanguage({ en: { leases: 'Seats in use' }, de: { leases: 'Belegungen' } });
