import { areaOfKey, systemKey } from '../../../barrier/index.ts';
import {
  type Clock,
  concatBytes,
  fromHex,
  hex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { Read, Store, Write } from '../../../store/index.ts';
import {
  ALLOWED_FORMAT_RECORD,
  FROM_020_RECORD,
  type SpendableRange,
  type Survival,
} from '../../../vault/index.ts';
import {
  hasRecord,
  RESTORED_RECORD,
  RESTORING_RECORD,
  type SystemCommit,
  systemRange,
} from '../../cluster/records/system-records.ts';
import type { Resealer } from './resealer.ts';
import { batchesOf, type Put } from './restore-batches.ts';
import { CONSENTED_RECORD, isWithin, retainedRanges } from './retained-records.ts';
import { isTokenKey, keysWithin, type StoreRange, tokenRanges } from './token-fence.ts';

/** A record that exists during a restore, once it has ended all tokens that it must not bring back. */
const SPARED_RECORD = 'cluster/restoring/tokens-spared';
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

export interface ReplacementDeps {
  readonly store: Store;
  readonly survival: Pick<Survival, 'survives'>;
  readonly resealer: (
    staged: Store,
    last: RestorePlan['last'],
  ) => Pick<Resealer, 'reseal'> & Disposable;
  readonly clock: Clock;
}

interface RestorePlan {
  /** The snapshot's state. */
  readonly staged: Store;
  readonly commit: SystemCommit;
  readonly marker: Uint8Array;
  /** Whether tokens that ended since the snapshot become valid again, with everything else that was valid then. */
  readonly revivesTokens: boolean;
  /** The key ranges of everything but tokens that can be used up or revoked, each with its type of plug-in. */
  readonly spendable: readonly SpendableRange[];
  /** Records that are written at the end, by name. */
  readonly last: ReadonlyMap<string, Uint8Array>;
  /** The records from which `last` was made. The first and the last entry apply only if they are unchanged. */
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
): Pick<RestorePlan, 'marker' | 'revivesTokens'> | undefined {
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
  readonly #plan: RestorePlan;

  constructor(deps: ReplacementDeps, plan: RestorePlan) {
    this.#deps = deps;
    this.#plan = plan;
  }

  /** Records that a restore is in progress, after everything that is needed to continue it. */
  async begin(): Promise<void> {
    const { marker, revivesTokens, spendable, sources } = this.#plan;
    const begun: Write = { kind: 'put', key: systemKey(RESTORING_RECORD), value: marker };
    const writes: Write[] = [];
    if (revivesTokens || !hasRecord(this.#deps.store, RESTORING_RECORD)) {
      writes.push({ kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) });
      for (let at = 0; at < spendable.length; at += RANGES_A_RECORD) {
        if (at > 0) await this.#write(writes.splice(0));
        const value = textOfRanges(spendable.slice(at, at + RANGES_A_RECORD));
        writes.push({ kind: 'put', key: systemKey(`${SPENDABLE_RECORDS}${at}`), value });
      }
    }
    await this.#write([...writes, begun], sources);
  }

  /** Replaces the content, and removes the marker. @returns the new revision. */
  async finish(): Promise<number> {
    const { revivesTokens, last, sources, staged } = this.#plan;
    await this.#clear(revivesTokens ? [] : await this.#spareTokens());
    await this.#fill(this.#restored());
    // In one transaction, so that no crash leaves keys that do not fit the records.
    const writes: Write[] = [
      ...[...last].map(([name, value]) => ({
        kind: 'put' as const,
        key: systemKey(name),
        value,
      })),
      { kind: 'delete', key: systemKey(SPARED_RECORD) },
      { kind: 'delete', key: systemKey(CONSENTED_RECORD) },
      { kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) },
      { kind: 'delete', key: systemKey(RESTORING_RECORD) },
      { kind: 'put', key: systemKey(RESTORED_RECORD), value: Uint8Array.of(1) },
    ];
    // The cluster retains its own format, which then no longer shows where the content comes from.
    if (!hasRecord(staged, ALLOWED_FORMAT_RECORD))
      writes.push({ kind: 'put', key: systemKey(FROM_020_RECORD), value: Uint8Array.of(1) });
    return await this.#write(writes, sources);
  }

  /**
   * Deletes the present tokens, and everything else that can be spent or ended, unless the snapshot has it, too, and it
   * is still valid. Only what stays is then restored from the snapshot. The log does not say what was revoked or used,
   * but the present state does. So it is not cleared with the rest, and a restore that is run again finds the same.
   *
   * @returns the ranges of what stays.
   */
  async #spareTokens(): Promise<readonly StoreRange[]> {
    const { store, survival, clock } = this.#deps;
    const { staged, marker, spendable } = this.#plan;
    const wereSpared = hasRecord(store, SPARED_RECORD);
    using stored = staged.view();
    const tokens = await tokenRanges(store);
    const ranges = [...tokens, ...spendable];
    const typeOf = typeFinder(spendable);
    for await (const keys of keysWithin(store, ranges)) {
      const nowMs = clock.wallMs();
      const gone = keys.filter((key) => {
        if (stored.get(key) === undefined) return true;
        const survives = wereSpared || survival.survives(key, typeOf(key), nowMs);
        if (survives === 'unreadable') this.unreadable++;
        return survives !== true;
      });
      if (gone.length > 0) await this.#write(gone.map((key) => ({ kind: 'delete', key })));
    }
    await this.#write([{ kind: 'put', key: systemKey(SPARED_RECORD), value: marker }]);
    // This comes before the state is cleared, because it needs the present keys of the namespaces.
    await this.#fill(this.#resealed(tokens));
    return ranges;
  }

  /** Each token keeps the newer of its two records, because the older one would undo renewals. */
  async *#resealed(tokens: readonly StoreRange[]): AsyncGenerator<Put> {
    const { staged, last } = this.#plan;
    using saved = staged.view();
    using resealer = this.#deps.resealer(staged, last);
    for (const range of tokens) {
      for await (const put of recordsOf(this.#deps.store, range)) {
        const value = resealer.reseal(put.key, put.value, saved.get(put.key)?.value ?? put.value);
        if (value === undefined) yield* recordsOf(staged, { start: put.key, end: after(put.key) });
        else if (value !== put.value) yield { ...put, value };
      }
    }
  }

  async #clear(spared: readonly StoreRange[]): Promise<void> {
    const stays = [...retainedRanges(), ...spared].sort((a, b) => Buffer.compare(a.start, b.start));
    // Deletes everything between the ranges that stay, in order.
    let start: Uint8Array = EVERYTHING.start;
    let writes: Write[] = [];
    for (const { start: from, end: to } of stays) {
      writes.push({ kind: 'delete-range', start, end: from });
      start = to;
      if (writes.length < RANGES_A_WRITE) continue;
      await this.#write(writes);
      writes = [];
    }
    writes.push({ kind: 'delete-range', start, end: EVERYTHING.end });
    await this.#write(writes);
  }

  /** Writes records. Each exists once, so the order of the batches does not matter. */
  async #fill(records: AsyncGenerator<Put>): Promise<void> {
    const underWay = new Set<Promise<unknown>>();
    try {
      for await (const writes of batchesOf(records)) {
        if (underWay.size >= UNDER_WAY_MAX) await Promise.race(underWay);
        const write = this.#write(writes);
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
  async *#restored(): AsyncGenerator<Put> {
    const { store } = this.#deps;
    const { staged, revivesTokens, spendable } = this.#plan;
    const typeOf = typeFinder(spendable);
    const isLeftOut = (key: Uint8Array) => {
      if (revivesTokens) return false;
      if (isTokenKey(key)) return true;
      if (typeOf(key) === undefined) return false;
      using view = store.view();
      return view.get(key) === undefined;
    };
    const stays = retainedRanges();
    for await (const put of recordsOf(staged, EVERYTHING)) {
      if (!isWithin(stays, put.key) && !isLeftOut(put.key)) yield put;
    }
  }

  async #write(writes: readonly Write[], reads: readonly Read[] = []): Promise<number> {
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

async function* recordsOf(store: Store, range: StoreRange): AsyncGenerator<Put> {
  let { start } = range;
  using view = store.view();
  for (;;) {
    const page = await view.range({ start, end: range.end, limit: PAGE, deadlines: true });
    for (const { key, value, expiresAtMs } of page)
      yield { kind: 'put', key, value, ...(expiresAtMs === undefined ? {} : { expiresAtMs }) };
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    start = after(last.key);
  }
}

function after(key: Uint8Array): Uint8Array {
  return concatBytes(key, Uint8Array.of(0));
}
