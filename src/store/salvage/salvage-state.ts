/**
 * Builds a new state from what is left of a damaged one and of its log.
 *
 * Nothing in damaged files can be trusted, not even which version of a record is the newest. So the files and the log
 * only supply candidates, and the record sums decide between them. A key without a version that fits is doubtful, and
 * the caller must not serve it. All else that can't be proved is reported as a loss. The damaged files are only read.
 */
import { join } from 'node:path';
import type { Entry, Membership } from '../../raft/index.ts';
import type { KeyRange } from '../codec/records.ts';
import { firstDigest } from '../digest.ts';
import { keySpaces } from '../disk/key-spaces.ts';
import { keyText } from '../disk/layer.ts';
import { inRange } from '../history.ts';
import type { Store } from '../store.ts';
import { Draft } from './draft.ts';
import { fillDraft, findRemains, type Hole, type Remains } from './remains.ts';
import { Repair } from './repair.ts';
import { openQuietStore, Replay, type Replayed } from './replay.ts';
import { writeDraft } from './write-draft.ts';

export interface SalvageStateOptions {
  /** State directories, of which the most advanced is used. */
  readonly sources: readonly string[];
  /** What is left of the log, in order. */
  readonly entries: readonly Entry[];
  /** Used if the state has lost its own. */
  readonly membership: Membership;
  /** The directory of the new state, and one for temporary files. Both must be empty. */
  readonly target: string;
  readonly scratch: string;
  /** Keys to check against the sums even if no file names them any more. */
  readonly knownKeys?: readonly Uint8Array[];
  /** Whether to discard the entries from `next` on, because they are unsafe without the lost ones before them. */
  readonly stopsAtGap?: (store: Store, next: number) => boolean;
}

/** A loss that can't be pinned to keys. */
export type StateLoss =
  | { readonly kind: 'sums' }
  /** `places` are ranges of user keys, with both ends included. There are none if no file shows damage. */
  | { readonly kind: 'records'; readonly places: readonly KeyRange[]; readonly unproved: number }
  /** Request ids, or range deletes that were not finished. */
  | { readonly kind: 'history' }
  /** From this entry on, a refused write may be applied, or a confirmed one may not. */
  | { readonly kind: 'outcomes'; readonly first: number }
  | { readonly kind: 'entries'; readonly first: number; readonly last: number };

export interface SalvagedState {
  /** The new state, which the caller must dispose of. Doubtful keys still have their last readable version. */
  readonly store: Store;
  /** The damaged database; undefined if there is none. */
  readonly source: Pick<Remains, 'folder' | 'index' | 'damage' | 'isCut'> | undefined;
  readonly repaired: number;
  readonly doubtful: readonly Uint8Array[];
  readonly losses: readonly StateLoss[];
  /** Whether `stopsAtGap` has ended the replay. */
  readonly isStopped: boolean;
}

interface Findings {
  readonly repair?: Repair | undefined;
  /** The index of the damaged state, if the log alone builds the new one. */
  readonly replaysUpTo?: number;
  readonly doubtful: Set<string>;
  readonly losses: StateLoss[];
}

export async function salvageState(options: SalvageStateOptions): Promise<SalvagedState> {
  const source = await findRemains(options.sources);
  const findings: Findings =
    source === undefined || source.index === 0
      ? { doubtful: new Set(), losses: [] }
      : await saveRemains(source, options);
  const store = await openQuietStore(options.target);
  let isStopped: boolean;
  try {
    isStopped = await applyTail(store, options, findings);
  } catch (error) {
    await store[Symbol.asyncDispose]();
    throw error;
  }
  const { repair, doubtful, losses } = findings;
  const repaired = [...(repair?.replaced.keys() ?? [])].filter(
    (text) => !doubtful.has(text),
  ).length;
  return { store, source, repaired, losses, isStopped, doubtful: Array.from(doubtful, keyOf) };
}

