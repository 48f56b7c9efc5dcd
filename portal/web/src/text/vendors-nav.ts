// The vendors' navigation. It is apart from their pages' texts because the log-in page loads it.

import { inLanguage } from '../language';

const en = {
  home: 'Home',
  licenses: 'Licenses',
  requests: 'Requests',
  customers: 'Customers',
  billing: 'Billing',
  analytics: 'Analytics',
  products: 'Products',
  keys: 'API keys',
  webhooks: 'Webhooks',
  users: 'Users',
  settings: 'Settings',
  generateLicense: 'Generate license',
  exportBilling: 'Export billing',
  generateKey: 'Generate key',
  invite: 'Invite user',
};

const de: typeof en = {
  home: 'Start',
  licenses: 'Lizenzen',
  requests: 'Anfragen',
  customers: 'Kunden',
  billing: 'Abrechnung',
  analytics: 'Auswertungen',
  products: 'Produkte',
  keys: 'API-Schlüssel',
  webhooks: 'Webhooks',
  users: 'Benutzer',
  settings: 'Einstellungen',
  generateLicense: 'Lizenz erstellen',
  exportBilling: 'Abrechnung exportieren',
  generateKey: 'Schlüssel erstellen',
  invite: 'Benutzer einladen',
};

export const navText = inLanguage({ en, de });
