import { BorrowFile, type Entry } from './borrowfile.js';
import { LeaseNotFoundError } from './codes.js';
import { describe, NotBorrowedError, systemCode, TokenError, TokenExpiredError, TokenNotYetError, UnfinishedError, type RefusalError } from './errors.js';
import { isGone } from './holding.js';
import { FAREWELL_MS, type Keeper } from './keeper.js';
import type { PublishedKeys } from './keys.js';
import { quietly } from './leasefile.js';
import type { TrustOptions } from './options.js';
import { isDefinite } from './sender.js';
import { clock, Limit } from './time.js';
import { Verifier, type Claims } from './verifier.js';
import { borrowCall, extendCall, returnCall, type Loan, type Operation } from './wire.js';

/** Clocks are corrected, and some are set to the wrong side of summer time. */
const SETBACK_MS = 3600_000;

/** A borrowed seat whose token has been verified. */
export interface Proof {
  token: string;
  claims: Claims;
  /** By `clock`. */
  endsAt: number;
}

/**
 * Borrows seats, extends and returns them. Nobody can release a borrowed seat, so the file knows of it from before it
 * is asked for until the server has taken it back. Whatever a crash or an outage cuts short, the next call finishes.
 */
export class Borrower {
  readonly #keeper: Keeper;
  readonly #keys: PublishedKeys;

  constructor(keeper: Keeper, keys: PublishedKeys) {
    this.#keeper = keeper;
    this.#keys = keys;
  }

