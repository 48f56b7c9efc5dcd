import { MissingScopeError } from './codes.js';
import { RefusalError, UnfinishedError } from './errors.js';
import { FIRST_PAUSE_MS, HINTED_ATTEMPT_MS, isDefinite, Progress, proxyRefusal, retryAfterMs, type Sender } from './sender.js';
import type { Settings } from './settings.js';
import { Limit } from './time.js';
import { batchCall, MAX_BATCH, number, refusalOf, text, type Answer, type Json, type Operation } from './wire.js';

/** How much a request may have before the rest goes with the next one. Servers take a megabyte. */
const BATCH_BYTES = 512 << 10;

/** How a call's wait ends. With `unknown`, an attempt of its batch went unanswered, whatever came of the next. */
type Outcome =
  | { kind: 'alone'; release: () => void }
  | { kind: 'answered'; answer: Answer<Json>; unknown: boolean }
  | { kind: 'failed'; error: unknown; unknown: boolean }
  | { kind: 'left'; sent: boolean };

interface Waiter {
  call: Operation<unknown>;
  background: boolean;
  settle: (outcome: Outcome) => void;
  /** The batch that has the call, and how many still wait for it. */
  trip?: { limit: Limit; callers: number };
}

/**
 * Sends the operations of concurrent callers together. A call that finds no other on its way goes at once and
 * by itself. Those that come meanwhile are the next request. Nothing waits for a timer, unless a request hangs.
 */
export class Gatherer {
  readonly #sender: Sender;
  readonly #settings: Settings;
  readonly #waiting = new Set<Waiter>();
  #off: boolean;
  #busy = false;

  constructor(sender: Sender, settings: Settings, off: boolean) {
    this.#sender = sender;
    this.#settings = settings;
    this.#off = off;
  }

  /** Whether each call has a request of its own. */
  get off(): boolean {
    return this.#off;
  }

  /** A call in the background is tried once: its scheduler repeats it, again together with others. */
  async send<T>(call: Operation<T>, limit: Limit): Promise<Answer<T>> {
    const once = limit.background;
    if (this.#off || limit.ended) return this.#sender.send(call, limit, { once });
    const { apiKey } = this.#settings;
    const used = apiKey.current;
    const outcome: Outcome = this.#busy ? await this.#wait(call, limit) : { kind: 'alone', release: this.#occupy() };
    if (outcome.kind === 'alone') return this.#sender.send(call, limit, { once, tried: outcome.release }).finally(outcome.release);

    const progress = new Progress(call);
    if (outcome.kind === 'left') {
      progress.unknown = outcome.sent;
      progress.attempts = Number(outcome.sent);
      throw progress.endedBy(limit);
    }
    let error: unknown;
    if (outcome.kind === 'answered') {
      const { value: result } = outcome.answer;
      const value = number(result.status) >= 200 && number(result.status) <= 299 ? call.parse(result) : undefined;
      if (value !== undefined) return { ...outcome.answer, value, replayed: result.replayed === true };
      error = failureOf(outcome.answer);
      if (isDefinite(error) && !apiKey.replaced(used, error)) throw error;
    } else {
      error = outcome.error;
    }
    return this.#goOn(call, limit, error, outcome.unknown);
  }

  /** Repeats a call by itself after a batch has not settled it. */
  async #goOn<T>(call: Operation<T>, limit: Limit, error: unknown, unknown: boolean): Promise<Answer<T>> {
    const progress = new Progress(call);
    progress.attempts = 1;
    progress.cause = error instanceof UnfinishedError ? error.cause : error;
    if (error instanceof RefusalError) progress.unknown = unknown || error.code === 'outcome_unknown';
    else progress.unknown = !(error instanceof UnfinishedError) || error.unknown;
    // The refusal of a whole batch says nothing of its parts, unless it asks them to wait.
    const refused = progress.cause instanceof RefusalError && !progress.cause.retryable && retryAfterMs(error) === 0;
    if (proxyRefusal(error) || (!refused && limit.background)) throw progress.givenUp();
    if (!refused && (error instanceof RefusalError || retryAfterMs(error) > 0)) await progress.pause(FIRST_PAUSE_MS, limit);
    return this.#sender.send(call, limit, { once: limit.background, progress });
  }

  #wait(call: Operation<unknown>, limit: Limit): Promise<Outcome> {
    return new Promise((resolve) => {
      const unwatch = limit.watch(() => {
        this.#waiting.delete(waiter);
        const { trip } = waiter;
        if (trip && --trip.callers === 0) trip.limit.cancel(limit.reason);
        resolve({ kind: 'left', sent: trip !== undefined });
      });
      const settle = (outcome: Outcome) => {
        unwatch();
        resolve(outcome);
      };
      const waiter: Waiter = { call, background: limit.background, settle };
      this.#waiting.add(waiter);
    });
  }

  /** Makes other calls wait until the result is called, or the request is overdue. */
  #occupy(): () => void {
    let released = false;
    const release = () => {
      if (released) return;
      released = true;
      clearTimeout(overdue);
      // Callers who call again as soon as they have their results catch the next request. Otherwise they
      // would split into two halves that take turns.
      if (this.#waiting.size > 0) setImmediate(() => this.#depart());
      else this.#busy = false;
    };
    const overdue = setTimeout(release, HINTED_ATTEMPT_MS).unref();
    this.#busy = true;
    return release;
  }

  #depart(): void {
    const waiters: Waiter[] = [];
    let size = 0;
    for (const waiter of this.#waiting) {
      if (waiters.length === MAX_BATCH || size >= BATCH_BYTES) break;
      size += Buffer.byteLength(waiter.call.body);
      waiters.push(waiter);
      this.#waiting.delete(waiter);
    }
    const release = this.#occupy();
    if (waiters.length === 0) release();
    else if (waiters.length === 1 || this.#off) for (const waiter of waiters) waiter.settle({ kind: 'alone', release });
    else void this.#travel(waiters).finally(release);
  }

  /** Sends calls as one request, once, and tells each its outcome. */
  async #travel(waiters: Waiter[]): Promise<void> {
    const limit = new Limit(this.#settings.timeoutMs, { background: waiters.every((waiter) => waiter.background) });
    const trip = { limit, callers: waiters.length };
    for (const waiter of waiters) waiter.trip = trip;
    const batch = batchCall(waiters.map((waiter) => waiter.call));
    const progress = new Progress(batch);
    try {
      const answer = await limit.run(() => this.#sender.send(batch, limit, { once: true, progress }));
      answer.value.forEach((value, i) => waiters[i]?.settle({ kind: 'answered', answer: { ...answer, value }, unknown: progress.unknown }));
    } catch (error) {
      // Some keys may return leases, but use no batches.
      this.#off ||= error instanceof MissingScopeError;
      for (const waiter of waiters) waiter.settle({ kind: 'failed', error, unknown: progress.unknown });
    }
  }
}

function failureOf({ value: result, requestId }: Answer<Json>): Error {
  if (!text(result.code)) return new Error('the result is not one of a license server');
  return refusalOf(number(result.status), { ...result, request_id: requestId }, number(result.retry_after_seconds) * 1000);
}
