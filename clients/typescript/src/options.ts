/** The version of this library. */
export const VERSION = '1.2.0';

/** How a lease's seats were granted: `overage` if at least one of them is. */
export type LeaseType = 'commit' | 'overage';

/** The vendor's own data in a license, such as an edition. */
export type Attributes = Readonly<Record<string, string>>;

export interface ClientOptions {
  /** The tenant's URL, such as `https://mercedes.cloudlicenses.com`. Default: `LICENSE_SERVER_URL`. */
  serverUrl?: string | undefined;
  /** A key of the tenant, `clsk_…`. Default: `LICENSE_API_KEY`. */
  apiKey?: string | undefined;
  /**
   * The file that came with the key, for what `serverUrl`, `apiKey` and their variables leave open. Default:
   * `LICENSE_CONFIG_FILE`, else `cloudlicenses/license.json` in the user's configuration folder, in `/etc` or in `%ProgramData%`.
   */
  configFile?: string | undefined;
  /** The product of checkouts that name none. */
  productId?: string | undefined;
  /** The vendor of checkouts that name none. With `rootKey`, the only one. */
  vendorId?: string | undefined;
  /** The application's version, for checkouts and borrowings that name none. A job's further products do not get it. */
  version?: string | undefined;
  /**
   * The cluster's root key, from the vendors' portal. With it and `vendorId`, every grant and heartbeat is verified.
   * Write both into the program: a user can change a file or a variable.
   */
  rootKey?: string | undefined;
  /**
   * How much longer than its TTL a lease lasts while the server is away. If this is above 0, a lease
   * that has expired meanwhile may be replaced with new overage. Default: 0.
   */
  graceMs?: number | undefined;
  /** URLs of single nodes, tried in turn when `serverUrl` does not answer. */
  endpoints?: readonly string[] | undefined;
  /** A PEM file with the CAs to trust instead of Node's, the system's and those of `SSL_CERT_FILE`. */
  caFile?: string | undefined;
  /** A PEM file with a client certificate, read for each connection. Default: `LICENSE_CLIENT_CERT`. */
  clientCert?: string | undefined;
  /** A PEM file with that certificate's key. Default: `LICENSE_CLIENT_KEY`. */
  clientKey?: string | undefined;
  /** Sent as `X-Hostname`. Default: the machine's name. */
  hostname?: string | undefined;
  /** The file that the fingerprint is made of. Default: the main script, or else Node's executable. */
  application?: string | undefined;
  /** Sent as `X-App-Fingerprint` instead of the computed one. */
  fingerprint?: string | undefined;
  /** The version of a vendor's library that wraps this one. Default: this one's. */
  libVersion?: string | undefined;
  /** Put before this library's own `User-Agent`. */
  userAgent?: string | undefined;
  /**
   * The folder for borrowed seats, and for the file by which the next start returns seats after a crash; `false` for none.
   * Default: `cloudlicenses/borrowed` in the user's state folder, and `cloudlicenses/leases` in the cache folder.
   */
  leaseDir?: string | false | undefined;
  /** Sends each call in a request of its own. Otherwise concurrent calls go together. */
  separate?: boolean | undefined;
  /** Bounds a call with all its retries. Default: 30,000. */
  timeoutMs?: number | undefined;
  /** Bounds one attempt. Default: 7,000, which is above the server's own limit. */
  attemptTimeoutMs?: number | undefined;
  /** With `false`, heartbeats go on while the program shuts down, and it must close the client itself. Default: `true`. */
  returnAtExit?: boolean | undefined;
}

export interface CallOptions {
  /** Ends the call with an `UnfinishedError`. It has no effect on a lease that the call has delivered. */
  signal?: AbortSignal | undefined;
  /** Replaces the client's `timeoutMs` for this call. */
  timeoutMs?: number | undefined;
}

export interface CheckoutOptions extends CallOptions {
  /** Who uses the product: 1 to 256 characters. */
  user: string;
  /** Default: the client's `productId`. */
  productId?: string | undefined;
  /** Default: the client's `vendorId`. */
  vendorId?: string | undefined;
  /** The number of seats, granted all or none. Default: 1. */
  count?: number | undefined;
  /** The application's version, checked against the license's range. Default: the client's `version`. */
  version?: string | undefined;
  /** How long the lease lives without a heartbeat: 60 to 86,400. Default: 300. */
  ttlSeconds?: number | undefined;
  /** Whether to take seats that cost extra. Default: unless the checkout waits. */
  allowOverage?: boolean | undefined;
  /** Asks for a signed token that proves the lease. */
  token?: boolean | undefined;
  /** Stored with the lease: up to 4 KiB as JSON. */
  metadata?: Readonly<Record<string, unknown>> | undefined;
  /** That of an `UnfinishedError`, to learn how its checkout ended. Default: a new one. */
  idempotencyKey?: string | undefined;
  /** Asks the server even if this machine has borrowed a seat. */
  noBorrowed?: boolean | undefined;
  /** Products or licenses that may serve the checkout instead, in this order. */
  fallbacks?: readonly string[] | undefined;
  /** Makes it a job, which gets all its products or none, and never a borrowed seat. The lease's heartbeats, return and loss are the whole job's. */
  with?: readonly FurtherProduct[] | undefined;
  /** What the seats are used for. The tenant's rules may name it. */
  project?: string | undefined;
  /** How long to wait in the queue if no seat is free. It takes the place of `timeoutMs`. Default: 0. */
  waitMs?: number | undefined;
  /** Is told the place every few seconds while the checkout waits. What it throws ends the wait. */
  onWait?: ((ticket: Ticket) => void) | undefined;
}

/** What a job needs besides its first product. */
export interface FurtherProduct {
  productId: string;
  /** Default: 1. */
  count?: number | undefined;
  /** Is checked against the license's range. */
  version?: string | undefined;
}

/** The lease of a job's further product. It is kept, returned and lost with the first. */
export interface FurtherLease {
  readonly id: string;
  readonly licenseId: string;
  readonly productId: string;
  readonly count: number;
  readonly overageCount: number;
  readonly attributes: Attributes;
}

/** Where a checkout stands in the queue. */
export interface Ticket {
  id: string;
  /** 1 is the next to be served. */
  place: number;
  /** Is missing while the server cannot tell. */
  estimatedWaitMs: number | undefined;
}

/** Which tokens are trusted. */
export interface TrustOptions {
  /** The tenant's URL, which a token must name exactly. Default: the scheme and host of the client's, with any port. */
  issuer?: string | undefined;
  /** Pins the trusted keys: the `x` for each `kid` of `/.well-known/jwks.json`. None are fetched then. */
  keys?: Readonly<Record<string, string>> | undefined;
}

export interface VerifierOptions extends TrustOptions {
  /** Accepts only what this root key certifies for `vendorId`, and ignores `keys`. A client's root key applies as well. */
  rootKey?: string | undefined;
  vendorId?: string | undefined;
  /** The tolerated difference between this machine's clock and the server's. Default: 30,000. */
  leewayMs?: number | undefined;
}

type Borrowable = 'user' | 'productId' | 'vendorId' | 'count' | 'version' | 'project' | 'metadata';

export interface BorrowOptions extends CallOptions, TrustOptions, Pick<CheckoutOptions, Borrowable> {
  /** Counted from now: a minute up to what the license allows, 30 days at most. */
  durationMs: number;
}
