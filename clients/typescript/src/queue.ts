import { ConfigError } from './errors.js';
import { FAREWELL_MS } from './keeper.js';
import type { Ticket } from './options.js';
import { FIRST_PAUSE_MS, isDefinite, LONGEST_PAUSE_MS, Progress, proxyRefusal, retryAfterMs, type Sender } from './sender.js';
import { LONGEST_TIMER_MS } from './settings.js';
import { clock, jitter, Limit } from './time.js';
import { leaveCall, refusalOf, waitingCall, type Answer, type Grant, type Operation } from './wire.js';

/** Proxies leave a request alone for so long, and a node that hangs is noticed soon. */
const LONGEST_HOLD_SECONDS = 5;
/** After a node has answered without holding the request, as one does that shuts down. */
const EARLY_PAUSE_MS = 1000;
/** A ticket that is not given up ends by itself. */
const LEAVE_MS = 2000;

/** Returns when a wait that begins now is over, by `clock`. */
export function endOfWait(waitMs: number): number {
  if (typeof waitMs !== 'number' || !(waitMs >= 0)) throw new ConfigError('waitMs must be a number of milliseconds, 0 or more');
  return clock.now() + waitMs;
}

/** A checkout that waits in the server's queue (docs/reference/queue.md): it asks again and again under one idempotency key. */
export class Wait {
  readonly progress: Progress;
  readonly #sender: Sender;
  readonly #call: Operation<Grant>;
  readonly #waitMs: number;
  readonly #endsAt: number;
  readonly #longestHold: number;
  #ticket: Ticket | undefined;
  /** The last one that was heard of. */
  #place: number | undefined;
  #failures = 0;

  constructor(sender: Sender, call: Operation<Grant>, waitMs: number, endsAt: number, attemptTimeoutMs: number) {
    this.progress = new Progress(call);
    this.#sender = sender;
    this.#call = call;
    this.#waitMs = waitMs;
    this.#endsAt = endsAt;
    this.#longestHold = Math.min(LONGEST_HOLD_SECONDS, Math.floor(attemptTimeoutMs / 1000 - 1));
  }

  /** Returns the grant, which may also come just after the limit is canceled. */
  async run(limit: Limit, onWait?: (ticket: Ticket) => void): Promise<Answer<Grant>> {
    try {
      /* oxlint-disable no-await-in-loop -- requests follow one another */
      while (!limit.ended) {
        // The first answer is wanted soon: it has the ticket and the place.
        const hold = Math.max(1, Math.ceil(Math.min(this.#ticket ? this.#longestHold : 1, this.#leftMs / 1000)));
        const answer = await this.#ask(hold, limit).catch((error: unknown) => this.#failed(error, limit));
        let pauseMs;
        if (typeof answer === 'number') pauseMs = answer;
        else if ('place' in answer.value) {
          this.#ticket = answer.value;
          this.#place = answer.value.place;
          this.#answered();
          if (!limit.ended) onWait?.({ ...answer.value });
          pauseMs = Math.min(answer.sentAt + hold * 1000 - clock.now(), EARLY_PAUSE_MS);
        } else return { ...answer, value: answer.value };
        await limit.sleep(Math.max(0, Math.min(pauseMs, Math.ceil(this.#leftMs))));
        if (this.#leftMs <= 0 && !limit.ended) throw this.#verdict();
      }
      /* oxlint-enable no-await-in-loop */
      throw this.progress.endedBy(limit);
    } catch (error) {
      if (!proxyRefusal(error)) await this.#leave();
      throw error;
    }
  }

  get #leftMs(): number {
    return this.#endsAt - clock.now();
  }

  async #ask(holdSeconds: number, limit: Limit): Promise<Answer<Grant | Ticket>> {
    const { progress } = this;
    const call = waitingCall(this.#call, holdSeconds, this.#ticket);
    const flight = new Limit(LONGEST_TIMER_MS); // the attempt has a limit of its own
    const reply = flight.run(() => this.#sender.send(call, flight, { once: true, progress }));
    await limit.wait(reply);
    if (limit.ended) {
      // The request is not cut at once: it may have got a seat, which only its answer names.
      await new Limit(FAREWELL_MS).run((farewell) => Promise.all([this.#leave(), farewell.wait(reply)]));
      flight.cancel(limit.reason);
    }
    return reply;
  }

  /** Notes the server's word that no attempt so far has got a seat. */
  #answered(): void {
    this.progress.unknown = false;
    this.#failures = 0;
  }

  /** Returns the pause before the next attempt, or throws what ends the wait. */
  #failed(error: unknown, limit: Limit): number {
    if (isDefinite(error)) {
      if (error.code !== 'ticket_expired' || !(this.#ticket || limit.ended)) throw error;
      this.#ticket = undefined;
      this.#answered();
      return 0;
    }
    // Once the server has answered, even an unknown name is an outage and not a mistake.
    if (proxyRefusal(error) || (this.progress.final && this.#place === undefined)) throw error;
    return retryAfterMs(error) + jitter(Math.min(FIRST_PAUSE_MS * 2 ** this.#failures++, LONGEST_PAUSE_MS));
  }

  #verdict(): Error {
    if (this.#place === undefined || this.progress.unknown) return this.progress.givenUp();
    const detail = `no seat came free within ${this.#waitMs / 1000} s, at place ${this.#place} in the queue`;
    return refusalOf(409, { code: 'license_unavailable', detail }, 0);
  }

  async #leave(): Promise<void> {
    const ticket = this.#ticket;
    this.#ticket = undefined;
    if (ticket) await new Limit(LEAVE_MS).run((limit) => this.#sender.send(leaveCall(ticket), limit)).catch(() => {});
  }
}
