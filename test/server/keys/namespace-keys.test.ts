import { expect, it } from 'vitest';
import {
  type Barrier,
  createBarrier,
  NAMESPACE_KEY_RECORDS,
  NAMESPACES_MAX,
  namespaceKeyRecord,
  openKeyring,
  sealKeyring,
  systemKey,
  type Uuid,
} from '../../../src/barrier/index.ts';
import { addNamespaceKeys } from '../../../src/barrier/keyring.ts';
import { hasCode, hex, SeededRandom, StrongroomError, utf8Bytes } from '../../../src/lib/index.ts';
import { RESTORING_RECORD } from '../../../src/server/cluster/records/system-records.ts';
import { contextOf, type KeyringKeeper } from '../../../src/server/keys/keyring-keeper.ts';
import { rotateRoot } from '../../../src/server/keys/rotate-root.ts';
import { encodeTransaction, type Transaction } from '../../../src/store/index.ts';
import { FEATURES, KEYRING_RECORD } from '../../../src/vault/index.ts';
import { codeOf, locationOf } from '../../barrier/fixture.ts';
import { CLUSTER_ID } from '../../harness/seal.ts';
import { copyOfRoot, signal, startKeeper } from '../backups/snapshots/keeper-fixture.ts';

const random = new SeededRandom(1);
const placeIn = (namespace: Uuid) => ({ ...locationOf('a'), namespace });
const lost = () => new StrongroomError('raft.outcome-unknown', 'Leadership changed');

interface Tenant {
  readonly uuid: Uuid;
  readonly secret: Uint8Array;
}

function required<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('It is missing');
  return value;
}

function rethrowUnlessInterrupted(error: unknown): void {
  if (!hasCode(error, 'raft.outcome-unknown', 'store.conflict')) throw error;
}

async function addTenant(keyring: KeyringKeeper): Promise<Tenant> {
  const uuid = random.bytes(16);
  await keyring.namespaceKeys.create(uuid);
  return tenantIn(keyring, uuid);
}

function tenantIn(keyring: KeyringKeeper, uuid: Uuid): Tenant {
  return { uuid, secret: required(keyring.barrier()).sealValue(placeIn(uuid), utf8Bytes('a')) };
}

const addTenants = (keyring: KeyringKeeper, length: number) =>
  Promise.all(Array.from({ length }, () => addTenant(keyring)));

/** The distinct error codes of reading each tenant's secret; `none` for success. */
const failures = (barrier: Barrier | undefined, tenants: readonly Tenant[]) => [
  ...new Set(
    tenants.map(({ uuid, secret }) =>
      codeOf(() => required(barrier).openValue(placeIn(uuid), secret)),
    ),
  ),
];

async function start() {
  const started = await startKeeper();
  const { records, keyring } = started;
  /** Decrypts the stored keyring. */
  const stored = () => {
    const root = required(keyring.root);
    const blob = required(records.get(KEYRING_RECORD)).value;
    return openKeyring(root.key, blob, contextOf(CLUSTER_ID, root));
  };
  /** Adds tenants like an earlier release, with their keys in the keyring. */
  const addOldTenants = async (length: number): Promise<Tenant[]> => {
    const root = required(keyring.root);
    const uuids = Array.from({ length }, () => random.bytes(16));
    const changed = addNamespaceKeys(stored(), uuids, random);
    const blob = sealKeyring(root.key, changed, contextOf(CLUSTER_ID, root), random);
    await records.update(new Map([[KEYRING_RECORD, blob]]), signal);
    return uuids.map((uuid) => tenantIn(keyring, uuid));
  };
  return { ...started, stored, addOldTenants };
}

it('creating or deleting a namespace writes one small entry, however many there are', async () => {
  const { keyring, raft, apply } = await start();
  const entries = async () => {
    const bytes: number[] = [];
    raft.commit = async (transaction) => {
      bytes.push(encodeTransaction(transaction).length);
      return apply(transaction);
    };
    await keyring.namespaceKeys.destroy((await addTenant(keyring)).uuid);
    return [...bytes];
  };
  await addTenants(keyring, 10);
  const few = await entries();
  const tenants = await addTenants(keyring, NAMESPACES_MAX + 1);
  expect(await entries()).toEqual(few);
  expect(few).toHaveLength(2);
  expect(Math.max(...few)).toBeLessThan(300);
  expect(failures(keyring.barrier(), tenants)).toEqual(['none']);
});

it('a key that is created again stays the same', async () => {
  const { keyring, anotherKeyring } = await start();
  const tenant = await addTenant(keyring);
  await keyring.namespaceKeys.create(tenant.uuid);
  expect(failures(anotherKeyring().barrier(), [tenant])).toEqual(['none']);
});

