/**
 * Carries transit keys into another state. Ciphertexts name only a version's number, and after a restore a number can be
 * used twice. The carried version then becomes a twin: it decrypts and verifies, but never encrypts, signs or is exported.
 * Keys that cannot be twins come back under another name.
 */
import { SystemRandom } from '../../../../lib/index.ts';
import {
  type CarryContext,
  type Change,
  DAMAGED,
  decodePair,
  decodeRecord,
  describeChange,
  describedAs,
  firstName,
  type InRestore,
  type Label,
  type MountState,
  type RecordPair,
  recordIn,
  unlessProvedDamaged,
} from '../../../../vault/index.ts';
import {
  KEY,
  type KeyRecord,
  opensExit,
  readVersion,
  type Twin,
  VERSION,
  type VersionRecord,
  writeKey,
  writeVersion,
} from './key-record.ts';
import { cipherOf } from './key-type.ts';
import { newMaterial } from './new-version.ts';

const LABEL: Label = ['transit key', 'keys/{first}'];
/** Each twin costs a wrong ciphertext one more attempt. */
const TWINS_MAX = 8;
/** The most versions that one transaction reads to raise a key's minimum. */
const CHECKED_MAX = 4096;

export const versionInRestore: InRestore = {
  key: {
    material: (_, value) => withTwins(decodeRecord<VersionRecord>(value)).flatMap(materialOf),
    describe: (_, path) => describedAs(LABEL, path),
    needs: (_, path) => [{ kind: KEY, path: path.slice(0, 1) }],
    compare: missingVersion,
    remove: removeVersion,
  },
  mirror: {
    compare(pair) {
      const { source, target } = decodePair<VersionRecord>(pair);
      const samples = source?.samples ?? 0;
      if (!source || !target || !covers(target, source) || samples <= (target.samples ?? 0))
        return undefined;
      return {
        ...describeChange(LABEL, pair.path, 'closer to its limit of encryptions'),
        carry: (c) => c.write(pair.kind, pair.path, { ...target, samples }),
      };
    },
  },
};

export const keyInRestore: InRestore = { revocation: { compare: stricterSettings } };

/** A key in one state. */
interface StoredKey {
  readonly name: string;
  readonly record: KeyRecord;
  version(number: number): VersionRecord | undefined;
}

function keyIn(c: MountState, name: string): StoredKey | undefined {
  const record = recordIn<KeyRecord>(c, KEY, [name]);
  return record && { name, record, version: (number) => intactVersion(c, name, number) };
}

function intactVersion(c: MountState, name: string, number: number): VersionRecord | undefined {
  const version = unlessProvedDamaged(() => readVersion(c, name, number));
  return version === DAMAGED ? undefined : version;
}

function missingVersion(pair: RecordPair): Change | undefined {
  const number = Number(pair.path[1]);
  const source = keyIn(pair.source, pair.path[0] ?? '');
  const version = source?.version(number);
  if (source === undefined || version === undefined) return undefined;
  const isIn = (key: StoredKey | undefined) =>
    withTwins(version).every((one) => holds(key?.version(number), one));
  const wanted = pair.newName ?? source.name;
  const name = firstName(wanted, (candidate) => {
    const key = keyIn(pair.target, candidate);
    if (key === undefined || isIn(key) || isContinued(source, key, number)) return true;
    return candidate === source.name && canBeTwins(source, key, number);
  });
  const target = keyIn(pair.target, name);
  if (isIn(target)) return undefined;
  const next = nextNumber(source, target, number);
  // A number that neither state has any more repeats this version, because a key has no gaps.
  const carried = source.version(next) ?? version;
  return {
    ...describeChange(LABEL, pair.path, `version ${number}`),
    renamedTo: name === wanted ? undefined : name,
    isPartial: next !== number,
    async carry(c) {
      if (target !== undefined) return await addVersion(c, pair, { source, target }, next, carried);
      writeVersion(
        c,
        name,
        next,
        merged(intactVersion(c, name, next) ?? carried, carried, source.record),
      );
      writeKey(c, name, { ...source.record, latest: next, minAvailable: oldest(source, next) });
    },
  };
}

