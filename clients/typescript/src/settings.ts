import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { createSecureContext } from 'node:tls';
import { isBase } from './address.js';
import { Authorities, type ClientCertificate } from './authorities.js';
import { readAccess, setting, type ApiKey } from './config.js';
import { ConfigError, describe } from './errors.js';
import { identify } from './fingerprint.js';
import { machineHeader, userFolder } from './machine.js';
import { checkNames } from './names.js';
import { VERSION, type ClientOptions } from './options.js';
import { readProxyRule, type ProxyRule } from './proxy.js';
import { Root } from './root.js';
import { headerValue } from './wire.js';

/** A longer timer would fire at once. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A client's options, checked and with their defaults. */
export interface Settings {
  home: URL;
  endpoints: URL[];
  apiKey: ApiKey;
  vendorId: string | undefined;
  /** Without one, replies are believed. */
  root: Root | undefined;
  hostname: string;
  /** The value of X-Machine-Id. */
  machine: string;
  application: string;
  fingerprint: string;
  /** Those that all requests have. */
  headers: Record<string, string>;
  proxyFor: ProxyRule;
  authorities: Authorities;
  /** Reads the files anew. */
  clientCertificate: () => ClientCertificate | undefined;
  /** For the leases that a crash may leave. */
  leaseDir: string | undefined;
  /** For borrowed seats. */
  seatDir: string | undefined;
  graceMs: number;
  timeoutMs: number;
  attemptTimeoutMs: number;
  returnAtExit: boolean;
}

export function readSettings(options: ClientOptions, env: NodeJS.ProcessEnv = process.env): Settings {
  checkNames('client', options);
  const { url: serverUrl, urlName, key: apiKey } = readAccess(options, env);
  const home = parseBase(urlName, serverUrl);
  const endpoints = (options.endpoints ?? []).map((text, i) => {
    const url = parseBase(`endpoints[${i}]`, text);
    if (url.protocol !== home.protocol) throw new ConfigError(`endpoints[${i}] must start with ${home.protocol}//, as serverUrl does`);
    return url;
  });
  const graceMs = options.graceMs ?? 0;
  if (!Number.isFinite(graceMs) || graceMs < 0) throw new ConfigError('graceMs must be a number of milliseconds, 0 or more');
  const hostname = options.hostname || os.hostname().trim();
  const libVersion = options.libVersion || VERSION;
  const identity = identify(options.application, options.libVersion);
  const fingerprint = options.fingerprint || identity.fingerprint;
  const agent = options.userAgent ? `${headerValue('userAgent', options.userAgent)} ` : '';
  const { caFile } = options;
  const machine = machineHeader();
  const headers = {
    Host: home.host,
    Accept: 'application/json',
    'User-Agent': `${agent}cloudlicenses-typescript/${VERSION}`,
    'X-Lib-Version': headerValue('libVersion', libVersion),
    'X-Hostname': headerValue('hostname', hostname),
    'X-Machine-Id': machine,
    'X-App-Fingerprint': headerValue('fingerprint', fingerprint),
    'X-App-Binary': identity.binary,
  };
  return {
    home,
    endpoints,
    apiKey,
    vendorId: options.vendorId || undefined,
    // An empty key is a mistake, and must not turn the checks off.
    root: options.rootKey === undefined ? undefined : new Root(options.rootKey, options.vendorId),
    hostname,
    machine,
    application: identity.file,
    fingerprint,
    headers: Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== '')),
    proxyFor: readProxyRule([home, ...endpoints], env),
    authorities: new Authorities(caFile ? checked('caFile', () => readCertificates(caFile)) : undefined, env),
    clientCertificate: clientCertificate(
      options.clientCert ?? setting(env, 'LICENSE_CLIENT_CERT'),
      options.clientKey ?? setting(env, 'LICENSE_CLIENT_KEY'),
    ),
    leaseDir: folder(options.leaseDir, userFolder('cache', env), 'leases'),
    seatDir: folder(options.leaseDir, userFolder('state', env), 'borrowed'),
    graceMs,
    timeoutMs: checkTimeout('timeoutMs', options.timeoutMs ?? 30_000),
    attemptTimeoutMs: checkTimeout('attemptTimeoutMs', options.attemptTimeoutMs ?? 7000),
    returnAtExit: options.returnAtExit ?? true,
  };
}

export function checkTimeout(name: string, ms: number): number {
  if (Number.isFinite(ms) && ms > 0 && ms <= LONGEST_TIMER_MS) return ms;
  throw new ConfigError(`${name} must be a number of milliseconds above 0, and at most ${LONGEST_TIMER_MS}`);
}

/** Its messages leave the text out, which may be a misplaced key or have a password in it. */
function parseBase(name: string, text: string): URL {
  const want = 'want https://<tenant>.<domain>';
  if (!/^https?:\/\//i.test(text)) throw new ConfigError(`${name} must start with https://, or with http:// for a server without TLS: ${want}`);
  if (!URL.canParse(text)) throw new ConfigError(`${name} is not a URL: ${want}`);
  const url = new URL(text);
  if (!isBase(url)) throw new ConfigError(`${name} must have a scheme, a host and a port, and nothing else: ${url.username ? want : url.origin}`);
  return url;
}

function clientCertificate(certFile?: string, keyFile?: string): Settings['clientCertificate'] {
  if (!certFile && !keyFile) return () => undefined;
  const names = 'clientCert (LICENSE_CLIENT_CERT) and clientKey (LICENSE_CLIENT_KEY)';
  if (!certFile || !keyFile) throw new ConfigError(`${names} must be set together`);
  // The program may change its folder later.
  const files = { cert: path.resolve(certFile), key: path.resolve(keyFile) };
  const read = () => ({ cert: readCertificates(files.cert), key: readFileSync(files.key) });
  checked(names, () => createSecureContext(read()));
  return read;
}

/** TLS itself would take any file as a list of CAs, and then trust nobody. */
function readCertificates(file: string): Buffer {
  const pem = readFileSync(file);
  if (!pem.includes('-----BEGIN') || !new X509Certificate(pem).publicKey) throw new Error(`${file} has no PEM certificate`);
  return pem;
}

function checked<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new ConfigError(`${name}: ${describe(cause)}`, { cause });
  }
}

function folder(given: ClientOptions['leaseDir'], users: string | undefined, name: string): string | undefined {
  if (given === false || given === os.devNull) return undefined;
  return given ? path.resolve(given) : users && path.join(users, 'cloudlicenses', name);
}
