// The returns of a program whose event loop runs no more. Node has no blocking network calls, so a thread makes them.

import type events from 'node:events';
import type http from 'node:http';
import net from 'node:net';
import type consumers from 'node:stream/consumers';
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

/** The thread's code is a text, since a bundled program has no file of this library. It sets `outcome` to 1 for success, else 2. */
const SOURCE = `
  const { routes, outcome } = require('node:worker_threads').workerData;
  const tell = (done) => (Atomics.store(outcome, 0, done ? 1 : 2), Atomics.notify(outcome, 0));
  (${String(deliver)})(require, routes).then(tell, () => tell(false));`;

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

/** Runs in the thread, so it uses nothing of this file. It names no inner function, which bundlers would wrap in a helper. */
async function deliver(load: (name: string) => unknown, routes: Route[]): Promise<boolean> {
  const { once } = load('node:events') as typeof events;
  const { Agent, request } = load('node:http') as typeof http;
  const { connect } = load('node:net') as typeof net;
  const { text } = load('node:stream/consumers') as typeof consumers;
  const { connect: connectTls } = load('node:tls') as typeof tls;
  let settled = 0;
  /* oxlint-disable no-await-in-loop -- a node is tried when the one before it has failed */
  for (const { tcp, proxyTls, tunnel, serverTls, requests } of routes) {
    try {
      let socket = connect(tcp).on('error', () => {});
      const agent = Object.assign(new Agent({ keepAlive: true }), { createConnection() { return socket; } });
      await once(socket, 'connect');
      if (proxyTls) await once((socket = connectTls({ ...proxyTls, socket }).on('error', () => {})), 'secureConnect');
      if (tunnel) {
        const [{ statusCode = 0 }] = (await once(request({ ...tunnel, agent }).end(), 'connect')) as [http.IncomingMessage];
        if (statusCode > 299) continue;
      }
      if (serverTls) await once((socket = connectTls({ ...serverTls, socket }).on('error', () => {})), 'secureConnect');
      for (const { options, body } of requests.slice(settled)) {
        const sent = request({ ...options, agent }).on('error', () => {});
        const [response] = (await once(sent.end(Buffer.from(body)), 'response')) as [http.IncomingMessage];
        const reply = await text(response);
        if (reply.includes('"retryable":true') || !/"(returned_at|lease_expired|lease_released|lease_not_found)"/.test(reply)) break;
        if (++settled === requests.length) return true;
      }
    } catch {
      // The next node may answer.
    }
  }
  /* oxlint-enable no-await-in-loop */
  return false;
}
