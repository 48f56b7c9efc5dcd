import { randomUUID } from 'node:crypto';
import { STATUS_CODES } from 'node:http';
import { refusalClasses } from './codes.js';
import { ConfigError, describe, RefusalError, type FieldError } from './errors.js';
import type { Attributes, BorrowOptions, CheckoutOptions, FurtherLease, FurtherProduct, LeaseType, Ticket } from './options.js';

/** The most operations that a batch may have. */
export const MAX_BATCH = 1000;
/** The server's. */
export const DEFAULT_TTL_SECONDS = 300;

export type Json = Record<string, unknown>;

/** One request of the API, sent as often as needed. */
export interface Call<T> {
  path: string;
  /** JSON. A call without a body or a method is a read. */
  body?: string;
  method?: 'DELETE';
  /** For how long the server may keep the answer back. */
  holdMs?: number;
  idempotencyKey?: string;
  /** Returns nothing if the reply lacks what the API promises, as that of a captive portal does. */
  parse: (reply: Json) => T | undefined;
}

/** A call that can be part of a batch. */
export interface Operation<T> extends Call<T> {
  op: 'checkout' | 'heartbeat' | 'return';
  body: string;
  /** The one in the body, if the reply is to be verified. */
  nonce?: string;
}

export interface Answer<T> {
  value: T;
  /** Whether it is an earlier reply, repeated for its idempotency key. */
  replayed: boolean;
  /** When the successful attempt began, by `clock`. */
  sentAt: number;
  requestId: string;
}

/** When a license and its grace end; 0 unless that is soon. */
export interface End {
  licenseAt: number;
  graceAt: number;
}

/** A granted checkout. Its times are the server's. */
export interface Grant {
  id: string;
  licenseId: string;
  productId: string;
  user: string;
  type: LeaseType;
  count: number;
  overageCount: number;
  sharedCount: number;
  units: number;
  poolProductId: string;
  attributes: Attributes;
  with: readonly FurtherLease[];
  issuedAt: number;
  expiresAt: number;
  heartbeatMs: number;
  end: End;
  token: string | undefined;
  /** Of a replayed grant whose lease is over. */
  ended: RefusalError | undefined;
}

/** The attributes of each lease of a job, by its ID. */
export type JobAttributes = ReadonlyMap<string, Attributes>;

/** The reply to a heartbeat. */
export interface Beat {
  end: End;
  expiresAt: number;
  token: string;
  attributes: JobAttributes;
}

/** The reply to a borrowing or its extension. The token says the rest. */
export interface Loan {
  leaseId: string;
  token: string;
  expiresAt: number;
  end: End;
  /** What the seat's file keeps as the server has sent it. */
  remarks: Json;
}

export function isObject(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function parseObject(json: string): Json | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

export function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}

export function number(value: unknown): number {
  return typeof value === 'number' ? value : 0;
}

export function strings(value: unknown): Record<string, string> {
  return Object.fromEntries(Object.entries(isObject(value) ? value : {}).map(([name, one]) => [name, text(one)]));
}

export function objects(value: unknown): Json[] {
  return Array.isArray(value) ? value.map((one: unknown) => (isObject(one) ? one : {})) : [];
}

/** Returns a grant with these attributes in place of its own and its further leases'. */
export function attributed(grant: Grant, byLease: JobAttributes): Grant {
  const update = <T extends FurtherLease>(lease: T): T => ({ ...lease, attributes: byLease.get(lease.id) ?? {} });
  return { ...update(grant), with: grant.with.map(update) };
}

/** Checks a header's value, and spells it so that Node, which writes Latin-1, sends UTF-8. */
export function headerValue(name: string, value: string): string {
  // The messages leave the value out: it may be the key.
  if (typeof value !== 'string') throw new ConfigError(`${name} must be a string`);
  if (value !== value.trim() || /\p{Cc}/u.test(value)) {
    throw new ConfigError(`${name} has white space around it or control characters in it`);
  }
  return Buffer.from(value).toString('latin1');
}

export function productOf(given: string | undefined, defaultProduct: string | undefined): string {
  const productId = given ?? defaultProduct;
  if (productId === undefined) throw new ConfigError('productId is not set: give it to the client or to the call');
  return productId;
}

/** Leaves out what is not used. */
export function checkoutCall(options: CheckoutOptions, defaultProduct: string | undefined): Operation<Grant> {
  const productId = productOf(options.productId, defaultProduct);
  if (!Array.isArray(options.fallbacks ?? [])) throw new ConfigError('fallbacks must be a list of products or licenses');
  for (const name of ['count', 'ttlSeconds'] as const) {
    // JSON would turn NaN into null.
    if (!Number.isSafeInteger(options[name] ?? 0)) throw new ConfigError(`${name} must be a whole number`);
  }
  // A header arrives without the white space around it; a batch would keep it.
  const idempotencyKey = options.idempotencyKey?.trim() || randomUUID();
  headerValue('idempotencyKey', idempotencyKey);
  const further = withMember(options.with ?? []);
  let body: string;
  try {
    body = JSON.stringify({
      product_id: productId,
      user: options.user,
      vendor_id: options.vendorId,
      count: options.count,
      version: options.version,
      ttl_seconds: options.ttlSeconds,
      allow_overage: options.allowOverage,
      token: options.token,
      metadata: options.metadata,
      fallbacks: options.fallbacks?.length ? options.fallbacks : undefined,
      with: further.length > 0 ? further : undefined,
      project: options.project || undefined,
    });
  } catch (cause) {
    throw new ConfigError(`metadata is not JSON: ${describe(cause)}`, { cause });
  }
  return { ...operation('checkout', body, parseGrant), idempotencyKey };
}

