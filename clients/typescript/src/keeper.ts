import { InvalidFieldError, LeaseReleasedError } from './codes.js';
import { SLEEP_GAP_MS } from './deadline.js';
import { enlist, leave, program } from './exit.js';
import { sendNow } from './farewell.js';
import { Gatherer } from './gatherer.js';
import type { Holding } from './holding.js';
import { LeaseFile, RECOVERY_MS } from './leasefile.js';
import { kindOf } from './lostfiles.js';
import type { Accepted } from './root.js';
import { Sender } from './sender.js';
import type { Settings } from './settings.js';
import { clock, Limit } from './time.js';
import { batchCall, MAX_BATCH, replacedBy, replacingKey, returnCall, type Call, type Grant, type Operation } from './wire.js';

/** How long the end of a scope, a client or the program waits for a server that is away. */
export const FAREWELL_MS = 3000;
/** How long the return of a grant that does not count may take. */
const REJECT_MS = 2000;
/** How often the clocks are compared, to notice sleep. */
const LOOK_MS = 500;
/** Each tick looks at all leases, so ticks keep this distance. */
const LEAST_TICK_MS = 10;
/** Heartbeats are sent at so many moments of an interval: those of many leases go together, and no moment has too many. */
const MOMENTS = 64;

/** Keeps all leases of a client, with one timer. */
export class Keeper {
  readonly settings: Settings;
  readonly sender: Sender;
  readonly gatherer: Gatherer;
  readonly file: LeaseFile;
  /** The IDs of lapsed leases, while the server may still have them. */
  readonly lapsed = new Set<string>();
  /** `returnAll` is under way. */
  returning = false;
  readonly #holdings = new Set<Holding>();
  readonly #byId = new Map<string, Holding>();
  /** Clients that were made at different times have different moments. */
  readonly #bornAt = clock.now();
  #timer: NodeJS.Timeout | undefined;
  #tickAt = Infinity;
  #tickedAt = -Infinity;
  /** When the clock was last read to notice sleep. */
  #lookedAt = 0;

  constructor(settings: Settings, separate: boolean) {
    this.settings = settings;
    this.sender = new Sender(settings);
    this.gatherer = new Gatherer(this.sender, settings, separate);
    this.file = new LeaseFile(settings);
  }

  find(id: string): Holding | undefined {
    return this.#byId.get(id);
  }

  /** With a root key, returns the call with a new nonce. */
  challenge<T>(call: Operation<T>): Operation<T> {
    return this.settings.root?.challenge(call) ?? call;
  }

  /** Has `ask` send a checkout as the new start of a lost lease, if there is one. The program's `ownKey` names one if it is from the error of such a checkout. */
  async continueLost<T>(call: Operation<Grant>, ownKey: string | undefined, limit: Limit, ask: (call: Operation<Grant>) => Promise<T>): Promise<T> {
    const claim = await this.file.lost.claim(kindOf(call), ownKey ? replacedBy(ownKey) : undefined);
    if (!claim) return ask(call);
    let answer;
    try {
      if (ownKey) return (answer = await ask(call));
      // If the server still has that lease, it is in the way.
      const giveBack = (own: Limit) => this.gatherer.send(returnCall(claim.id, true), own);
      if (!this.file.swept.has(claim.id) && !limit.ended) await limit.wait(new Limit(Math.min(RECOVERY_MS, limit.leftMs / 2)).run(giveBack).catch(() => {}));
      answer = await ask({ ...call, idempotencyKey: replacingKey(claim.id, 0) }).catch((error: unknown) => {
        // A server or agent of 1.1.0 refuses such a key.
        if (error instanceof LeaseReleasedError || error instanceof InvalidFieldError) return ask(call);
        throw error;
      });
      return answer;
    } finally {
      await claim.release(answer !== undefined);
    }
  }

  /** With a root key, throws unless a grant answers the checkout. One that does not may still hold seats, so it is returned. */
  async verify(call: Operation<Grant>, grant: Grant, tenant?: string): Promise<Accepted> {
    const { root, fingerprint } = this.settings;
    if (!root) return { grant };
    if (grant.ended) throw grant.ended; // it has no token
    try {
      return root.checkGrant(call, grant, fingerprint, tenant);
    } catch (error) {
      await new Limit(REJECT_MS).run((limit) => this.gatherer.send(returnCall(grant.id, true), limit)).catch(() => {});
      throw error;
    }
  }

