import { gunzipSync } from 'node:zlib';
import { badSnapshot } from './bad-snapshot.ts';
import { type OldBarrier, parseJson } from './old-barrier.ts';
import type { StateFile } from './state-file.ts';

/** The first byte of a gzipped JSON entry. */
const GZIPPED = 0x47;
const UNZIPPED_BYTES_MAX = 256 * 1024 * 1024;

/** An entry of the old vault. It is decrypted when it is read. Reading throws `cli.invalid-file`. */
export interface OldEntry {
  /** The entry's path below the folder that was listed. */
  readonly name: string;
  readonly bytes: () => Buffer;
  readonly json: <T>() => T;
}

/** The entries below one path of the old vault's storage, such as those of a mount. Folders end with "/". */
export class OldStorage {
  readonly #state: StateFile;
  readonly #barrier: OldBarrier;
  readonly base: string;

  constructor(state: StateFile, barrier: OldBarrier, base: string) {
    this.#state = state;
    this.#barrier = barrier;
    this.base = base;
  }

  within(folder: string): OldStorage {
    return new OldStorage(this.#state, this.#barrier, this.base + folder);
  }

  has(path: string): boolean {
    return this.#state.get(this.base + path) !== undefined;
  }

  bytes(path: string): Buffer | undefined {
    const value = this.#state.get(this.base + path);
    return value && this.#decrypt(this.base + path, value);
  }

  json<T>(path: string): T | undefined {
    const bytes = this.bytes(path);
    return bytes && jsonOf<T>(bytes);
  }

  /** All entries below a folder, at all depths, sorted. @param from the first name of interest. */
  *entries(folder = '', from = ''): Generator<OldEntry> {
    const prefix = this.base + folder;
    for (const { path, value } of this.#state.below(prefix, prefix + from)) {
      const bytes = () => this.#decrypt(path, value);
      yield { name: path.slice(prefix.length), bytes, json: () => jsonOf(bytes()) };
    }
  }

  #decrypt(path: string, value: Buffer): Buffer {
    return this.#barrier.decrypt(path, value);
  }
}

function jsonOf<T>(bytes: Buffer): T {
  if (bytes[0] !== GZIPPED) return parseJson(bytes);
  let unzipped: Buffer;
  try {
    unzipped = gunzipSync(bytes.subarray(1), { maxOutputLength: UNZIPPED_BYTES_MAX });
  } catch (cause) {
    throw badSnapshot('an entry is not the compressed JSON that was expected', cause);
  }
  return parseJson(unzipped);
}
