import { crc32 } from 'node:zlib';
import { type Clock, StrongroomError, systemClock, utf8Bytes } from '../../../lib/index.ts';
import type { HardState, LogIndex, NodeId, Term } from '../../core/index.ts';
import type { Disk, OverwriteFile } from '../disk.ts';
import type { LogIdentity } from './records.ts';

/**
 * The high-water mark: the least that this node has promised, stored outside the log. If the log ends before it, the
 * log was rolled back, truncated or replaced. The mark may be older than the log, but never newer.
 */
export interface HighWater {
  readonly term: Term;
  readonly vote: NodeId | undefined;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** A number that increases with each start of this node (see `nextIncarnation`). */
  readonly incarnation: number;
  /**
   * Some promises are lost, so the node does not vote until it has caught up with the leader's log. `'forgetful'`: this
   * mark does not even contain the terms of all promises. Older versions read it as `true`.
   */
  readonly recovering: boolean | 'forgetful';
  /** The longest time for which any process of this node promised to vote for nobody else (`VoteSilence`). */
  readonly promisedMs: number;
  /** The promises that other nodes made to this one, encoded by `Pledges`. */
  readonly pledges: string;
}

export const NO_HIGH_WATER: HighWater = {
  term: 0 as Term,
  vote: undefined,
  lastIndex: 0 as LogIndex,
  lastTerm: 0 as Term,
  incarnation: 0,
  recovering: false,
  promisedMs: 0,
  pledges: '',
};

/** Two files, written alternately, so that a crash during one write leaves the other intact. */
const SLOTS = ['high-water-a', 'high-water-b'] as const;

/**
 * Each copy has this size, so that a newer one completely overwrites the older. The mark is written five times a
 * second, and opening and truncating a file each time took five trips through the thread pool.
 */
const COPY_BYTES = 512;
/** The space for pledges in the mark, if all its numbers have their maximum length. */
export const PLEDGES_CHARACTERS_MAX = 220;

/** Reads and writes the high-water mark. One call at a time. */
export class HighWaterFile {
  readonly #disk: Disk;
  readonly #identity: LogIdentity;
  #current: HighWater | undefined;
  #writes: number;
  #directorySynced = false;
  readonly #files = new Map<string, OverwriteFile>();

  private constructor(
    disk: Disk,
    identity: LogIdentity,
    found: { readonly mark: HighWater; readonly writes: number } | undefined,
  ) {
    this.#disk = disk;
    this.#identity = identity;
    this.#current = found?.mark;
    this.#writes = found?.writes ?? 0;
  }

  static async open(disk: Disk, identity: LogIdentity): Promise<HighWaterFile> {
    const names = await disk.list();
    let newest: { readonly mark: HighWater; readonly writes: number } | undefined;
    for (const slot of SLOTS) {
      if (!names.includes(slot)) continue;
      const read = decode(await disk.read(slot));
      if (read === undefined) continue;
      requireSameNode(read.identity, identity);
      if (newest === undefined || read.writes > newest.writes) newest = read;
    }
    return new HighWaterFile(disk, identity, newest);
  }

  /** The stored mark; `undefined` on the first start, and if both copies are lost. */
  current(): HighWater | undefined {
    return this.#current;
  }

  /** Writes the mark, and resolves when it is durable. */
  async write(mark: HighWater): Promise<void> {
    this.#writes += 1;
    const slot = SLOTS[this.#writes % 2 === 0 ? 0 : 1];
    const file = this.#files.get(slot) ?? (await this.#open(slot));
    await file.overwrite(encode(mark, this.#identity, this.#writes));
    if (!this.#directorySynced) {
      await this.#disk.syncDirectory();
      // Both files must be found after a crash, so the first two writes sync the directory.
      this.#directorySynced = this.#writes >= 2;
    }
    this.#current = mark;
  }

  /** Closes both files. Nothing may be written afterwards. */
  async close(): Promise<void> {
    const files = [...this.#files.values()];
    this.#files.clear();
    await Promise.all(files.map((file) => file.close()));
  }

  async #open(slot: string): Promise<OverwriteFile> {
    const file = await this.#disk.openOverwrite(slot);
    this.#files.set(slot, file);
    return file;
  }
}

/**
 * The incarnation for the next start of this node. It must be higher than every earlier one, including those that its
 * disk has lost. So it follows the wall time. If that is behind, it counts up by a step that depends on the time, because
 * two starts from the same copy of a disk must not look like one process.
 */
export async function nextIncarnation(
  sidecar: Disk,
  identity: LogIdentity,
  clock: Pick<Clock, 'wallMs'> = systemClock,
): Promise<number> {
  const file = await HighWaterFile.open(sidecar, identity);
  const last = file.current()?.incarnation ?? 0;
  const nowMs = Math.floor(clock.wallMs());
  return nowMs > last ? nowMs : last + 1 + (nowMs % 10_000);
}

/**
 * Whether a log contains everything that was promised. The entry at the mark is in every log that was not truncated or
 * rolled back, because the mark is lowered before any entry below it is replaced.
 *
 * @param termAt returns the term of an entry in the log, `undefined` if it is compacted.
 */
export function holdsPromises(
  mark: HighWater,
  hard: HardState,
  lastIndex: LogIndex,
  termAt: (index: LogIndex) => Term | undefined,
): boolean {
  if (hard.term < mark.term) return false;
  if (hard.term === mark.term && mark.vote !== undefined && hard.vote !== mark.vote) return false;
  if (lastIndex < mark.lastIndex) return false;
  return (termAt(mark.lastIndex) ?? mark.lastTerm) === mark.lastTerm;
}

/** The length of the checksum and the space that precede the mark's text. */
const CHECKSUM_BYTES = 9;

function encode(mark: HighWater, identity: LogIdentity, writes: number): Uint8Array {
  const json = JSON.stringify({ ...mark, ...identity, vote: mark.vote ?? 0, writes });
  const text = json.padEnd(COPY_BYTES - CHECKSUM_BYTES - 1);
  return utf8Bytes(`${crc32(text).toString(16).padStart(8, '0')} ${text}\n`);
}

function decode(
  bytes: Uint8Array,
):
  | { readonly mark: HighWater; readonly identity: LogIdentity; readonly writes: number }
  | undefined {
  const line = Buffer.from(bytes).toString('latin1');
  const text = line.slice(CHECKSUM_BYTES, -1);
  if (line.slice(0, CHECKSUM_BYTES) !== `${crc32(text).toString(16).padStart(8, '0')} `)
    return undefined;
  // The checksum is right, so `encode` wrote this.
  const value = JSON.parse(text) as Omit<HighWater, 'vote'> &
    LogIdentity & { vote: NodeId; writes: number };
  const { clusterId, groupId, node, writes, vote, ...rest } = value;
  return {
    // Marks from older releases contain no pledges, so the defaults fill in.
    mark: { ...NO_HIGH_WATER, ...rest, vote: vote === 0 ? undefined : vote },
    identity: { clusterId, groupId, node },
    writes,
  };
}

export function requireSameNode(found: LogIdentity, expected: LogIdentity): void {
  if (
    found.clusterId === expected.clusterId &&
    found.groupId === expected.groupId &&
    found.node === expected.node
  ) {
    return;
  }
  throw new StrongroomError(
    'raft.wrong-cluster',
    `Cannot open the Raft log as node ${expected.node} of cluster ${expected.clusterId}, group ${expected.groupId}: the data directory belongs to node ${found.node} of cluster ${found.clusterId}, group ${found.groupId}`,
  );
}
