import { areaOfKey, systemKey } from '../../../barrier/index.ts';
import {
  equalBytes,
  fromHex,
  hex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { Read, Store, Transaction, Write } from '../../../store/index.ts';
import type { SpendableRange } from '../../../vault/index.ts';
import {
  hasRecord,
  RESTORED_RECORD,
  RESTORING_RECORD,
  type SystemCommit,
  systemRange,
} from '../../cluster/records/system-records.ts';
import { ALL_COPIES, type StateCopy } from '../replaced/state-copy.ts';
import { batchesOf, type KeyWrite, type Put } from './restore-batches.ts';
import type { RestoreDeps } from './restore-request.ts';
import { CONSENTED_RECORD, isWithin, retainedRanges } from './retained-records.ts';
import { after, hasKey, hasPlaceholder, putOf, recordsOf } from './stored-records.ts';
import { isTokenKey, keysWithin, type StoreRange, tokenRanges } from './token-fence.ts';

/** A record that exists during a restore, once it has ended all tokens that it must not bring back. */
export const SPARED_RECORD = 'cluster/restoring/tokens-spared';
/** Records that exist during a restore, with the key ranges of everything that can be used up or revoked. */
const SPENDABLE_RECORDS = 'cluster/restoring/spendable/';
/** Number of key ranges in one record, about 600 KB. A log entry has space for 1.5 MB. */
const RANGES_A_RECORD = 4_000;
const PAGE = 500;
const RANGES_A_WRITE = 64;
const WRITE_MS = 60_000;
/** Number of batches in flight, so that the next are read while some are synced and applied. */
const UNDER_WAY_MAX = 4;
const EVERYTHING = { start: new Uint8Array([0]), end: new Uint8Array([0xff]) };
const UNMARKING: readonly Write[] = [
  { kind: 'delete', key: systemKey(SPARED_RECORD) },
  { kind: 'delete', key: systemKey(CONSENTED_RECORD) },
  { kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) },
  { kind: 'delete', key: systemKey(RESTORING_RECORD) },
];

type ReplacementDeps = Pick<RestoreDeps, 'store' | 'survival' | 'foreignSeals' | 'clock'>;

interface ReplacementPlan {
  /** The snapshot's state. */
  readonly staged: Store;
  readonly commit: SystemCommit;
  readonly marker: Uint8Array;
  /** Whether tokens that ended since the snapshot become valid again, with everything else that was valid then. */
  readonly revivesTokens: boolean;
  /** The key ranges of everything but tokens that can be used up or revoked, each with its type of plug-in. */
  readonly spendable: readonly SpendableRange[];
  /** Whether a credential comes back although the present state lacks it. */
  readonly isReturning: (key: Uint8Array) => boolean;
  /** The copy of the replaced state, which notes the credentials that this restore ends. */
  readonly copy: StateCopy | undefined;
  /** The snapshot's keys, sealed for this cluster. */
  readonly taken: ReadonlyMap<string, Uint8Array>;
  /** The records from which `taken` was made. The first and the last entry apply only if they are unchanged. */
  readonly sources: readonly Read[];
}

/** The ranges that an interrupted restore began with. It has deleted the data that locates them. */
export async function storedSpendable(store: Store): Promise<readonly SpendableRange[]> {
  using view = store.view();
  const stored = await view.range({ ...systemRange(SPENDABLE_RECORDS), limit: PAGE });
  return stored.flatMap(({ value }) => rangesIn(value));
}

/** Describes the restore that was begun and not finished, if there is one. */
export function interruptedRestore(
  store: Store,
): Pick<ReplacementPlan, 'marker' | 'revivesTokens'> | undefined {
  using view = store.view();
  const marker = view.get(systemKey(RESTORING_RECORD));
  // Only a restore that revives tokens has no ranges, also if an earlier release began it.
  const revivesTokens = view.get(systemKey(`${SPENDABLE_RECORDS}0`)) === undefined;
  return marker && { marker: marker.value, revivesTokens };
}

/** Writes the entries of one attempt to restore a snapshot. */
export class StateReplacement {
  /** The number of credentials that this attempt has ended, because it could not read whether they were valid. */
  unreadable = 0;
  readonly #deps: ReplacementDeps;
  readonly #plan: ReplacementPlan;