  /** Takes on a holding, or its new lease in place of the one `before`. */
  keep(holding: Holding, before: string | undefined): void {
    if (this.#tickAt === Infinity) this.#lookedAt = clock.now();
    this.#holdings.add(holding);
    this.#byId.set(holding.grant.id, holding);
    this.file.add(holding.grant.id, holding.kind);
    if (before !== undefined && before !== holding.grant.id) this.file.remove(before);
    if (holding.state === 'held') enlist(this);
    this.schedule(holding.nextAt);
  }

  forget(holding: Holding): void {
    for (const id of holding.ids) {
      if (this.#byId.get(id) !== holding) continue;
      this.#byId.delete(id);
      this.file.remove(id);
    }
    this.#holdings.delete(holding);
    if (this.#holdings.size > 0) return;
    clearTimeout(this.#timer);
    this.#tickAt = Infinity;
    leave(this);
  }

  /** Never throws: what cannot be returned stays in the lease file. If the program is exiting, it blocks. */
  async returnAll(): Promise<void> {
    const holdings = [...this.#holdings];
    if (program.crashing) for (const holding of holdings) holding.crashed = true;
    if (program.exiting) {
      const untried = leave(this);
      if (untried) this.#returnNow(holdings);
      return;
    }
    this.returning = true;
    await new Limit(FAREWELL_MS).run((limit) => Promise.allSettled(holdings.map((holding) => holding.giveBack(limit))));
    this.returning = false;
    // What has failed gets no other try at the program's end.
    if (![...this.#holdings].some(({ state }) => state === 'held')) leave(this);
  }

  #returnNow(holdings: Holding[]): void {
    if (this.sender.refusedLogin) return;
    const endsAt = performance.now() + FAREWELL_MS;
    const send = (calls: Call<unknown>[]) => performance.now() < endsAt && sendNow(this.settings, this.sender.transport.lastWay, calls, endsAt - performance.now());
    const calls = holdings.map(({ grant, crashed }) => returnCall(grant.id, crashed));
    const batches = Array.from({ length: Math.ceil(calls.length / MAX_BATCH) }, (_, i) => batchCall(calls.slice(i * MAX_BATCH, (i + 1) * MAX_BATCH)));
    // Some keys may return leases, but use no batches.
    const done = (calls.length > 1 && !this.gatherer.off && send(batches)) || send(calls);
    if (done) for (const holding of holdings) this.forget(holding);
  }

  /** Returns when to send the next heartbeat: a little early, so that leases that began together drift apart. */
  nextBeat(lastAt: number, intervalMs: number): number {
    const at = lastAt + intervalMs * (1 - Math.random() / 5);
    return at - ((at - this.#bornAt) % (intervalMs / MOMENTS));
  }

  /** Makes sure that there is a tick by a time. */
  schedule(at: number): void {
    if (at === Infinity) return;
    const now = clock.now();
    const tickAt = Math.max(Math.min(at, now + LOOK_MS), this.#tickedAt + LEAST_TICK_MS, now);
    if (tickAt >= this.#tickAt) return;
    clearTimeout(this.#timer);
    this.#tickAt = tickAt;
    this.#timer = setTimeout(() => this.#tick(), Math.ceil(tickAt - now)).unref();
  }

  #tick(): void {
    const now = clock.now();
    const since = this.#lookedAt;
    const slept = now - since > SLEEP_GAP_MS;
    // A blocked event loop looks like sleep. If each short one cut the connections, a busy program would finish no heartbeat.
    const stale = slept && now - since > this.settings.attemptTimeoutMs;
    this.#lookedAt = now;
    this.#tickedAt = now;
    this.#tickAt = Infinity;
    if (stale) this.sender.transport.closeIdle();
    let nextAt = Infinity;
    for (const holding of this.#holdings) {
      if (slept) holding.wake(since, now, stale);
      holding.tick(now);
      nextAt = Math.min(nextAt, holding.nextAt);
    }
    this.schedule(nextAt);
  }
}