function withMember(products: readonly FurtherProduct[]): Json[] {
  if (!Array.isArray(products) || !objects(products).every(({ productId, count }) => text(productId) && Number.isSafeInteger(count ?? 1))) {
    throw new ConfigError('with must be a list of { productId, count?, version? }, with whole counts');
  }
  return products.map(({ productId, count, version }) => ({ product_id: productId, count, version }));
}

/** Returns a body with other members. Those that are undefined go. */
export function amended(body: string, members: Json): string {
  return JSON.stringify({ ...parseObject(body), ...members });
}

export function waitingCall({ path, body, idempotencyKey }: Operation<Grant>, holdSeconds: number, ticket?: Ticket): Call<Grant | Ticket> {
  return {
    path,
    idempotencyKey,
    body: amended(body, { wait_seconds: holdSeconds, ticket_id: ticket?.id }),
    holdMs: holdSeconds * 1000,
    parse: (reply) => parseGrant(reply) ?? parseTicket(reply),
  };
}

function parseTicket({ ticket_id, place, estimated_wait_seconds: seconds }: Json): Ticket | undefined {
  const id = text(ticket_id);
  // The ID becomes part of a path.
  if (!/^[\w-]+$/.test(id) || typeof place !== 'number') return undefined;
  return { id, place, estimatedWaitMs: typeof seconds === 'number' ? seconds * 1000 : undefined };
}

export function leaveCall(ticket: Ticket): Call<true> {
  return { path: `/api/v1/queue/${ticket.id}`, method: 'DELETE', parse: () => true };
}

/** Returns the checkout that replaces an expired lease: of the product that is in use. With `regain` it adds no use. */
export function renewalCall(request: Operation<Grant>, { id, productId }: Pick<Grant, 'id' | 'productId'>, regain: boolean): Operation<Grant> {
  const ttl = number(parseObject(request.body)?.ttl_seconds) || DEFAULT_TTL_SECONDS;
  const body = amended(request.body, { ...(productId && { product_id: productId, fallbacks: undefined }), regain: regain || undefined });
  return { ...request, body, idempotencyKey: replacingKey(id, ttl) };
}

/** With a TTL of 0, it stands for a new start of the program that had the lease. */
export function replacingKey(leaseId: string, ttlSeconds: number): string {
  return `replaces:${leaseId}:${ttlSeconds}:${randomUUID()}`;
}

/** Returns the ID of the lease that a key names, or an empty string. */
export function replacedBy(key: string): string {
  return /^replaces:([^:]*)/.exec(key)?.[1] ?? '';
}

export function borrowSeconds(durationMs: number): number {
  if (Number.isFinite(durationMs) && durationMs > 0) return Math.ceil(durationMs / 1000);
  throw new ConfigError('durationMs must be a number of milliseconds above 0');
}

export function borrowBody(options: BorrowOptions & Pick<CheckoutOptions, 'with'>, productId: string, seconds: number): string {
  if (withMember(options.with ?? []).length > 0) throw new ConfigError('a job cannot be borrowed: borrow each product by itself');
  const { user, vendorId, count, version, project, metadata } = options;
  return amended(checkoutCall({ user, vendorId, count, version, project, metadata }, productId).body, { borrow_seconds: seconds });
}

export function borrowCall(body: string, idempotencyKey: string = randomUUID()): Operation<Loan> {
  return { ...operation('checkout', body, parseLoan), idempotencyKey };
}

export function extendCall(leaseId: string, seconds: number): Operation<Loan> {
  return operation('heartbeat', JSON.stringify({ lease_id: leaseId, borrow_seconds: seconds }), parseLoan);
}

function parseLoan(reply: Json): Loan | undefined {
  if (!text(reply.lease_id)) return undefined;
  const { license_ends_at, grace_ends_at } = reply;
  const remarks = { shortened: reply.shortened === true || undefined, end: text(license_ends_at) ? { license_ends_at, grace_ends_at } : undefined };
  return { leaseId: text(reply.lease_id), token: text(reply.token), expiresAt: Date.parse(text(reply.expires_at)) || 0, end: parseEnd(reply), remarks };
}

export function parseEnd({ license_ends_at, grace_ends_at }: Json): End {
  return { licenseAt: Date.parse(text(license_ends_at)) || 0, graceAt: Date.parse(text(grace_ends_at)) || 0 };
}

