import {
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { healLeftOver } from '../heal/heal-left-over.ts';
import { healStateFile } from '../heal/heal-plan.ts';
import { isRunning, processIdentity } from '../heal/process-identity.ts';

const PREFIX = 'strongroom-seeded-';
const OWNER_FILE = 'owner.json';

const ownerSchema = z.object({
  pid: z.int().positive(),
  started: z.string().min(1),
  /** The owner's PID namespace, outside of which its process id means nothing. */
  namespace: z.string(),
});

/**
 * Creates a temporary folder that records its owner.
 * @param what becomes part of the folder's name.
 */
export function makeOwnedFolder(what: string): string {
  const folder = mkdtempSync(join(tmpdir(), `${PREFIX}${what}-`));
  const owner = { ...processIdentity(process.pid), namespace: pidNamespace() };
  writeFileSync(join(folder, OWNER_FILE), JSON.stringify(owner));
  return folder;
}

/**
 * Removes the folders of runs that were killed, after stopping their nodes. Skips folders that have no readable owner,
 * belong to another user, or belong to a running process.
 * @returns the removed folders.
 */
export async function removeAbandoned(say: (line: string) => void): Promise<readonly string[]> {
  const removed: string[] = [];
  for (const name of readdirSync(tmpdir()).filter((one) => one.startsWith(PREFIX))) {
    const folder = join(tmpdir(), name);
    if (!isAbandoned(folder)) continue;
    try {
      if (existsSync(join(folder, healStateFile))) await healLeftOver(folder);
      rmSync(folder, { recursive: true, force: true });
      removed.push(folder);
    } catch (error) {
      say(`${folder} of a run that was killed stays: ${String(error)}`);
    }
  }
  return removed;
}

function isAbandoned(folder: string): boolean {
  try {
    const about = lstatSync(folder);
    if (!about.isDirectory() || about.uid !== process.getuid?.()) return false;
    const text = readFileSync(join(folder, OWNER_FILE), 'utf8');
    const { namespace, ...owner } = ownerSchema.parse(JSON.parse(text));
    return namespace === pidNamespace() && !isRunning(owner);
  } catch {
    // The folder is still being created, or comes from an older version.
    return false;
  }
}

function pidNamespace(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}