  constructor(deps: ReplacementDeps, plan: ReplacementPlan) {
    this.#deps = deps;
    this.#plan = plan;
  }

  /** Records that a restore is in progress, after everything that is needed to continue it. */
  async begin(along: Transaction): Promise<void> {
    const { marker, revivesTokens, spendable, sources } = this.#plan;
    const begun: Write = { kind: 'put', key: systemKey(RESTORING_RECORD), value: marker };
    const writes: Write[] = [];
    if (revivesTokens || !hasRecord(this.#deps.store, RESTORING_RECORD)) {
      writes.push({ kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) });
      for (let at = 0; at < spendable.length; at += RANGES_A_RECORD) {
        if (at > 0) await this.write(writes.splice(0));
        const value = textOfRanges(spendable.slice(at, at + RANGES_A_RECORD));
        writes.push({ kind: 'put', key: systemKey(`${SPENDABLE_RECORDS}${at}`), value });
      }
    }
    await this.write([...writes, ...along.writes, begun], [...sources, ...along.reads]);
  }

  /** Removes the marker of a restore that has erased nothing. */
  async abandon(along: readonly Write[]): Promise<void> {
    await this.write([...along, ...UNMARKING]);
  }

  /** Whether a staged credential stays out of the restored state. Call it after `spare`. */
  isLeftOut(key: Uint8Array): boolean {
    const { revivesTokens, isReturning } = this.#plan;
    return !revivesTokens && !hasKey(this.#deps.store, key) && !isReturning(key);
  }

  /** Writes the keys and removes the marker at once, so that no crash parts them. @returns the new revision. */
  async finish(last: readonly Write[]): Promise<number> {
    const { sources } = this.#plan;
    const writes: Write[] = [
      ...last,
      ...UNMARKING,
      { kind: 'put', key: systemKey(RESTORED_RECORD), value: Uint8Array.of(1) },
    ];
    return await this.write(writes, sources);
  }

  /**
   * Deletes the present tokens, and everything else that can be spent or ended, unless the snapshot has it, too, and it
   * is still valid. Only what stays is then restored from the snapshot. The log does not say what was revoked or used,
   * but the present state does. So it is not cleared with the rest, and a restore that is run again finds the same.
   *
   * @param keptToken the key of a token whose staged record counts, because it may have fewer policies.
   * @returns the ranges of what stays.
   */
  async spare(keptToken: Uint8Array | undefined): Promise<readonly StoreRange[]> {
    const { store, survival, clock } = this.#deps;
    const { staged, marker, spendable, revivesTokens, copy } = this.#plan;
    if (revivesTokens) return [];
    const wereSpared = hasRecord(store, SPARED_RECORD);
    using stored = staged.view();
    const tokens = await tokenRanges(store);
    const ranges = [...tokens, ...spendable];
    const typeOf = typeFinder(spendable);
    for await (const keys of keysWithin(store, ranges)) {
      const nowMs = clock.wallMs();
      const gone = keys.filter((key) => {
        if (stored.get(key) === undefined) return true;
        // A salvage since the last attempt may have put a placeholder where that had deleted a credential.
        const survives = hasPlaceholder(store, key)
          ? 'unreadable'
          : wereSpared || survival.survives(key, typeOf(key), nowMs);
        if (survives === 'unreadable') this.unreadable++;
        return survives !== true;
      });
      const writes = gone.map((key): Write => ({ kind: 'delete', key }));
      if (copy !== undefined) writes.push(...gone.map((key) => copy.markEnded(key)));
      if (writes.length > 0) await this.write(writes);
    }
    await this.write([{ kind: 'put', key: systemKey(SPARED_RECORD), value: marker }]);
    // This comes before the state is cleared, because it needs the present keys of the namespaces.
    await this.fill(this.#resealed(tokens, keptToken));
    return ranges;
  }

  /** Each token keeps the newer of its two records, because the older one would undo renewals. */
  async *#resealed(
    tokens: readonly StoreRange[],
    kept: Uint8Array | undefined,
  ): AsyncGenerator<Put> {
    const { staged, taken } = this.#plan;
    using saved = staged.view();
    using resealer = this.#deps.foreignSeals.resealer(staged, taken);
    for (const range of tokens) {
      for await (const present of recordsOf(this.#deps.store, range)) {
        const { key } = present;
        const value =
          kept && equalBytes(key, kept)
            ? undefined
            : resealer.reseal(key, present.value, saved.get(key)?.value ?? present.value);
        if (value === undefined)
          for await (const one of recordsOf(staged, { start: key, end: after(key) }))
            yield putOf(one);
        else if (value !== present.value) yield putOf({ ...present, value });
      }
    }
  }

  /** Erases the content. @param spared the result of `spare`. */
  async clear(spared: readonly StoreRange[]): Promise<void> {
    const stays = [...retainedRanges(), ...spared].sort((a, b) => Buffer.compare(a.start, b.start));
    // Deletes everything between the ranges that stay, in order.
    let start: Uint8Array = EVERYTHING.start;
    let writes: Write[] = [];
    for (const { start: from, end: to } of stays) {
      writes.push({ kind: 'delete-range', start, end: from });
      start = to;
      if (writes.length < RANGES_A_WRITE) continue;
      await this.write(writes);
      writes = [];
    }
    writes.push({ kind: 'delete-range', start, end: EVERYTHING.end });
    await this.write(writes);
  }

  /** Writes records. Each exists once, so the order of the batches does not matter. */
  async fill(records: AsyncIterable<KeyWrite>): Promise<void> {
    const underWay = new Set<Promise<unknown>>();
    try {
      for await (const writes of batchesOf(records)) {
        if (underWay.size >= UNDER_WAY_MAX) await Promise.race(underWay);
        const write = this.write(writes);
        underWay.add(write);
        const done = () => underWay.delete(write);
        write.then(done, () => undefined);
      }
      await Promise.all(underWay);
    } finally {
      await Promise.allSettled(underWay);
    }
  }

  /** The records that are restored from the snapshot, with their deadlines. */
  async *restored(): AsyncGenerator<Put> {
    const { store } = this.#deps;
    const { staged, revivesTokens, spendable } = this.#plan;
    const typeOf = typeFinder(spendable);
    const isSkipped = (key: Uint8Array) => {
      // The tokens that stay are written already.
      if (isTokenKey(key)) return this.isLeftOut(key) || (!revivesTokens && hasKey(store, key));
      return typeOf(key) !== undefined && this.isLeftOut(key);
    };
    const stays = retainedRanges();
    for await (const record of recordsOf(staged, { ...EVERYTHING, end: ALL_COPIES.start })) {
      if (!isWithin(stays, record.key) && !isSkipped(record.key)) yield putOf(record);
    }
  }

  async write(writes: readonly Write[], reads: readonly Read[] = []): Promise<number> {
    const limit = AbortSignal.timeout(WRITE_MS);
    const result = await this.#plan.commit({ reads, writes }, limit);
    if (result.kind === 'committed') return result.revision;
    throw new StrongroomError(
      'store.conflict',
      'Cannot restore: the keys of the cluster were changed meanwhile, or another restore began; run the restore again',
    );
  }
}

/** Finds the type of plug-in that a key with something to spend or end belongs to; undefined for all other keys. */
function typeFinder(ranges: readonly SpendableRange[]): (key: Uint8Array) => string | undefined {
  const types = new Map(ranges.map(({ start, type }) => [idOf(start), type]));
  return (key) => {
    const area = areaOfKey(key);
    return area === undefined ? undefined : types.get(idOf(area));
  };
}

function idOf(area: Uint8Array): string {
  return Buffer.from(area).toString('latin1');
}

function textOfRanges(ranges: readonly SpendableRange[]): Uint8Array {
  const rows = ranges.map(({ type, start, end }) => [type, hex(start), hex(end)]);
  return utf8Bytes(JSON.stringify(rows));
}

function rangesIn(text: Uint8Array): readonly SpendableRange[] {
  const rows = JSON.parse(utf8Text(text)) as readonly (readonly [string, string, string])[];
  return rows.map(([type, start, end]) => ({ type, start: fromHex(start), end: fromHex(end) }));
}
