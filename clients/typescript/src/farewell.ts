// The returns of a program whose event loop runs no more. Node has no blocking network calls, so a thread makes them.

import type http from 'node:http';
import net from 'node:net';
import type tls from 'node:tls';
import { Worker } from 'node:worker_threads';
import { bare, isLoopbackName, portOf } from './address.js';
import { tunnelRequest } from './dial.js';
import { quietly } from './errors.js';
import type { Settings } from './settings.js';
import { requestOf, type Way } from './transport.js';
import type { Call } from './wire.js';

/** The layers of a connection to a node, and the requests for it. */
interface Route {
  tcp: net.TcpNetConnectOpts;
  proxyTls: tls.ConnectionOptions | undefined;
  tunnel: http.RequestOptions | undefined;
  serverTls: tls.ConnectionOptions | undefined;
  requests: { options: http.RequestOptions; body: string }[];
}

/** The next node is tried beside one that is silent for so long. A return may be repeated. */
const HEAD_START_MS = 1000;

/**
 * The thread's code is a text: a bundled program has no file of this library, and its build may rewrite any function. It sets
 * `outcome` to 1 for success, else 2.
 */
const SOURCE = `
  const { once } = require('node:events');
  const { Agent, request } = require('node:http');
  const { connect } = require('node:net');
  const { text } = require('node:stream/consumers');
  const tls = require('node:tls');
  const { routes, outcome } = require('node:worker_threads').workerData;
  const quiet = (emitter) => emitter.on('error', () => {});
  const tell = (result) => (Atomics.compareExchange(outcome, 0, 0, result), Atomics.notify(outcome, 0));

  async function deliver({ tcp, proxyTls, tunnel, serverTls, requests }) {
    let socket = quiet(connect(tcp));
    const agent = Object.assign(new Agent({ keepAlive: true }), { createConnection: () => socket });
    await once(socket, 'connect');
    if (proxyTls) await once((socket = quiet(tls.connect({ ...proxyTls, socket }))), 'secureConnect');
    if (tunnel && (await once(request({ ...tunnel, agent }).end(), 'connect'))[0].statusCode > 299) return;
    if (serverTls) await once((socket = quiet(tls.connect({ ...serverTls, socket }))), 'secureConnect');
    for (const { options, body } of requests) {
      const [response] = await once(quiet(request({ ...options, agent })).end(Buffer.from(body)), 'response');
      const reply = await text(response);
      if (reply.includes('"retryable":true') || !/"(returned_at|lease_expired|lease_released|lease_not_found)"/.test(reply)) return;
    }
    tell(1);
  }

  (async () => {
    const tries = [];
    for (const route of routes) {
      if (Atomics.load(outcome, 0) !== 0) return;
      tries.push(deliver(route).catch(() => {}));
      await Promise.race([tries.at(-1), new Promise((next) => setTimeout(next, ${HEAD_START_MS}))]);
    }
    await Promise.all(tries);
    tell(2);
  })();`;

/** Sends returns, or batches of them, and reports whether all those leases have ended. It tries each node once, and never throws. */
export function sendNow(settings: Settings, last: Way | undefined, calls: Call<unknown>[], limitMs: number): boolean {
  const outcome = new Int32Array(new SharedArrayBuffer(4));
  quietly(() => {
    const homes = [settings.home, ...settings.endpoints].map((url) => ({ url, address: undefined }));
    const routes = (last ? [last, ...homes] : homes).map((way) => routeOf(settings, way, calls));
    // It loads none of the program's modules, and leaves its output alone.
    new Worker(SOURCE, { eval: true, workerData: { routes, outcome }, execArgv: [], env: {}, stdout: true, stderr: true }).unref();
    Atomics.wait(outcome, 0, 0, limitMs);
  });
  return Atomics.load(outcome, 0) === 1;
}

function routeOf(settings: Settings, { url, address }: Way, calls: Call<unknown>[]): Route {
  const { home, authorities, apiKey } = settings;
  const proxy = settings.proxyFor(url);
  const first = proxy?.url ?? url;
  const secure = (host: string) => ({ host, servername: net.isIP(host) ? undefined : host, ca: authorities.all, rejectUnauthorized: true });
  const https = home.protocol === 'https:';
  return {
    tcp: { host: address ?? (isLoopbackName(first.hostname) ? '127.0.0.1' : bare(first)), port: portOf(first), noDelay: true },
    proxyTls: proxy?.url.protocol === 'https:' ? secure(bare(proxy.url)) : undefined,
    tunnel: proxy && https ? tunnelRequest(proxy, url) : undefined,
    serverTls: https ? { ...secure(bare(home)), ...settings.clientCertificate() } : undefined,
    requests: calls.map((call) => ({ options: requestOf(settings, call, proxy, apiKey.current), body: call.body ?? '' })),
  };
}
