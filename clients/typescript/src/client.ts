import { ConfigError } from './errors.js';
import { Holding } from './holding.js';
import { FAREWELL_MS, Keeper } from './keeper.js';
import { PublishedKeys } from './keys.js';
import { Lease } from './lease.js';
import type { CallOptions, CheckoutOptions, ClientOptions } from './options.js';
import { checkTimeout, readSettings } from './settings.js';
import { clock, Limit } from './time.js';
import { Verifier, type VerifierOptions } from './verifier.js';
import { checkoutCall, returnCall } from './wire.js';

/** Talks to one tenant's license server with one API key. Make one for the whole process. */
export class LicenseClient implements AsyncDisposable {
  /** The tenant's URL, without a trailing slash. */
  readonly serverUrl: string;
  /** The file that the fingerprint is made of. */
  readonly application: string;
  readonly #productId: string | undefined;
  readonly #keeper: Keeper;
  readonly #keys: PublishedKeys;
  readonly #calls = new Map<Limit, Promise<unknown>>();
  #recovery: Promise<void> | undefined;
  #closing: Promise<void> | undefined;

  /**
   * Sends nothing: a wrong URL or key shows at the first call.
   *
   * @throws ConfigError
   */
  constructor(options: ClientOptions = {}) {
    const settings = readSettings(options);
    this.serverUrl = settings.home.origin;
    this.application = settings.application;
    this.#productId = options.productId;
    this.#keeper = new Keeper(settings, options.separate ?? false);
    this.#keys = new PublishedKeys(this.#keeper.sender, settings.timeoutMs);
  }

  /**
   * Checks seats out and starts their heartbeats. All attempts share an idempotency key: one lease, one charge.
   *
   * @throws RefusalError such as `LicenseUnavailableError` or `OverageMaxExceededError`
   * @throws UnfinishedError if there is no definite answer in time, or the signal is aborted
   */
  async checkout(options: CheckoutOptions): Promise<Lease> {
    const keeper = this.#keeper;
    const call = checkoutCall(options, this.#productId);
    return this.#call(options, async (limit) => {
      await limit.wait((this.#recovery ??= keeper.file.recover(keeper.sender)));
      if (this.#closing) throw closed();
      const askedAt = clock.now();
      const answer = await keeper.gatherer.send(call, limit);
      // A replayed grant may be one that is kept already. Kept twice, it would be checked out again twice.
      const known = keeper.find(answer.value.id);
      const same = known?.state === 'held' && !answer.value.ended;
      const holding = same ? known : new Holding(keeper, call, answer, askedAt);
      if (!this.#closing) return new Lease(holding, answer.replayed, keeper.settings.timeoutMs);
      await holding.giveBack(limit).catch(() => {});
      throw closed();
    });
  }

  /**
   * Returns a lease by its ID. If it is one of this client's, its heartbeats stop.
   *
   * @throws RefusalError such as `LeaseNotFoundError`
   * @throws UnfinishedError
   */
  async returnLicense(leaseId: string, options: CallOptions = {}): Promise<void> {
    await this.#call<unknown>(options, (limit) => {
      return this.#keeper.find(leaseId)?.giveBack(limit) ?? this.#keeper.gatherer.send(returnCall(leaseId), limit);
    });
  }

  /** Returns a verifier of this tenant's tokens. Unless it pins its keys, it shares the client's cache of published ones. */
  verifier(options: VerifierOptions = {}): Verifier {
    return Verifier.forServer(options, this.#keeper.settings.home, this.#keys);
  }

  /** Returns all seats. It takes 3 s at most and never throws: what is left is returned by the next start, or expires. */
  close(): Promise<void> {
    return (this.#closing ??= new Limit(FAREWELL_MS).run(async (limit) => {
      // A checkout that is on its way returns its own seat.
      await Promise.all([this.#keeper.returnAll(limit), limit.wait(Promise.allSettled(this.#calls.values()))]);
      for (const call of this.#calls.keys()) call.cancel(closed());
      this.#keeper.sender.transport.closeIdle();
    }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #call<T>({ signal, timeoutMs = this.#keeper.settings.timeoutMs }: CallOptions, work: (limit: Limit) => Promise<T>): Promise<T> {
    if (this.#closing) throw closed();
    const limit = new Limit(checkTimeout('timeoutMs', timeoutMs), { signal });
    const result = limit.run(work);
    this.#calls.set(limit, result);
    try {
      return await result;
    } finally {
      this.#calls.delete(limit);
    }
  }
}

function closed(): ConfigError {
  return new ConfigError('the client is closed');
}
