// Where the server's URL and the API key come from.

import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { KeyExpiredError, KeyRevokedError, UnauthenticatedError } from './codes.js';
import { ConfigError, describe, quietly, systemCode } from './errors.js';
import { userFolder } from './machine.js';
import type { ClientOptions } from './options.js';
import { headerValue, isObject, parseObject, text } from './wire.js';

const WANT = 'want {"license_server": {"url": "https://<tenant>.<domain>", "api_key": "clsk_…"}}';
const OR_FILE = '; or set LICENSE_CONFIG_FILE to a file that has both';

/** The `config_file` that comes with a new API key. Its other members are for other programs. */
interface ConfigFile {
  /** Absolute: the program may change its folder later. */
  path: string;
  url: string;
  apiKey: string;
}

/**
 * A client's key. One from a file changes only once the server has refused it: the file may have another key than a
 * rotated one, and that cannot extend the leases of this one.
 */
export class ApiKey {
  readonly #file: ConfigFile | undefined;
  #current: string;

  constructor(source: string | ConfigFile) {
    this.#file = typeof source === 'string' ? undefined : source;
    this.#current = typeof source === 'string' ? source : source.apiKey;
  }

  get current(): string {
    return this.#current;
  }

  /** What stays the same if the key is rotated between a crash and the next start. */
  get identity(): string {
    return this.#file?.path ?? this.#current;
  }

  /** Reports whether an error refuses the key that was used, and there is another one by now. */
  replaced(used: string, error: unknown): boolean {
    const first = this.#file;
    if (!first || ![KeyExpiredError, KeyRevokedError, UnauthenticatedError].some((type) => error instanceof type)) return false;
    if (this.#current !== used) return true;
    // A file that is being written is read again at the next refusal.
    quietly(() => {
      const { url, apiKey } = readConfigFile(first.path);
      // A key for another server is not sent to this one.
      if (url === first.url) this.#current = apiKey;
    });
    return this.#current !== used;
  }
}

/** Takes each from the options, else from its variable unless they name a file, else from the file. `urlName` says where the URL is from. */
export function readAccess(options: ClientOptions, env: NodeJS.ProcessEnv): { url: string; urlName: string; key: ApiKey } {
  const variables: NodeJS.ProcessEnv = options.configFile ? {} : env;
  const url = options.serverUrl ?? setting(variables, 'LICENSE_SERVER_URL');
  const apiKey = options.apiKey ?? setting(variables, 'LICENSE_API_KEY');
  const urlName = 'serverUrl (LICENSE_SERVER_URL)';
  const keyName = 'apiKey (LICENSE_API_KEY)';
  const given = apiKey ? new ApiKey(checkKey(keyName, apiKey)) : undefined;
  if (url && given) return { url, urlName, key: given };
  const found = options.configFile || setting(env, 'LICENSE_CONFIG_FILE') || findConfigFile(env);
  if (!found && !url) throw new ConfigError(`${urlName} is not set: want the tenant's URL, such as https://mercedes.cloudlicenses.com${OR_FILE}`);
  if (!found) throw new ConfigError(`${keyName} is not set: want a key of the tenant, clsk_…${OR_FILE}`);
  const file = readConfigFile(path.resolve(found));
  return { url: url || file.url, urlName: url ? urlName : `the url in ${file.path}`, key: given ?? new ApiKey(file) };
}

/** Reads a variable. Docker's env files and cmd's `set` leave quotes in its value. */
export function setting(env: NodeJS.ProcessEnv, name: string): string | undefined {
  if (/^(["']).*\1$/.test(env[name] ?? '')) throw new ConfigError(`${name} has quotes around it: remove them`);
  return env[name];
}

function checkKey(name: string, key: string): string {
  if (/\P{ASCII}/u.test(key)) throw new ConfigError(`${name} has a character that is not ASCII, as no key has: copy it again`);
  return headerValue(name, key);
}

function findConfigFile(env: NodeJS.ProcessEnv): string | undefined {
  const machine = process.platform === 'win32' ? env.ProgramData : '/etc';
  for (const dir of [userFolder('config', env), machine]) {
    if (!dir) continue;
    const file = path.join(dir, 'cloudlicenses', 'license.json');
    try {
      statSync(file);
      return file;
    } catch (error) {
      // The user is to hear of a file that is closed to them. A service may have the home folder of somebody else.
      if (dir === machine && ['EACCES', 'EPERM'].includes(systemCode(error))) return file;
    }
  }
  return undefined;
}

function readConfigFile(file: string): ConfigFile {
  let content: string;
  try {
    content = readText(file);
  } catch (cause) {
    throw new ConfigError(`cannot read the settings in ${file}: ${describe(cause)}`, { cause });
  }
  // The parser's own message would quote the key.
  const all = parseObject(content);
  if (!all) throw new ConfigError(`${file} is not a JSON object: ${WANT}`);
  const server = isObject(all.license_server) ? all.license_server : {};
  const url = text(server.url).trim();
  const apiKey = text(server.api_key).trim();
  if (!url || !apiKey) throw new ConfigError(`${file} lacks the url or the api_key: ${WANT}`);
  return { path: file, url, apiKey: checkKey(`the api_key in ${file}`, apiKey) };
}

/** Reads UTF-8 with or without a byte-order mark, or UTF-16 with one, as Windows PowerShell writes. */
export function readText(file: string): string {
  const bytes = readFileSync(file);
  const mark = bytes.toString('hex', 0, 2);
  if (mark === 'feff') bytes.subarray(0, bytes.length & ~1).swap16();
  return bytes.toString(mark === 'feff' || mark === 'fffe' ? 'utf16le' : 'utf8').replace(/^\uFEFF/, '');
}
