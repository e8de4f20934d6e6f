/**
 * A node can't start without a few small files, and no other node has them. Earlier releases read them, so they can't
 * get a checksum. Instead each has a spare copy.
 *
 * A file may rightly differ from its spare, because another release or an operator has written it. Releases replace a
 * file by a rename, so it counts as damaged only if it has changed in place with its length intact, has lost its end, or
 * is no longer text.
 */
import { mkdir, open, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hex, sha256, writeAtomically } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

const MODES = {
  'format.json': 0o644,
  'identity.json': 0o600,
  'audit-signing.key': 0o600,
  'tls/ca.pem': 0o644,
  'tls/node.pem': 0o600,
} as const;
type Name = keyof typeof MODES;

const NOT_TEXT = /\uFFFD|[^\P{Cc}\s]/u;

interface Content {
  /** Differs for a file that has replaced this one. */
  readonly fileId: string;
  readonly text: string;
}

/** Every release empties `tls/` when its node is removed, so no spare outlives the member and its keys. */
const spareOf = (dataDir: string, name: Name) => join(dataDir, 'tls', `${basename(name)}.spare`);

export async function writeWithSpare(dataDir: string, name: Name, text: string): Promise<void> {
  await writeAtomically(join(dataDir, name), text, MODES[name]);
  await saveSpare(dataDir, name).catch(() => {
    // The next start tries again, and logs a failure.
  });
}

/** Reads a file, or its spare if it is damaged. @throws the errors of `readFile` */
export async function readWithSpare(dataDir: string, name: Name): Promise<string> {
  const found = await contentOf(join(dataDir, name));
  const spare = await readSpare(dataDir, name);
  return spare !== undefined && isDamaged(found, spare) ? spare.text : found.text;
}

/** Replaces damaged files, and spares that are damaged, outdated or missing. The caller holds the directory's lock. */
export async function repairFromSpares(dataDir: string, log: Logger): Promise<void> {
  const repair = async (file: Name) => {
    try {
      const found = await contentOf(join(dataDir, file));
      const spare = await readSpare(dataDir, file);
      if (spare?.fileId === found.fileId && spare.text === found.text) return;
      if (spare === undefined || !isDamaged(found, spare)) return await saveSpare(dataDir, file);
      log.error({ file }, 'A file is damaged, and is restored from its spare: check the disk');
      await writeWithSpare(dataDir, file, spare.text);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        log.warn({ file, error: String(error) }, 'Could not update a file or its spare');
    }
  };
  await Promise.all((Object.keys(MODES) as Name[]).map(repair));
}

function isDamaged({ fileId, text }: Content, spare: Content): boolean {
  if (text === spare.text) return false;
  if (NOT_TEXT.test(text)) return true;
  const isShortened = spare.text.startsWith(text);
  // A new `ca.pem` may rightly lack the last CA of the previous one.
  if (fileId !== spare.fileId) return isShortened && !/(?:\n|-----)$/.test(text);
  return isShortened || Buffer.byteLength(text) === Buffer.byteLength(spare.text);
}

async function contentOf(path: string): Promise<Content> {
  await using file = await open(path);
  const { ino, birthtimeNs, mtimeNs } = await file.stat({ bigint: true });
  // File systems reuse the number of an inode at once, and some record no time of birth.
  return { fileId: `${ino} ${birthtimeNs || mtimeNs}`, text: await file.readFile('utf8') };
}

async function saveSpare(dataDir: string, name: Name): Promise<void> {
  const { fileId, text } = await contentOf(join(dataDir, name));
  const path = spareOf(dataDir, name);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeAtomically(path, `${hex(sha256(fileId + text))}\n${fileId}\n${text}`, 0o600);
}

async function readSpare(dataDir: string, name: Name): Promise<Content | undefined> {
  const stored = await readFile(spareOf(dataDir, name), 'utf8').catch(() => '');
  const [checksum, fileId = '', ...lines] = stored.split('\n');
  const text = lines.join('\n');
  return checksum === hex(sha256(fileId + text)) ? { fileId, text } : undefined;
}
