/**
 * Finds the keys of a mount that the source has deleted, trimmed, replaced or purged, and makes them deleted items of the
 * target. Each item is complete before the first record is removed, so an interruption loses nothing, and a repeat finds it.
 */
import { hex, invariant, rethrowUnless, StrongroomError, SystemRandom } from '../../lib/index.ts';
import type {
  Described,
  KeyRule,
  MountState,
  RecordAddress,
} from '../plugin/records/in-restore.ts';
import { fingerprintsOf, namespaceOf } from '../plugin/records/restore-rules.ts';
import { waitingItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import {
  type CarryTarget,
  type CompareOptions,
  type Difference,
  pathIn,
  revocation,
} from './difference.ts';
import { addKeyItem, markSaved, newKeyItemId, savedRecords } from './saved-keys.ts';
import { intactRecords } from './state-mounts.ts';
import { returnedWait } from './waiting-time.ts';

export const WAITS = '(carried forward, it waits as a deleted item)';
const REMOVED_AT_ONCE = 32;
const byNumber = new Intl.Collator('en', { numeric: true });

interface Comparison extends CompareOptions {
  readonly source: MountState<SoundView>;
  readonly target: MountState<SoundView>;
  readonly rules: ReadonlyMap<number, KeyRule>;
  readonly namespace: string;
}

/** A record of the target with material that the source's record lacks. */
interface Removed extends RecordAddress, Described {
  readonly rule: KeyRule;
  readonly ids: readonly string[];
  readonly fingerprints: readonly string[];
  readonly needs: readonly RecordAddress[];
}

/** The records of one path in policies, and the removed keys that they need. */
type Group = [Removed, ...Removed[]];
/** The ids of deleted items by those of their material. */
type Waiting = Map<string, string>;

export async function* removedKeys(c: Comparison): AsyncIterable<Difference> {
  try {
    const groups = grouped(await removedRecords(c));
    if (groups.length === 0) return;
    const inUse = new Set<string>();
    for await (const { ids } of keyRecords(c, c.source)) for (const id of ids) inUse.add(id);
    const waiting = await waitingKeys(c);
    for (const group of groups) {
      const event = whyUsable(group, inUse);
      yield {
        ...described(c, group, event ?? `deleted or replaced ${WAITS}`),
        carry: event === undefined ? (into) => carry(c, group, waiting, into) : undefined,
      };
    }
  } catch (error) {
    rethrowUnless(error, ['seal.wrap-unavailable', 'barrier.tampered', 'barrier.no-namespace-key']);
    yield {
      ...revocation(
        c.namespace,
        c.target.mount.path,
        'keys that may have been deleted, not compared',
      ),
      meaning: 'unreadable',
      mount: c.target.mount.path,
      awaitsHsm: error.code === 'seal.wrap-unavailable',
    };
  }
}

/** In a take-back: the source's keys that the target had purged. They may have been used since, so they wait again. */
export async function* revivedKeys(
  c: Comparison,
  lacked: readonly RecordAddress[],
  createMount: (into: CarryTarget) => Promise<void>,
): AsyncIterable<Difference> {
  const { source, target } = c;
  const addresses = new Set(lacked.map(addressOf));
  const holder = { ...c, target: { ...target, storage: source.storage } };
  const waiting = await waitingKeys(holder, [target]);
  const records: Removed[] = [];
  for await (const { value, ...record } of keyRecords(c, source)) {
    const { kind, path, rule, ids } = record;
    if (!addresses.has(addressOf(record))) continue;
    if (ids.length > 0 && ids.every((id) => waiting.has(id))) continue;
    if (rule.dropsOldMaterial && target.storage.has(target.mount.area(kind), path)) continue;
    const fingerprints = fingerprintsOf(rule, path, value);
    const needs = (await rule.needs?.(source, path, value)) ?? [];
    records.push({ ...record, ...rule.describe(source, path, value), fingerprints, needs });
  }
  for (const group of grouped(records)) {
    const ids = group.flatMap((one) => one.ids);
    if (ids.length === 0) continue;
    yield {
      ...described(c, group, `revived by the restore ${WAITS}`),
      meaning: 'key',
      async carry(into) {
        await createMount(into);
        if (ids.some((id) => !waiting.has(id))) await addPurged(holder, group, waiting, into);
      },
    };
  }
}

function described({ namespace, target: { mount } }: Comparison, group: Group, event: string) {
  const [{ noun, name, policyPath }] = group;
  const others = countOf(group) > 1 ? ` and ${countOf(group) - 1} more` : '';
  return {
    ...revocation(namespace, pathIn(mount, policyPath), `${noun} ${name}${others}, ${event}`),
    mount: mount.path,
    fingerprints: group.flatMap(({ fingerprints }) => fingerprints),
  };
}

function whyUsable(group: Group, inUse: ReadonlySet<string>): string | undefined {
  const isInUse = group.some(({ ids }) => ids.some((id) => inUse.has(id)));
  return isInUse ? 'deleted or renamed (its material is still in use)' : undefined;
}

const addressOf = ({ kind, path }: RecordAddress) => `${kind}/${path.join('/')}`;

const countOf = (records: readonly Removed[]) =>
  new Set(records.filter(({ kind }) => kind === records[0]?.kind).map(({ name }) => name)).size;

/** A key that drops old material is known by its address, because a rotation is no deletion. */
function idsOf(rule: KeyRule, at: RecordAddress, value: Uint8Array | undefined): readonly string[] {
  if (value === undefined) return [];
  return rule.dropsOldMaterial ? [addressOf(at)] : fingerprintsOf(rule, at.path, value);
}

async function* keyRecords({ rules }: Comparison, { storage, mount }: MountState<SoundView>) {
  for (const [kind, rule] of rules)
    for await (const { path, value } of intactRecords(storage, mount.area(kind)))
      yield { kind, path, value, rule, ids: idsOf(rule, { kind, path }, value) };
}

async function removedRecords(c: Comparison): Promise<readonly Removed[]> {
  const { source, target } = c;
  const found: Removed[] = [];
  for await (const { value, ...record } of keyRecords(c, target)) {
    const { kind, path, rule, ids } = record;
    const later = unlessDamaged(() => source.storage.get(source.mount.area(kind), path));
    const present = later === DAMAGED ? ids : idsOf(rule, record, later);
    if (ids.every((id) => present.includes(id))) continue;
    const fingerprints = fingerprintsOf(rule, path, value);
    const { revision = 0 } = (await target.storage.stampOf(target.mount.area(kind), path)) ?? {};
    if ((c.sourceHadKey?.(fingerprints) ?? c.sourceKnows?.(revision, 'revocation')) === false)
      continue;
    const needs = (await rule.needs?.(target, path, value)) ?? [];
    found.push({ ...record, ...rule.describe(target, path, value), fingerprints, needs });
  }
  return found.sort((a, b) => byNumber.compare(addressOf(a), addressOf(b)));
}

/** A key goes with the issuer that needs it, so that an exception for the issuer leaves it able to sign. */
function grouped(records: readonly Removed[]): readonly Group[] {
  const byAddress = new Map(records.map((one) => [addressOf(one), one]));
  const neededBy = ({ needs }: Removed) =>
    needs.flatMap((one) => byAddress.get(addressOf(one)) ?? []);
  const needed = new Set(records.flatMap(neededBy));
  const groups = new Map<string, Group>();
  for (const record of records.filter((one) => !needed.has(one))) {
    const group = groups.get(record.policyPath);
    if (group === undefined) groups.set(record.policyPath, [record, ...neededBy(record)]);
    else group.push(record, ...neededBy(record));
  }
  return [...groups.values()];
}

async function waitingKeys(
  { source, target, rules }: Comparison,
  states = [target, source],
): Promise<Waiting> {
  const waiting: Waiting = new Map();
  for (const { storage, mount } of states)
    for await (const saved of intactRecords(storage, mount.area(mountedKind.deletedKey))) {
      const [folder, kind, ...path] = saved.path;
      const rule = rules.get(Number(kind));
      // An item that the target already has holds an earlier key of this address.
      if (
        rule?.dropsOldMaterial &&
        target.storage.has(mount.area(mountedKind.deletedKey), saved.path)
      )
        continue;
      const item =
        rule && waitingItem(storage, namespaceOf({ mount }), 'key', `${hex(mount.uuid)}-${folder}`);
      if (item)
        for (const id of idsOf(rule, { kind: Number(kind), path }, saved.value))
          waiting.set(id, item.id);
    }
  return waiting;
}

async function carry(
  c: Comparison,
  group: Group,
  waiting: Waiting,
  into: CarryTarget,
): Promise<void> {
  const { storage } = c.source;
  const namespace = namespaceOf(c.source);
  for (const id of new Set(
    group.flatMap(({ ids }) => ids.flatMap((one) => waiting.get(one) ?? [])),
  )) {
    const item = waitingItem(storage, namespace, 'key', id);
    if (item) await addKeyItem(into, namespace, item, savedRecords(storage, namespace, id));
  }
  const [purged, ...others] = group.filter(({ ids }) => ids.some((id) => !waiting.has(id)));
  if (purged !== undefined) await addPurged(c, [purged, ...others], waiting, into);
  // The second pass removes what a later record still needed in the first.
  const needed = await removeAll(c, group, waiting, into);
  const left = await removeAll(c, needed.toReversed(), waiting, into);
  if (left.some(({ kind }) => kind === group[0].kind)) throw conflict('newer keys need it');
}

async function addPurged(
  c: Comparison,
  records: Group,
  waiting: Waiting,
  into: CarryTarget,
): Promise<void> {
  const { storage, mount } = c.target;
  const [{ noun, name, policyPath }] = records;
  const count = countOf(records);
  const id = newKeyItemId(mount, new SystemRandom());
  const key = { id, noun, count, name: count > 1 ? '' : name, path: pathIn(mount, policyPath) };
  const item = { ...key, ...returnedWait(c.source.storage, c.nowMs), type: 'key' } as const;
  function* saved() {
    for (const { kind, path } of records.flatMap((one) => [one, ...one.needs])) {
      const value = storage.get(mount.area(kind), path);
      if (value !== undefined) yield { path: [String(kind), ...path], value };
    }
  }
  await addKeyItem(into, namespaceOf(c.target), item, saved());
  for (const one of records.flatMap(({ ids }) => ids)) waiting.set(one, id);
}

/** @returns the records that their rules have left in place. */
async function removeAll(
  c: Comparison,
  records: readonly Removed[],
  waiting: Waiting,
  into: CarryTarget,
) {
  const left: Removed[] = [];
  for (let at = 0; at < records.length; at += REMOVED_AT_ONCE) {
    const some = records.slice(at, at + REMOVED_AT_ONCE);
    const step = async (storage: StorageTransaction) => {
      for (const record of some) await remove(c, record, waiting, storage);
      return some.filter((record) => storedIn(c, storage, record));
    };
    left.push(...(await into.transact(step)));
  }
  return left;
}

/** The record's value, while it has any of the removed material. */
function storedIn({ target }: Comparison, storage: StorageView, record: Removed) {
  const value = storage.get(target.mount.area(record.kind), record.path);
  return idsOf(record.rule, record, value).some((id) => record.ids.includes(id))
    ? value
    : undefined;
}

async function remove(
  c: Comparison,
  record: Removed,
  waiting: Waiting,
  storage: StorageTransaction,
) {
  const { kind, path, rule, ids } = record;
  const {
    source,
    nowMs,
    target: { mount },
  } = c;
  const value = storedIn(c, storage, record);
  if (value === undefined) return;
  invariant(
    ids.every((id) => waiting.has(id)),
    'a key is saved before it is removed',
    { kind },
  );
  for (const id of idsOf(rule, record, value)) {
    const item = waiting.get(id);
    if (item === undefined || !waitingItem(storage, namespaceOf(source), 'key', item))
      throw conflict('it was changed meanwhile');
    markSaved(storage, namespaceOf(source), item);
  }
  if (rule.remove) await rule.remove({ storage, mount, source, nowMs }, path, value);
  else storage.delete(mount.area(kind), path);
}

function conflict(why: string) {
  return new StrongroomError('store.conflict', `Cannot delete a key again: ${why}`);
}
