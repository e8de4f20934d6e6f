import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { writeAtomically } from '../../../lib/index.ts';
import { type Member, memberSchema } from './member.ts';

const file = (dataDir: string) => join(dataDir, 'contacts.json');

/**
 * The members that this node knew last. They are stored outside of its state, so that it can find the others after it
 * lost that state, even if they moved.
 * @returns undefined if nothing was stored yet.
 */
export async function readContacts(dataDir: string): Promise<readonly Member[] | undefined> {
  try {
    return z
      .array(memberSchema)
      .min(1)
      .parse(JSON.parse(await readFile(file(dataDir), 'utf8')));
  } catch {
    return undefined;
  }
}

export async function writeContacts(dataDir: string, members: readonly Member[]): Promise<void> {
  await writeAtomically(file(dataDir), `${JSON.stringify(members)}\n`, 0o600);
}
