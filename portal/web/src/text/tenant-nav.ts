// The customers' navigation. It is apart from their pages' texts because the log-in page loads it.

import { inLanguage } from '../language';

const en = {
  home: 'Home',
  licenses: 'Licenses',
  seats: 'Seats',
  leases: 'Holders',
  rightSize: 'Right size',
  rules: 'Seat rules',
  keys: 'API keys',
  fingerprints: 'Fingerprints',
  alerts: 'Alerts',
  costs: 'Costs',
  invoices: 'Invoices',
  overageRules: 'Overage rules',
  users: 'Users',
  audit: 'Audit log',
  webhooks: 'Webhooks',
  settings: 'Settings',
  generateKey: 'Generate key',
  invite: 'Invite user',
};

const de: typeof en = {
  home: 'Start',
  licenses: 'Lizenzen',
  seats: 'Plätze',
  leases: 'Belegungen',
  rightSize: 'Bedarf',
  rules: 'Platzregeln',
  keys: 'API-Schlüssel',
  fingerprints: 'Fingerabdrücke',
  alerts: 'Warnungen',
  costs: 'Kosten',
  invoices: 'Rechnungen',
  overageRules: 'Regeln für Mehrnutzung',
  users: 'Benutzer',
  audit: 'Audit-Protokoll',
  webhooks: 'Webhooks',
  settings: 'Einstellungen',
  generateKey: 'Schlüssel erstellen',
  invite: 'Benutzer einladen',
};

export const navText = inLanguage({ en, de });
