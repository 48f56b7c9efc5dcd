import type { Schemas } from './client';

// An operator's log-in at the OpenID provider. The tab keeps it while the browser is there.

const pendingKey = 'cloudlicenses.operator.pending';

/** Leaves for the provider, which leads back to the log-in page. */
export function leaveFor({ url, pending }: { url: string; pending: string }): void {
  sessionStorage.setItem(pendingKey, pending);
  window.location.assign(url);
}

/** What the provider has the browser bring back, if this tab has left for it. */
export function readAnswer(params: URLSearchParams): Schemas['OpenIDAnswer'] | undefined {
  const pending = sessionStorage.getItem(pendingKey);
  const state = params.get('state');
  if (pending === null || state === null) return undefined;
  const said = (name: string): string => params.get(name) ?? '';
  return { pending, state, code: said('code'), iss: said('iss'), error: said('error') };
}

/** An answer is valid once, so a reload must not send it again. */
export function forgetAnswer(): void {
  sessionStorage.removeItem(pendingKey);
}
