import { createHash, randomBytes } from 'node:crypto';
import { closeSync, openSync, renameSync, rmSync } from 'node:fs';
import { lstat, statfs } from 'node:fs/promises';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { systemCode } from './errors.js';
import { machineId, readLine } from './machine.js';

/** The address of a Unix socket has 104 bytes on macOS and 108 on Linux, and a longer one is cut silently. */
const LONGEST_ADDRESS = 100;
const PROBE_MS = 500;
/** Linux's numbers for ext4, XFS, Btrfs, ZFS, F2FS and overlays, which no other machine writes to. */
const LOCAL_DISKS = new Set([0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0x794c7630]);
const WINDOWS = process.platform === 'win32';

/**
 * Shows that a process is alive, since Node cannot lock files: a listening socket, which the system closes however
 * the process ends. The kernel answers for a process that is stopped or busy, and, unlike a process ID,
 * a socket in the folder means the same in all containers that share it.
 */
export class Beacon {
  /** KERNEL-PID-RANDOM, by which others find the beacon. */
  readonly name: string;
  readonly #dir: string;
  readonly #server = net.createServer((socket) => socket.destroy());

  /** Throws if the folder cannot have a socket. */
  constructor(dir: string) {
    const id = randomBytes(8).toString('hex');
    this.name = `${kernel()}-${process.pid}-${id}`;
    this.#dir = dir;
    this.#server.on('error', () => {}).unref();
    // Node deletes the socket's first name when the program ends, but the file must stay as long as leases are noted.
    const first = `${id}.new`;
    // Without `exclusive`, the primary process of a cluster would listen for its worker.
    withAddress(dir, WINDOWS ? socketFile(this.name) : first, (address) => this.#server.listen({ path: address, exclusive: true }));
    try {
      if (!this.#server.listening) throw new Error(`cannot listen in ${dir}`);
      if (!WINDOWS) renameSync(path.join(dir, first), path.join(dir, socketFile(this.name)));
    } catch (error) {
      this.#server.close();
      throw error;
    }
  }

  close(): void {
    this.#server.close();
    removeBeacon(this.#dir, this.name);
  }
}

export function removeBeacon(dir: string, name: string): void {
  rmSync(path.join(dir, socketFile(name)), { force: true });
}

/** Finds out whether a beacon's process is alive. It is `dead` only if that is certain. */
export async function probe(dir: string, name: string): Promise<'alive' | 'dead' | 'unknown'> {
  const [itsKernel, pid] = name.split('-');
  // In a folder on the network, the socket of another machine refuses connections while it is alive.
  // One that seems to be of an earlier boot is still asked: some containers have their own boot ID and uptime.
  if (itsKernel !== kernel() && !(await isOfEarlierBoot(dir, name).catch(() => false))) return 'unknown';
  const code = await new Promise<string>((resolve) => {
    withAddress(dir, socketFile(name), (address) => {
      const socket = net.connect(address);
      const end = (result: string) => {
        socket.destroy();
        resolve(result);
      };
      socket.on('connect', () => end('connected')).on('error', (error) => end(systemCode(error)));
      socket.setTimeout(PROBE_MS, () => end('timeout'));
    });
  });
  if (code === 'connected') return 'alive';
  if (code !== (WINDOWS ? 'ENOENT' : 'ECONNREFUSED')) return 'unknown';
  // Systems other than Linux also refuse when a stopped process has too many connections waiting.
  return process.platform === 'linux' || isGone(Number(pid)) ? 'dead' : 'unknown';
}

async function isOfEarlierBoot(dir: string, name: string): Promise<boolean> {
  if (process.platform !== 'linux' || !LOCAL_DISKS.has((await statfs(dir)).type)) return false;
  return (await lstat(path.join(dir, socketFile(name)))).mtimeMs < Date.now() - os.uptime() * 1000;
}

function isGone(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return systemCode(error) === 'ESRCH';
  }
}

let knownKernel: string | undefined;

/** Names the running system. All containers on Linux have the boot ID of their host. */
function kernel(): string {
  return (knownKernel ??= createHash('sha256')
    .update(readLine('/proc/sys/kernel/random/boot_id') ?? `${machineId()}\n${os.hostname()}`)
    .digest('hex')
    .slice(0, 12));
}

function socketFile(name: string): string {
  return `${name.slice(name.lastIndexOf('-') + 1)}.sock`;
}

/** Calls back with the address of a socket in a folder. It is valid only during the call, in which Node binds or connects. */
function withAddress(dir: string, file: string, act: (address: string) => void): void {
  const direct = WINDOWS ? `\\\\.\\pipe\\cloudlicenses-${file}` : path.join(dir, file);
  if (Buffer.byteLength(direct) <= LONGEST_ADDRESS) return act(direct);
  if (process.platform !== 'linux') throw new Error(`${dir} is too long for a socket`);
  const fd = openSync(dir, 'r');
  try {
    act(`/proc/self/fd/${fd}/${file}`);
  } finally {
    closeSync(fd);
  }
}
