import { deferred } from '../../../lib/index.ts';
import type { Disk } from '../disk.ts';
import type { LogIdentity } from './records.ts';
import { type RecoveredLog, type Rest, recoverOlder } from './recover.ts';

type Unread = Pick<RecoveredLog, 'older' | 'chainBefore'>;

const NONE: Unread = { older: [], chainBefore: undefined };

/**
 * Segments whose entries are all in the state already. A node starts without them, and reads them while it already
 * serves requests, because peers and replicas that are behind may need them.
 */
export class OlderSegments {
  readonly #disk: Disk;
  readonly #identity: LogIdentity;
  #unread: Unread;
  readonly #awaited = deferred<void>();
  readonly #read = deferred<void>();

  constructor(disk: Disk, identity: LogIdentity, unread: Unread) {
    this.#disk = disk;
    this.#identity = identity;
    this.#unread = unread;
    if (this.isRead) this.#read.resolve();
  }

  get isRead(): boolean {
    return this.#unread.older.length === 0;
  }

  /** Resolves when a caller waits for the segments. */
  get awaited(): Promise<void> {
    return this.#awaited.promise;
  }

  /** Resolves when the older segments are read, or deleted. */
  whenRead(): Promise<void> {
    this.#awaited.resolve();
    return this.#read.promise;
  }

  /** Abandons the segments, because the log was reset or closed. @returns their numbers */
  drop(): readonly number[] {
    const { older } = this.#unread;
    this.#unread = NONE;
    this.#read.resolve();
    return older;
  }

  /** Reads the older segments; undefined if there are none, or if they were dropped. */
  async read(rest: Rest): Promise<RecoveredLog | undefined> {
    const unread = this.#unread;
    if (this.isRead) return undefined;
    const restOrEnd = () => {
      if (this.isRead) throw new Error('The older segments are no longer needed');
      return rest();
    };
    try {
      return await recoverOlder(this.#disk, this.#identity, unread, restOrEnd);
    } catch (error) {
      // The read also fails if the files were deleted meanwhile.
      if (this.isRead) return undefined;
      throw error;
    }
  }
}
