/** The rule by which a whole restore leaves a setting deleted or narrowed. */
import { isDeepStrictEqual } from 'node:util';
import type { Payload } from '../../../lib/index.ts';
import type { CarryContext, Item, Label, RecordAddress, RecordPair } from './in-restore.ts';
import { copyChange, decodePair } from './restore-rules.ts';

interface Options<Stored> extends Pick<Item, 'only'> {
  /** The values in force without a record. Without them, a record that the target lacks restricts nothing. */
  readonly defaults?: object | undefined;
  /** Set if changes restrict nothing, so that only a deletion stays. */
  readonly isOnlyDeletion?: boolean;
  /** The records that move with it, such as the password for its address. */
  parts?(
    record: Stored,
    path: readonly string[],
    source: Stored | undefined,
  ): readonly RecordAddress[];
  /** Whether the target cannot do without its record, which is then only reported. */
  isNeeded?(pair: RecordPair): Promise<boolean>;
  /** Runs before the target's record is replaced or deleted. */
  replacing?(
    c: CarryContext,
    records: { source?: Stored | undefined; target: Stored },
    name: string,
  ): unknown;
}

export function settingItem<Stored extends object>(
  label: Label,
  options: Options<Stored> = {},
): Item {
  return { label, only: options.only, stays: { compare: (pair) => compare(pair, label, options) } };
}

async function compare<Stored extends object>(
  pair: RecordPair,
  label: Label,
  options: Options<Stored>,
) {
  const { defaults, isOnlyDeletion = false } = options;
  const { source, target } = decodePair<Stored>(pair);
  if (!pair.isSourceLater || (target ?? defaults) === undefined) return undefined;
  if (
    source &&
    (isOnlyDeletion || isWidened({ ...defaults, ...source }, { ...defaults, ...target }))
  )
    return undefined;
  const parts = [source, target].flatMap(
    (one) => (one && options.parts?.(one, pair.path, source)) ?? [],
  );
  const { carry, ...change } = copyChange(pair, label, () => parts);
  if (await options.isNeeded?.(pair)) return change;
  // A password that the target has rotated since may be the only one that works.
  for (const part of parts) if (await isRewritten(pair, part)) return change;
  return {
    ...change,
    async carry(c: CarryContext) {
      if (target) await options.replacing?.(c, { source, target }, pair.path.join('/'));
      await carry?.(c);
    },
  };
}

async function isRewritten(pair: RecordPair, part: RecordAddress): Promise<boolean> {
  const [source, target] = [pair.source, pair.target].map(({ storage, mount }) =>
    storage.get(mount.area(part.kind), part.path),
  );
  return !isDeepStrictEqual(source, target) && !(await pair.isSourceLaterAt(part));
}

/** Whether each changed field allows more, as its name shows. An empty list or a zero may mean no limit. */
function isWidened(source: object, target: object): boolean {
  const later: Payload = { ...source };
  const earlier: Payload = { ...target };
  if (earlier['enabled'] === false) return true;
  return Object.keys({ ...later, ...earlier }).every((field) => {
    const after = later[field];
    const before = earlier[field];
    // A connection gets a random version with every write.
    if (field === 'version' || isDeepStrictEqual(after, before)) return true;
    if (field === 'maxTtlMs') return Number(before) > 0 && Number(after) > Number(before);
    if (!/^allow(?!.*(?:Template|Selector)$)/.test(field)) return false;
    const allowed = new Set(itemsOf(after));
    const previous = itemsOf(before);
    return (
      after === true ||
      (previous.length > 0 && previous.every((one) => one !== '*' && allowed.has(one)))
    );
  });
}

function itemsOf(list: unknown): readonly unknown[] {
  if (typeof list === 'string') return list.split(',').filter((one) => one !== '');
  return Array.isArray(list) ? list : [];
}
