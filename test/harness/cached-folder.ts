import { hash } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { mkdir, rename, rm, utimes } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join, resolve } from 'node:path';
import { lock } from './exclusively.ts';

/** Entries of one name. With more than one, checkouts of different branches don't evict each other's. */
const ENTRIES_MAX = 3;
const KEY_DIGITS = 16;

export const CHECKOUT_CACHE: string = resolve('node_modules/.cache');

interface CacheEntry {
  readonly name: string;
  /** Everything else that the contents depend on. */
  readonly inputs: readonly (string | Uint8Array)[];
  /** The default is the user's cache, which all checkouts share. */
  readonly within?: string;
}

/**
 * Returns a folder that `fill` has written, in this run or an earlier one. Other processes wait while one fills it. The
 * folder gets its name only when it is complete, so its files must not contain their own path.
 */
export async function cachedFolder(
  { name, inputs, within = userCache() }: CacheEntry,
  fill: (folder: string) => Promise<void>,
): Promise<string> {
  const parent = join(within, name);
  const digests = inputs.map((input) => hash('sha256', input));
  const folder = join(parent, hash('sha256', digests.join()).slice(0, KEY_DIGITS));
  await mkdir(parent, { recursive: true });
  using _held = await lock(name, within);
  if (!existsSync(folder)) {
    await evict(parent);
    // The name is new, because the children of a killed process may still write to theirs.
    const partial = `${folder}-${crypto.randomUUID()}`;
    await mkdir(partial);
    await fill(partial);
    await rename(partial, folder);
  }
  await utimes(folder, new Date(), new Date());
  return folder;
}

/** Deletes unfinished entries, and the least recently used ones. */
async function evict(parent: string): Promise<void> {
  const usedAtMs = (name: string): number => statSync(join(parent, name)).mtimeMs;
  const names = readdirSync(parent).sort((a, b) => usedAtMs(b) - usedAtMs(a));
  const retained = names.filter((name) => name.length === KEY_DIGITS).slice(0, ENTRIES_MAX - 1);
  for (const name of names) if (!retained.includes(name)) await discardCached(join(parent, name));
}

/** Renames the folder first, because an interrupted deletion would leave an entry that seems complete. */
export async function discardCached(folder: string): Promise<void> {
  const discarded = `${folder}-`;
  await rename(folder, discarded);
  await rm(discarded, { recursive: true, force: true, maxRetries: 3 });
}

function userCache(): string {
  try {
    // Not HOME, because each run of tests has its own.
    const folder = join(userInfo().homedir, '.cache/strongroom-tests');
    mkdirSync(folder, { recursive: true });
    accessSync(folder, constants.W_OK);
    return folder;
  } catch {
    // A container's user may have no home.
    return CHECKOUT_CACHE;
  }
}
