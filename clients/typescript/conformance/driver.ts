// The driver of the conformance suite: see clients/conformance/README.md.

import { createReadStream, createWriteStream, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as work } from 'node:timers/promises';
import * as cl from '../src/index.js';

interface Command {
  id: number;
  op: keyof typeof operations | 'end';
  server_url?: string;
  api_key?: string;
  lease_dir?: string | null;
  root_key?: string;
  product_id?: string;
  endpoints?: string[];
  hostname?: string;
  lib_version?: string;
  separate?: boolean;
  timeout_ms?: number;
  attempt_timeout_ms?: number;
  grace_ms?: number;
  return_at_exit?: boolean;
  by: 'error' | 'status' | 'interrupt';
  ca_file?: string;
  client_cert?: string;
  client_key?: string;
  user?: string;
  no_borrowed?: boolean;
  vendor_id?: string;
  count?: number;
  version?: string;
  ttl_seconds?: number;
  allow_overage?: boolean;
  token?: boolean | string;
  metadata?: Record<string, unknown>;
  idempotency_key?: string;
  wait_ms?: number;
  fallbacks?: string[];
  with?: { product_id: string; count?: number; version?: string }[];
  project?: string;
  idle: boolean;
  seconds: number;
  lease: number;
  lease_id: string;
  issuer?: string;
  keys?: Record<string, string>;
}

let client: cl.LicenseClient | undefined;
const leases = new Map<number, cl.Lease>();
const cancelers = new Map<number, AbortController>();

const ends = {
  error() {
    throw new Error('the application has a bug');
  },
  status: () => process.exit(3),
  interrupt: () => process.kill(process.pid, 'SIGINT'),
};

const operations = {
  open(c: Command) {
    client = new cl.LicenseClient({
      serverUrl: c.server_url,
      apiKey: c.api_key,
      leaseDir: c.lease_dir ?? undefined,
      rootKey: c.root_key,
      version: c.version,
      vendorId: c.vendor_id,
      productId: c.product_id,
      endpoints: c.endpoints,
      hostname: c.hostname,
      libVersion: c.lib_version,
      separate: c.separate,
      timeoutMs: c.timeout_ms,
      attemptTimeoutMs: c.attempt_timeout_ms,
      graceMs: c.grace_ms,
      returnAtExit: c.return_at_exit,
      caFile: c.ca_file,
      clientCert: c.client_cert,
      clientKey: c.client_key,
    });
    if (c.return_at_exit === false) process.once('beforeExit', () => void work(2000).then(() => client?.close()));
    return { application: client.application };
  },

  async checkout(c: Command) {
    const places: number[] = [];
    const canceler = new AbortController();
    cancelers.set(c.id, canceler);
    const lease = await present(client).checkout({
      signal: canceler.signal,
      user: c.user ?? cl.loginName(),
      noBorrowed: c.no_borrowed,
      productId: c.product_id,
      vendorId: c.vendor_id,
      count: c.count,
      version: c.version,
      ttlSeconds: c.ttl_seconds,
      allowOverage: c.allow_overage,
      token: c.token === true,
      metadata: c.metadata,
      idempotencyKey: c.idempotency_key,
      fallbacks: c.fallbacks,
      with: c.with?.map(({ product_id, count, version }) => ({ productId: product_id, count, version })),
      project: c.project,
      waitMs: c.wait_ms,
      onWait: ({ place }) => place === places.at(-1) || places.push(place),
    });
    leases.set(c.id, lease);
    const report = () => write({ lost: c.id, error: explain(lease.signal.reason) });
    if (lease.signal.aborted) setImmediate(report);
    else lease.signal.addEventListener('abort', report);
    const { user, type, replayed, borrowed, token, units } = lease;
    const more = { shared_count: lease.sharedCount, pool_product_id: lease.poolProductId, with: lease.with.map(granted) };
    return { ...granted(lease), user, type, replayed, borrowed, token, units, places, borrowed_skipped: lease.borrowedSkipped, ...more };
  },

  cancel: (c: Command) => present(cancelers.get(c.lease)).abort(),

  idle: (c: Command) => present(leases.get(c.lease)).setIdle(c.idle),

  async borrow(c: Command) {
    return lent(await present(client).borrow({ user: present(c.user), productId: c.product_id, count: c.count, durationMs: c.seconds * 1000 }));
  },

  borrowed: async (c: Command) => lent(await present(client).borrowed(c.product_id)),

  async extend(c: Command) {
    const seat = await present(client).borrowed(c.product_id);
    await seat.extend(c.seconds * 1000);
    return lent(seat);
  },

  return_borrowed: (c: Command) => present(client).returnBorrowed(c.product_id),

  state(c: Command) {
    const { id, token, attributes, signal, refusal, licenseEndsAt, graceEndsAt } = present(leases.get(c.lease));
    const code = refusal instanceof cl.RefusalError ? refusal.code : (refusal?.name ?? '');
    return { id, token, attributes, lost: signal.aborted, refusal: code, license_ends_at: stamp(licenseEndsAt), grace_ends_at: stamp(graceEndsAt) };
  },

  return: (c: Command) => present(leases.get(c.lease)).return(),

  return_id: (c: Command) => present(client).returnLicense(c.lease_id),

  async verify({ token, issuer, keys, root_key: rootKey, vendor_id: vendorId }: Command) {
    const verifier = client?.verifier({ issuer, keys, rootKey, vendorId }) ?? new cl.Verifier({ issuer: issuer ?? '', keys: keys ?? {}, rootKey, vendorId });
    const claims = await verifier.verify(String(token));
    return { ...claims, ...stated(claims), license_id: claims.licenseId, with: claims.with.map(stated) };
  },
};

