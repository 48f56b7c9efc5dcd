// Texts about passkeys, besides the button of the log-in page.

import { inLanguage } from '../language';

const en = {
  title: 'Passkeys',
  text: 'Log in with your fingerprint, face or device PIN instead of a password and code.',
  none: 'This browser doesn’t support passkeys, or the connection isn’t secure.',
  add: 'Add a passkey',
  name: 'Name',
  nameHint: 'So you can recognize it, such as “Phone” or “Work laptop”.',
  create: 'Continue',
  added: 'Your passkey is added. Log in with it next time.',
  created: 'added',
  used: 'last used',
  elsewhere: (host: string) => `only for ${host}`,
  remove: 'Remove',
  removeOf: (name: string) => `Remove ${name}`,
  removeTitle: (name: string) => `Remove ${name}?`,
  removeText: 'You can’t log in with it any more. Delete it from your device or password manager as well.',
  removed: 'The passkey is removed.',
  use: 'Use a passkey',
  inPlaceOfFactor: 'Or log out, and log in with your passkey: it needs no second factor.',
  failed: 'No passkey was used',
  given: 'The request was canceled or took too long. Try again.',
  there: 'This device already has a passkey for your account.',
};

const de: typeof en = {
  title: 'Passkeys',
  text: 'Melden Sie sich mit Fingerabdruck, Gesicht oder Geräte-PIN an statt mit Passwort und Code.',
  none: 'Dieser Browser unterstützt keine Passkeys, oder die Verbindung ist nicht sicher.',
  add: 'Passkey hinzufügen',
  name: 'Name',
  nameHint: 'Damit Sie ihn wiedererkennen, z. B. „Smartphone“ oder „Firmenlaptop“.',
  create: 'Weiter',
  added: 'Ihr Passkey wurde hinzugefügt. Sie können sich ab jetzt damit anmelden.',
  created: 'hinzugefügt',
  used: 'zuletzt verwendet',
  elsewhere: (host) => `nur für ${host}`,
  remove: 'Entfernen',
  removeOf: (name) => `${name} entfernen`,
  removeTitle: (name) => `${name} entfernen?`,
  removeText: 'Sie können sich dann nicht mehr damit anmelden. Löschen Sie ihn auch von Ihrem Gerät oder aus Ihrem Passwortmanager.',
  removed: 'Der Passkey wurde entfernt.',
  use: 'Passkey verwenden',
  inPlaceOfFactor: 'Oder melden Sie sich ab und mit Ihrem Passkey wieder an. Er braucht keinen zweiten Faktor.',
  failed: 'Es wurde kein Passkey verwendet',
  given: 'Der Vorgang wurde abgebrochen oder dauerte zu lange. Versuchen Sie es erneut.',
  there: 'Dieses Gerät hat bereits einen Passkey für Ihr Konto.',
};

export const passkeysText = inLanguage({ en, de });