  borrow(productId: string, call: Operation<Loan>, seconds: number, trust: TrustOptions, limit: Limit): Promise<Proof> {
    const verifier = this.#verifier(trust);
    const file = new BorrowFile(this.#keeper.settings, productId);
    return file.locked(limit, async () => {
      const entry = file.read();
      try {
        if (entry?.token && entry.fingerprint === this.#keeper.settings.fingerprint) {
          return await this.#extend(file, entry.leaseId, seconds, verifier, limit);
        }
        if (entry) await this.#return(file, entry, limit);
      } catch (error) {
        if (!isGone(error) || (await this.prove(productId, trust).catch(() => {}))) throw error;
      }
      return this.#borrowAnew(file, call, verifier, limit);
    });
  }

  extend({ productId, leaseId }: Claims, seconds: number, trust: TrustOptions, limit: Limit): Promise<Proof> {
    const file = new BorrowFile(this.#keeper.settings, productId);
    return file.locked(limit, async () => {
      const entry = file.read();
      if (entry?.leaseId !== leaseId || !entry.token) throw missing(productId, `${leaseId} has been given up`);
      return this.#extend(file, leaseId, seconds, this.#verifier(trust), limit);
    });
  }

  /** With a `leaseId`, a seat that was borrowed after that one stays. */
  giveBack(productId: string, leaseId: string | undefined, limit: Limit): Promise<void> {
    const file = new BorrowFile(this.#keeper.settings, productId);
    return file.locked(limit, async () => {
      const entry = file.read();
      if (!entry && !leaseId) throw missing(productId);
      if (entry && (!leaseId || leaseId === entry.leaseId)) await this.#return(file, entry, limit);
    });
  }

  /** Needs no network. */
  async prove(productId: string, trust: TrustOptions): Promise<Proof> {
    const pinned = trust.keys && this.#verifier(trust);
    if (!this.#keeper.settings.leaseDir) throw missing(productId);
    try {
      const saved = new BorrowFile(this.#keeper.settings, productId).readAndNote();
      if (!saved) throw new Error('its file is damaged');
      const { entry, notedAt } = saved;
      if (!entry.token) throw new Error('its borrowing or its return is not finished');
      const verifier = pinned ?? this.#verifier({ issuer: trust.issuer, keys: { [entry.keyId]: entry.publicKey } });
      return this.#check(productId, entry, (await verifier.inspect(entry.token)).claims, notedAt);
    } catch (cause) {
      throw systemCode(cause) === 'ENOENT' ? missing(productId) : missing(productId, describe(cause), { cause });
    }
  }

  /** Whether the file still has a token of this lease: any call or process may have returned it. */
  keeps({ productId, leaseId }: Claims): boolean {
    let entry: Entry | undefined;
    quietly(() => (entry = new BorrowFile(this.#keeper.settings, productId).read()));
    return entry?.leaseId === leaseId && entry.token !== '';
  }

  #verifier({ issuer, keys }: TrustOptions): Verifier {
    return Verifier.forServer({ issuer, keys }, this.#keeper.settings.home, this.#keys);
  }

  /** Throws a TokenError unless the claims prove this seat, here and now. */
  #check(productId: string, { leaseId, token }: Loan, claims: Claims, notedAt: number): Proof {
    if (!claims.borrowed || claims.leaseId !== leaseId) throw new TokenError('the lease token is not that of the borrowed seat');
    if (claims.productId !== productId) throw new TokenError(`the lease token is for another product: ${JSON.stringify(claims.productId)}`);
    if (!claims.fingerprint || claims.fingerprint !== this.#keeper.settings.fingerprint) {
      throw new TokenError("the lease token has another installation's fingerprint");
    }
    const now = Date.now();
    const latest = Math.max(now, notedAt, claims.issuedAt.getTime());
    if (latest - now > SETBACK_MS) throw new TokenNotYetError(`this machine's clock is ${Math.round((latest - now) / 1000)} s behind`);
    // Without leeway: from then on the server gives the seat to others.
    const leftMs = claims.expiresAt.getTime() - latest;
    if (leftMs <= 0) throw new TokenExpiredError(`the lease token expired at ${claims.expiresAt.toISOString()}`);
    return { token, claims, endsAt: clock.now() + leftMs };
  }

  async #borrowAnew(file: BorrowFile, call: Operation<Loan>, verifier: Verifier, limit: Limit): Promise<Proof> {
    file.write({ request: call.body, idempotencyKey: call.idempotencyKey });
    const { value: loan } = await this.#keeper.gatherer.send(call, limit).catch((error: unknown) => {
      if (!(error instanceof UnfinishedError && error.unknown)) file.remove();
      throw error;
    });
    try {
      return await this.#save(file, loan, verifier, limit);
    } catch (error) {
      // A seat that cannot be proved is of no use here.
      quietly(() => file.write({ leaseId: loan.leaseId }));
      await new Limit(FAREWELL_MS).run((farewell) => this.#sendReturn(file, loan.leaseId, farewell)).catch(() => {});
      throw error;
    }
  }

  async #extend(file: BorrowFile, leaseId: string, seconds: number, verifier: Verifier, limit: Limit): Promise<Proof> {
    const { value: loan } = await this.#keeper.gatherer.send(extendCall(leaseId, seconds), limit).catch((error: unknown) => {
      if (hasEnded(error)) file.remove();
      throw error;
    });
    return this.#save(file, loan, verifier, limit);
  }

  async #save(file: BorrowFile, loan: Loan, verifier: Verifier, limit: Limit): Promise<Proof> {
    const { claims, keyId, key } = await verifier.inspect(loan.token, { timeoutMs: Math.max(limit.leftMs, FAREWELL_MS) });
    const proof = this.#check(file.productId, loan, claims, 0);
    file.write({ ...loan, fingerprint: claims.fingerprint, keyId, publicKey: key.export({ format: 'jwk' }).x });
    return proof;
  }

  async #return(file: BorrowFile, entry: Entry, limit: Limit): Promise<void> {
    const leaseId = entry.leaseId || (await this.#leaseOf(entry, limit));
    if (!leaseId) return file.remove();
    // First, since the server may take the seat back without this process hearing of it.
    file.write({ leaseId });
    await this.#sendReturn(file, leaseId, limit);
  }

  async #sendReturn(file: BorrowFile, leaseId: string, limit: Limit): Promise<void> {
    await this.#keeper.gatherer.send(returnCall(leaseId), limit).catch((error: unknown) => {
      if (!hasEnded(error)) throw error;
    });
    file.remove();
  }

  /** Repeats a checkout that was never answered, to learn which seat it has got. */
  async #leaseOf({ request, idempotencyKey }: Entry, limit: Limit): Promise<string | undefined> {
    if (!request) return undefined;
    try {
      return (await this.#keeper.gatherer.send(borrowCall(request, idempotencyKey), limit)).value.leaseId;
    } catch (error) {
      if (!isDefinite(error) || barsCaller(error)) throw error;
      return undefined;
    }
  }
}

/** A lease that the server does not know may be that of another API key. */
function hasEnded(error: unknown): boolean {
  return isGone(error) && !(error instanceof LeaseNotFoundError);
}

/** A refusal of the key or the machine says nothing of the seat. */
function barsCaller({ status, code }: RefusalError): boolean {
  return status === 401 || (status === 403 && code !== 'seat_not_allowed');
}

function missing(productId: string, why?: string, options?: ErrorOptions): NotBorrowedError {
  return new NotBorrowedError(`no seat of ${productId} is borrowed${why ? `: ${why}` : ''}`, options);
}