function granted({ id, licenseId, productId, count, overageCount, attributes }: cl.FurtherLease): object {
  return { id, count, attributes, license_id: licenseId, product_id: productId, overage_count: overageCount };
}

function stated({ leaseId, productId, count, attributes }: cl.FurtherClaims): object {
  return { count, attributes, lease_id: leaseId, product_id: productId };
}

function lent({ id, productId, user, count, attributes, remainingMs }: cl.BorrowedSeat): object {
  return { id, user, count, attributes, product_id: productId, remaining_seconds: Math.floor(remainingMs / 1000) };
}

function stamp(time: Date | undefined): string {
  return time?.toISOString().replace('.000', '') ?? '';
}

function present<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('the command names a client or lease that does not exist');
  return value;
}

const kinds = [
  [cl.LeaseLapsedError, 'lapsed'],
  [cl.ConfigError, 'config'],
  [cl.NotBorrowedError, 'not_borrowed'],
  [cl.TokenExpiredError, 'token_expired'],
  [cl.TokenNotYetError, 'token_not_yet'],
  [cl.TokenIssuerError, 'token_issuer'],
  [cl.TokenError, 'token'],
] as const;

function explain(error: unknown): object {
  const message = String(error);
  if (error instanceof cl.RefusalError) {
    const { code, status, detail, retryable } = error;
    return { kind: 'refused', message, type: error.constructor.name, code, status, detail, retryable, request_id: error.requestId };
  }
  if (error instanceof cl.UnfinishedError) {
    return { kind: 'unfinished', message, unknown: error.unknown, idempotency_key: error.idempotencyKey };
  }
  return { kind: kinds.find(([type]) => error instanceof type)?.[1] ?? 'unexpected', message };
}

function write(line: object): void {
  writeSync(1, `${JSON.stringify(line)}\n`);
}

// Under Wine, Node's standard streams cannot open a pipe of Linux, and each socket that closes looks at `process.stderr`.
if (process.platform === 'win32') Object.defineProperty(process, 'stderr', { value: createWriteStream('', { fd: 2 }) });

async function answer(command: Command, operation: (c: Command) => unknown): Promise<void> {
  try {
    write({ id: command.id, ok: (await operation(command)) ?? {} });
  } catch (error) {
    write({ id: command.id, error: explain(error) });
  }
}

createInterface({ input: createReadStream('', { fd: 0 }) }).on('line', (line) => {
  const command: Command = JSON.parse(line);
  // At once, since an exit would wait for the next read of the input.
  if (command.op === 'end') ends[command.by]();
  else void answer(command, operations[command.op]);
});
