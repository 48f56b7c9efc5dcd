import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LicenseClient, type ClientOptions } from '../src/index.js';
import type { Json } from '../src/wire.js';

/** An operation as the server saw it, alone or in a batch. */
export type Seen = Json & { op: string };

export class Signer {
  readonly #pair = generateKeyPairSync('ed25519');
  readonly published = { kty: 'OKP', crv: 'Ed25519', kid: 'k1', x: String(this.#pair.publicKey.export({ format: 'jwk' }).x) };

  /** The key is its own root key. */
  sign(claims: Json, more: Json = {}): string {
    const pub = this.published.x;
    const root = [sign(null, Buffer.from(`cloudlicenses signing key ${pub}`), this.#pair.privateKey).toString('base64url')];
    const signed = [{ alg: 'EdDSA', typ: 'JWT', kid: 'k1', pub, root, ...more }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    return `${signed}.${sign(null, Buffer.from(signed), this.#pair.privateKey).toString('base64url')}`;
  }
}

/** A license server in miniature, whose answers a test can hold back or replace. */
export class Server {
  url = '';
  ttlMs = 300_000;
  /** Is sent as X-Leader. */
  leader = '';
  keys: Json[] = [];
  /** Unless it is 0, checkouts get a ticket. */
  place = 0;
  readonly signer = new Signer();
  /** The claims of borrowed seats. */
  readonly loans = new Map<unknown, Json>();
  readonly paths: string[] = [];
  readonly seen: Seen[] = [];
  readonly live = new Set<string>();
  headers: http.IncomingHttpHeaders = {};
  /** Runs before a request is carried out. A result is sent in place of the answer. */
  before: (op: string) => Json | 'cut' | undefined = () => undefined;
  /** Runs between carrying a request out and answering it. */
  after: (op: string) => Promise<unknown> | undefined = () => undefined;
  readonly #grants = new Map<unknown, Json>();

  static async start(t: TestContext): Promise<Server> {
    const server = new Server();
    const listener = http.createServer((request, response) => void server.#serve(request, response).catch(() => response.destroy()));
    await once(listener.listen(0, '127.0.0.1'), 'listening');
    server.url = `http://mercedes.localhost:${(listener.address() as AddressInfo).port}`;
    t.after(async () => {
      server.before = server.after = () => undefined;
      await Promise.all(server.#clients.map((client) => client.close()));
      listener.close().closeAllConnections();
    });
    return server;
  }

  readonly #clients: LicenseClient[] = [];

  client(options: ClientOptions = {}): LicenseClient {
    const client = new LicenseClient({ serverUrl: this.url, apiKey: 'clsk_test', productId: 'p', leaseDir: false, ...options });
    this.#clients.push(client);
    return client;
  }

  all(op: string): Seen[] {
    return this.seen.filter((seen) => seen.op === op);
  }

  /** The leases that checkouts have asked to continue. */
  continued(): string[] {
    return this.all('checkout').flatMap((seen) => /^replaces:(.+):0:/.exec(String(seen.idempotency_key))?.[1] ?? []);
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const op = path.posix.basename(request.url ?? '');
    const body = (request.method === 'POST' ? await json(request) : {}) as Json;
    this.paths.push(op);
    this.headers = request.headers;
    let result = this.before(op);
    if (result === 'cut') return void response.destroy();
    if (op === 'jwks.json') result ??= { keys: this.keys };
    if (request.method === 'DELETE') result ??= { status: 204 };
    if (op === 'batch') result ??= { results: (body.operations as Seen[]).map((one) => this.#apply(one)) };
    result ??= this.#apply({ ...body, op, idempotency_key: request.headers['idempotency-key'] });
    if (body.borrow_seconds && result.lease_id) result = { ...result, token: this.#lend(result.lease_id, body) };
    else if (body.nonce && result.lease_id) result = { ...result, token: this.signer.sign(this.#claims(result.lease_id, body)) };
    await this.after(op);
    const headers = { 'Idempotency-Replayed': String(result.replayed), 'X-Leader': this.leader };
    response.writeHead(Number(result.status ?? 200), headers).end(JSON.stringify(result));
  }

  #claims(jti: unknown, { nonce, borrow_seconds: seconds }: Json): Json {
    const iat = Math.floor(Date.now() / 1000);
    const { 'x-app-fingerprint': fpr, 'idempotency-key': idk } = this.headers;
    return { jti, iss: this.url, sub: 'alice', vnd: 'v', prd: 'p', cnt: 1, fpr, idk, nonce, iat, exp: iat + Number(seconds ?? this.ttlMs / 1000) };
  }

  #lend(jti: unknown, body: Json): string {
    const claims = { ...this.#claims(jti, body), brw: true };
    this.loans.set(jti, claims);
    return this.signer.sign(claims);
  }

  #apply(seen: Seen): Json {
    this.seen.push(seen);
    if (seen.op === 'checkout' && this.place) return { status: 202, ticket_id: 'ticket-1', place: this.place, estimated_wait_seconds: 840 };
    const now = new Date().toISOString();
    const expires_at = new Date(Date.parse(now) + this.ttlMs).toISOString();
    if (seen.op === 'checkout') {
      const first = this.#grants.get(seen.idempotency_key);
      if (first) return { ...first, replayed: true };
      const lease_id = `lease-${this.#grants.size + 1}`;
      const times = { issued_at: now, expires_at, heartbeat_seconds: this.ttlMs / 3000 };
      const grant = { status: 201, lease_id, user: seen.user, product_id: 'p', count: 1, ...times };
      this.#grants.set(seen.idempotency_key, grant);
      this.live.add(lease_id);
      return grant;
    }
    if (!this.live.has(String(seen.lease_id))) return { status: 410, code: 'lease_expired' };
    if (seen.op === 'return') this.live.delete(String(seen.lease_id));
    return { status: 200, lease_id: seen.lease_id, expires_at, returned_at: now };
  }
}

export const never = new Promise<never>(() => {});

export async function until(condition: () => unknown): Promise<void> {
  const end = performance.now() + 20_000;
  while (!condition()) {
    assert.ok(performance.now() < end, `still false: ${String(condition)}`);
    await sleep(5);
  }
}

let ahead = 0;

/** Moves the wall clock and leaves the monotonic one, as the machine's sleep does. */
export function leap(ms: number): void {
  if (ahead === 0) {
    const now = Date.now;
    Date.now = () => now() + ahead;
  }
  ahead += ms;
}

/** Sets variables of the process for the time of a test. */
export function setEnv(t: TestContext, variables: Record<string, string>): void {
  const before = process.env;
  process.env = { ...before, ...variables };
  t.after(() => (process.env = before));
}

export function folder(t: TestContext): string {
  const dir = mkdtempSync(path.join(os.tmpdir(), 'cloudlicenses-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}
