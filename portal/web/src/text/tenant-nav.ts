// The customers' navigation. It is apart from their pages' texts because the log-in page loads it.

import { inLanguage } from '../language';

const en = {
  home: 'Home',
  overview: 'Overview',
  products: 'Products',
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
  sections: {
    groups: 'Groups', budgets: 'Budgets', services: 'Service accounts', leavers: 'Leavers',
    plan: 'Company & plan', login: 'Login', sso: 'Single sign-on', vendors: 'Vendors', privacy: 'Privacy', deletion: 'Delete company',
  },
  generateKey: 'Generate key',
  invite: 'Invite user',
};

const de: typeof en = {
  home: 'Start',
  overview: 'Übersicht',
  products: 'Produkte',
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
  sections: {
    groups: 'Gruppen', budgets: 'Budgets', services: 'Dienstkonten', leavers: 'Austritte',
    plan: 'Unternehmen & Tarif', login: 'Anmeldung', sso: 'Single Sign-on', vendors: 'Hersteller', privacy: 'Datenschutz', deletion: 'Unternehmen löschen',
  },
  generateKey: 'Schlüssel erstellen',
  invite: 'Benutzer einladen',
};

export const navText = inLanguage({ en, de });
