import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { quietly, systemCode } from './errors.js';
import { lock } from './lock.js';
import { parseObject, type Operation } from './wire.js';

const SUFFIX = '.lost';
const KIND = /^[\da-f]{16}-\d+$/;
const ID = /^[\w-]{1,64}$/;
/** What is between the prefix and the suffix. */
const KIND_AND_ID = /^([^-]+-[^-]+)-(.+)$/;
/** The server continues no lease that has ended longer ago. */
const MEMORY_MS = 24 * 3600 * 1000;

interface Lost {
  id: string;
  kind: string;
  file: string;
  since: number;
}

/** A lost lease that one checkout alone may continue. */
export interface Claim {
  id: string;
  /** Deletes the file if the lease is continued, and else leaves it to the next checkout. Never throws. */
  release(continued: boolean): Promise<void>;
}

/** Returns a checkout's TAG-COUNT. It continues only leases with its tag. */
export function kindOf(checkout: Operation<unknown>): string {
  const { product_id: product, user, count } = parseObject(checkout.body) ?? {};
  return `${createHash('sha256').update(`${String(product)}\n${String(user)}`).digest('hex').slice(0, 16)}-${Number(count) || 1}`;
}

/**
 * An empty file for each lost lease, by which a later checkout continues the use that was paid. All errors are ignored:
 * that checkout is an ordinary one then.
 */
export class LostFiles {
  readonly #dir: string | undefined;
  readonly #prefix: string;
  /** By tag and ID, without those that this client has claimed. */
  readonly #known = new Map<string, Map<string, Lost>>();

  constructor(dir: string | undefined, prefix: string) {
    this.#dir = dir;
    // Other clients would not see these files' locks, so they must take them for those of another prefix.
    this.#prefix = `${prefix}nodejs-`;
  }

  /** The file is there when it returns, since a program may exit as soon as it hears of the loss. */
  add(id: string, kind: string): void {
    const lost = this.#describe(id, kind, Date.now());
    if (!lost) return;
    quietly(() => {
      writeFileSync(lost.file, '', { flag: 'a', mode: 0o600 });
      this.#know(lost);
    });
  }

  /** Makes the file for a lease of a dead process. It is known after `learn`. */
  async addLeftover(id: string, kind: string): Promise<void> {
    const lost = this.#describe(id, kind, Date.now());
    if (lost) await writeFile(lost.file, '', { flag: 'a', mode: 0o600 });
  }

  /** Notes a file of the folder if it is one of these, or deletes it if it is old, whatever its prefix. */
  async learn(file: string): Promise<void> {
    if (!file.endsWith(SUFFIX)) return;
    const { mtimeMs } = await stat(file);
    if (Date.now() - mtimeMs > MEMORY_MS) return rm(file, { force: true });
    const name = path.basename(file, SUFFIX);
    const [, kind = '', id = ''] = (name.startsWith(this.#prefix) && KIND_AND_ID.exec(name.slice(this.#prefix.length))) || [];
    const lost = this.#describe(id, kind, mtimeMs);
    if (lost) this.#know(lost);
  }

  /** Locks the file that fits a checkout best, or `only` that of one lease. */
  async claim(kind: string, only?: string): Promise<Claim | undefined> {
    const known = this.#known.get(tagOf(kind));
    if (!known) return undefined;
    const best = [...known.values()].filter(({ id }) => id === (only ?? id)).toSorted((a, b) => Number(b.kind === kind) - Number(a.kind === kind) || b.since - a.since);
    for (const lost of best) {
      // oxlint-disable-next-line no-await-in-loop -- one is enough
      const claim = known.delete(lost.id) && (await this.#lock(lost));
      if (claim) return claim;
    }
    return undefined;
  }

  /** If it gets no claim, the file is known again unless it is gone. */
  async #lock(lost: Lost): Promise<Claim | undefined> {
    const unlock = await lock(lost.file).catch(() => undefined);
    const gone = await stat(lost.file).then(() => false, (error: unknown) => systemCode(error) === 'ENOENT');
    const release = async (over: boolean) => {
      if (over && !gone) await rm(lost.file, { force: true }).catch(() => {});
      await unlock?.();
      if (!over) this.#know(lost);
    };
    if (unlock && !gone) return { id: lost.id, release };
    await release(gone);
    return undefined;
  }

  #describe(id: string, kind: string, since: number): Lost | undefined {
    if (!this.#dir || !ID.test(id) || !KIND.test(kind)) return undefined;
    return { id, kind, since, file: path.join(this.#dir, `${this.#prefix}${kind}-${id}${SUFFIX}`) };
  }

  #know(lost: Lost): void {
    const tag = tagOf(lost.kind);
    this.#known.set(tag, (this.#known.get(tag) ?? new Map<string, Lost>()).set(lost.id, lost));
  }
}

function tagOf(kind: string): string {
  return kind.slice(0, kind.indexOf('-'));
}
