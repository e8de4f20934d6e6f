import { createHash, createHmac, randomBytes } from 'node:crypto';
import { hasCode, type Payload, parseExactly, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import type { TargetCalls } from '../move.ts';
import { textOfSettings } from './same-settings.ts';

/** The mount that stores the state of settings at their import. */
export const NOTES_MOUNT = 'import-notes';
const KEY = 'key';

/** Digests of an item on both sides after its import. */
export interface Note {
  readonly there: string;
  readonly here: string;
  /** Whether the import has created the item, which did not exist in the target before. */
  readonly isMade: boolean;
  /** Fields that the target has accepted and doesn't return, because their values ask for nothing that it wouldn't do. */
  readonly implied?: readonly string[];
}

/**
 * Records what was imported, to distinguish later changes in the target from those at the source. The notes are stored
 * in the cluster, so an import can continue on any machine after an interruption.
 */
export class Notes {
  readonly #target: TargetCalls;
  readonly #key: Uint8Array;

  private constructor(target: TargetCalls, key: Uint8Array) {
    this.#target = target;
    this.#key = key;
  }

  /** Opens the notes of earlier imports. @param isPlan writes nothing, so there may be no notes. */
  static async open(target: TargetCalls, isPlan: boolean): Promise<Notes> {
    const known = await read<{ readonly key: string }>(target, KEY);
    if (known !== undefined) return new Notes(target, Buffer.from(known.key, 'hex'));
    const key = randomBytes(32);
    if (!isPlan) {
      await target
        .call('namespace.mount', {
          path: NOTES_MOUNT,
          type: 'kv1',
          description: 'What "strongroom import vault" has brought. Disable it after the switch',
        })
        .catch((error: unknown) => {
          if (!hasCode(error, 'mount.in-use')) throw error;
        });
      await write(target, KEY, { key: key.toString('hex') });
    }
    return new Notes(target, key);
  }

  read(path: string): Promise<Note | undefined> {
    return read<Note>(this.#target, nameOf(path));
  }

  write(
    path: string,
    there: Payload,
    here: Payload,
    facts: Pick<Note, 'isMade' | 'implied'>,
  ): Promise<void> {
    return write(this.#target, nameOf(path), {
      there: this.digest(there),
      here: this.digest(here),
      ...facts,
    });
  }

  /** The source's settings without the fields that the target has accepted with these very values, and doesn't return. */
  async comparable(path: string, source: Payload): Promise<Payload> {
    const { there, implied = [] } = (await this.read(path)) ?? {};
    if (there !== this.digest(source)) return source;
    return Object.fromEntries(Object.entries(source).filter(([name]) => !implied.includes(name)));
  }

  digest(settings: Payload): string {
    return createHmac('sha256', this.#key).update(textOfSettings(settings)).digest('hex');
  }
}

/** Returns the name of an item's note. It is a hash, because the path may be longer than a name can be. */
function nameOf(path: string): string {
  const hash = createHash('sha256').update(path).digest('hex');
  return `${hash.slice(0, 2)}/${hash.slice(2, 40)}`;
}

async function read<T>(target: TargetCalls, path: string): Promise<T | undefined> {
  try {
    const { data } = await target.call('kv1.get', { mount: NOTES_MOUNT, path });
    return parseExactly(utf8Text(data)) as T;
  } catch (error) {
    if (hasCode(error, 'kv.not-found', 'mount.not-found')) return undefined;
    throw error;
  }
}

async function write(target: TargetCalls, path: string, note: object): Promise<void> {
  const data = utf8Bytes(JSON.stringify(note));
  await target.call('kv1.put', { mount: NOTES_MOUNT, path, data });
}
