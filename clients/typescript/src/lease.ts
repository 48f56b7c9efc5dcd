import { LeaseLapsedError, type LicenseError } from './errors.js';
import { FAREWELL_MS } from './keeper.js';
import { checkNames } from './names.js';
import type { Attributes, CallOptions, FurtherLease, LeaseType } from './options.js';
import { checkTimeout } from './settings.js';
import { Limit } from './time.js';
import type { Grant } from './wire.js';

/** @internal What is behind a lease: seats that heartbeats keep, or borrowed ones. */
export interface Held {
  readonly borrowed: boolean;
  readonly grant: Grant;
  readonly refusal?: LicenseError | undefined;
  readonly state: 'held' | 'returning' | 'returned' | 'lost';
  readonly loss: AbortController;
  idle: boolean;
  giveBack(limit: Limit): Promise<void>;
}

/**
 * Seats that are checked out, and kept by heartbeats until they are returned or lost. A lease that has expired
 * is checked out again, and this object then describes the new one.
 */
export class Lease implements AsyncDisposable {
  /** Whether an earlier request with the same idempotency key made the grant. If that lease has ended, this one is lost. */
  readonly replayed: boolean;
  /** Why the checkout has not used the product's borrowed seat; empty if it has, or there is none. */
  readonly borrowedSkipped: string;
  readonly #holding: Held;
  readonly #timeoutMs: number;

  /** @internal */
  constructor(holding: Held, replayed: boolean, timeoutMs: number, borrowedSkipped = '') {
    this.borrowedSkipped = borrowedSkipped;
    this.replayed = replayed;
    this.#holding = holding;
    this.#timeoutMs = timeoutMs;
  }

  /** Whether its seats are borrowed ones. It then needs no network, and its return leaves them borrowed. */
  get borrowed(): boolean {
    return this.#holding.borrowed;
  }

  get id(): string {
    return this.#holding.grant.id;
  }

  get licenseId(): string {
    return this.#holding.grant.licenseId;
  }

  get productId(): string {
    return this.#holding.grant.productId;
  }

  get user(): string {
    return this.#holding.grant.user;
  }

  get type(): LeaseType {
    return this.#holding.grant.type;
  }

  /** All seats, overage included. */
  get count(): number {
    return this.#holding.grant.count;
  }

  get overageCount(): number {
    return this.#holding.grant.overageCount;
  }

  /** How many of its seats another lease held at the checkout. Those cost nothing. */
  get sharedCount(): number {
    return this.#holding.grant.sharedCount;
  }

  /** The seats of a pool that it takes by a weight; 0 without one. */
  get units(): number {
    return this.#holding.grant.units;
  }

  /** The product of that pool; empty without a weight. */
  get poolProductId(): string {
    return this.#holding.grant.poolProductId;
  }

  /** The vendor's own data in the license, as of the latest heartbeat. */
  get attributes(): Attributes {
    return this.#holding.grant.attributes;
  }

  /** The leases of the checkout's further products, in their order. */
  get with(): readonly FurtherLease[] {
    return this.#holding.grant.with;
  }

  /** By the server's clock. */
  get issuedAt(): Date {
    return new Date(this.#holding.grant.issuedAt);
  }

  /** When the lease ends without another heartbeat, by the server's clock. */
  get expiresAt(): Date {
    return new Date(this.#holding.grant.expiresAt);
  }

  /** When the license ends, if that is within 14 days or has passed. Heartbeats update it. */
  get licenseEndsAt(): Date | undefined {
    const { licenseAt } = this.#holding.grant.end;
    return licenseAt ? new Date(licenseAt) : undefined;
  }

  /** When the server stops extending the leases of that license. */
  get graceEndsAt(): Date | undefined {
    const { graceAt } = this.#holding.grant.end;
    return graceAt ? new Date(graceAt) : undefined;
  }

  /**
   * The first refusal since the last successful heartbeat, also after the loss. After a `RefusalError` the lease lapses
   * without the grace period. A `TokenError` or a `ProxyError` leaves that period.
   */
  get refusal(): LicenseError | undefined {
    return this.#holding.refusal;
  }

  /** The latest signed token, if the checkout asked for one, the client has a root key, or the seats are borrowed. */
  get token(): string | undefined {
    return this.#holding.grant.token;
  }

  /**
   * Aborted when the lease is lost: stop using the product then. Its reason is a `LeaseLapsedError`, the server's
   * `RefusalError`, a `TokenError` for a replacement that does not count, or a `NotBorrowedError`. A return that
   * succeeds does not abort it.
   */
  get signal(): AbortSignal {
    return this.#holding.loss.signal;
  }

  get idle(): boolean {
    return this.#holding.idle;
  }

  /** Says whether nobody uses the application. An idle lease may be lost to one who waits. A change is sent at once, in the background. */
  setIdle(idle = true): void {
    this.#holding.idle = Boolean(idle);
  }

  /**
   * Stops the heartbeats and returns the seats. Once that has succeeded, further calls do nothing.
   *
   * @throws RefusalError such as `LeaseExpiredError` if the lease had ended
   * @throws UnfinishedError if the server is away. Closing the client tries again.
   */
  async return(options: CallOptions = {}): Promise<void> {
    checkNames('call', options);
    const { signal, timeoutMs = this.#timeoutMs } = options;
    await new Limit(checkTimeout('timeoutMs', timeoutMs), { signal }).run((limit) => this.#holding.giveBack(limit));
  }

  /** Returns the seats at the end of an `await using` scope. It takes 3 s at most and never throws. The language doesn't tell it of an error. */
  async [Symbol.asyncDispose](): Promise<void> {
    // After a lapse the server may still have the lease; after a refusal it has not.
    if (this.signal.aborted && !(this.signal.reason instanceof LeaseLapsedError)) return;
    await this.return({ timeoutMs: FAREWELL_MS }).catch(() => {});
  }

  /** What `console.log` shows, which would leave out all getters. */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    const { id, licenseId, productId, user, type, count, expiresAt } = this;
    return { id, licenseId, productId, user, type, count, expiresAt, state: this.#holding.state };
  }
}
