import { BorrowedSeat } from './borrowed.js';
import { Borrower, forVersion, type Proof } from './borrower.js';
import { BorrowFile } from './borrowfile.js';
import { ConfigError, LicenseError, remarked } from './errors.js';
import { Holding } from './holding.js';
import { FAREWELL_MS, Keeper } from './keeper.js';
import { PublishedKeys } from './keys.js';
import { Lease } from './lease.js';
import { checkNames } from './names.js';
import type { BorrowOptions, CallOptions, CheckoutOptions, ClientOptions, TrustOptions, VerifierOptions } from './options.js';
import { endOfWait, Wait } from './queue.js';
import { SeatUsers } from './seatusers.js';
import { checkTimeout, LONGEST_TIMER_MS, readSettings } from './settings.js';
import { Limit } from './time.js';
import { Verifier } from './verifier.js';
import { borrowBody, borrowCall, borrowSeconds, checkoutCall, objects, productOf, returnCall, type Answer, type Grant, type Operation } from './wire.js';

/** Sends a checkout, and keeps its lease. */
type Ask = (call: Operation<Grant>, limit: Limit, skipped: string) => Promise<Lease>;

/** Talks to one tenant's license server with one API key. Make one for the whole process. */
export class LicenseClient implements AsyncDisposable {
  /** The tenant's URL, without a trailing slash. */
  readonly serverUrl: string;
  /** The file that the fingerprint is made of. */
  readonly application: string;
  readonly #productId: string | undefined;
  readonly #version: string | undefined;
  readonly #keeper: Keeper;
  readonly #keys: PublishedKeys;
  readonly #borrower: Borrower;
  readonly #seatUsers: SeatUsers;
  readonly #waits = new Set<Limit>();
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
    this.#version = options.version;
    this.#keeper = new Keeper(settings, options.separate ?? false);
    this.#keys = new PublishedKeys(this.#keeper.sender, settings.timeoutMs);
    this.#borrower = new Borrower(this.#keeper, this.#keys);
    this.#seatUsers = new SeatUsers(this.#borrower);
  }

  /**
   * Checks seats out and starts their heartbeats. All attempts share an idempotency key: one lease, one charge.
   * If this machine has borrowed seats of the product for the same user, those serve first: see `Lease.borrowed`.
   *
   * @throws RefusalError such as `LicenseUnavailableError`, also at the end of a wait, or `OverageMaxExceededError`
   * @throws UnfinishedError if there is no definite answer in time, or the signal is aborted
   * @throws TokenError if the client has a root key, and the grant does not count under it
   */
  async checkout(given: CheckoutOptions): Promise<Lease> {
    checkNames('checkout', given);
    for (const product of objects(given.with)) checkNames('product', product);
    const options = this.#withDefaults(given);
    const asked = this.#keeper.challenge(checkoutCall(options, this.#productId));
    if ((options.waitMs ?? 0) !== 0) return this.#waitFor(asked, options);
    return this.#borrowedOr(asked, options, async (call, limit, skipped) => {
      const answer = await this.#keeper.gatherer.send(call, limit);
      const accepted = await this.#keeper.verify(call, answer.value);
      const holding = this.#known(answer) ?? new Holding(this.#keeper, call, answer, accepted);
      if (!this.#closing) return new Lease(holding, answer.replayed, this.#keeper.settings.timeoutMs, skipped);
      await holding.abandon(limit);
      throw closed();
    });
  }

  /**
   * Borrows committed seats, and saves their proof. If the product is borrowed already, that seat is extended, with its
   * user and count.
   *
   * @throws RefusalError such as `BorrowNotAllowedError`
   * @throws UnfinishedError if there is no definite answer: borrow again, or call `returnBorrowed`
   */
  async borrow(options: BorrowOptions): Promise<BorrowedSeat> {
    checkNames('borrow', options);
    const productId = productOf(options.productId, this.#productId);
    const seconds = borrowSeconds(options.durationMs);
    const call = this.#keeper.challenge(borrowCall(borrowBody(this.#withDefaults(options), productId, seconds)));
    return this.#call(options, async (limit) => {
      await this.#recover(limit);
      return this.#seat(forVersion(await this.#borrower.borrow(productId, call, seconds, options, limit), options.version || this.#version), options);
    });
  }

  /**
   * Proves a borrowed seat without a network. The root key wins over pinned keys, and those over the saved ones.
   *
   * @throws NotBorrowedError if there is none, it has expired, it is another machine's, its file was changed, or the
   * clock was set back by more than an hour
   */
  async borrowed(productId?: string, trust: TrustOptions = {}): Promise<BorrowedSeat> {
    checkNames('trust', trust);
    return this.#seat(forVersion(await this.#borrower.prove(productOf(productId, this.#productId), trust), this.#version), trust);
  }

  /**
   * Returns a borrowed seat early, also one that `borrowed` does not accept.
   *
   * @throws NotBorrowedError if there is none
   * @throws UnfinishedError if the server is away. The proof is gone; call this again.
   */
  async returnBorrowed(productId?: string, options: CallOptions = {}): Promise<void> {
    checkNames('call', options);
    await this.#call(options, (limit) => this.#borrower.giveBack(productOf(productId, this.#productId), undefined, limit));
  }

  /**
   * Returns a lease by its ID. If it is one of this client's, its heartbeats stop. If a borrowed seat has served this
   * client's checkouts, its ID ends one of their leases, and the seat stays borrowed.
   *
   * @throws RefusalError such as `LeaseNotFoundError`
   * @throws UnfinishedError
   */
  async returnLicense(leaseId: string, options: CallOptions = {}): Promise<void> {
    checkNames('call', options);
    await this.#call<unknown>(options, async (limit) => {
      if (this.#seatUsers.returnOne(leaseId)) return undefined;
      const holding = this.#keeper.find(leaseId);
      if (holding) return holding.giveBack(limit);
      // The token of a borrowed seat must not stay behind.
      const productId = BorrowFile.productOf(this.#keeper.settings, leaseId);
      return productId ? this.#borrower.giveBack(productId, leaseId, limit) : this.#keeper.gatherer.send(returnCall(leaseId, this.#keeper.lapsed.has(leaseId) || undefined), limit);
    });
  }

  /** Returns a verifier of this tenant's tokens, bound by the client's root key. Without one or pinned keys, it shares the client's cache of published keys. */
  verifier(options: VerifierOptions = {}): Verifier {
    return Verifier.forServer(options, this.#keeper.settings, this.#keys);
  }

  /**
   * Ends all waits, and returns all seats but the borrowed ones. It takes 3 s at most and never throws: what is left is
   * returned by the next start, or expires. In a listener of the process's `exit` it blocks, so it needs no `await`.
   */
  close(): Promise<void> {
    return (this.#closing ??= new Limit(FAREWELL_MS).run(async (limit) => {
      for (const wait of this.#waits) wait.cancel(closed());
      this.#seatUsers.returnAll();
      // A checkout that is on its way returns its own seat.
      await Promise.all([this.#keeper.returnAll(), limit.wait(Promise.allSettled(this.#calls.values()))]);
      for (const call of this.#calls.keys()) call.cancel(closed());
      this.#keeper.sender.transport.closeIdle();
    }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #waitFor(asked: Operation<Grant>, options: CheckoutOptions): Promise<Lease> {
    const { sender, settings } = this.#keeper;
    const endsAt = endOfWait(options.waitMs ?? 0);
    // A replacement takes no overage that the waiting one would have declined.
    const request = checkoutCall({ ...options, allowOverage: options.allowOverage ?? false }, this.#productId);
    return this.#borrowedOr(asked, { ...options, timeoutMs: LONGEST_TIMER_MS }, async (call, limit, skipped) => {
      const wait = new Wait(sender, call, options.waitMs ?? 0, endsAt, settings.attemptTimeoutMs);
      this.#waits.add(limit);
      if (this.#closing) limit.cancel(closed());
      const answer = await wait.run(limit, options.onWait).finally(() => this.#waits.delete(limit));
      const accepted = await this.#keeper.verify(call, answer.value);
      const known = this.#known(answer);
      const holding = known ?? new Holding(this.#keeper, request, answer, accepted);
      if (!limit.ended) return new Lease(holding, answer.replayed, settings.timeoutMs, skipped);
      if (!known) await new Limit(FAREWELL_MS).run((farewell) => holding.abandon(farewell));
      throw wait.progress.endedBy(limit);
    });
  }

  #withDefaults<T extends Pick<CheckoutOptions, 'vendorId' | 'version'>>(options: T): T {
    const given = options.vendorId;
    const { vendorId, root } = this.#keeper.settings;
    if (root && given && given !== vendorId) {
      throw new ConfigError(`the checkout is for the vendor ${JSON.stringify(given)}, and rootKey for ${JSON.stringify(vendorId)}`);
    }
    return { ...options, vendorId: (given || vendorId) ?? given, version: options.version || this.#version };
  }

  /** Serves a checkout from the borrowed seat, or else has it `ask` the server. */
  #borrowedOr(call: Operation<Grant>, options: CheckoutOptions, ask: Ask): Promise<Lease> {
    const productId = productOf(options.productId, this.#productId);
    return this.#call(options, async (limit) => {
      const taken = limit.ended || options.noBorrowed ? undefined : await this.#seatUsers.take(productId, options);
      if (this.#closing) {
        if (typeof taken === 'object') await taken.giveBack(limit);
        throw closed();
      }
      if (!taken) return this.#fromServer(call, options, limit, '', ask);
      if (typeof taken === 'object') return new Lease(taken, false, this.#keeper.settings.timeoutMs);
      const skipped = `the borrowed seat of ${productId} is not used: ${taken}`;
      return this.#fromServer(call, options, limit, skipped, ask).catch((error: unknown) => {
        throw error instanceof LicenseError ? remarked(error, skipped) : error;
      });
    });
  }

  async #fromServer(asked: Operation<Grant>, options: CheckoutOptions, limit: Limit, skipped: string, ask: Ask): Promise<Lease> {
    await this.#recover(limit);
    const send = (call: Operation<Grant>) => (this.#closing ? Promise.reject(closed()) : ask(call, limit, skipped));
    return this.#keeper.continueLost(asked, options.idempotencyKey?.trim(), limit, send);
  }

  /** Returns the seats that crashed processes have left, once. */
  async #recover(limit: Limit): Promise<void> {
    await limit.wait((this.#recovery ??= this.#keeper.file.recover(this.#keeper.sender)));
    if (this.#closing) throw closed();
  }

  /** A replayed grant may be one that is kept already. Kept twice, it would be checked out again twice. */
  #known({ value: grant }: Answer<Grant>): Holding | undefined {
    const known = this.#keeper.find(grant.id);
    return known?.state === 'held' && !grant.ended ? known : undefined;
  }

  #seat(proof: Proof, trust: TrustOptions): BorrowedSeat {
    return new BorrowedSeat(proof, trust, this.#borrower, (options, work) => this.#call(options, work));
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