it('the keys of an earlier release leave the keyring in bounded entries', async () => {
  const { keyring, records, raft, apply, addOldTenants, stored, anotherKeyring } = await start();
  const follower = anotherKeyring();
  const tenants = await addOldTenants(NAMESPACES_MAX - 1);
  raft.commit = async (transaction) => {
    expect(encodeTransaction(transaction).length).toBeLessThan(300_000);
    return apply(transaction);
  };
  tenants.push(await addTenant(keyring));
  expect(stored().namespaces).toHaveLength(1);
  expect(failures(follower.barrier(), tenants)).toEqual(['none']);
  expect(records.get(FEATURES.keyRecords.record)).toBeDefined();
});

it.each([0, 1].flatMap((entry) => [[entry, false] as const, [entry, true] as const]))(
  'a migration whose leader dies at entry %i (committed: %s) loses no key, and the next leader finishes it',
  async (entry, isCommitted) => {
    const { keyring, apply, addOldTenants, stored, anotherKeyring } = await start();
    const tenants = await addOldTenants(700);
    let count = 0;
    const dying = anotherKeyring(async (transaction) => {
      if (count++ < entry) return apply(transaction);
      if (isCommitted) apply(transaction);
      throw lost();
    });
    await expect(addTenant(dying)).rejects.toThrow('Leadership changed');

    const next = anotherKeyring();
    expect(failures(next.barrier(), tenants)).toEqual(['none']);
    const deleted = required(tenants.pop());
    await next.namespaceKeys.destroy(deleted.uuid);
    expect(stored().namespaces).toHaveLength(1);
    for (const one of [keyring, next, anotherKeyring()]) {
      expect(failures(one.barrier(), tenants)).toEqual(['none']);
      expect(failures(one.barrier(), [deleted])).toEqual(['barrier.no-namespace-key']);
    }
  },
);

it.each([1, 2, 3, 4, 5, 6])(
  'leaders whose entries are late, lost or unanswered neither lose a key nor bring one back (seed %i)',
  async (seed) => {
    const { apply, addOldTenants, anotherKeyring } = await start();
    const chance = new SeededRandom(seed);
    const below = (limit: number) => (chance.bytes(1)[0] ?? 0) % limit;
    const live = await addOldTenants(520);
    const deleted: Tenant[] = [];
    const late: Transaction[] = [];
    const commit = async (transaction: Transaction) => {
      for (let turns = below(40); turns > 0; turns--) await Promise.resolve();
      if (below(4) === 0) for (const one of late.splice(below(2))) apply(one);
      if (below(8) > 0) return apply(transaction);
      late.push(transaction);
      throw lost();
    };
    const steps = [
      async (leader: KeyringKeeper) => live.push(await addTenant(leader)),
      async (leader: KeyringKeeper) => {
        const tenant = required(live.splice(below(live.length), 1)[0]);
        await leader.namespaceKeys.destroy(tenant.uuid);
        deleted.push(tenant);
      },
      (leader: KeyringKeeper) => leader.exclusively(() => leader.namespaceKeys.rewrapAll()),
      (leader: KeyringKeeper) => leader.rotate(),
    ];
    const leaders = [anotherKeyring(commit), anotherKeyring(commit)];
    for (let round = 0; round < 15; round++) {
      const running = leaders.map((leader) => required(steps[below(steps.length)])(leader));
      await Promise.all(running.map((step) => step.catch(rethrowUnlessInterrupted)));
    }
    for (const one of late) apply(one);
    for (const one of [...leaders, anotherKeyring()]) {
      expect(failures(one.barrier(), live)).toEqual(['none']);
      expect(failures(one.barrier(), deleted)).toEqual(['barrier.no-namespace-key']);
    }
  },
);

it('every process loses a deleted key in the entry that deletes it', async () => {
  const { keyring, anotherKeyring } = await start();
  const [deleted, kept] = [await addTenant(keyring), await addTenant(keyring)];
  const other = anotherKeyring();
  expect(failures(other.barrier(), [deleted, kept])).toEqual(['none']);
  await keyring.namespaceKeys.destroy(deleted.uuid);
  for (const one of [keyring, other]) {
    expect(failures(one.barrier(), [deleted])).toEqual(['barrier.no-namespace-key']);
    expect(failures(one.barrier(), [kept])).toEqual(['none']);
  }
});

