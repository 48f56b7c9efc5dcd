import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { ConfigError, describe, systemCode, UnfinishedError } from './errors.js';
import { machineId } from './fingerprint.js';
import { quietly } from './leasefile.js';
import type { Settings } from './settings.js';
import type { Limit } from './time.js';
import { parseObject, text } from './wire.js';

/** Clients in other languages lock in other ways, so each has files of its own. */
const SUFFIX = '.nodejs';
const TIME_DIGITS = 12;
const LOCK_PAUSE_MS = 50;
/** Node cannot lock files. A lock is a folder that its holder touches, and is free once that stops. */
const LOCK_TOUCH_MS = 1000;
const LOCK_STALE_MS = 10_000;

const MEMBERS = ['productId', 'request', 'idempotencyKey', 'leaseId', 'fingerprint', 'token', 'keyId', 'publicKey'] as const;

/** A seat is being asked for (`request`), borrowed (`token`), or to be returned. What it lacks is empty. */
export type Entry = Record<(typeof MEMBERS)[number], string>;

/**
 * The file of a borrowed seat:
 *
 *     001772442000\n     the latest time that this machine's clock has shown, in seconds
 *     {"productId":…}    an Entry
 *
 * A change replaces the whole file, under a lock. Only the time is written in place and without one: if the file was
 * replaced meanwhile, that goes to the old one, and brings no returned seat back.
 */
export class BorrowFile {
  readonly productId: string;
  readonly #dir: string;
  readonly #path: string;

  constructor(settings: Settings, productId: string) {
    if (!settings.leaseDir) throw new ConfigError('a borrowed seat needs a leaseDir to be kept in');
    this.productId = productId;
    this.#dir = settings.leaseDir;
    this.#path = path.join(this.#dir, prefixOf(settings) + digest(productId) + SUFFIX);
  }

  /** Returns the product for which a lease is borrowed, if it is. */
  static productOf(settings: Settings, leaseId: string): string | undefined {
    const dir = settings.leaseDir;
    let productId: string | undefined;
    if (!dir || !leaseId) return undefined;
    quietly(() => {
      const prefix = prefixOf(settings);
      const names = fs.readdirSync(dir).filter((name) => name.startsWith(prefix) && name.endsWith(SUFFIX));
      productId = names.map((name) => read(path.join(dir, name))).find((entry) => entry?.leaseId === leaseId)?.productId;
    });
    return productId;
  }

  /** Returns nothing if there is no file, or none that says anything. */
  read(): Entry | undefined {
    return read(this.#path);
  }

  /** Like `read`, but notes the time in the file, and returns the one that was there. Throws if there is no file. */
  readAndNote(): { entry: Entry; notedAt: number } | undefined {
    let fd: number | undefined;
    quietly(() => (fd = fs.openSync(this.#path, 'r+')));
    const open = fd ?? fs.openSync(this.#path, 'r');
    try {
      const found = parse(fs.readFileSync(open, 'utf8'));
      if (found && Date.now() > found.notedAt) quietly(() => fs.writeSync(open, stamp(), 0));
      return found;
    } finally {
      fs.closeSync(open);
    }
  }

  /** Replaces the file, so that a loss of power leaves the old or the new one. */
  write(entry: Partial<Entry>): void {
    const next = `${this.#path}.new`;
    flush(next, 'w', `${stamp()}\n${JSON.stringify({ ...entry, productId: this.productId })}`);
    fs.renameSync(next, this.#path);
    quietly(() => flush(this.#dir, 'r')); // not every system can
  }

  remove(): void {
    fs.rmSync(this.#path, { force: true });
  }

  /** Keeps other calls and processes away while the work goes on. */
  async locked<T>(limit: Limit, work: () => Promise<T>): Promise<T> {
    const lock = `${this.#path}.lock`;
    const touch = () => quietly(() => fs.utimesSync(lock, Date.now() / 1000, Date.now() / 1000));
    try {
      fs.mkdirSync(this.#dir, { recursive: true, mode: 0o700 });
      while (!take(lock)) {
        // oxlint-disable-next-line no-await-in-loop -- until the other call is done
        await limit.sleep(LOCK_PAUSE_MS);
        if (limit.ended) throw new UnfinishedError({ attempts: 0, unknown: false, cause: limit.reason });
      }
      touch();
      const touching = setInterval(touch, LOCK_TOUCH_MS).unref();
      return await work().finally(() => {
        clearInterval(touching);
        quietly(() => fs.rmdirSync(lock));
      });
    } catch (cause) {
      if (!(cause instanceof Error && 'syscall' in cause)) throw cause;
      throw new ConfigError(`leaseDir cannot keep a borrowed seat: ${describe(cause)}`, { cause });
    }
  }
}

function take(lock: string): boolean {
  try {
    fs.mkdirSync(lock, { mode: 0o700 });
    return true;
  } catch (error) {
    if (systemCode(error) !== 'EEXIST') throw error;
    quietly(() => Math.abs(Date.now() - fs.statSync(lock).mtimeMs) > LOCK_STALE_MS && fs.rmdirSync(lock));
    return false;
  }
}

/** Not by key or fingerprint, which change while a seat is away. Machines may share a home. */
function prefixOf({ home }: Settings): string {
  return `borrowed-${digest(`${home.hostname} ${machineId()}`)}-`;
}

function digest(value: string): string {
  return createHash('sha256').update(value).digest('hex').slice(0, 16);
}

function stamp(): string {
  return String(Math.floor(Date.now() / 1000)).padStart(TIME_DIGITS, '0');
}

function flush(file: string, flags: string, content?: string): void {
  const fd = fs.openSync(file, flags, 0o600);
  try {
    if (content) fs.writeFileSync(fd, content);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

function read(file: string): Entry | undefined {
  try {
    return parse(fs.readFileSync(file, 'utf8'))?.entry;
  } catch (error) {
    if (systemCode(error) !== 'ENOENT') throw error;
    return undefined;
  }
}

function parse(content: string): { entry: Entry; notedAt: number } | undefined {
  const seconds = content.slice(0, TIME_DIGITS);
  const saved = /^\d+$/.test(seconds) && parseObject(content.slice(TIME_DIGITS));
  if (!saved) return undefined;
  return { entry: Object.fromEntries(MEMBERS.map((name) => [name, text(saved[name])])) as Entry, notedAt: Number(seconds) * 1000 };
}
