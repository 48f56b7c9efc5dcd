import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import tls from 'node:tls';
import { bare, hostAndPort, portOf } from './address.js';
import type { ClientCertificate } from './authorities.js';
import { describe, ProxyError, systemCode } from './errors.js';
import type { HttpProxy } from './proxy.js';
import type { Resolver } from './resolver.js';
import type { Settings } from './settings.js';

/** OpenSSL's ways of saying that no trusted CA has signed a certificate. */
const UNKNOWN_CA = /^(UNABLE_TO_GET_ISSUER_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE|CERT_SIGNATURE_FAILURE)|SELF_SIGNED_CERT/;

class UnknownCaError extends Error {
  readonly code: string;

  constructor(message: string, cause: unknown) {
    super(message, { cause });
    this.code = systemCode(cause);
  }
}

/** The making of one connection to a node: directly or through a proxy, and with TLS under the tenant's name. */
export class Dial {
  /** The latest IP address that it has tried, of the node or its proxy. */
  address: string | undefined;
  readonly #settings: Settings;
  readonly #resolver: Resolver;
  readonly #url: URL;
  readonly #proxy: HttpProxy | undefined;
  /** The outermost layer so far. */
  #socket: net.Socket | undefined;
  #atProxy = false;
  #abandoned = false;

  constructor(settings: Settings, resolver: Resolver, url: URL, proxy: HttpProxy | undefined) {
    this.#settings = settings;
    this.#resolver = resolver;
    this.#url = url;
    this.#proxy = proxy;
  }

  /** Not even the first address has answered. */
  get connecting(): boolean {
    return this.#socket?.connecting === true;
  }

  /** Returns a connection that is ready for requests. */
  async open(): Promise<net.Socket> {
    const { authorities } = this.#settings;
    const { edition } = authorities;
    try {
      return await this.#open();
    } catch (error) {
      if (!(error instanceof UnknownCaError)) throw error;
      await authorities.widen();
      if (this.#abandoned || authorities.edition === edition) throw error;
      return this.#open();
    }
  }

  /** Ends the connection after a failed request. Returns its error, as a ProxyError if it did not get past the proxy. */
  abandon(error: unknown): unknown {
    this.#abandoned = true;
    this.#socket?.destroy(new Error('the request has ended'));
    return this.#proxy && this.#atProxy && !(error instanceof ProxyError) ? new ProxyError(this.#proxy.name, 0, { cause: error }) : error;
  }

  /** Has later connections try the other addresses first. */
  avoidAddress(): void {
    if (this.address) this.#resolver.failed(this.address, portOf(this.#proxy?.url ?? this.#url));
  }

  /** Reports whether waiting will not help: the name is unknown, the certificate invalid, or the other side has no TLS. */
  isHopeless(error: unknown): boolean {
    if (error instanceof UnknownCaError || systemCode(error) === 'ENOTFOUND') return true;
    // A first certificate that is refused says nothing while the system's CAs are being read.
    const refused = this.#socket instanceof tls.TLSSocket && this.#socket.authorizationError;
    return (Boolean(refused) && String(refused) === systemCode(error)) || /wrong version number|packet length too long/.test(describe(error));
  }

  async #open(): Promise<net.Socket> {
    const proxy = this.#proxy;
    const { home, clientCertificate } = this.#settings;
    this.#atProxy = true;
    let socket = await this.#ready(this.#connect(proxy?.url ?? this.#url), 'connect');
    if (proxy?.url.protocol === 'https:') socket = await this.#secure(socket, bare(proxy.url), undefined);
    if (proxy && home.protocol === 'https:') await tunnel(socket, proxy, this.#url);
    this.#atProxy = false;
    return home.protocol === 'https:' ? this.#secure(socket, bare(home), clientCertificate()) : socket;
  }

  #connect(url: URL): net.Socket {
    const port = portOf(url);
    this.address = undefined;
    // Node's 250 ms for each address are too few for a distant server.
    const options = { host: bare(url), port, noDelay: true, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 1000 };
    return net.connect({ ...options, lookup: this.#resolver.lookup(port) }).on('connectionAttempt', (address) => {
      this.avoidAddress(); // Node tries one after the other
      this.address = address;
    });
  }

  async #secure(inner: net.Socket, name: string, client: ClientCertificate | undefined): Promise<net.Socket> {
    const { authorities } = this.#settings;
    const socket = tls.connect({
      socket: inner,
      secureContext: authorities.context(client),
      servername: net.isIP(name) ? undefined : name,
      rejectUnauthorized: true,
      checkServerIdentity: (_, certificate) => tls.checkServerIdentity(name, certificate),
    });
    let issuer: tls.Certificate | undefined;
    // By the time of the error, the certificate is gone.
    socket.prependOnceListener('secure', () => (issuer = socket.getPeerCertificate().issuer));
    try {
      return await this.#ready(socket, 'secureConnect');
    } catch (cause) {
      if (!UNKNOWN_CA.test(systemCode(cause))) throw cause;
      const names = JSON.stringify(Object.entries(issuer ?? {}).map(([part, value]) => `${part}=${value}`).join(', '));
      throw new UnknownCaError(`${describe(cause)}: the issuer for ${name} is ${names}; ${authorities.advice}`, cause);
    }
  }

  async #ready(socket: net.Socket, event: string): Promise<net.Socket> {
    // An error between two steps, or of an inner layer, must not end the program.
    this.#socket = socket.on('error', () => {}).unref();
    await once(socket, event);
    return socket.unref(); // each address that was tried had a handle of its own
  }
}

export function tunnelRequest(proxy: HttpProxy, url: URL): http.RequestOptions {
  const path = hostAndPort(url);
  return { method: 'CONNECT', path, headers: { Host: path, Connection: 'keep-alive', ...proxy.headers } };
}

/** Has a proxy connect a socket to a node. */
async function tunnel(socket: net.Socket, proxy: HttpProxy, url: URL): Promise<void> {
  const request = http.request({ ...tunnelRequest(proxy, url), createConnection: () => socket }).on('error', () => {});
  const [{ statusCode: status = 0 }] = (await once(request.end(), 'connect')) as [http.IncomingMessage];
  if (status < 200 || status > 299) throw new ProxyError(proxy.name, status);
}
