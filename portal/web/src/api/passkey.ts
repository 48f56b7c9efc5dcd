import { startAuthentication, startRegistration, WebAuthnError } from '@simplewebauthn/browser';

import { passkeysText as text } from '../text/passkeys';
import { api, type Schemas } from './client';
import { Problem, unwrap } from './problem';

// The browser's own toJSON fails for the passkeys of some password managers, which the library reads
// member by member.

/** What the browser and its user refuse is a problem like those of the API. */
function refused(error: unknown): never {
  const there = error instanceof WebAuthnError && error.code === 'ERROR_AUTHENTICATOR_PREVIOUSLY_REGISTERED';
  throw new Problem({ code: 'passkey', title: text.failed, detail: there ? text.there : text.given }, 400);
}

/** Asks for a passkey, to log in or to prove who one is. */
export async function askPasskey(): Promise<Schemas['PasskeyAnswer']> {
  const optionsJSON = await unwrap(api.POST('/api/v1/login/passkey/options'));
  return startAuthentication({ optionsJSON }).catch(refused);
}

/** Makes a passkey for who is logged in. */
export async function makePasskey(): Promise<Schemas['PasskeyAnswer']> {
  const optionsJSON = await unwrap(api.POST('/api/v1/me/passkeys/options'));
  return startRegistration({ optionsJSON }).catch(refused);
}
