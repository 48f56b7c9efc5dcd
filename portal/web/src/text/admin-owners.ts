// How an operator invites the owner of a tenant or vendor.

import { inLanguage } from '../language';

const en = {
  invite: 'Invite owner',
  title: (name: string) => `Invite the owner of ${name}`,
  text: 'This works until somebody has accepted an invitation. Earlier invitations are withdrawn.',
  email: 'Email',
  invited: (email: string) => `${email} is invited.`,
  waits: (email: string) => `The invitation to ${email} waits, because the node has no way to send email. Set --smtp-addr on every node.`,
};

const de: typeof en = {
  invite: 'Inhaber einladen',
  title: (name) => `Inhaber von ${name} einladen`,
  text: 'Das geht, bis jemand eine Einladung angenommen hat. Frühere Einladungen werden zurückgezogen.',
  email: 'E-Mail',
  invited: (email) => `${email} ist eingeladen.`,
  waits: (email) => `Die Einladung an ${email} wartet, weil der Knoten keine E-Mails senden kann. Setzen Sie --smtp-addr auf jedem Knoten.`,
};

export const ownersText = inLanguage({ en, de });
