import type { KeyObject } from 'node:crypto';
import { ConfigError, TokenExpiredError, TokenIssuerError, TokenNotYetError } from './errors.js';
import type { PublishedKeys } from './keys.js';
import { checkNames } from './names.js';
import type { Attributes, CallOptions, LeaseType, VerifierOptions } from './options.js';
import { Root } from './root.js';
import type { Settings } from './settings.js';
import { invalid, publicKey, Token, type Payload } from './token.js';
import { number, objects, strings, text, type Json } from './wire.js';

/** The end of the year 9999. */
const LATEST_SECONDS = 253_402_300_799;

/** What a lease token states of each lease of a job. */
export interface FurtherClaims {
  leaseId: string;
  licenseId: string;
  productId: string;
  /** Empty in the token of an older server. */
  vendorId: string;
  /** The application's version; empty if the checkout named none. */
  version: string;
  count: number;
  attributes: Attributes;
}

/** What a lease token states. */
export interface Claims extends FurtherClaims {
  user: string;
  /** The tenant's URL. */
  issuer: string;
  issuedAt: Date;
  expiresAt: Date;
  type: LeaseType;
  /** That of the application which checked the lease out. */
  fingerprint: string;
  /** Whether the seats are borrowed for use without a network. */
  borrowed: boolean;
  /** The further leases of a job. */
  with: FurtherClaims[];
}

/** Checks lease tokens without asking the server about the lease. */
export class Verifier {
  readonly #issuer: string;
  readonly #leewayMs: number;
  readonly #pinned = new Map<string, KeyObject>();
  /** Its own and its client's. */
  readonly #roots: Root[] = [];
  #home: URL | undefined;
  #published: PublishedKeys | undefined;

  /**
   * Makes a verifier that needs no network. With a root key and no `issuer`, it accepts the tokens of all tenants.
   * For one that fetches the keys, see `LicenseClient.verifier`.
   *
   * @throws ConfigError
   */
  constructor(options: VerifierOptions & ({ issuer: string; keys: Readonly<Record<string, string>> } | { rootKey: string; vendorId: string })) {
    checkNames('verifier', options);
    const { issuer = '', keys, rootKey, vendorId, leewayMs = 30_000 } = options;
    if (rootKey !== undefined) this.#roots.push(new Root(rootKey, vendorId));
    else if (vendorId) throw new ConfigError("a verifier's vendorId needs rootKey");
    if (!Number.isFinite(leewayMs) || leewayMs < 0) throw new ConfigError('leewayMs must be a number of milliseconds, 0 or more');
    this.#issuer = issuer;
    this.#leewayMs = leewayMs;
    for (const [id, x] of Object.entries(keys ?? {})) {
      const key = publicKey(text(x));
      if (!key) throw new ConfigError(`keys[${JSON.stringify(id)}] is not an Ed25519 public key: want 32 bytes in base64url`);
      this.#pinned.set(id, key);
    }
  }

  /** @internal */
  static forServer(options: VerifierOptions, { home, root }: Settings, published: PublishedKeys): Verifier {
    const { issuer = '', keys } = options;
    const verifier = new Verifier({ ...options, issuer, keys: keys ?? {} });
    if (root) verifier.#roots.push(root);
    verifier.#home = home;
    if (!keys) verifier.#published = published;
    return verifier;
  }

  /**
   * Checks a token's signature, issuer and times. Whether its product and user are the right ones is for the caller
   * to check. The options bound the fetching of keys.
   *
   * @throws TokenError or one of its subclasses
   * @throws UnfinishedError if the keys cannot be fetched
   */
  async verify(token: string, options: CallOptions = {}): Promise<Claims> {
    checkNames('call', options);
    const [certified] = this.#roots.map((root) => root.certify(token));
    const { payload } = certified ?? (await this.open(token, options));
    const claims = this.claimsOf(payload);
    const { issuedAt, expiresAt } = claims;
    const now = Date.now();
    if (now >= expiresAt.getTime() + this.#leewayMs) throw new TokenExpiredError(`lease token has expired: at ${expiresAt.toISOString()}`);
    const behindMs = issuedAt.getTime() - now;
    if (behindMs > this.#leewayMs) {
      throw new TokenNotYetError(`lease token is from the future: this machine's clock is ${Math.round(behindMs / 1000)} s behind`);
    }
    return claims;
  }

  /** @internal Checks the signature by a pinned or published key. */
  async open(encoded: string, options: CallOptions = {}): Promise<{ payload: Payload; keyId: string; key: KeyObject }> {
    const token = new Token(encoded);
    const keyId = text(token.header.kid);
    const key = this.#published ? await this.#published.find(keyId, options) : this.#pinned.get(keyId);
    if (!key) throw invalid(`the key ${JSON.stringify(keyId)} is not known`);
    return { payload: token.open(key), keyId, key };
  }

  /** @internal Checks the issuer of a token whose signature holds. */
  claimsOf(payload: Payload): Claims {
    const claims = readClaims(payload);
    if (!this.#trusts(claims.issuer)) throw new TokenIssuerError(`lease token is of another issuer: ${JSON.stringify(claims.issuer)}`);
    return claims;
  }

  #trusts(issuer: string): boolean {
    if (this.#issuer) return issuer === this.#issuer;
    if (!this.#home) return this.#roots.length > 0;
    if (!URL.canParse(issuer)) return false;
    // The port differs between nodes.
    const url = new URL(issuer);
    return !url.username && !url.password && url.protocol === this.#home.protocol && url.hostname === this.#home.hostname;
  }
}

function readClaims(payload: Payload): Claims {
  return {
    ...readLease(payload),
    user: text(payload.sub),
    issuer: text(payload.iss),
    issuedAt: dateOf(payload.iat),
    expiresAt: dateOf(payload.exp),
    type: payload.typ === 'overage' ? 'overage' : 'commit',
    fingerprint: text(payload.fpr),
    borrowed: payload.brw === true,
    with: objects(payload.with).map(readLease),
  };
}

function readLease({ jti, lic, prd, vnd, ver, cnt, atr }: Json): FurtherClaims {
  return {
    leaseId: text(jti),
    licenseId: text(lic),
    productId: text(prd),
    vendorId: text(vnd),
    version: text(ver),
    count: number(cnt),
    attributes: strings(atr),
  };
}

/** An invalid date would pass every comparison. */
function dateOf(seconds: number): Date {
  return new Date(Math.min(Math.max(seconds, 0), LATEST_SECONDS) * 1000);
}
