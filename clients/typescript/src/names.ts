// JavaScript has no compiler to catch a misspelled option, and an ignored `root_key` would leave a program unprotected.

import { ConfigError } from './errors.js';
import type { BorrowOptions, CallOptions, CheckoutOptions, ClientOptions, FurtherProduct, TrustOptions, VerifierOptions } from './options.js';
import { isObject } from './wire.js';

/** The compiler keeps each list equal to its interface. */
type Names<T> = Record<keyof T, 1>;

const call: Names<CallOptions> = { signal: 1, timeoutMs: 1 };
const trust: Names<TrustOptions> = { issuer: 1, keys: 1 };
const product: Names<FurtherProduct> = { productId: 1, count: 1, version: 1 };
const seats = { ...call, ...product, user: 1, vendorId: 1, project: 1, metadata: 1 } as const;
/** `borrowBody` refuses a job, and says why. */
const borrow: Names<BorrowOptions & Pick<CheckoutOptions, 'with'>> = { ...seats, ...trust, durationMs: 1, with: 1 };
const verifier: Names<VerifierOptions> = { ...trust, rootKey: 1, vendorId: 1, leewayMs: 1 };
const checkout: Names<CheckoutOptions> = {
  ...seats, ttlSeconds: 1, allowOverage: 1, token: 1, idempotencyKey: 1, noBorrowed: 1, fallbacks: 1, with: 1, waitMs: 1, onWait: 1,
};
const client: Names<ClientOptions> = {
  serverUrl: 1, apiKey: 1, configFile: 1, productId: 1, vendorId: 1, version: 1, rootKey: 1, graceMs: 1, endpoints: 1, caFile: 1,
  clientCert: 1, clientKey: 1, hostname: 1, application: 1, fingerprint: 1, libVersion: 1, userAgent: 1, leaseDir: 1, separate: 1,
  timeoutMs: 1, attemptTimeoutMs: 1, returnAtExit: 1,
};
const KNOWN = { call, trust, product, borrow, verifier, checkout, client };

const warned = new Set<string>();

/** Throws if an option differs from a real one only in case or separators, and warns once of any other that is unknown. */
export function checkNames(kind: keyof typeof KNOWN, options: unknown): void {
  for (const name of isObject(options) ? Object.keys(options) : []) {
    if (Object.hasOwn(KNOWN[kind], name)) continue;
    const unknown = `unknown ${kind} option ${JSON.stringify(name)}`;
    const meant = Object.keys(KNOWN[kind]).find((real) => real.toLowerCase() === name.toLowerCase().replace(/[\s._-]/g, ''));
    if (meant) throw new ConfigError(`${unknown}: write ${meant}`);
    if (!warned.has(name)) process.emitWarning(`cloudlicenses ignores the ${unknown}`, { code: 'CLOUDLICENSES_UNKNOWN_OPTION' });
    warned.add(name);
  }
}
