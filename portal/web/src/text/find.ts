import { formatCount } from '../format';
import { inLanguage } from '../language';

const en = {
  search: 'Search…',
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
  request: {
    find: 'Look up this request',
    title: 'Request',
    at: 'Time',
    route: 'Operation',
    reply: 'Reply',
    address: 'IP address',
    unknownTitle: 'No failed request with this ID',
    unknownText: 'Only recent requests that failed or were refused are remembered.',
    audit: 'Show the audit log at that time',
  },
};

const de: typeof en = {
  search: 'Suchen …',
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
  request: {
    find: 'Diese Anfrage nachschlagen',
    title: 'Anfrage',
    at: 'Zeit',
    route: 'Vorgang',
    reply: 'Antwort',
    address: 'IP-Adresse',
    unknownTitle: 'Keine fehlgeschlagene Anfrage mit dieser ID',
    unknownText: 'Gespeichert werden nur die letzten Anfragen, die fehlgeschlagen sind oder abgelehnt wurden.',
    audit: 'Audit-Protokoll zu dieser Zeit anzeigen',
  },
};

export const findText = inLanguage({ en, de });
