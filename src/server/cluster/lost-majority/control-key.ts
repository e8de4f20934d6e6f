import { timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hex, type Random, StrongroomError, sha256, writeAtomically } from '../../../lib/index.ts';

const KEY_BYTES = 32;

const controlKeyFile = (dataDir: string) => join(dataDir, 'control.key');

/**
 * Proves that somebody can read this node's data directory, and so could do anything to the node anyway. It is for
 * emergencies in which no token can be checked.
 */
export class ControlKey {
  readonly #digest: Uint8Array;

  private constructor(text: string) {
    this.#digest = sha256(text);
  }

  /** Creates a new key at each start. Only the service's user and root can read it. */
  static async make(dataDir: string, random: Random): Promise<ControlKey> {
    const text = hex(random.bytes(KEY_BYTES));
    await writeAtomically(controlKeyFile(dataDir), `${text}\n`, 0o600);
    return new ControlKey(text);
  }

  matches(presented: string): boolean {
    return timingSafeEqual(this.#digest, sha256(presented.trim()));
  }

  /** @throws StrongroomError `auth.permission-denied` */
  require(presented: string): void {
    if (this.matches(presented)) return;
    throw new StrongroomError(
      'auth.permission-denied',
      'Cannot do this without the control key of this node: it is in control.key of its data directory, and changes with each start',
    );
  }
}

/** @throws the errors of `readFile` */
export async function readControlKey(dataDir: string): Promise<string> {
  return (await readFile(controlKeyFile(dataDir), 'utf8')).trim();
}
