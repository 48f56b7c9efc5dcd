// Locks that a dead process loses. That of FILE is the folder FILE.lock, whose only entry is named after its holder's beacon.
// No folder can be renamed over one with an entry, so one taker wins, and no late one can remove a living holder's entry.

import { mkdir, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Beacon, probe, removeBeacon } from './beacon.js';
import { quietly } from './errors.js';

export const LOCK_SUFFIX = '.lock';

/** Returns what unlocks the file and never throws, or nothing if it is locked. Throws if no lock can be made, as on a full disk. */
export async function lock(file: string): Promise<(() => Promise<void>) | undefined> {
  const folder = file + LOCK_SUFFIX;
  if (!(await clearLock(folder))) return undefined;
  const dir = path.dirname(file);
  const beacon = new Beacon(dir);
  const fresh = path.join(dir, beacon.name + LOCK_SUFFIX);
  const leave = async (at: string) => {
    await remove(at, beacon.name);
    quietly(() => beacon.close());
  };
  try {
    await mkdir(fresh, { mode: 0o700 });
    await writeFile(path.join(fresh, beacon.name), '', { mode: 0o600 });
  } catch (error) {
    await leave(fresh);
    throw error;
  }
  if (await rename(fresh, folder).then(() => true, () => false)) return () => leave(folder);
  await leave(fresh);
  return undefined;
}

/** Removes a lock's folder if its holder is dead, and reports whether the lock is free. */
export async function clearLock(folder: string): Promise<boolean> {
  const dir = path.dirname(folder);
  const [holder] = await readdir(folder).catch(() => []);
  if (holder === undefined) return true;
  if ((await probe(dir, holder)) !== 'dead') return false;
  await remove(folder, holder);
  quietly(() => removeBeacon(dir, holder));
  return true;
}

async function remove(folder: string, holder: string): Promise<void> {
  await rm(path.join(folder, holder), { force: true }).catch(() => {});
  await rmdir(folder).catch(() => {});
}
