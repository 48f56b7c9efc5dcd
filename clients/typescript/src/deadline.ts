import type { Settings } from './settings.js';

/** Two readings of the clock that are further apart have a sleep between them. */
export const SLEEP_GAP_MS = 3000;
/** So much of that gap counts as time awake. */
const AWAKE_MS = 1000;
/** No lease lapses so soon after a sleep. */
const WAKING_MS = 120_000;

/** When a lease lapses, as docs/reference/lease-life.md says. Its times are by `clock`. */
export class Deadline {
  /** The server has refused a heartbeat since the last confirmation, which ends the grace period. */
  refused = false;
  readonly #graceMs: number;
  #confirmedAt = 0;
  #ttlMs = 0;
  /** Those since the last confirmation. */
  #sleeps: { ms: number; wokeAt: number }[] = [];

  constructor({ graceMs }: Settings) {
    this.#graceMs = graceMs;
  }

  get lapsesAt(): number {
    const deadline = this.#confirmedAt + this.#ttlMs + (this.refused ? 0 : this.#graceMs);
    const last = this.#sleeps.at(-1);
    if (!last || last.wokeAt + WAKING_MS <= deadline) return deadline;
    return Math.min(deadline + this.#sleeps.reduce((sum, { ms }) => sum + ms, 0), last.wokeAt + WAKING_MS);
  }

  confirm(sentAt: number, ttlMs: number): void {
    this.refused = false;
    this.#confirmedAt = sentAt;
    this.#ttlMs = ttlMs;
    this.#sleeps = this.#sleeps.filter(({ wokeAt }) => wokeAt > sentAt);
  }

  /** Notes that the clock was not read between two times. What is before the confirmation, or noted already, does not count. */
  gap(from: number, to: number): void {
    const ms = to - Math.max(from, this.#sleeps.at(-1)?.wokeAt ?? this.#confirmedAt);
    if (ms > SLEEP_GAP_MS) this.#sleeps.push({ ms: ms - AWAKE_MS, wokeAt: to });
  }
}
