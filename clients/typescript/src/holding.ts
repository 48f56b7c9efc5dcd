import { LeaseExpiredError, LeaseNotFoundError, LeaseReleasedError } from './codes.js';
import { describe, LeaseLapsedError, TokenError, UnfinishedError, type LicenseError, type RefusalError } from './errors.js';
import type { Keeper } from './keeper.js';
import type { Held } from './lease.js';
import type { Accepted, ServerTime } from './root.js';
import { FIRST_PAUSE_MS, isDefinite, retryAfterMs } from './sender.js';
import { clock, jitter, Limit, SLACK_MS } from './time.js';
import { attributed, heartbeatCall, renewalCall, returnCall, type Answer, type Grant, type Operation } from './wire.js';

/** Bounds the pause after a failed heartbeat. */
const LONGEST_PAUSE_MS = 5000;

/** The checkout that replaces an expired lease. Its key stays until there is a definite answer. */
interface Renewal {
  call: Operation<Grant>;
  askedAt: number;
  /** An attempt may have been granted. */
  unknown: boolean;
}

/** The seats of one checkout, from their grant until they are returned or lost. Its times are by `clock`. */
export class Holding implements Held {
  readonly borrowed = false;
  grant: Grant;
  /** Every ID that the lease has had. */
  readonly ids: string[] = [];
  /** `returning` also after a return has failed: the heartbeats do not start again. */
  state: Held['state'] = 'held';
  readonly loss = new AbortController();
  readonly #keeper: Keeper;
  readonly #request: Operation<Grant>;
  #idle = false;
  /** No heartbeat has left with the present value of `idle`. */
  #idleUnsent = false;
  #time: ServerTime | undefined;
  #ttlMs = 0;
  #dueAt = 0;
  #lapsesAt = 0;
  /** The lease has had its last chance since it was extended. */
  #reprieved = false;
  #failures = 0;
  #lastError: unknown;
  #renewal: Renewal | undefined;
  /** The heartbeat or renewal that is on its way. */
  #step: { limit: Limit; done: Promise<void> } | undefined;

  /** `askedAt` is when the first attempt of the request began. `accepted` is from `Keeper.verify`. */
  constructor(keeper: Keeper, request: Operation<Grant>, answer: Answer<Grant>, askedAt: number, accepted: Accepted) {
    this.#keeper = keeper;
    this.#request = request;
    this.grant = accepted.grant;
    if (this.grant.ended) this.#lose(this.grant.ended);
    else this.#adopt(answer, askedAt, accepted);
  }

  /** When `tick` has something to do. */
  get nextAt(): number {
    if (this.state !== 'held') return Infinity;
    return this.#step ? this.#lapsesAt : Math.min(this.#dueAt, this.#lapsesAt);
  }

  get idle(): boolean {
    return this.#idle;
  }

