/**
 * A node can't start without a few small files, and no other node has them. Earlier releases read them, so they can't
 * get a checksum. Instead each has a spare copy.
 *
 * A file may rightly differ from its spare, because another release or an operator has written it. So it counts as
 * damaged only if the disk can't read it, if its time of modification is unchanged, or if nobody would write it
 * that way.
 */
import { existsSync } from 'node:fs';
import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hex, isReadFault, sha256, writeAtomically } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

const MODES = {
  'format.json': 0o644,
  'identity.json': 0o600,
  'contacts.json': 0o600,
  'audit-signing.key': 0o600,
  'tls/ca.pem': 0o644,
  'tls/node.pem': 0o600,
} as const;
type Name = keyof typeof MODES;

/** The state has another name while a rebuild or a salvage replaces it. */
const STATE_FOLDER = /^(?:state\b|salvage\.ready$)/;
const NOT_TEXT = /\uFFFD|[^\P{Cc}\s]/u;

interface Content {
  readonly modifiedAtMs: number;
  readonly text: string;
}

/** Stands for a file that the disk can't read. It is no text, so it counts as damaged. */
const UNREADABLE: Content = { modifiedAtMs: 0, text: '\0' };

/** Every release empties `tls/` when its node is removed, so no spare outlives the member and its keys. */
const spareOf = (dataDir: string, name: Name) => join(dataDir, 'tls', `${basename(name)}.spare`);

export async function writeWithSpare(dataDir: string, name: Name, text: string): Promise<void> {
  // An outdated spare would retain a replaced key.
  if ((await readSpare(dataDir, name))?.text !== text)
    await rm(spareOf(dataDir, name), { force: true });
  await writeAtomically(join(dataDir, name), text, MODES[name]);
  await saveSpare(dataDir, name).catch(() => {
    // The next start tries again, and logs a failure.
  });
}

/** Reads a file, or its spare if it is damaged. @throws the errors of `readFile` */
export async function readWithSpare(dataDir: string, name: Name): Promise<string> {
  const { found, spare } = await readBoth(dataDir, name);
  return spare !== undefined && isDamaged(found, spare) ? spare.text : found.text;
}

/** Replaces damaged files, and spares that are damaged, outdated or missing. The caller holds the directory's lock. */
export async function repairFromSpares(dataDir: string, log: Logger): Promise<void> {
  const repair = async (file: Name) => {
    try {
      const { found, spare } = await readBoth(dataDir, file);
      if (spare?.modifiedAtMs === found.modifiedAtMs && spare.text === found.text) return;
      if (spare === undefined || !isDamaged(found, spare)) return await saveSpare(dataDir, file);
      log.error({ file }, 'A file is damaged, and is restored from its spare: check the disk');
      await writeWithSpare(dataDir, file, spare.text);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        log.warn({ file, error: String(error) }, 'Could not update a file or its spare');
    }
  };
  // Other files may have been deleted on purpose. Without this one, the node would replace its keys as if it were new.
  const identity = 'identity.json';
  const hasState = (await readdir(dataDir)).some((name) => STATE_FOLDER.test(name));
  if (hasState && (await restoreIfMissing(dataDir, identity)))
    log.error(
      { file: identity },
      'A file is missing, and is restored from its spare: check the disk',
    );
  await Promise.all((Object.keys(MODES) as Name[]).map(repair));
}

/**
 * Restores a missing file. The caller holds the lock.
 * @returns whether it did
 */
export async function restoreIfMissing(dataDir: string, name: Name): Promise<boolean> {
  const spare = existsSync(join(dataDir, name)) ? undefined : await readSpare(dataDir, name);
  if (spare !== undefined) await writeWithSpare(dataDir, name, spare.text);
  return spare !== undefined;
}

/** The user who owns a file, or else its spare; undefined if neither can be found. */
export async function ownerWithSpare(dataDir: string, name: Name): Promise<number | undefined> {
  const path = [join(dataDir, name), spareOf(dataDir, name)].find((one) => existsSync(one));
  return path === undefined ? undefined : (await stat(path)).uid;
}

async function readBoth(
  dataDir: string,
  name: Name,
): Promise<{ found: Content; spare: Content | undefined }> {
  const spare = await readSpare(dataDir, name);
  try {
    return { found: await contentOf(join(dataDir, name)), spare };
  } catch (error) {
    if (spare === undefined || !isReadFault(error)) throw error;
    return { found: UNREADABLE, spare };
  }
}

function isDamaged({ modifiedAtMs, text }: Content, spare: Content): boolean {
  if (text === spare.text) return false;
  if (Math.abs(modifiedAtMs - spare.modifiedAtMs) < 1 || NOT_TEXT.test(text)) return true;
  // A new `ca.pem` may rightly lack the last CA of the previous one.
  if (spare.text.startsWith(text)) return !/(?:\n|-----)$/.test(text);
  return differInOneBit(Buffer.from(text), Buffer.from(spare.text));
}

function differInOneBit(first: Buffer, second: Buffer): boolean {
  const [bits = 0, ...more] = first.map((byte, at) => byte ^ (second[at] ?? 0)).filter(Boolean);
  return first.length === second.length && more.length === 0 && (bits & (bits - 1)) === 0;
}

async function contentOf(path: string): Promise<Content> {
  await using file = await open(path);
  return { modifiedAtMs: (await file.stat()).mtimeMs, text: await file.readFile('utf8') };
}

async function saveSpare(dataDir: string, name: Name): Promise<void> {
  const { modifiedAtMs, text } = await contentOf(join(dataDir, name));
  const path = spareOf(dataDir, name);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeAtomically(
    path,
    `${hex(sha256(modifiedAtMs + text))}\n${modifiedAtMs}\n${text}`,
    0o600,
  );
}

async function readSpare(dataDir: string, name: Name): Promise<Content | undefined> {
  const stored = await readFile(spareOf(dataDir, name), 'utf8').catch(() => '');
  const [checksum, time = '', ...lines] = stored.split('\n');
  const text = lines.join('\n');
  return checksum === hex(sha256(time + text)) ? { modifiedAtMs: Number(time), text } : undefined;
}
