import http from 'node:http';
import https from 'node:https';
import type net from 'node:net';
import { bare } from './address.js';
import { Dial } from './dial.js';
import { describe } from './errors.js';
import type { HttpProxy } from './proxy.js';
import { Resolver } from './resolver.js';
import type { Target } from './router.js';
import type { Settings } from './settings.js';
import type { Limit } from './time.js';
import { headerValue, type Call } from './wire.js';

/** The largest reply, for a batch of 1,000 checkouts with tokens, has about 1 MiB. */
const MAX_REPLY_BYTES = 16 << 20;
/** With more, an address that drops packets would use up a whole attempt. */
const CONNECT_MS = 3000;
/**
 * Outlasts the usual pause between heartbeats, 80 to 100 s. Below the 120 s of the oldest servers,
 * so that no connection is reused while one closes it.
 */
const IDLE_MS = 110_000;
/** When a large batch fails, its calls go on one by one, and must not use up the file descriptors. */
const MOST_REQUESTS = 256;

export interface Reply {
  status: number;
  headers: http.IncomingHttpHeaders;
  body: string;
}

/** One try of a call. The transport fills in what it learns on the way. */
export interface Attempt {
  readonly target: Target;
  readonly proxy: HttpProxy | undefined;
  readonly apiKey: string;
  readonly timeoutMs: number;
  /** The request may have left this machine. */
  sent?: boolean;
  /** Waiting will not help: the name is unknown, the certificate invalid, or the server has no TLS. */
  hopeless?: boolean;
}

/** A node, and the IP address at which it or its proxy has answered. */
export interface Way {
  url: URL;
  address: string | undefined;
}

/** Exchanges single requests with the nodes, all under the tenant's name. */
export class Transport {
  /** That of the latest reply: a new object for each. */
  lastWay: Way | undefined;
  readonly #settings: Settings;
  readonly #agent: http.Agent;
  readonly #resolver = new Resolver();
  readonly #dials = new WeakMap<net.Socket, Dial>();
  readonly #queue = new Set<() => void>();
  readonly #silentUntil = new WeakMap<URL, number>();
  #running = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
    const options = { keepAlive: true, keepAliveMsecs: 30_000, timeout: IDLE_MS, maxFreeSockets: 64 };
    const agent = settings.home.protocol === 'https:' ? new https.Agent(options) : new http.Agent(options);
    this.#agent = Object.assign(agent, { createConnection });
  }

  async exchange(call: Call<unknown>, attempt: Attempt, limit: Limit): Promise<Reply> {
    // Node does not end while it connects. Without this gap, the overlapping heartbeats of many leases
    // would keep a program that is done alive for as long as their packets are dropped.
    if (limit.background && performance.now() < (this.#silentUntil.get(attempt.target.url) ?? 0)) throw noConnection(attempt);
    // Requests that the server holds would take the turns of heartbeats.
    if (call.holdMs) return this.#exchange(call, attempt, limit);
    if (this.#running < MOST_REQUESTS) this.#running++;
    else await this.#turn(limit);
    try {
      if (limit.ended) throw limit.reason;
      return await this.#exchange(call, attempt, limit);
    } finally {
      const [next] = this.#queue;
      if (next) next();
      else this.#running--;
    }
  }

  /** Closes the idle connections, which a NAT or the machine's sleep ends all together. */
  closeIdle(): void {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }

  /** Waits to take the place of a request that ends. The agent's own queue would still connect for a caller who has left. */
  #turn(limit: Limit): Promise<void> {
    return new Promise((resolve, reject) => {
      const unwatch = limit.watch(() => {
        this.#queue.delete(take);
        reject(limit.reason);
      });
      const take = () => {
        this.#queue.delete(take);
        unwatch();
        resolve();
      };
      this.#queue.add(take);
    });
  }

  async #exchange(call: Call<unknown>, attempt: Attempt, limit: Limit): Promise<Reply> {
    const { url } = attempt.target;
    const dial = new Dial(this.#settings, this.#resolver, url, attempt.proxy);
    const options = { ...requestOf(this.#settings, call, attempt.proxy, attempt.apiKey), agent: this.#agent, host: bare(url), port: url.port, dial };
    const request = (url.protocol === 'https:' ? https : http).request(options);
    // The dial that has made the request's connection, and the last reply before it was sent.
    let maker = dial;
    let before: Way | undefined;
    const way = attempt.proxy ? ` through the proxy ${attempt.proxy.name}` : '';
    const undo: (() => void)[] = [];
    const after = (ms: number, act: () => void) => {
      const timer = setTimeout(act, ms).unref();
      undo.push(() => clearTimeout(timer));
    };
    try {
      const reply = await new Promise<Reply>((resolve, reject) => {
        undo.push(limit.watch(() => reject(limit.reason)));
        after(attempt.timeoutMs, () => reject(new Error(`no answer from ${url.host}${way} within ${attempt.timeoutMs} ms`)));
        after(CONNECT_MS, () => {
          if (!dial.connecting) return;
          this.#silentUntil.set(url, performance.now() + CONNECT_MS);
          reject(noConnection(attempt));
        });
        request.on('error', reject);
        request.on('socket', (socket) => {
          attempt.sent = true;
          before = this.lastWay;
          maker = this.#dials.get(socket) ?? dial;
          this.#dials.set(socket, maker);
          socket.unref();
        });
        request.on('response', (response) => read(response).then(resolve, reject));
        // With a string, Node would encode the headers a second time.
        request.end(call.body === undefined ? undefined : Buffer.from(call.body));
      });
      this.lastWay = { url, address: maker.address };
      return reply;
    } catch (error) {
      if (limit.ended !== 'canceled') maker.avoidAddress();
      if (attempt.sent && this.lastWay === before) this.closeIdle();
      attempt.hopeless = dial.isHopeless(error);
      request.destroy();
      throw dial.abandon(error);
    } finally {
      for (const step of undo) step();
    }
  }
}

/** Returns what a request says, whichever node gets it. */
export function requestOf({ home, headers: common }: Settings, call: Call<unknown>, proxy: HttpProxy | undefined, apiKey: string): http.RequestOptions {
  // Without TLS there is no tunnel: the proxy gets the request itself.
  const relay = home.protocol === 'http:' ? proxy : undefined;
  const headers: Record<string, string> = { ...common, ...relay?.headers, Authorization: `Bearer ${apiKey}` };
  if (call.body !== undefined) headers['Content-Type'] = 'application/json';
  if (call.idempotencyKey) headers['Idempotency-Key'] = headerValue('idempotencyKey', call.idempotencyKey);
  return { method: call.method ?? (call.body === undefined ? 'GET' : 'POST'), path: relay ? home.origin + call.path : call.path, headers };
}

/** The agent calls this with the options of a request for which it has no idle connection. */
function createConnection({ dial }: { dial: Dial }, done: (error: unknown, socket?: net.Socket) => void): void {
  dial.open().then((socket) => done(null, socket), done);
}

function noConnection({ proxy, target }: Attempt): Error {
  return new Error(`no connection to ${proxy?.name ?? target.url.host} within ${CONNECT_MS} ms`);
}

async function read(response: http.IncomingMessage): Promise<Reply> {
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > MAX_REPLY_BYTES) throw new Error(`longer than ${MAX_REPLY_BYTES} bytes`);
      chunks.push(chunk);
    }
  } catch (cause) {
    throw new Error(`reading the reply: ${describe(cause)}`, { cause });
  }
  return { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks).toString() };
}
