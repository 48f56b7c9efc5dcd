import { lookup } from 'node:dns';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import { describe, systemCode } from './errors.js';
import { isLoopbackName, type Target } from './router.js';
import { headerValue, type Settings } from './settings.js';
import type { Limit } from './time.js';
import type { Call } from './wire.js';

/** The largest reply, for a batch of 1,000 checkouts with tokens, has about 1 MiB. */
const MAX_REPLY_BYTES = 16 << 20;
/** With more, an address that drops packets would use up a whole attempt. */
const CONNECT_MS = 3000;
/** Below the server's 120 s, so that no connection is reused while the server closes it. */
const IDLE_MS = 90_000;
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
  readonly timeoutMs: number;
  /** The request may have left this machine. */
  sent?: boolean;
  /** Waiting will not help: the name is unknown, the certificate invalid, or the server has no TLS. */
  hopeless?: boolean;
}

/** Exchanges single requests with the nodes, all under the tenant's name. */
export class Transport {
  readonly #settings: Settings;
  readonly #agent: http.Agent;
  readonly #queue = new Set<() => void>();
  readonly #silentUntil = new WeakMap<URL, number>();
  #running = 0;

  constructor(settings: Settings) {
    this.#settings = settings;
    const options = { keepAlive: true, keepAliveMsecs: 30_000, timeout: IDLE_MS, maxFreeSockets: 64 };
    const name = bare(settings.home);
    const createConnection = (to: tls.ConnectionOptions) =>
      tls.connect({
        ...to,
        ...settings.credentials(),
        servername: net.isIP(name) ? undefined : name,
        rejectUnauthorized: true,
        checkServerIdentity: (_, certificate) => tls.checkServerIdentity(name, certificate),
      });
    this.#agent = settings.home.protocol === 'https:' ? Object.assign(new https.Agent(options), { createConnection }) : new http.Agent(options);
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

  /** Closes the idle connections, which rarely survive the machine's sleep. */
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
    const request = this.#request(call, url);
    const undo: (() => void)[] = [];
    const after = (ms: number, act: () => void) => {
      const timer = setTimeout(act, ms).unref();
      undo.push(() => clearTimeout(timer));
    };
    try {
      return await new Promise<Reply>((resolve, reject) => {
        undo.push(limit.watch(() => reject(limit.reason)));
        after(attempt.timeoutMs, () => reject(new Error(`no answer from ${url.host} within ${attempt.timeoutMs} ms`)));
        after(CONNECT_MS, () => {
          if (!request.socket?.connecting) return;
          this.#silentUntil.set(url, performance.now() + CONNECT_MS);
          reject(noConnection(attempt));
        });
        request.on('error', reject);
        request.on('socket', (socket) => follow(socket, request.reusedSocket, attempt));
        request.on('response', (response) => read(response).then(resolve, reject));
        // With a string, Node would encode the headers a second time.
        request.end(call.body === undefined ? undefined : Buffer.from(call.body));
      });
    } catch (error) {
      attempt.hopeless = isHopeless(error, request.socket);
      request.destroy();
      throw error;
    } finally {
      for (const step of undo) step();
    }
  }

  #request(call: Call<unknown>, url: URL): http.ClientRequest {
    const headers = { ...this.#settings.headers };
    if (call.body !== undefined) headers['Content-Type'] = 'application/json';
    if (call.idempotencyKey) headers['Idempotency-Key'] = headerValue('idempotencyKey', call.idempotencyKey);
    const options: http.RequestOptions & Pick<net.TcpNetConnectOpts, 'autoSelectFamilyAttemptTimeout'> = {
      agent: this.#agent,
      method: call.method ?? (call.body === undefined ? 'GET' : 'POST'),
      host: bare(url),
      port: url.port,
      path: call.path,
      headers,
      lookup: lookUp,
      // Node's 250 ms for each address are too few for a distant server.
      autoSelectFamilyAttemptTimeout: 1000,
    };
    return (url.protocol === 'https:' ? https : http).request(options);
  }
}

/** Returns a URL's host without the brackets of an IPv6 address. */
function bare(url: URL): string {
  return url.hostname.replace(/^\[|\]$/g, '');
}

function noConnection(attempt: Attempt): Error {
  return new Error(`no connection to ${attempt.target.url.host} within ${CONNECT_MS} ms`);
}

const lookUp: net.LookupFunction = (host, options, callback) => {
  if (!isLoopbackName(host)) return lookup(host, options, callback);
  const both = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  process.nextTick(() => (options.all ? callback(null, both) : callback(null, '127.0.0.1', 4)));
};

function follow(socket: net.Socket, reused: boolean, attempt: Attempt): void {
  const ready = () => {
    attempt.sent = true;
    socket.unref(); // each address that was tried had a handle of its own
  };
  socket.unref();
  if (reused) ready();
  else socket.once(socket instanceof tls.TLSSocket ? 'secureConnect' : 'connect', ready);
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

function isHopeless(error: unknown, socket: net.Socket | null): boolean {
  if (socket instanceof tls.TLSSocket && socket.authorizationError) return true;
  return systemCode(error) === 'ENOTFOUND' || /wrong version number|packet length too long/.test(describe(error));
}
