import * as z from 'zod';
import { readWithSpare, writeWithSpare } from '../../machine/data-directory/spare-files.ts';
import { type Member, memberSchema } from './member.ts';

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
      .parse(JSON.parse(await readWithSpare(dataDir, 'contacts.json')));
  } catch {
    return undefined;
  }
}

export async function writeContacts(dataDir: string, members: readonly Member[]): Promise<void> {
  await writeWithSpare(dataDir, 'contacts.json', `${JSON.stringify(members)}\n`);
}