  set idle(idle: boolean) {
    if (idle === this.#idle) return;
    this.#idle = idle;
    this.#idleUnsent = true;
    this.#dueAt = clock.now();
    this.#keeper.schedule(this.nextAt);
  }

  tick(now: number): void {
    if (now < this.nextAt) return;
    if (now >= this.#lapsesAt) {
      const cause = this.#lastError;
      const why = cause ? `: ${describe(cause)}` : '';
      this.#lose(new LeaseLapsedError(`no heartbeat came through before the lease expired${why}`, { cause }));
      return;
    }
    // Each login that a proxy refuses may count against the user's account, so all leases wait for an interval.
    const refused = this.#keeper.sender.refusedLogin;
    if (refused && now < refused.at + this.grant.heartbeatMs) {
      this.#dueAt = refused.at + this.grant.heartbeatMs;
      this.#lastError = refused.error;
      return;
    }
    const limit = new Limit(this.#keeper.settings.timeoutMs, { background: true });
    const done = limit
      .run(() => (this.#renewal ? this.#renew(this.#renewal, limit) : this.#beat(limit)))
      .catch((error: unknown) => this.#failed(error, limit))
      .finally(() => {
        this.#step = undefined;
        this.#keeper.schedule(this.nextAt);
      });
    this.#step = { limit, done };
  }

  /** Called after a time in which the process did not run. Only the server knows whether the lease has outlived it. */
  resume(now: number, slept: boolean): void {
    if (this.state !== 'held') return;
    const lastChance = !this.#reprieved && this.#lapsesAt < now + SLACK_MS;
    if (lastChance) this.#reprieve(now);
    if (!lastChance && !slept) return;
    this.#dueAt = now;
    this.#failures = 0;
    this.#step?.limit.cancel(new Error('the process was suspended'));
  }

  /** Stops the heartbeats and returns the seats. */
  async giveBack(limit: Limit): Promise<void> {
    if (this.state === 'returned') return;
    if (this.state === 'held') this.state = 'returning';
    if (this.#step) {
      this.#step.limit.cancel(new Error('the lease is being returned'));
      await this.#step.done;
    }
    // A seat that may have been granted can be returned only by its ID, which asking again reveals.
    if (this.#renewal?.unknown && this.state === 'returning') await this.#renew(this.#renewal, limit);
    try {
      // With a renewal still open, the old lease has expired and there is no new one.
      if (!this.#renewal || this.state === 'lost') await this.#keeper.gatherer.send(returnCall(this.grant.id), limit);
    } catch (error) {
      if (isGone(error)) this.#lose(error);
      throw error;
    }
    this.state = 'returned';
    this.#keeper.forget(this);
  }

  #adopt({ replayed, sentAt }: Answer<Grant>, askedAt: number, { grant, time }: Accepted): void {
    const before = this.ids.at(-1);
    this.grant = grant;
    this.#time = time;
    this.#ttlMs = grant.expiresAt - grant.issuedAt;
    this.ids.push(grant.id);
    this.#idleUnsent = this.#idle;
    this.#extend(replayed ? askedAt : sentAt);
    const now = clock.now();
    // The age of a replayed grant is unknown, and any answer may have taken longer than the lease lives.
    if (replayed) this.#dueAt = now;
    if (this.#lapsesAt < now + SLACK_MS) this.#reprieve(now);
    this.#keeper.keep(this, before);
  }

  /** The server has extended the lease by its TTL at some time after `sentAt`. */
  #extend(sentAt: number): void {
    this.#lapsesAt = sentAt + this.#ttlMs + this.#keeper.settings.graceMs;
    this.#dueAt = this.#idleUnsent ? sentAt : this.#keeper.nextBeat(sentAt, this.grant.heartbeatMs);
    this.#reprieved = false;
    this.#failures = 0;
    this.#lastError = undefined;
  }

  /** Puts the lapse off for as long as one attempt may take. */
  #reprieve(now: number): void {
    this.#reprieved = true;
    this.#lapsesAt = Math.max(this.#lapsesAt, now + Math.min(this.#keeper.settings.attemptTimeoutMs, this.#ttlMs));
  }

  async #beat(limit: Limit): Promise<void> {
    const { root } = this.#keeper.settings;
    const call = this.#keeper.challenge(heartbeatCall(this.grant.id, this.grant.token !== undefined, this.#idle));
    this.#idleUnsent = false;
    try {
      const { value, sentAt } = await this.#keeper.gatherer.send(call, limit);
      const { grant, time } = root?.checkBeat(call, this.grant, value.token, this.#time) ?? { grant: attributed(this.grant, value.attributes) };
      this.#time = time;
      this.grant = { ...grant, expiresAt: Math.max(grant.expiresAt, value.expiresAt), token: value.token || grant.token };
      this.#extend(sentAt);
    } catch (error) {
      if (!isGone(error)) throw error;
      if (this.state !== 'held') return;
      // The last chance includes the checkout. But a refusal is not signed, so it gains a verified lease no time.
      if (this.#reprieved && !root) this.#reprieve(clock.now());
      this.#ended(error);
    }
  }

  /** Acts on the server's word that the lease is over. */
  #ended(why: RefusalError): void {
    if (why instanceof LeaseReleasedError || this.#keeper.settings.graceMs === 0) return this.#lose(why);
    this.#dueAt = clock.now();
    this.#lastError = why;
    this.#renewal = { call: renewalCall(this.#request, this.grant.productId), askedAt: this.#dueAt, unknown: false };
  }

  /** Throws if there is no definite answer. */
  async #renew(renewal: Renewal, limit: Limit): Promise<void> {
    // With one nonce for all tries, a grant could be held back until the end of the grace period.
    const call = this.#keeper.challenge(renewal.call);
    let answer, accepted;
    try {
      answer = await this.#keeper.gatherer.send(call, limit);
      accepted = answer.value.ended ? { grant: answer.value } : await this.#keeper.verify(call, answer.value);
    } catch (error) {
      renewal.unknown ||= error instanceof UnfinishedError && error.unknown;
      if (!(error instanceof TokenError) && !isDefinite(error)) throw error;
      renewal.unknown = false;
      if (this.state === 'held') this.#lose(error);
      return;
    }
    // Two returns may have asked at once.
    if (this.#renewal !== renewal || this.state === 'lost') return;
    renewal.unknown = false;
    if (!answer.value.ended) {
      this.#renewal = undefined;
      this.#adopt(answer, renewal.askedAt, accepted);
    } else if (this.state === 'held') {
      this.#ended(answer.value.ended);
    }
  }

  #failed(error: unknown, limit: Limit): void {
    if (limit.ended === 'canceled') return;
    const now = clock.now();
    const mostMs = Math.min(FIRST_PAUSE_MS * 2 ** this.#failures++, this.grant.heartbeatMs / 2, LONGEST_PAUSE_MS);
    // Half of the time that is left makes room for more tries, ever closer together.
    const pauseMs = Math.min(jitter(mostMs), (this.#lapsesAt - now) / 2);
    const askedMs = retryAfterMs(error);
    this.#lastError = error;
    this.#dueAt = now + (now + askedMs + pauseMs < this.#lapsesAt ? askedMs + pauseMs : (this.#lapsesAt - now) / 2);
  }

  #lose(why: LicenseError): void {
    if (this.state === 'lost' || this.state === 'returned') return;
    this.state = 'lost';
    this.#step?.limit.cancel(why);
    this.#keeper.forget(this);
    this.loss.abort(why);
  }
}

export function isGone(error: unknown): error is RefusalError {
  return error instanceof LeaseExpiredError || error instanceof LeaseReleasedError || error instanceof LeaseNotFoundError;
}