/** A key has no gaps, so only its oldest or its latest version can go. */
function removeVersion(c: Pick<CarryContext, 'storage' | 'mount'>, path: readonly string[]): void {
  const key = keyIn(c, path[0] ?? '');
  if (key === undefined) return c.storage.delete(c.mount.area(VERSION), path);
  const { name, record } = key;
  const number = Number(path[1]);
  const first = number === (record.minAvailable ?? 1) ? number + 1 : record.minAvailable;
  const latest = number === record.latest ? number - 1 : record.latest;
  if (first === record.minAvailable && latest === record.latest) return;
  c.storage.delete(c.mount.area(VERSION), path);
  if (latest < (first ?? 1)) return c.storage.delete(c.mount.area(KEY), [name]);
  const within = (minimum: number) => Math.min(Math.max(minimum, first ?? 1), latest);
  writeKey(c, name, {
    ...record,
    latest,
    minAvailable: first,
    minDecryption: within(record.minDecryption),
    ...(record.minEncryption && { minEncryption: within(record.minEncryption) }),
  });
}

/** Versions are added next to those that the target has, so that the key is whole after each transaction. */
function nextNumber(source: StoredKey, target: StoredKey | undefined, wanted: number): number {
  if (target === undefined)
    return source.version(source.record.latest) ? source.record.latest : wanted;
  const { latest, minAvailable = 1 } = target.record;
  return Math.max(minAvailable - 1, Math.min(wanted, latest + 1));
}

/** The value of `minAvailable`, which is absent for a key that was never trimmed. */
function oldest(source: StoredKey, number: number): number | undefined {
  return number === 1 && source.record.minAvailable === undefined ? undefined : number;
}

async function addVersion(
  c: CarryContext,
  { nowMs }: RecordPair,
  { source, target }: Readonly<Record<'source' | 'target', StoredKey>>,
  number: number,
  version: VersionRecord,
): Promise<void> {
  const { record, name } = target;
  const isRetired = number < source.record.minDecryption && number >= record.minDecryption;
  const carried = isRetired ? { ...version, isRetired } : version;
  const main =
    target.version(number) ??
    (mayJoin(source, target)
      ? carried
      : await newMaterial(record, { random: new SystemRandom(), nowMs }));
  // The private key may have been imported after the public one.
  const completes = mayJoin(source, target) && covers(carried, main);
  const completed = completes ? { ...withoutTwins(carried), ...main } : main;
  writeVersion(c, name, number, merged(completed, carried, source.record));
  // The key's record is always written, because nodes cache its versions with it.
  writeKey(c, name, {
    ...record,
    ...((isRetired || source.record.hasRetired) && { hasRetired: true }),
    ...(number > record.latest && { latest: number, latestAtMs: main.atMs }),
    ...(number < (record.minAvailable ?? 1) && { minAvailable: oldest(source, number) }),
  });
}

function merged(
  main: VersionRecord,
  { twins = [], ...carried }: VersionRecord,
  key: KeyRecord,
): VersionRecord {
  const { type, isDerived = false, isConvergent = false } = key;
  const all: readonly Twin[] = [{ ...carried, form: { type, isDerived, isConvergent } }, ...twins];
  const added = all.filter((twin) => !holds(main, twin));
  return added.length === 0 ? main : { ...main, twins: [...(main.twins ?? []), ...added] };
}

/** Whether two keys have the same version under a number; undefined if one lacks it. */
function agreeOn(
  source: StoredKey,
  target: StoredKey,
  number = Math.min(source.record.latest, target.record.latest),
) {
  const one = source.version(number);
  const other = target.version(number);
  return one && other && (covers(one, other) || covers(other, one));
}

function isContinued(source: StoredKey, target: StoredKey, number: number): boolean {
  return (
    mayJoin(source, target) &&
    agreeOn(source, target) !== false &&
    agreeOn(source, target, number) !== false
  );
}

/**
 * Whether versions may become the target's own. They never gain a way to leave, even if both keys share a version,
 * because anybody can build an exportable key from a public key, or from a version that they have imported.
 */