async function saveRemains(remains: Remains, options: SalvageStateOptions): Promise<Findings> {
  const { index, meta } = remains;
  const applied = options.entries
    .filter((entry) => entry.index <= index)
    .filter((entry, at, all) => index - entry.index === all.length - 1 - at);
  await using draft = await Draft.create(join(options.scratch, 'draft'));
  await fillDraft(draft, remains);
  const repair = new Repair(draft, remains);
  // A log that has all entries needs no state, but that may have confirmed other writes.
  if (applied.length === index) {
    const differs = await repair.contradicts(applied, join(options.scratch, 'log'));
    const losses: StateLoss[] = differs ? [{ kind: 'outcomes', first: 1 }] : [];
    return { repair, replaysUpTo: index, doubtful: new Set(), losses };
  }
  const { doubtful, isComplete, unproved } = await repair.run(
    applied,
    join(options.scratch, 'log'),
  );
  for (const key of options.knownKeys ?? []) if (repair.singlesOut(key)) doubtful.add(keyText(key));
  const term = applied.at(-1)?.term ?? 1;
  const position = meta ?? {
    index,
    term,
    membership: options.membership,
    digest: firstDigest,
    changeFloor: 0,
  };
  const history = await writeDraft(draft, options.target, position);
  const losses: StateLoss[] = [];
  if (meta?.sums === undefined) losses.push({ kind: 'sums' });
  else if (meta.sums.history !== history) losses.push({ kind: 'history' });
  if (!isComplete)
    losses.push({ kind: 'records', places: remains.holes.flatMap(placeOf), unproved });
  return { repair, doubtful, losses };
}

/** Applies the entries that the state lacks. @returns whether it stopped at a gap */
async function applyTail(
  store: Store,
  { entries, stopsAtGap }: SalvageStateOptions,
  findings: Findings,
): Promise<boolean> {
  const { repair, doubtful, losses, replaysUpTo = 0 } = findings;
  const replay = new Replay(store, (key) => replaysUpTo === 0 && repair?.suspects(key) === true);
  for (const entry of entries) {
    const { index, term } = store.applied();
    // An entry of an earlier term was replaced by one that the state has.
    if (entry.index <= index || entry.term < term) continue;
    if (entry.index > index + 1) {
      const stops = stopsAtGap?.(store, entry.index) === true;
      const last = stops ? (entries.at(-1) ?? entry).index : entry.index - 1;
      losses.push({ kind: 'entries', first: index + 1, last });
      if (stops) return true;
    }
    const replayed = await replay.apply(entry);
    if (replayed?.isApplied === true) {
      if (mayHaveConflicted(doubtful, replayed) && !losses.some(({ kind }) => kind === 'outcomes'))
        losses.push({ kind: 'outcomes', first: entry.index });
      followDoubts(doubtful, replayed);
    } else if (
      entry.index > replaysUpTo &&
      replayed?.transaction.reads.some(
        ({ key, revision }) => repair?.replaced.get(keyText(key)) === revision,
      )
    )
      // The damaged state may have confirmed this write, which was based on its wrong record.
      losses.push({ kind: 'entries', first: entry.index, last: entry.index });
  }
  return false;
}

/** The lost version of a record may be later than the one that a transaction has read. */
function mayHaveConflicted(doubtful: Set<string>, { transaction, trusted }: Replayed): boolean {
  return trusted.length > 0 || transaction.reads.some(({ key }) => doubtful.has(keyText(key)));
}

/** A trusted read shows that the stored record is outdated. A write ends the doubt, unless it was based on that record. */
function followDoubts(doubtful: Set<string>, { transaction, trusted }: Replayed): void {
  const readAsStored = new Set(transaction.reads.map(({ key }) => keyText(key)));
  for (const { key } of trusted) {
    doubtful.add(keyText(key));
    readAsStored.delete(keyText(key));
  }
  for (const write of transaction.writes) {
    if (write.kind === 'delete-range') {
      for (const text of doubtful) if (inRange(keyOf(text), write)) doubtful.delete(text);
    } else if (
      write.kind === 'delete' ||
      (write.kind === 'put' && !readAsStored.has(keyText(write.key)))
    ) {
      doubtful.delete(keyText(write.key));
    }
  }
}

/** The user keys in a hole, if it has any. */
function placeOf({ start, end }: Hole): readonly KeyRange[] {
  const first = start[0] ?? 0;
  const last = end[0] ?? 0;
  if (first > keySpaces.data || last < keySpaces.data || Buffer.compare(start, end) > 0) return [];
  return [
    {
      start: first === keySpaces.data ? start.subarray(1) : new Uint8Array(),
      end: last === keySpaces.data ? end.subarray(1) : Uint8Array.of(0xff),
    },
  ];
}

function keyOf(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text, 'latin1'));
}
