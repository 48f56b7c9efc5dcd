import { formatCount } from '../format';
import { inLanguage } from '../language';

const en = {
  search: 'Search or jump to…',
  searching: 'Searching…',
  nothing: 'Nothing found.',
  failed: (why: string) => `The search failed. ${why}`,
  groups: { people: 'People', hosts: 'Hosts', licenses: 'Licenses', keys: 'API keys', customers: 'Customers', products: 'Products', users: 'Portal users', requests: 'Requests', audit: 'Audit log' },
  holds: (products: string) => `Using ${products}`,
  usedBy: (people: string) => `In use by ${people}`,
  seen: (when: string) => `No seat right now, last seen ${when}`,
  andMore: (names: string, more: number) => `${names} and ${formatCount(more)} more`,
  showAll: 'Show all matches',
  inAudit: (words: string) => `Search the audit log for “${words}”`,
  request: 'Look up this request',
};

const de: typeof en = {
  search: 'Suchen oder aufrufen …',
  searching: 'Suche läuft …',
  nothing: 'Nichts gefunden.',
  failed: (why) => `Die Suche ist fehlgeschlagen. ${why}`,
  groups: { people: 'Personen', hosts: 'Rechner', licenses: 'Lizenzen', keys: 'API-Schlüssel', customers: 'Kunden', products: 'Produkte', users: 'Benutzer des Portals', requests: 'Anfragen', audit: 'Audit-Protokoll' },
  holds: (products) => `Belegt ${products}`,
  usedBy: (people) => `Genutzt von ${people}`,
  seen: (when) => `Derzeit kein Platz, zuletzt ${when}`,
  andMore: (names, more) => `${names} und ${formatCount(more)} weitere`,
  showAll: 'Alle Treffer anzeigen',
  inAudit: (words) => `Im Audit-Protokoll nach „${words}“ suchen`,
  request: 'Diese Anfrage nachschlagen',
};

export const findText = inLanguage({ en, de });
