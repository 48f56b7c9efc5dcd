import { LeaseExpiredError, LeaseNotFoundError, LeaseReleasedError, LicenseNotActiveError, OverageDeclinedError } from './codes.js';
import { Deadline } from './deadline.js';
import { describe, LeaseLapsedError, LicenseError, TokenError, UnfinishedError, type RefusalError } from './errors.js';
import type { Keeper } from './keeper.js';
import type { Held } from './lease.js';
import { kindOf } from './lostfiles.js';
import type { Accepted, ServerTime } from './root.js';
import { FIRST_PAUSE_MS, isDefinite, proxyRefusal, retryAfterMs } from './sender.js';
import { clock, jitter, Limit } from './time.js';
import { attributed, heartbeatCall, parseObject, renewalCall, returnCall, type Answer, type Grant, type Operation } from './wire.js';

/** Bounds the pause after a failed heartbeat. */
const LONGEST_PAUSE_MS = 5000;

/** The checkout that replaces an expired lease. Its key stays until there is a definite answer. */
interface Renewal {
  call: Operation<Grant>;
  /** If it is declined for new overage, a checkout follows that buys that. */
  mayBuy: boolean;
  /** The new lease counts from then, so that holding its grant back gains nothing. */
  askedAt: number;
  /** An attempt may have been granted. */
  unknown: boolean;
}

/** The seats of one checkout, from their grant until they are returned or lost. Its times are by `clock`. */
export class Holding implements Held {
  readonly borrowed = false;
  /** That of the checkout as it was asked for. */
  readonly kind: string;
  grant: Grant;
  refusal: LicenseError | undefined;
  /** Every ID that the lease has had. */
  readonly ids: string[] = [];
  /** `returning` also after a return has failed: the heartbeats do not start again. */
  state: Held['state'] = 'held';
  /** It is to be returned as crashed, so that the next checkout continues its use. */
  crashed: true | undefined;
  readonly loss = new AbortController();
  readonly #keeper: Keeper;
  readonly #request: Operation<Grant>;
  readonly #tenant: string | undefined;
  readonly #deadline: Deadline;
  #idle = false;
  /** No heartbeat has left with the present value of `idle`. */
  #idleUnsent = false;
  #time: ServerTime | undefined;
  #ttlMs = 0;
  #dueAt = 0;
  #failures = 0;
  #lastError: unknown;
  #renewal: Renewal | undefined;
  /** The heartbeat or renewal that is on its way. */
  #step: { limit: Limit; done: Promise<void> } | undefined;

  /** `accepted` is from `Keeper.verify`. */
  constructor(keeper: Keeper, request: Operation<Grant>, answer: Answer<Grant>, accepted: Accepted) {
    this.#keeper = keeper;
    this.#request = request;
    this.kind = kindOf(request);
    this.#tenant = accepted.tenant;
    this.#deadline = new Deadline(keeper.settings);
    this.grant = accepted.grant;
    if (this.grant.ended) this.#lose(this.grant.ended);
    else this.#adopt(answer, answer.sentAt, accepted);
  }

  /** When `tick` has something to do. */
  get nextAt(): number {
    if (this.state !== 'held') return Infinity;
    return Math.min(this.#step ? Infinity : this.#dueAt, this.#deadline.lapsesAt);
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
    if (now >= this.#deadline.lapsesAt) {
      const cause = this.#lastError;
      const why = cause ? `: ${describe(cause)}` : '';
      this.#lapse(new LeaseLapsedError(`no heartbeat came through before the lease expired${why}`, { cause }));
      return;
    }
    // Each login that a proxy refuses may count against the user's account, so all leases wait for an interval.
    const refused = this.#keeper.sender.refusedLogin;
    if (refused && now < refused.at + this.grant.heartbeatMs) {
      this.#dueAt = refused.at + this.grant.heartbeatMs;
      this.#note(refused.error);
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
  wake(since: number, now: number, stale: boolean): void {
    if (this.state !== 'held') return;
    this.#deadline.gap(since, now);
    this.#dueAt = now;
    this.#failures = 0;
    if (stale) this.#step?.limit.cancel(new Error('the process was suspended'));
  }

  /** Returns seats that never reached the program as crashed. Never throws. */
  async abandon(limit: Limit): Promise<void> {
    this.crashed = true;
    await this.giveBack(limit).catch(() => {});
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
      if (!this.#renewal || this.state === 'lost') await this.#keeper.gatherer.send(returnCall(this.grant.id, this.crashed), limit);
    } catch (error) {
      if (isGone(error)) this.#lose(error);
      throw error;
    }
    this.state = 'returned';
    this.#keeper.forget(this);
  }

  #adopt({ replayed }: Answer<Grant>, since: number, { grant, time }: Accepted): void {
    const before = this.ids.at(-1);
    this.grant = grant;
    this.#time = time;
    this.#ttlMs = grant.expiresAt - grant.issuedAt;
    this.ids.push(grant.id);
    this.#idleUnsent = this.#idle;
    this.#extend(since);
    const now = clock.now();
    // The age of a replayed grant is unknown.
    if (replayed) this.#dueAt = now;
    // Nothing has watched the clock for this lease while its checkout was on the way.
    if (before === undefined) this.#deadline.gap(since, now);
    this.#keeper.keep(this, before);
  }

  /** The server has extended the lease by its TTL at some time after `sentAt`. */
  #extend(sentAt: number): void {
    this.#deadline.confirm(sentAt, this.#ttlMs);
    this.#dueAt = this.#idleUnsent ? sentAt : this.#keeper.nextBeat(sentAt, this.grant.heartbeatMs);
    this.refusal = undefined;
    this.#failures = 0;
    this.#lastError = undefined;
  }

  async #beat(limit: Limit): Promise<void> {
    const { root } = this.#keeper.settings;
    const call = this.#keeper.challenge(heartbeatCall(this.grant.id, this.grant.token !== undefined, this.#idle));
    this.#idleUnsent = false;
    try {
      const { value, sentAt } = await this.#keeper.gatherer.send(call, limit);
      const { grant, time } = root?.checkBeat(call, this.grant, value.token, this.#time, this.#tenant) ?? { grant: attributed(this.grant, value.attributes) };
      this.#time = time;
      this.grant = { ...grant, end: value.end, expiresAt: Math.max(grant.expiresAt, value.expiresAt), token: value.token || grant.token };
      this.#extend(sentAt);
    } catch (error) {
      if (!isGone(error)) throw error;
      if (this.state === 'held') this.#ended(error);
    }
  }

  /** Acts on the server's word that the lease is over. */
  #ended(why: RefusalError): void {
    if (why instanceof LeaseReleasedError) this.#lose(why);
    else this.#replace(why, true);
  }

