/// <reference lib="esnext.disposable" preserve="true" />

export { LicenseClient } from './client.js';
export * from './codes.js';
export {
  ConfigError,
  LeaseLapsedError,
  LicenseError,
  RefusalError,
  TokenError,
  TokenExpiredError,
  TokenIssuerError,
  TokenNotYetError,
  UnfinishedError,
} from './errors.js';
export type { FieldError, Problem } from './errors.js';
export type { Lease } from './lease.js';
export { VERSION } from './options.js';
export type { CallOptions, CheckoutOptions, ClientOptions, LeaseType } from './options.js';
export { Verifier } from './verifier.js';
export type { Claims, VerifierOptions } from './verifier.js';