function mayJoin(source: StoredKey, target: StoredKey): boolean {
  const from = source.record;
  const to = target.record;
  const form = ['isDerived', 'isConvergent', 'isManaged'] as const;
  if (from.type !== to.type || form.some((flag) => !from[flag] !== !to[flag])) return false;
  return !opensExit(from, to) && (from.mayUsePkcs1 === true || to.mayUsePkcs1 !== true);
}

/** Twins are tried in turn, so a wrong one must fail for certain. With PKCS #1 v1.5, it would return garbage. */
function canBeTwins(source: StoredKey, target: StoredKey, number: number): boolean {
  const both = [source.record, target.record];
  if (both.some(({ isManaged, mayUsePkcs1 }) => isManaged || mayUsePkcs1)) return false;
  if (source.record.isDeleted && !target.record.isDeleted) return false;
  if ((target.version(number)?.twins?.length ?? 0) >= TWINS_MAX) return false;
  return (
    source.record.type === target.record.type ||
    both.every(({ type }) => cipherOf(type) !== undefined)
  );
}

function stricterSettings(pair: RecordPair): Change | undefined {
  const [name = ''] = pair.path;
  const source = keyIn(pair.source, name);
  const target = keyIn(pair.target, name);
  if (source === undefined || target === undefined) return undefined;
  const { record } = target;
  // The oldest version tells, because the newest may have been carried into another key of the same name.
  const first = Math.max(source.record.minAvailable ?? 1, record.minAvailable ?? 1);
  const isMerged = isContinued(source, target, first) || canBeTwins(source, target, first);
  const isSameKey = isMerged && agreeOn(source, target, first) !== false;
  const minDecryption = raisedMinimum(source, target);
  const { minEncryption = 0, isDeleted, mayDelete } = isSameKey ? source.record : record;
  const changes: (readonly [string, Partial<KeyRecord>])[] = [];
  if (minDecryption > record.minDecryption)
    changes.push([
      `min_decryption_version raised to ${minDecryption}`,
      {
        minDecryption,
        ...(record.minEncryption && {
          minEncryption: Math.max(record.minEncryption, minDecryption),
        }),
      },
    ]);
  if (minEncryption > (record.minEncryption ?? 0))
    changes.push([
      `min_encryption_version raised to ${minEncryption}`,
      { minEncryption: Math.max(minEncryption, minDecryption) },
    ]);
  if (isDeleted && !record.isDeleted) changes.push(['marked as deleted', { isDeleted }]);
  if (pair.isSourceLater && record.mayDelete && !mayDelete)
    changes.push(['protected from deletion', { mayDelete: false }]);
  if (changes.length === 0) return undefined;
  const stricter = { ...record };
  for (const [, fields] of changes) Object.assign(stricter, fields);
  return {
    ...describeChange(LABEL, pair.path, changes.map(([event]) => event).join(' and ')),
    carry: (c) => writeKey(c, name, stricter),
  };
}

/** The source's minimum, but not above a version that only the target has, because nobody has retired that one. */
function raisedMinimum(source: StoredKey, target: StoredKey): number {
  const from = target.record.minDecryption;
  const to = source.record.minDecryption;
  for (let number = from; number < Math.min(to, from + CHECKED_MAX); number++) {
    const version = target.version(number);
    if (version === undefined) continue;
    const known = source.version(number);
    if (known ? !holds(known, version) : version.atMs > source.record.latestAtMs) return number;
  }
  return Math.max(from, to);
}

function withoutTwins(version: VersionRecord): VersionRecord {
  const { twins: _, ...main } = version;
  return main;
}

function withTwins(version: VersionRecord): readonly VersionRecord[] {
  return [version, ...(version.twins ?? [])];
}

function materialOf({ key, publicKey, hmacKey, managedKey }: VersionRecord): string[] {
  return [key, publicKey, hmacKey, managedKey].filter((one) => one !== undefined);
}

function covers(version: VersionRecord, other: VersionRecord): boolean {
  return materialOf(other).every((one) => materialOf(version).includes(one));
}

function holds(version: VersionRecord | undefined, other: VersionRecord): boolean {
  return version !== undefined && withTwins(version).some((one) => covers(one, other));
}
