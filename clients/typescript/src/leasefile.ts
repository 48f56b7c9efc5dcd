import { createHash } from 'node:crypto';
import { appendFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Beacon, probe, removeBeacon } from './beacon.js';
import { quietly } from './errors.js';
import { clearLock, lock, LOCK_SUFFIX } from './lock.js';
import { LostFiles } from './lostfiles.js';
import { isDefinite, type Sender } from './sender.js';
import type { Settings } from './settings.js';
import { Limit } from './time.js';
import { batchCall, MAX_BATCH, returnCall } from './wire.js';

/** Not `.leases`: other clients take such a file for abandoned unless it is locked. */
const SUFFIX = '.nodejs';
const FILE_NAME = /^[\da-f]{16}-([\da-f]+-\d+-[\da-f]{16})\.nodejs$/;
/** The least size at which the file is written anew, with the live leases alone. */
const LONG_BYTES = 64 << 10;
/** How long the first checkout waits for the leases that were left. */
export const RECOVERY_MS = 2000;
/** The pause while another process sweeps the same file. */
const TURN_MS = 10;
/** After this long without a change, a file goes even if its leases cannot be returned from here. */
const MEMORY_MS = 30 * 24 * 3600 * 1000;

/**
 * A file with the leases that this process keeps: the lines `+ID` and `=KIND` for each that begins, and `-ID` for each that ends.
 * Whoever starts next returns those of a dead process. All errors are ignored: without the file, those leases expire.
 */
export class LeaseFile {
  readonly lost: LostFiles;
  /** The leases of dead processes that the server has answered for. */
  readonly swept = new Set<string>();
  readonly #dir: string | undefined;
  /** Shared by the files about the same server, key and machine. */
  readonly #prefix: string;
  readonly #live = new Map<string, string>();
  #open: { path: string; beacon: Beacon; size: number; rewriteAt: number } | undefined;

