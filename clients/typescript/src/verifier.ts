import { verify, type KeyObject } from 'node:crypto';
import { ConfigError, TokenError, TokenExpiredError, TokenIssuerError, TokenNotYetError } from './errors.js';
import { decodeStrictly, publicKey, type PublishedKeys } from './keys.js';
import type { CallOptions, LeaseType, TrustOptions } from './options.js';
import { number, parseObject, text, type Json } from './wire.js';

/** A token normally has a few hundred characters. */
const LONGEST_TOKEN = 8 << 10;
/** The end of the year 9999. */
const LATEST_SECONDS = 253_402_300_799;

export interface VerifierOptions extends TrustOptions {
  /** The tolerated difference between this machine's clock and the server's. Default: 30,000. */
  leewayMs?: number | undefined;
}

/** What a lease token states. */
export interface Claims {
  leaseId: string;
  user: string;
  /** The tenant's URL. */
  issuer: string;
  issuedAt: Date;
  expiresAt: Date;
  licenseId: string;
  productId: string;
  type: LeaseType;
  count: number;
  /** That of the application which checked the lease out. */
  fingerprint: string;
  /** Whether the seats are borrowed for use without a network. */
  borrowed: boolean;
}

/** Checks lease tokens without asking the server about the lease. */
export class Verifier {
  readonly #issuer: string;
  readonly #leewayMs: number;
  readonly #pinned = new Map<string, KeyObject>();
  #home: URL | undefined;
  #published: PublishedKeys | undefined;

  /**
   * Makes a verifier that needs no network. For one that fetches the keys, see `LicenseClient.verifier`.
   *
   * @throws ConfigError
   */
  constructor({ issuer, keys, leewayMs = 30_000 }: VerifierOptions & { issuer: string; keys: Readonly<Record<string, string>> }) {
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
  static forServer({ issuer = '', keys, leewayMs }: VerifierOptions, home: URL, published: PublishedKeys): Verifier {
    const verifier = new Verifier({ issuer, keys: keys ?? {}, leewayMs });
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
    const { claims } = await this.inspect(token, options);
    const { issuedAt, expiresAt } = claims;
    const now = Date.now();
    if (now >= expiresAt.getTime() + this.#leewayMs) throw new TokenExpiredError(`lease token has expired: at ${expiresAt.toISOString()}`);
    if (now + this.#leewayMs < issuedAt.getTime()) throw new TokenNotYetError(`lease token is from the future: ${issuedAt.toISOString()}`);
    return claims;
  }

  /** @internal Checks all but the times. */
  async inspect(token: string, options: CallOptions = {}): Promise<{ claims: Claims; keyId: string; key: KeyObject }> {
    if (typeof token !== 'string') throw invalid('not a string');
    if (token.length > LONGEST_TOKEN) throw invalid(`longer than ${LONGEST_TOKEN} characters`);
    const parts = token.split('.');
    const [head = '', payload = '', tail = ''] = parts;
    if (parts.length !== 3) throw invalid(`${parts.length} parts, want 3`);
    const header = decodePart(head);
    // A token must not choose how it is verified.
    if (header.alg !== 'EdDSA' || 'crit' in header) throw invalid('want the algorithm EdDSA without extensions');
    const signature = decodeStrictly(tail);
    if (!signature) throw invalid('the signature is not base64url');
    const id = text(header.kid);
    const key = this.#published ? await this.#published.find(id, options) : this.#pinned.get(id);
    if (!key) throw invalid(`the key ${JSON.stringify(id)} is not known`);
    if (!verify(null, Buffer.from(`${head}.${payload}`), key, signature)) throw invalid('the signature does not hold');

    const claims = claimsOf(decodePart(payload));
    const { issuer } = claims;
    if (!this.#trusts(issuer)) throw new TokenIssuerError(`lease token is of another issuer: ${JSON.stringify(issuer)}`);
    return { claims, keyId: id, key };
  }

  #trusts(issuer: string): boolean {
    if (this.#issuer) return issuer === this.#issuer;
    if (!this.#home || !URL.canParse(issuer)) return false;
    // The port differs between nodes.
    const url = new URL(issuer);
    return !url.username && !url.password && url.protocol === this.#home.protocol && url.hostname === this.#home.hostname;
  }
}

function invalid(why: string): TokenError {
  return new TokenError(`not a valid lease token: ${why}`);
}

function decodePart(part: string): Json {
  const value = parseObject(decodeStrictly(part)?.toString() ?? '');
  if (!value) throw invalid('a part is not a JSON object in base64url');
  return value;
}

function claimsOf(payload: Json): Claims {
  const { iat, exp, jti } = payload;
  if (typeof iat !== 'number' || typeof exp !== 'number' || !text(jti)) throw invalid('iat, exp or jti is missing');
  return {
    leaseId: text(jti),
    user: text(payload.sub),
    issuer: text(payload.iss),
    issuedAt: dateOf(iat),
    expiresAt: dateOf(exp),
    licenseId: text(payload.lic),
    productId: text(payload.prd),
    type: payload.typ === 'overage' ? 'overage' : 'commit',
    count: number(payload.cnt),
    fingerprint: text(payload.fpr),
    borrowed: payload.brw === true,
  };
}

/** An invalid date would pass every comparison. */
function dateOf(seconds: number): Date {
  return new Date(Math.min(Math.max(seconds, 0), LATEST_SECONDS) * 1000);
}
