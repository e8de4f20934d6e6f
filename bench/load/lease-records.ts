import type { Barrier } from '../../src/barrier/index.ts';
import { SystemRandom } from '../../src/lib/index.ts';
import { writeFirstVersion } from '../../src/plugins/engines/kv/write-version.ts';
import type { Store, Transaction } from '../../src/store/index.ts';
import { ROOT_NAMESPACE } from '../../src/vault/index.ts';
import { enterUnderToken, putLease } from '../../src/vault/leases/lease-store.ts';
import { type MountRecord, type MountRef, mountRef } from '../../src/vault/records/mount-record.ts';
import { decodeRecord, systemArea, systemKind } from '../../src/vault/records/record-areas.ts';
import {
  openStorageTransaction,
  openStorageView,
  type StorageTransaction,
} from '../../src/vault/storage/index.ts';
import { addToken } from '../../src/vault/tokens/token-store.ts';

/** Records to create: secrets, tokens, leases of permanent tokens, or one lease for each token. */
export type Filling = 'secrets' | 'tokens' | 'leases' | 'both';

export interface Filled {
  readonly store: Store;
  readonly barrier: Barrier;
  readonly backend: { commit(transaction: Transaction): Promise<unknown> };
  /** The mount that owns the leases. */
  readonly mount: string;
}

/** For a store that is only filled: data in a few large parts is sorted only once. */
export const fillingFlush = {
  layerBytes: 256 * 1024 * 1024,
  layerKeys: 4_000_000,
  layerAgeMs: 3_600_000,
  unflushedBytesMax: 512 * 1024 * 1024,
} as const;

const DAY_MS = 86_400_000;
const RECORDS_A_WRITE = 250;
/** The last records are written one by one, because a node remembers this many transactions. */
const ONE_BY_ONE = 100_000;
/** The size of a sealed answer. */
const RECEIPT_BYTES = 200;
const SECRET_BYTES = 120;
const IN_FLIGHT = 64;
const random = new SystemRandom();
const newName = () => Buffer.from(random.bytes(18)).toString('base64url');
const newHash = () => `${newName()}${newName()}`.slice(0, 43);

/** Written directly, because a million operations would take an hour. */
export async function fillIn(
  { store, barrier, backend, mount: path }: Filled,
  filling: Filling,
  count: number,
  endsAtMs: (at: number) => number,
): Promise<void> {
  using view = openStorageView({ view: store.view(), barrier });
  const mounts = systemArea(ROOT_NAMESPACE, systemKind.mount);
  const record = decodeRecord<MountRecord>(view.get(mounts, [path]) ?? new Uint8Array());
  const mount = mountRef(ROOT_NAMESPACE, path, record);
  const written: Promise<unknown>[] = [];
  let holder = newHash();
  for (let done = 0; done < count; ) {
    const together = count - done > ONE_BY_ONE ? RECORDS_A_WRITE : 1;
    using tx = openStorageTransaction({ view: store.view(), barrier });
    for (const end = done + together; done < end; done++) {
      if (filling === 'secrets') {
        writeFirstVersion(
          { storage: tx, nowMs: Date.now(), mount },
          `app/${done}`,
          secretData(done),
        );
        continue;
      }
      const life = lifeUntil(endsAtMs(done));
      const isLease = filling === 'leases' || (filling === 'both' && done % 2 === 1);
      if (isLease) addLease(tx, mount, holder, life);
      else addToken(tx, { namespace: ROOT_NAMESPACE, hash: (holder = newHash()) }, tokenOf(life));
    }
    // The next ones are prepared while these are applied.
    if (written.length >= IN_FLIGHT / together) await Promise.all(written.splice(0));
    written.push(backend.commit(tx.toTransaction(random.bytes(32), random.bytes(RECEIPT_BYTES))));
  }
  await Promise.all(written);
}

/** A JSON object, because the engine stores nothing else, and a restore parses it. */
function secretData(key: number): Uint8Array {
  return Buffer.from(`${`{"password":"${key}`.padEnd(SECRET_BYTES - 2, 'x')}"}`);
}

function lifeUntil(expiresAtMs: number) {
  return { createdAtMs: Date.now(), expiresAtMs, creationTtlMs: DAY_MS, renewable: true };
}

function tokenOf(life: ReturnType<typeof lifeUntil>) {
  return {
    ...life,
    accessor: newName(),
    depth: 0,
    policies: ['app', 'default'],
    path: 'auth/approle/login',
    meta: { role_name: 'app' },
    displayName: 'approle',
    usesLeft: 0,
    explicitMaxTtlMs: 0,
    periodMs: 0,
    lastRenewedAtMs: 0,
  };
}

function addLease(
  tx: StorageTransaction,
  mount: MountRef,
  hash: string,
  { createdAtMs, expiresAtMs }: ReturnType<typeof lifeUntil>,
): void {
  const token = { namespace: '00'.repeat(16), hash };
  const place = { mount, path: ['creds', 'app', newName()] };
  const lease = {
    kind: 'loan',
    data: { username: `v-app-${newName()}` },
    state: 'live' as const,
    issuedAtMs: createdAtMs,
    endsAtMs: expiresAtMs,
    ttlMs: DAY_MS,
    maxTtlMs: DAY_MS,
    renewable: true,
    renewedAtMs: 0,
    token,
  };
  putLease(tx, place, lease, expiresAtMs);
  enterUnderToken(tx, place, token);
}
