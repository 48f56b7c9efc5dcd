import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { createSecureContext } from 'node:tls';
import { ConfigError, describe } from './errors.js';
import { identify } from './fingerprint.js';
import { VERSION, type ClientOptions } from './options.js';

/** A longer timer would fire at once. */
export const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** A client's options, checked and with their defaults. */
export interface Settings {
  home: URL;
  endpoints: URL[];
  apiKey: string;
  hostname: string;
  application: string;
  fingerprint: string;
  /** Those that all requests have. */
  headers: Record<string, string>;
  /** Reads what a TLS connection needs. */
  credentials: () => { ca?: Buffer; cert?: Buffer; key?: Buffer };
  leaseDir: string | undefined;
  graceMs: number;
  timeoutMs: number;
  attemptTimeoutMs: number;
}

export function readSettings(options: ClientOptions, env: NodeJS.ProcessEnv = process.env): Settings {
  const serverUrl = options.serverUrl ?? env.LICENSE_SERVER_URL;
  const apiKey = options.apiKey ?? env.LICENSE_API_KEY;
  if (!serverUrl) {
    throw new ConfigError("serverUrl (LICENSE_SERVER_URL) is not set: want the tenant's URL, such as https://mercedes.cloudlicenses.com");
  }
  if (!apiKey) throw new ConfigError('apiKey (LICENSE_API_KEY) is not set: want a key of the tenant, clsk_…');
  if (/\P{ASCII}/u.test(apiKey)) throw new ConfigError('apiKey (LICENSE_API_KEY) has a character that is not ASCII, as no key has: copy it again');
  const home = parseBase('serverUrl (LICENSE_SERVER_URL)', serverUrl);
  const endpoints = (options.endpoints ?? []).map((text, i) => {
    const url = parseBase(`endpoints[${i}]`, text);
    if (url.protocol !== home.protocol) throw new ConfigError(`endpoints[${i}] must start with ${home.protocol}//, as serverUrl does`);
    return url;
  });
  const graceMs = options.graceMs ?? 0;
  if (!Number.isFinite(graceMs) || graceMs < 0) throw new ConfigError('graceMs must be a number of milliseconds, 0 or more');
  const hostname = options.hostname || os.hostname().trim();
  const libVersion = options.libVersion || VERSION;
  const identity = identify(options.application, libVersion);
  const fingerprint = options.fingerprint || identity.fingerprint;
  const agent = options.userAgent ? `${headerValue('userAgent', options.userAgent)} ` : '';
  const headers = {
    Host: home.host,
    Authorization: `Bearer ${headerValue('apiKey (LICENSE_API_KEY)', apiKey)}`,
    Accept: 'application/json',
    'User-Agent': `${agent}cloudlicenses-typescript/${VERSION}`,
    'X-Lib-Version': headerValue('libVersion', libVersion),
    'X-Hostname': headerValue('hostname', hostname),
    'X-App-Fingerprint': headerValue('fingerprint', fingerprint),
    'X-App-Binary': identity.binary,
  };
  return {
    home,
    endpoints,
    apiKey,
    hostname,
    application: identity.file,
    fingerprint,
    headers: Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== '')),
    credentials: credentials(options.caFile, options.clientCert ?? env.LICENSE_CLIENT_CERT, options.clientKey ?? env.LICENSE_CLIENT_KEY),
    leaseDir: leaseDir(options.leaseDir, env),
    graceMs,
    timeoutMs: checkTimeout('timeoutMs', options.timeoutMs ?? 30_000),
    attemptTimeoutMs: checkTimeout('attemptTimeoutMs', options.attemptTimeoutMs ?? 7000),
  };
}

export function checkTimeout(name: string, ms: number): number {
  if (Number.isFinite(ms) && ms > 0 && ms <= LONGEST_TIMER_MS) return ms;
  throw new ConfigError(`${name} must be a number of milliseconds above 0, and at most ${LONGEST_TIMER_MS}`);
}

/** Checks a header's value, and spells it so that Node, which writes Latin-1, sends UTF-8. */
export function headerValue(name: string, value: string): string {
  // The messages leave the value out: it may be the key.
  if (typeof value !== 'string') throw new ConfigError(`${name} must be a string`);
  if (value !== value.trim() || /\p{Cc}/u.test(value)) {
    throw new ConfigError(`${name} has white space around it or control characters in it`);
  }
  return Buffer.from(value).toString('latin1');
}

/** Reports whether a URL has nothing but a scheme, a host and a port. */
export function isBase(url: URL): boolean {
  return url.href === `${url.origin}/`;
}

/** Its messages leave the text out, which may be a misplaced key or have a password in it. */
function parseBase(name: string, text: string): URL {
  if (!/^https?:\/\//i.test(text)) throw new ConfigError(`${name} must start with https://, or with http:// for a server without TLS`);
  if (!URL.canParse(text)) throw new ConfigError(`${name} is not a URL: want https://<tenant>.<domain>`);
  const url = new URL(text);
  if (!isBase(url)) throw new ConfigError(`${name} must have a scheme, a host and a port, and nothing else: ${url.origin}`);
  return url;
}

function credentials(caFile?: string, certFile?: string, keyFile?: string): Settings['credentials'] {
  const ca = caFile ? checked('caFile', () => readCertificates(caFile)) : undefined;
  if (!certFile && !keyFile) return () => ({ ca });
  const names = 'clientCert (LICENSE_CLIENT_CERT) and clientKey (LICENSE_CLIENT_KEY)';
  if (!certFile || !keyFile) throw new ConfigError(`${names} must be set together`);
  // The program may change its folder later.
  const files = { cert: path.resolve(certFile), key: path.resolve(keyFile) };
  const read = () => ({ ca, cert: readCertificates(files.cert), key: readFileSync(files.key) });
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

function leaseDir(given: ClientOptions['leaseDir'], env: NodeJS.ProcessEnv): string | undefined {
  if (given === false || given === os.devNull) return undefined;
  if (given) return path.resolve(given);
  const cache = cacheDir(env);
  return cache && path.isAbsolute(cache) ? path.join(cache, 'cloudlicenses', 'leases') : undefined;
}

function cacheDir(env: NodeJS.ProcessEnv): string | undefined {
  if (process.platform === 'win32') return env.LOCALAPPDATA;
  if (process.platform === 'darwin') return env.HOME && path.join(env.HOME, 'Library', 'Caches');
  return env.XDG_CACHE_HOME || (env.HOME && path.join(env.HOME, '.cache'));
}