  #replace(why: RefusalError, regain: boolean): void {
    const call = this.#keeper.challenge(renewalCall(this.#request, this.grant, regain));
    const mayBuy = regain && this.#keeper.settings.graceMs > 0 && parseObject(call.body)?.allow_overage !== false;
    this.#dueAt = clock.now();
    this.#lastError = why;
    this.#renewal = { call, mayBuy, askedAt: this.#dueAt, unknown: false };
  }

  /** Throws if there is no definite answer. */
  async #renew(renewal: Renewal, limit: Limit): Promise<void> {
    const { call } = renewal;
    let answer, accepted;
    try {
      answer = await this.#keeper.gatherer.send(call, limit);
      accepted = answer.value.ended ? { grant: answer.value } : await this.#keeper.verify(call, answer.value, this.#tenant);
    } catch (error) {
      renewal.unknown ||= error instanceof UnfinishedError && error.unknown;
      if (!(error instanceof TokenError) && !isRefusal(error)) throw error;
      renewal.unknown = false;
      if (this.state !== 'held') return;
      if (error instanceof OverageDeclinedError && renewal.mayBuy) this.#replace(error, false);
      else {
        if (isRefusal(error) && !(error instanceof LeaseReleasedError)) this.#keeper.file.lost.add(this.grant.id, this.kind);
        this.#lose(error);
      }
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
    const { heartbeatMs } = this.grant;
    const mostMs = Math.min(FIRST_PAUSE_MS * 2 ** this.#failures++, heartbeatMs / 2, LONGEST_PAUSE_MS);
    // A gateway may ask for more time than the lease has.
    const pauseMs = Math.min(retryAfterMs(error), (this.#deadline.lapsesAt - clock.now()) / 2) + jitter(mostMs);
    this.#dueAt = clock.now() + (error instanceof LicenseNotActiveError ? heartbeatMs / 4 : pauseMs);
    this.#note(error);
  }

  #note(error: unknown): void {
    this.#lastError = error;
    const refused = isRefusal(error);
    const shown = refused || error instanceof TokenError || proxyRefusal(error) === 407;
    const cause = error instanceof UnfinishedError ? error.cause : error;
    this.#deadline.refused ||= refused;
    if (shown && cause instanceof LicenseError) this.refusal ??= cause;
  }

  #lapse(why: LeaseLapsedError): void {
    const { file, lapsed } = this.#keeper;
    const { id } = this.grant;
    file.lost.add(id, this.kind);
    this.crashed = true;
    lapsed.add(id);
    setTimeout(() => lapsed.delete(id), this.#ttlMs).unref();
    this.#lose(why);
  }

  #lose(why: LicenseError): void {
    if (this.state === 'lost' || this.state === 'returned') return;
    this.state = 'lost';
    this.#step?.limit.cancel(why);
    this.#keeper.forget(this);
    this.loss.abort(why);
  }
}

function isRefusal(error: unknown): error is RefusalError {
  return isDefinite(error) && error.status >= 400 && error.status <= 499 && error.status !== 429;
}

export function isGone(error: unknown): error is RefusalError {
  return error instanceof LeaseExpiredError || error instanceof LeaseReleasedError || error instanceof LeaseNotFoundError;
}
