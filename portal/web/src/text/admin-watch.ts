// What operators read about incidents, the cluster's load, its machines and single requests.

import { inLanguage } from '../language';

const en = {
  calm: 'Everything is healthy, and nothing went wrong in the last 24 hours.',
  calmSince: (time: string) => `Everything is healthy. The history begins with the start of the longest-running node (${time}).`,
  ended: {
    outage: (groups: string, length: string) => `Checkouts were interrupted for ${length}: ${groups} had no leader.`,
    directory: (_: string, length: string) => `The directory had no leader for ${length}. Sign-ups and new licenses had to wait.`,
    elections: (group: string, length: string) => `${group} kept changing its leader for ${length}.`,
    node: (node: string, length: string) => `Node ${node} was down for ${length}.`,
    disk: (node: string, length: string) => `The disk of ${node} was nearly full for ${length}.`,
    clock: (node: string, length: string) => `The clock of ${node} was off for ${length}.`,
    certificates: (node: string, length: string) => `Certificates of ${node} needed attention for ${length}.`,
    backups: (node: string, length: string) => `A backup failed at ${node}. The warning stood for ${length}.`,
    failures: (_: string, length: string) => `Requests failed for up to ${length} while all nodes were up.`,
  },
  failing: 'Requests are failing although all nodes are up.',
  between: (from: string, to: string) => `${from} to ${to}`,
  failed: (n: string, one: boolean) => (one ? '1 request failed' : `${n} requests failed`),
  others: (n: string) => `and ${n} more`,
  timeLine: 'Time line',
  groups: 'Groups',
  nodes: 'Nodes',
  refusals: 'Refusals',
  undeliverable: (n: string, one: boolean) => (one ? '1 email could not be delivered.' : `${n} emails could not be delivered.`),
  deliveries: 'Deliveries',

  load: {
    title: 'Load',
    period: 'Period',
    periods: { '1': '1 hour', '6': '6 hours', '24': '24 hours', '168': '7 days' },
    time: 'Time',
    checkouts: 'Checkouts per second',
    failures: 'Errors per second',
    latency: 'Checkout latency in ms',
    median: 'Median',
    slow: '99th percentile',
    nothing: 'None in this period',
  },

  machine: {
    disk: 'Free disk',
    memory: 'Memory',
    clock: 'Clock offset',
    started: 'Started',
    backup: 'Last backup',
    certificates: 'Certificates expire',
  },

  request: {
    title: 'Request',
    at: 'Time',
    tenant: 'Customer',
    answer: 'Reply',
    route: 'Route',
    node: 'Node',
    took: 'Duration',
    address: 'IP address',
    unknownTitle: 'No node remembers this request',
    unknownText: 'Nodes remember their last 10,000 failed requests, and as many refused ones, until they restart. Granted checkouts are in the customer’s audit log.',
  },
};

const de: typeof en = {
  calm: 'Alles in Ordnung. Auch in den letzten 24 Stunden gab es keine Störung.',
  calmSince: (time) => `Alles in Ordnung. Der Verlauf beginnt mit dem Start des am längsten laufenden Knotens (${time}).`,
  ended: {
    outage: (groups, length) => `Belegungen waren ${length} lang unterbrochen. Ohne Leader: ${groups}.`,
    directory: (_, length) => `Das Verzeichnis hatte ${length} lang keinen Leader. Registrierungen und neue Lizenzen mussten warten.`,
    elections: (group, length) => `${group} hat ${length} lang ständig den Leader gewechselt.`,
    node: (node, length) => `Knoten ${node} war ${length} lang ausgefallen.`,
    disk: (node, length) => `Der Datenträger von ${node} war ${length} lang fast voll.`,
    clock: (node, length) => `Die Uhr von ${node} ging ${length} lang falsch.`,
    certificates: (node, length) => `Zertifikate von ${node} brauchten ${length} lang Aufmerksamkeit.`,
    backups: (node, length) => `Auf ${node} ist eine Sicherung fehlgeschlagen. Die Meldung bestand ${length} lang.`,
    failures: (_, length) => `Bis zu ${length} lang schlugen Anfragen fehl, obwohl alle Knoten liefen.`,
  },
  failing: 'Anfragen schlagen fehl, obwohl alle Knoten laufen.',
  between: (from, to) => `${from} bis ${to}`,
  failed: (n, one) => (one ? '1 Anfrage fehlgeschlagen' : `${n} Anfragen fehlgeschlagen`),
  others: (n) => `und ${n} weitere`,
  timeLine: 'Verlauf',
  groups: 'Gruppen',
  nodes: 'Knoten',
  refusals: 'Abweisungen',
  undeliverable: (n, one) => (one ? '1 E-Mail konnte nicht zugestellt werden.' : `${n} E-Mails konnten nicht zugestellt werden.`),
  deliveries: 'Zustellungen',

  load: {
    title: 'Last',
    period: 'Zeitraum',
    periods: { '1': '1 Std.', '6': '6 Std.', '24': '24 Std.', '168': '7 Tage' },
    time: 'Zeit',
    checkouts: 'Belegungen pro Sekunde',
    failures: 'Fehler pro Sekunde',
    latency: 'Antwortzeit in ms',
    median: 'Median',
    slow: '99. Perzentil',
    nothing: 'Keine in diesem Zeitraum',
  },

  machine: {
    disk: 'Freier Speicher',
    memory: 'Arbeitsspeicher',
    clock: 'Uhrabweichung',
    started: 'Gestartet',
    backup: 'Letzte Sicherung',
    certificates: 'Zertifikate laufen ab',
  },

  request: {
    title: 'Anfrage',
    at: 'Zeit',
    tenant: 'Kunde',
    answer: 'Antwort',
    route: 'Route',
    node: 'Knoten',
    took: 'Dauer',
    address: 'IP-Adresse',
    unknownTitle: 'Kein Knoten kennt diese Anfrage',
    unknownText: 'Knoten merken sich bis zum Neustart ihre letzten 10.000 fehlgeschlagenen und ebenso viele abgewiesene Anfragen. Gewährte Belegungen stehen im Audit-Protokoll des Kunden.',
  },
};

export const watchText = inLanguage({ en, de });