function parseLease(reply: Json): FurtherLease {
  return {
    id: text(reply.lease_id),
    licenseId: text(reply.license_id),
    productId: text(reply.product_id),
    count: number(reply.count),
    overageCount: number(reply.overage_count),
    attributes: strings(reply.attributes),
  };
}

function parseGrant(reply: Json): Grant | undefined {
  const grant: Grant = {
    ...parseLease(reply),
    user: text(reply.user),
    type: reply.type === 'overage' ? 'overage' : 'commit',
    sharedCount: number(reply.shared_count),
    units: number(reply.units),
    poolProductId: text(reply.pool_product_id),
    with: objects(reply.with).map(parseLease),
    issuedAt: Date.parse(text(reply.issued_at)),
    expiresAt: Date.parse(text(reply.expires_at)),
    heartbeatMs: number(reply.heartbeat_seconds) * 1000,
    end: parseEnd(reply),
    token: text(reply.token) || undefined,
    ended: undefined,
  };
  if (text(reply.ended_at)) {
    const code = reply.reason === 'expired' ? 'lease_expired' : 'lease_released';
    const detail = `the lease was ${text(reply.reason)} at ${text(reply.ended_at)}; check out with a new idempotency key`;
    grant.ended = refusalOf(410, { code, detail }, 0);
  }
  return grant.id && grant.expiresAt > grant.issuedAt && grant.heartbeatMs > 0 ? grant : undefined;
}

export function heartbeatCall(leaseId: string, token: boolean, idle: boolean): Operation<Beat> {
  return operation('heartbeat', JSON.stringify({ lease_id: leaseId, token: token || undefined, idle: idle || undefined }), (reply) => {
    const expiresAt = Date.parse(text(reply.expires_at));
    const attributes = new Map([...objects(reply.with), reply].map((one) => [text(one.lease_id), strings(one.attributes)]));
    return text(reply.lease_id) && expiresAt > 0 ? { expiresAt, end: parseEnd(reply), token: text(reply.token), attributes } : undefined;
  });
}

export function returnCall(leaseId: string, crashed?: true): Operation<true> {
  const body = JSON.stringify({ lease_id: String(leaseId), crashed });
  return operation('return', body, (reply) => (text(reply.lease_id) && text(reply.returned_at) ? true : undefined));
}

function operation<T>(op: Operation<T>['op'], body: string, parse: Call<T>['parse']): Operation<T> {
  return { op, path: `/api/v1/licenses/${op}`, body, parse };
}

/** Returns one call for several. Each operation is its own body with two more members. */
export function batchCall(operations: Operation<unknown>[]): Call<Json[]> {
  const parts = operations.map(({ op, body, idempotencyKey }) => {
    const key = idempotencyKey ? `"idempotency_key":${JSON.stringify(idempotencyKey)},` : '';
    return `{"op":"${op}",${key}${body.slice(1)}`;
  });
  return {
    path: '/api/v1/licenses/batch',
    body: `{"operations":[${parts.join(',')}]}`,
    parse: ({ results }) => (Array.isArray(results) && results.length === parts.length && results.every(isObject) ? results : undefined),
  };
}

/** Makes the error for one of the server's problems (RFC 9457). */
export function refusalOf(status: number, problem: Json, retryAfterMs: number): RefusalError {
  const code = text(problem.subcode) || text(problem.code);
  return new (refusalClasses.get(code) ?? RefusalError)({
    status,
    code,
    detail: text(problem.detail) || text(problem.title) || (STATUS_CODES[status] ?? ''),
    requestId: text(problem.request_id),
    // After a 408 the request has not arrived in time (RFC 9110, 15.5.9), as happens on an idle connection.
    retryable: problem.retryable === true || status === 408,
    retryAfterMs,
    layer: text(problem.layer),
    productId: text(problem.product_id),
    seatsUrl: text(problem.seats_url),
    fields: Array.isArray(problem.errors) ? problem.errors.filter(isObject).map(fieldOf) : [],
  });
}

function fieldOf(field: Json): FieldError {
  const detail = text(field.detail);
  if (text(field.header)) return { header: text(field.header), detail };
  if (text(field.parameter)) return { parameter: text(field.parameter), detail };
  // The caller does not know that its call was part of a batch.
  return { pointer: text(field.pointer).replace(/^\/operations\/\d+/, ''), detail };
}

/** Makes the error for an unsuccessful response, which may be a gateway's. */
export function parseRefusal(status: number, body: string, retryAfter = ''): RefusalError {
  const waitMs = /^\d{1,9}$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - Date.now();
  const retryAfterMs = waitMs > 0 ? waitMs : 0;
  const problem = parseObject(body);
  if (problem && text(problem.code)) return refusalOf(status, problem, retryAfterMs);
  const detail = body.slice(0, 200).replace(/[\s\p{Cc}]+/gu, ' ').trim();
  return refusalOf(status, { detail, retryable: [502, 503, 504].includes(status) }, retryAfterMs);
}