  constructor({ leaseDir, home, apiKey, hostname }: Settings) {
    this.#dir = leaseDir;
    this.#prefix = `${createHash('sha256').update(`${home.origin}\n${apiKey.identity}\n${hostname}`).digest('hex').slice(0, 16)}-`;
    this.lost = new LostFiles(leaseDir, this.#prefix);
  }

  add(id: string, kind: string): void {
    const dir = this.#dir;
    if (!dir || this.#live.has(id)) return;
    quietly(() => {
      if (!this.#open) {
        mkdirSync(dir, { recursive: true, mode: 0o700 });
        const beacon = new Beacon(dir);
        this.#open = { path: path.join(dir, this.#prefix + beacon.name + SUFFIX), beacon, size: 0, rewriteAt: LONG_BYTES };
      }
      this.#live.set(id, kind);
      this.#write(linesOf([id, kind]));
    });
  }

  remove(id: string): void {
    if (!this.#live.delete(id)) return;
    if (this.#live.size > 0) quietly(() => this.#write(`-${id}\n`));
    else this.#discard();
  }

  /** Returns the leases of processes that have ended without doing so, and learns of the lost ones. */
  async recover(sender: Sender): Promise<void> {
    const dir = this.#dir;
    if (!dir) return;
    const list = () => readdir(dir).catch(() => []);
    const names = await list();
    // Past the limit nothing is sent, but the lost leases' files are still made.
    await new Limit(RECOVERY_MS).run((limit) => inTurn(names, (name) => this.#recoverFile(dir, name, sender, limit)));
    const met = names.some((name) => name.startsWith(this.#prefix) && name.endsWith(SUFFIX));
    await inTurn(met ? await list() : names, (name) => (name.endsWith(LOCK_SUFFIX) ? clearLock(path.join(dir, name)) : this.lost.learn(path.join(dir, name))));
  }

  async #recoverFile(dir: string, name: string, sender: Sender, limit: Limit): Promise<void> {
    const beacon = FILE_NAME.exec(name)?.[1];
    if (!beacon) return;
    const file = path.join(dir, name);
    const own = name.startsWith(this.#prefix);
    const old = Date.now() - (await stat(file)).mtimeMs > MEMORY_MS;
    if (!own && !old) return;
    const owner = await probe(dir, beacon);
    if (owner === 'alive') return;
    const done = own && owner === 'dead' ? await this.#sweep(file, sender, limit) : old;
    if (!done) return;
    await rm(file, { force: true });
    removeBeacon(dir, beacon);
  }

  /** Reports whether the leases of a dead process need no other try. */
  async #sweep(file: string, sender: Sender, limit: Limit): Promise<boolean> {
    const leases = noted(await readFile(file, 'utf8'));
    if (hasKinds(leases)) await this.#leaveLost(file, limit).catch(() => {});
    if (!(await returnCrashed([...leases.keys()], sender, limit))) return false;
    for (const id of leases.keys()) this.swept.add(id);
    return true;
  }

  /** Moves the kinds into lost leases' files. Done twice, it could offer a lease again that has been continued. */
  async #leaveLost(file: string, limit: Limit): Promise<void> {
    let unlock;
    // oxlint-disable-next-line no-await-in-loop -- the other process may be making the file that this one needs
    while (!(unlock = await lock(file)) && !limit.ended) await sleep(TURN_MS);
    if (!unlock) return;
    try {
      const leases = noted(await readFile(file, 'utf8'));
      if (!hasKinds(leases)) return;
      await inTurn(leases, ([id, kind]) => this.lost.addLeftover(id, kind));
      await writeFile(`${file}.new`, Array.from(leases.keys(), (id) => linesOf([id, ''])).join(''), { mode: 0o600 });
      await rename(`${file}.new`, file);
    } finally {
      await unlock();
    }
  }

  #write(line: string): void {
    const open = this.#open;
    if (!open) return;
    open.size += line.length;
    if (open.size <= open.rewriteAt) return appendFileSync(open.path, line, { mode: 0o600 });
    const lines = Array.from(this.#live, linesOf).join('');
    writeFileSync(`${open.path}.new`, lines, { mode: 0o600 });
    renameSync(`${open.path}.new`, open.path);
    open.size = lines.length;
    open.rewriteAt = Math.max(LONG_BYTES, 2 * lines.length);
  }

  #discard(): void {
    const open = this.#open;
    if (!open) return;
    this.#open = undefined;
    quietly(() => rmSync(open.path, { force: true }));
    quietly(() => open.beacon.close());
  }
}

/** Goes on after errors. A folder may have more files than a process may open. */
async function inTurn<T>(items: Iterable<T>, act: (item: T) => Promise<unknown>): Promise<void> {
  // oxlint-disable-next-line no-await-in-loop
  for (const item of items) await act(item).catch(() => {});
}

function hasKinds(leases: Map<string, string>): boolean {
  return [...leases.values()].some(Boolean);
}

function linesOf([id, kind]: [string, string]): string {
  return kind ? `+${id}\n=${kind}\n` : `+${id}\n`;
}

/** Returns the leases that a file says were live, oldest first: each ID with its kind, which may be empty. */
export function noted(text: string): Map<string, string> {
  const live = new Map<string, string>();
  let before = '';
  // A line without its end was cut short, and may spell another lease's ID.
  for (const line of text.split('\n').slice(0, -1)) {
    if (line.startsWith('+')) live.set(line.slice(1), '');
    else if (line.startsWith('=') && before.startsWith('+')) live.set(before.slice(1), line.slice(1));
    else if (line.startsWith('-')) live.delete(line.slice(1));
    before = line;
  }
  return live;
}

/** Reports whether the leases need no other try. */
async function returnCrashed(ids: string[], sender: Sender, limit: Limit): Promise<boolean> {
  for (let from = 0; from < ids.length; from += MAX_BATCH) {
    const batch = batchCall(ids.slice(from, from + MAX_BATCH).map((id) => returnCall(id, true)));
    try {
      // oxlint-disable-next-line no-await-in-loop -- in the order in which they were taken
      const { value: results } = await sender.send(batch, limit);
      if (results.some((result) => result.retryable === true)) return false;
    } catch (error) {
      if (!isDefinite(error)) return false;
    }
  }
  return true;
}
