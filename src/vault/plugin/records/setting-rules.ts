/** The rule by which a whole restore leaves a setting deleted or narrowed. */
import { isDeepStrictEqual } from 'node:util';
import type { Payload } from '../../../lib/index.ts';
import { decodeRecord } from '../../records/record-areas.ts';
import type { Widening } from '../operations/operation.ts';
import type {
  CarryContext,
  Item,
  Label,
  RecordAddress,
  RecordPair,
  SettingPart,
} from './in-restore.ts';
import { copyChange, decodePair } from './restore-rules.ts';

type Widenings = Readonly<Record<string, Widening | undefined>>;

interface Options<Stored> extends Pick<Item, 'only'> {
  /** The values in force without a record. Without them, a record that the target lacks restricts nothing. */
  readonly defaults?: object | undefined;
  /** Set if changes restrict nothing, so that only a deletion stays. */
  readonly isOnlyDeletion?: boolean;
  /** The accounts of an outside server that it manages. The removal of one always stays, and the comparison deletes its parts. */
  accountsOf?(record: Stored): readonly unknown[];
  /** `FieldSpec.widenedBy` for the fields of the record. */
  readonly widenedBy?: Widenings;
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
  return {
    label,
    only: options.only,
    losesAccounts:
      options.accountsOf &&
      ((value, other) =>
        losesAccounts(options, decodeRecord<Stored>(value), other && decodeRecord<Stored>(other))),
    stays: { compare: (pair) => compare(pair, label, options) },
  };
}

function losesAccounts<Stored>(options: Options<Stored>, record?: Stored, other?: Stored): boolean {
  const accountsOf = (one?: Stored) =>
    ((one && options.accountsOf?.(one)) || []).map((account) => JSON.stringify(account));
  const retained = new Set(accountsOf(other));
  return accountsOf(record).some((account) => !retained.has(account));
}

async function compare<Stored extends object>(
  pair: RecordPair,
  label: Label,
  options: Options<Stored>,
) {
  const { defaults, isOnlyDeletion = false, widenedBy = {} } = options;
  const { source, target } = decodePair<Stored>(pair);
  if (!pair.isSourceLater || (target ?? defaults) === undefined) return undefined;
  if (
    source &&
    !losesAccounts(options, target, source) &&
    (isOnlyDeletion || isWidened(widenedBy, { ...defaults, ...source }, { ...defaults, ...target }))
  )
    return undefined;
  const [retained = [], previous = []] = [source, target].map(
    (one) => one && options.parts?.(one, pair.path, source),
  );
  const copied = options.accountsOf ? retained : [...retained, ...previous];
  const { carry, ...change } = copyChange(pair, label, () => copied);
  if (await options.isNeeded?.(pair)) return change;
  const parts = differingParts(pair, retained, previous);
  // A password that the target has rotated since may be the only one that works.
  for (const part of parts) if (!(await pair.isSourceLaterAt(part))) return change;
  return {
    ...change,
    parts,
    async carry(c: CarryContext) {
      if (target) await options.replacing?.(c, { source, target }, pair.path.join('/'));
      await carry?.(c);
    },
  };
}

function differingParts(
  pair: RecordPair,
  retained: readonly RecordAddress[],
  previous: readonly RecordAddress[],
): SettingPart[] {
  const parts = new Map<string, SettingPart>();
  for (const part of [...previous, ...retained]) {
    const [source, target] = [pair.source, pair.target].map(({ storage, mount }) =>
      storage.get(mount.area(part.kind), part.path),
    );
    if (isDeepStrictEqual(source, target)) continue;
    const isRetained = retained.includes(part);
    parts.set(JSON.stringify([part.kind, part.path]), { ...part, isRetained });
  }
  return [...parts.values()];
}

/** Whether each changed field certainly allows more. A field that declares nothing may have been narrowed. */
function isWidened(widenedBy: Widenings, source: object, target: object): boolean {
  const later: Payload = { ...source };
  const earlier: Payload = { ...target };
  const fields = Object.keys({ ...later, ...earlier });
  if (fields.some((field) => widenedBy[field] === 'enabling' && earlier[field] === false))
    return true;
  return fields.every(
    (field) =>
      widenedBy[field] === 'anything' ||
      isDeepStrictEqual(later[field], earlier[field]) ||
      (widenedBy[field] === 'growth' && hasGrown(earlier[field], later[field])),
  );
}

/** An empty list or a zero may mean no limit, and "*" may lose its meaning beside other items. */
function hasGrown(before: unknown, after: unknown): boolean {
  if (typeof after === 'boolean') return after;
  if (typeof after === 'number') return Number(before) > 0 && after > Number(before);
  const allowed = new Set(itemsOf(after));
  const previous = itemsOf(before);
  return previous.length > 0 && previous.every((one) => one !== '*' && allowed.has(one));
}

function itemsOf(list: unknown): readonly unknown[] {
  if (typeof list === 'string') return list.split(',').filter((one) => one !== '');
  return Array.isArray(list) ? list : [];
}
