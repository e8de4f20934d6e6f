import { createHash } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';
import { type Clock, hex, StrongroomError, type Timer, utf8Bytes } from '../../../lib/index.ts';
import { LAYOUT_RECORD } from '../../../seal/index.ts';
import { KEYRING_RECORD, type RestoreSecretsRequest } from '../../../vault/index.ts';
import type { ForeignSeals, SnapshotKeys } from '../snapshots/foreign-seal.ts';
import { parseHeader } from '../snapshots/snapshot-header.ts';
import { HEADER_ENTRY } from './search-snapshot.ts';

const IDLE_MS = 60_000;
/** A restore in a namespace needs two: one without that namespace's key, and one with it. */
const OPEN_MAX = 8;

type Sealed = Pick<RestoreSecretsRequest, 'clusterId' | 'foreign' | 'seal' | 'shares'>;

interface OpenedBackup {
  readonly keys: SnapshotKeys;
  timer: Timer;
}

export interface OpenedBackupsOptions {
  readonly clusterId: string;
  readonly seals: ForeignSeals;
  readonly clock: Clock;
}

/**
 * The keyrings of snapshots from which secrets are being restored. Each stays open for a minute after its last use,
 * because a restore needs it again and again, and an HSM is slow.
 */
export class OpenedBackups implements Disposable {
  readonly #options: OpenedBackupsOptions;
  readonly #open = new Map<string, OpenedBackup>();

  constructor(options: OpenedBackupsOptions) {
    this.#options = options;
  }

  /**
   * @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed`, `seal.sealed`
   */
  async barrierOf(sealed: Sealed): Promise<Barrier> {
    const name = nameOf(sealed);
    const found = this.#open.get(name);
    if (found !== undefined) {
      found.timer.cancel();
      found.timer = this.#closeLater(name);
      return found.keys.barrier;
    }
    const keys = await this.#openOne(sealed);
    const [oldest] = this.#open.keys();
    if (this.#open.size >= OPEN_MAX && oldest !== undefined) this.#close(oldest);
    this.#close(name);
    this.#open.set(name, { keys, timer: this.#closeLater(name) });
    return keys.barrier;
  }

  /** Closes all snapshots' keyrings, because a sealed node must have no keys. */
  [Symbol.dispose](): void {
    for (const name of this.#open.keys()) this.#close(name);
  }

  async #openOne({ clusterId, foreign, seal, shares }: Sealed): Promise<SnapshotKeys> {
    const { seals, clusterId: own } = this.#options;
    const values = new Map(seal.map(({ name, value }) => [name, value]));
    if (!values.has(KEYRING_RECORD) || !values.has(LAYOUT_RECORD)) throw invalid('it has no seal');
    if (clusterId !== own && !foreign) {
      throw invalid('it is from another cluster; if its seal can be opened here, add --foreign');
    }
    const header = values.get(HEADER_ENTRY);
    const read = (name: string) => values.get(name);
    const snapshot = { clusterId, header: header && parseHeader(header), read };
    return await seals.open(snapshot, { shares, foreign });
  }

  #closeLater(name: string): Timer {
    return this.#options.clock.after(IDLE_MS, () => this.#close(name));
  }

  #close(name: string): void {
    const stored = this.#open.get(name);
    stored?.timer.cancel();
    stored?.keys[Symbol.dispose]();
    this.#open.delete(name);
  }
}

/** Returns a backup's cache key. It covers everything that opened it, so callers without the shares don't find it. */
function nameOf({ clusterId, foreign, seal, shares }: Sealed): string {
  const hash = createHash('sha256').update(`${clusterId} ${foreign}`);
  for (const { name, value } of seal)
    hash.update(utf8Bytes(`${name} ${value.length} `)).update(value);
  for (const share of shares) hash.update(utf8Bytes(`${share.length} ${share}`));
  return hex(hash.digest());
}

function invalid(why: string): StrongroomError {
  return new StrongroomError(
    'store.snapshot-invalid',
    `Cannot use the snapshot: ${why}. Nothing was changed`,
  );
}