it('after a rotation, the new root opens no leftover of a deleted key, and the old root no later key', async () => {
  const { keyring, seal, records, raft, apply, stored } = await start();
  const kept = await addTenants(keyring, 600);
  const deleted = await addTenant(keyring);
  const leftover = required(records.get(namespaceKeyRecord(deleted.uuid))).value;
  await keyring.namespaceKeys.destroy(deleted.uuid);
  const oldRoot = copyOfRoot(required(keyring.root));
  let lastOfOldRoot = leftover;
  raft.commit = async (transaction) => {
    lastOfOldRoot = required(records.get(KEYRING_RECORD)).value;
    return apply(transaction);
  };
  await rotateRoot(seal, keyring, { compromise: true });
  using old = openKeyring(oldRoot.key, lastOfOldRoot, contextOf(CLUSTER_ID, oldRoot));
  const later = await addTenant(keyring);

  expect(failures(keyring.barrier(), [...kept, later])).toEqual(['none']);
  using withNewRoot = createBarrier({ keyring: stored(), readKeyRecord: () => leftover, random });
  expect(failures(withNewRoot, [deleted])).toEqual(['barrier.tampered']);
  const readKeyRecord = (name: string) => records.get(name)?.value;
  using withOldRoot = createBarrier({ keyring: old, readKeyRecord, random });
  expect(failures(withOldRoot, [later])).toEqual(['barrier.tampered']);
});

it('a node that lacks the new root key asks for a retry in new namespaces, and serves the others', async () => {
  const { keyring, seal, anotherKeyring } = await start();
  const earlier = await addTenant(keyring);
  const behind = anotherKeyring();
  await rotateRoot(seal, keyring, { compromise: false });
  const later = await addTenant(keyring);
  expect(failures(behind.barrier(), [earlier])).toEqual(['none']);
  expect(failures(behind.barrier(), [later])).toEqual(['seal.sealed']);
  behind.open(copyOfRoot(required(keyring.root)));
  expect(failures(behind.barrier(), [earlier, later])).toEqual(['none']);
});

it('a rotation of the root does not overwrite a keyring that another leader has changed meanwhile', async () => {
  const { keyring, seal, raft, apply, anotherKeyring } = await start();
  const tenant = await addTenant(keyring);
  const other = anotherKeyring();
  const { rootId } = seal.status();
  raft.commit = async (transaction) => {
    if (transaction.writes.length > 2) await other.namespaceKeys.rewrapAll();
    return apply(transaction);
  };
  await expect(rotateRoot(seal, keyring, { compromise: false })).rejects.toThrow(
    'at the same time',
  );
  expect(seal.status().rootId).toBe(rootId);
  expect(failures(anotherKeyring().barrier(), [tenant])).toEqual(['none']);
});

it('a damaged key record affects only its namespace, and still opens if it is repaired after a rotation', async () => {
  const { keyring, seal, records, apply, anotherKeyring } = await start();
  const [damaged, whole] = [await addTenant(keyring), await addTenant(keyring)];
  const name = namespaceKeyRecord(damaged.uuid);
  const original = required(records.get(name)).value;
  const put = (value: Uint8Array) =>
    apply({ reads: [], writes: [{ kind: 'put', key: systemKey(name), value }] });
  put(Uint8Array.of(1));
  await rotateRoot(seal, keyring, { compromise: false });
  const barrier = anotherKeyring().barrier();
  expect(failures(barrier, [whole])).toEqual(['none']);
  expect(failures(barrier, [damaged])).toEqual(['barrier.tampered']);
  put(original);
  expect(failures(barrier, [damaged])).toEqual(['none']);
});

it('a snapshot brings back exactly the keys of its time, from before or after the migration', async () => {
  const { keyring, seal, addOldTenants, save, restore, anotherKeyring } = await start();
  const first = required((await addOldTenants(1))[0]);
  const inKeyring = await save();
  const second = await addTenant(anotherKeyring());
  const inRecords = await save();
  await keyring.namespaceKeys.destroy(first.uuid);
  await rotateRoot(seal, keyring, { compromise: false });
  const third = await addTenant(keyring);

  for (const [file, present, absent] of [
    [inRecords, [first, second], [third]],
    [inKeyring, [first], [second, third]],
    [inRecords, [first, second], [third]],
  ] as const) {
    await restore(file);
    keyring.renew();
    const added = await addTenant(keyring);
    expect(failures(keyring.barrier(), [...present, added])).toEqual(['none']);
    expect(failures(keyring.barrier(), absent)).toEqual(['barrier.no-namespace-key']);
  }
});

it('no key is changed during a restore, even if it begins while the entry is under way', async () => {
  const { keyring, records, raft, apply } = await start();
  const { uuid } = await addTenant(keyring);
  raft.commit = async (transaction) => {
    const key = systemKey(RESTORING_RECORD);
    apply({ reads: [], writes: [{ kind: 'put', key, value: Uint8Array.of(1) }] });
    return apply(transaction);
  };
  await expect(addTenant(keyring)).rejects.toMatchObject({ code: 'cluster.restoring' });
  const stored = await records.list(NAMESPACE_KEY_RECORDS, 10);
  expect(stored.map(({ name }) => name)).toEqual([NAMESPACE_KEY_RECORDS + hex(uuid)]);
});
