// What all checks of a lease token share. The format is in docs/reference/lease-tokens.md.

import { createPublicKey, verify, type KeyObject } from 'node:crypto';
import { TokenError } from './errors.js';
import { parseObject, text, type Json } from './wire.js';

/** A token normally has a few hundred characters. That of an agent contains its certificates. */
const LONGEST_TOKEN = 64 << 10;

/** The claims of a token, with those that each one has. */
export type Payload = Json & { jti: string; iat: number; exp: number };

/** A token whose signature has not been checked. */
export class Token {
  readonly header: Json;
  readonly #signed: string;
  readonly #payload: string;
  readonly #signature: Buffer;

  /** Throws a TokenError. */
  constructor(token: unknown) {
    if (typeof token !== 'string') throw invalid('not a string');
    if (token.length > LONGEST_TOKEN) throw invalid(`longer than ${LONGEST_TOKEN} characters`);
    const parts = token.split('.');
    const [head = '', payload = '', tail = ''] = parts;
    if (parts.length !== 3) throw invalid(`${parts.length} parts, want 3`);
    this.header = decodePart(head);
    // A token must not choose how it is verified.
    if (this.header.alg !== 'EdDSA' || 'crit' in this.header) throw invalid('want the algorithm EdDSA without extensions');
    const signature = decodeStrictly(tail);
    if (!signature) throw invalid('the signature is not base64url');
    this.#signed = `${head}.${payload}`;
    this.#payload = payload;
    this.#signature = signature;
  }

  /** Verifies the signature, and returns the claims. */
  open(key: KeyObject): Payload {
    if (!verify(null, Buffer.from(this.#signed), key, this.#signature)) throw invalid('the signature does not hold');
    const payload = decodePart(this.#payload);
    const { iat, exp, jti } = payload;
    if (typeof iat !== 'number' || typeof exp !== 'number' || !text(jti)) throw invalid('iat, exp or jti is missing');
    return { ...payload, jti: text(jti), iat, exp };
  }
}

/** Returns what a token claims, which proves nothing. */
export function unverifiedClaims(token: string): Json {
  return parseObject(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) ?? {};
}

export function invalid(why: string): TokenError {
  return new TokenError(`not a valid lease token: ${why}`);
}

/** Decodes base64url. Node's own decoder skips what it does not understand, which would give a token many spellings. */
export function decodeStrictly(encoded: string): Buffer | undefined {
  const bytes = Buffer.from(encoded, 'base64url');
  return bytes.toString('base64url') === encoded ? bytes : undefined;
}

/** Reads an Ed25519 key from the `x` of its JWK (RFC 8037). */
export function publicKey(x: string): KeyObject | undefined {
  return decodeStrictly(x)?.length === 32 ? createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } }) : undefined;
}

function decodePart(part: string): Json {
  const value = parseObject(decodeStrictly(part)?.toString() ?? '');
  if (!value) throw invalid('a part is not a JSON object in base64url');
  return value;
}
