// A vendor's invitation, on the platform's host and in a customer's portal.

import { inLanguage } from '../language';
import { noSignUps } from '../server';

const en = {
  title: 'Accept an invitation',
  description: 'Log in as an owner of your company’s account to see the licenses and accept them.',
  tenant: 'Customer ID',
  tenantHint: 'The first part of the address where your company logs in.',
  logIn: 'Log in',
  find: 'Forgot your customer ID?',
  noAccount: noSignUps ? 'If your company has no account yet, ask the vendor for one. Then open the link in the invitation again.' : 'If your company has no account yet, sign up. Your first login then leads back to this invitation.',
  signUp: 'Sign up',
  forTenant: (tenant: string) => `If you accept, these licenses go to the account “${tenant}”, and this vendor can provide more.`,
};

const de: typeof en = {
  title: 'Einladung annehmen',
  description: 'Melden Sie sich als Inhaber des Kontos Ihres Unternehmens an, um die Lizenzen zu sehen und anzunehmen.',
  tenant: 'Kunden-ID',
  tenantHint: 'Der erste Teil der Adresse, unter der sich Ihr Unternehmen anmeldet.',
  logIn: 'Anmelden',
  find: 'Kunden-ID vergessen?',
  noAccount: noSignUps ? 'Hat Ihr Unternehmen noch kein Konto, bitten Sie den Hersteller darum. Öffnen Sie danach den Link in der Einladung erneut.' : 'Hat Ihr Unternehmen noch kein Konto, registrieren Sie es. Die erste Anmeldung führt dann zu dieser Einladung zurück.',
  signUp: 'Registrieren',
  forTenant: (tenant) => `Wenn Sie annehmen, gehen diese Lizenzen an das Konto „${tenant}“, und dieser Hersteller kann weitere bereitstellen.`,
};

export const invitationText = inLanguage({ en, de });
