import type { Uuid } from '../../../barrier/index.ts';
import { type Cancellation, fromHex, hasCode } from '../../../lib/index.ts';
import {
  type Delivering,
  deliveriesAt,
  type MountRef,
  pathSegments,
  systemKind,
} from '../../../vault/index.ts';
import { mountRef, NamespaceRecords, storedMounts } from '../../../vault/records/index.ts';
import type {
  RecordArea,
  StorageTransaction,
  StorageView,
  TransactionRunner,
} from '../../../vault/storage/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import { type Delivery, isUse } from './delivery-notes.ts';

/** A person or program that has used a secret through a broker. */
interface SecretUser {
  readonly name: string;
  /** The last use, accurate to a few hours. */
  readonly seenAtMs: number;
}

/** Maximum number of users for one secret. Those who haven't used it for the longest time are dropped. */
const USERS_MAX = 32;

/** The version of a secret that a program has, as far as the cluster knows. */
export interface Holding {
  readonly consumer: string;
  /** The owner of the program's token. */
  readonly holder: string;
  /** Whether the program gave itself that name. */
  readonly isNamed: boolean;
  readonly version: number;
  /** When the program first received that version. */
  readonly sinceMs: number;
  /** When the program last read the secret, accurate to a few hours. */
  readonly seenAtMs: number;
}

interface Deliveries {
  readonly holdings: readonly Holding[];
  /** When the secret was last read by a program that is not listed, because of the limits on their number. */
  readonly othersAtMs?: number;
  /** Users of the secret through a broker. They hold no version, so they never lag. */
  readonly users?: readonly SecretUser[];
}

/** A kind of the vault's own records. Paths start with the id of a mount. It is on disk, so never renumber it. */
export const DELIVERIES = systemKind.deliveries;
const records = new NamespaceRecords<Deliveries>(DELIVERIES);

export function areaOf(mount: Pick<MountRef, 'area'>): RecordArea {
  return records.area(mount.area(DELIVERIES).namespace);
}

function deliveriesOf(storage: StorageView, mount: MountRef, path: string): Deliveries {
  const [{ namespace }, recordPath] = deliveriesAt(mount, path);
  return records.read(storage, namespace, recordPath) ?? { holdings: [] };
}

/** Maximum number of secrets in one transaction. */
export const SECRETS_AT_ONCE = 64;
/** How long deliveries are stored before requests get a turn. */
const SLICE_MS = 2;
const MOUNTS_MAX = 1000;
/** Maximum number of programs for one secret. */
const HOLDINGS_MAX = 256;
/** Maximum number of names for one token owner, so that new names for a program displace only the owner's own. */
const NAMES_OF_HOLDER_MAX = 32;
const FORGOTTEN_MS = 90 * 86_400_000;
const SEEN_AGAIN_MS = 3 * 3_600_000;

/** Indexes engines by their type. */
export function byEngine(delivering: readonly Delivering[]): ReadonlyMap<string, Delivering> {
  return new Map(delivering.map((engine) => [engine.engine, engine]));
}

/** Returns the programs that have read a secret, and their versions. */
export function holdingsOf(
  storage: StorageView,
  mount: MountRef,
  path: string,
  nowMs: number,
): readonly Holding[] {
  return living(deliveriesOf(storage, mount, path).holdings, nowMs);
}

/** Whether more programs have read the secret than are stored. */
export function hasOthers(
  storage: StorageView,
  mount: MountRef,
  path: string,
  nowMs: number,
): boolean {
  const { othersAtMs = 0 } = deliveriesOf(storage, mount, path);
  return othersAtMs > nowMs - FORGOTTEN_MS;
}

export function livingIn(bytes: Uint8Array, nowMs: number): readonly Holding[] {
  return living(records.decode(bytes).holdings, nowMs);
}

function living<One extends Holding | SecretUser>(
  all: readonly One[],
  nowMs: number,
): readonly One[] {
  return all.filter((item) => item.seenAtMs > nowMs - FORGOTTEN_MS);
}

/** Returns when a secret was last read or used, accurate to a few hours. */
export function lastReadMs(bytes: Uint8Array): number {
  const { holdings, users = [], othersAtMs = 0 } = records.decode(bytes);
  return [...holdings, ...users].reduce(
    (last, { seenAtMs }) => Math.max(last, seenAtMs),
    othersAtMs,
  );
}

/** Returns the program that read the secret last, if one is known. */
export function lastReaderOf(
  storage: StorageView,
  mount: MountRef,
  path: string,
): Holding | undefined {
  return deliveriesOf(storage, mount, path).holdings.reduce<Holding | undefined>(
    (last, holding) => (last === undefined || holding.seenAtMs > last.seenAtMs ? holding : last),
    undefined,
  );
}

/** Returns those who have used the secret through a broker, the latest first. */
export function usersOf(
  storage: StorageView,
  mount: MountRef,
  path: string,
  nowMs: number,
): readonly SecretUser[] {
  return living(deliveriesOf(storage, mount, path).users ?? [], nowMs);
}

/** Groups deliveries by secret, so that each secret's record is written once. */
export function bySecret(deliveries: readonly Delivery[]): readonly (readonly Delivery[])[] {
  const secrets = new Map<string, Delivery[]>();
  for (const delivery of deliveries) {
    const key = `${delivery.mountId}${delivery.path}`;
    const known = secrets.get(key);
    if (known === undefined) secrets.set(key, [delivery]);
    else known.push(delivery);
  }
  return [...secrets.values()];
}

