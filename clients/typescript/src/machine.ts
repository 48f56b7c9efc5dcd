// What the system tells of this machine and its user.

import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

/** A busy machine that gave no ID in time would not find its borrowed seats. */
const ASKING = { encoding: 'utf8', timeout: 20_000, windowsHide: true } as const;
/** A store of some hundred certificates takes a few megabytes in hexadecimal. */
const LONGEST_LISTING = 64 << 20;

const FOLDERS = {
  cache: { windows: 'LOCALAPPDATA', mac: 'Library/Caches', xdg: 'XDG_CACHE_HOME', home: '.cache' },
  config: { windows: 'APPDATA', mac: 'Library/Application Support', xdg: 'XDG_CONFIG_HOME', home: '.config' },
  state: { windows: 'LOCALAPPDATA', mac: 'Library/Application Support', xdg: 'XDG_STATE_HOME', home: '.local/state' },
} as const;

/**
 * Returns one of the user's folders. A service may have none.
 * @internal Programs read this file's declarations, and may lack Node's.
 */
export function userFolder(kind: keyof typeof FOLDERS, env: NodeJS.ProcessEnv): string | undefined {
  const { windows, mac, xdg, home } = FOLDERS[kind];
  const inHome = (name: string) => env.HOME && path.join(env.HOME, name);
  let candidates = [env[xdg], inHome(home)];
  if (process.platform === 'win32') candidates = [env[windows]];
  if (process.platform === 'darwin') candidates = [inHome(mac)];
  return candidates.find((dir) => dir && path.isAbsolute(dir));
}

/** Returns the user that `cloudlicenses borrow` names by default: the account's name, or else `$USER`, `$LOGNAME` or the numeric user ID. */
export function loginName(): string {
  try {
    return os.userInfo().username;
  } catch {
    return process.env.USER || process.env.LOGNAME || String(process.getuid?.() ?? '');
  }
}

/** Returns the value of X-Machine-Id, which is the same in all client libraries. */
export function machineHeader(): string {
  return `sha256:${createHash('sha256').update(`cloudlicenses machine\n${machineId() || os.hostname().toLowerCase()}`).digest('hex')}`;
}

let knownMachineId: string | undefined;

/** Returns the machine's ID, or an empty string if it has none. */
export function machineId(): string {
  return (knownMachineId ??= readMachineId());
}

function readMachineId(): string {
  if (process.platform === 'darwin') {
    return /"IOPlatformUUID" = "([^"]+)"/.exec(ask('/usr/sbin/ioreg', ['-rd1', '-c', 'IOPlatformExpertDevice']))?.[1] ?? '';
  }
  if (process.platform === 'win32') return registryValues('HKLM\\SOFTWARE\\Microsoft\\Cryptography').get('machineguid') ?? '';
  return readLine('/etc/machine-id') ?? readLine('/var/lib/dbus/machine-id') ?? '';
}

/** Returns the values of a key of Windows' registry, as reg.exe prints them, by their names in lower case. */
export function registryValues(key: string): Map<string, string> {
  const lines = ask(regExe(), ['query', key, '/reg:64']).matchAll(/^ +(\S+) +REG_\w+ +(.*)$/gm);
  return new Map(Array.from(lines, ([, name = '', data = '']) => [name.toLowerCase(), data.trim()]));
}

/** Returns what reg.exe prints of a key and all below it; nothing if there is no such key. */
export async function registryListing(key: string): Promise<string> {
  try {
    return (await promisify(execFile)(regExe(), ['query', key, '/s', '/reg:64'], { ...ASKING, maxBuffer: LONGEST_LISTING })).stdout;
  } catch {
    return '';
  }
}

/** Node has no other way to the registry, short of a native module. */
function regExe(): string {
  return path.join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', 'reg.exe');
}

function ask(program: string, args: string[]): string {
  try {
    return execFileSync(program, args, { ...ASKING, stdio: 'pipe' });
  } catch {
    return '';
  }
}

/** Returns the text of a one-line file, if it can be read. */
export function readLine(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8').trim();
  } catch {
    return undefined;
  }
}