/** Stores deliveries. Writes only records that change. */
export async function storeDeliveries(
  storage: StorageTransaction,
  delivering: ReadonlyMap<string, Delivering>,
  secrets: readonly (readonly Delivery[])[],
  nowMs: number,
): Promise<void> {
  const mounts = new Map<string, MountRef | undefined>();
  const pauses = new SearchPauses(SLICE_MS);
  for (const deliveries of secrets) {
    if (pauses.isOver) await pauses.next();
    const [first] = deliveries;
    if (first === undefined) continue;
    try {
      const key = `${first.mountId}${first.mount}`;
      if (!mounts.has(key)) mounts.set(key, mountOf(storage, first));
      const mount = mounts.get(key);
      const engine = mount && delivering.get(mount.type);
      if (mount !== undefined)
        storeOne(storage, { mount, engine, path: first.path }, deliveries, nowMs);
    } catch (error) {
      // The namespace was deleted, with everything in it.
      if (!hasCode(error, 'barrier.no-namespace-key')) throw error;
    }
  }
}

interface Read {
  readonly mount: MountRef;
  readonly engine: Delivering | undefined;
  readonly path: string;
}

function storeOne(
  storage: StorageTransaction,
  { mount, engine, path }: Read,
  deliveries: readonly Delivery[],
  nowMs: number,
): void {
  const [area, recordPath] = deliveriesAt(mount, path);
  if (engine?.current(storage, mount, path) === undefined) {
    if (storage.has(area, recordPath)) storage.delete(area, recordPath);
    return;
  }
  const previous = deliveriesOf(storage, mount, path);
  const { holdings: all, users: allUsers = [], othersAtMs = 0 } = previous;
  const before = living(all, nowMs);
  const after = deliveries.filter((delivery) => !isUse(delivery)).reduce(withDelivery, before);
  const usersBefore = living(allUsers, nowMs);
  const users = withUses(usersBefore, deliveries.filter(isUse), SEEN_AGAIN_MS);
  if (after === before && users === usersBefore) return;
  const holdings = bounded(after);
  const others = after
    .filter((holding) => !holdings.includes(holding))
    .map(({ seenAtMs }) => seenAtMs);
  const lastMs = Math.max(othersAtMs, ...others);
  const stored: Deliveries = {
    holdings,
    ...(lastMs === 0 ? {} : { othersAtMs: lastMs }),
    ...(users.length === 0 ? {} : { users }),
  };
  records.write(storage, area.namespace, recordPath, stored);
}

/** Returns the mount of a delivery, or undefined if something else is mounted there now. */
function mountOf(storage: StorageView, { namespace, mount, mountId }: Delivery) {
  const uuid = fromHex(namespace);
  const record = storedMounts.read(storage, uuid, pathSegments(mount, 'mount'));
  return record?.uuid === mountId ? mountRef(uuid, mount, record) : undefined;
}

/** Adds a delivery to a list. Returns the same list if it adds nothing new. */
function withDelivery(before: readonly Holding[], delivery: Delivery): readonly Holding[] {
  const { consumer, holder, isNamed, version, atMs } = delivery;
  const known = before.find(
    (holding) => holding.consumer === consumer && holding.holder === holder,
  );
  if (known !== undefined) {
    // Nodes report at different times, so an older delivery may arrive after a newer one.
    const isChanged =
      known.version === version
        ? atMs > known.seenAtMs + SEEN_AGAIN_MS
        : atMs >= known.seenAtMs || version > known.version;
    if (!isChanged) return before;
  }
  const sinceMs = known?.version === version ? known.sinceMs : atMs;
  const made: Holding = { consumer, holder, isNamed, version, sinceMs, seenAtMs: atMs };
  return [...before.filter((holding) => holding !== known), made];
}

/** Drops the programs that haven't read the secret for the longest time, if there are too many. */
function bounded(holdings: readonly Holding[]): readonly Holding[] {
  const names = new Map<string, number>();
  return [...holdings]
    .sort((a, b) => b.seenAtMs - a.seenAtMs)
    .filter(({ holder }) => {
      const count = (names.get(holder) ?? 0) + 1;
      names.set(holder, count);
      return count <= NAMES_OF_HOLDER_MAX;
    })
    .slice(0, HOLDINGS_MAX);
}

/** Deletes the deliveries of removed mounts. @returns whether the namespace had any deliveries. */
export async function forgetUnmounted(
  view: StorageView,
  runner: TransactionRunner,
  namespace: Uuid,
  signal: Cancellation,
): Promise<boolean> {
  const area = records.area(namespace);
  const { names } = await view.list(area, [], { limit: MOUNTS_MAX });
  if (names.length === 0) return false;
  const mounted = new Set<string>();
  for await (const [record] of storedMounts.walk(view, namespace)) mounted.add(record.uuid);
  for (const id of names.map((name) => name.replace(/\/$/, '')))
    if (!mounted.has(id)) await runner.run((tx) => tx.deleteBelow(area, [id]), { signal });
  return true;
}

/**
 * Returns the users, the latest first, or the same list if the uses add nothing new.
 * @param accuracyMs a use within this time after the stored one is not new.
 */
function withUses(
  before: readonly SecretUser[],
  uses: readonly Delivery[],
  accuracyMs: number,
): readonly SecretUser[] {
  return uses.reduce((users, { holder: name, atMs }) => {
    const known = users.find((user) => user.name === name);
    if (known !== undefined && atMs <= known.seenAtMs + accuracyMs) return users;
    return [{ name, seenAtMs: atMs }, ...users.filter((user) => user !== known)]
      .sort((a, b) => b.seenAtMs - a.seenAtMs)
      .slice(0, USERS_MAX);
  }, before);
}
