import { createHash } from 'node:crypto';
import {
  createBarrier,
  loadSodium,
  openKeyring,
  ownerOfKey,
  SEALED_SPACE,
  sealedRange,
  systemKey,
} from '../../barrier/index.ts';
import {
  type Cancellation,
  concatBytes,
  equalBytes,
  fromHex,
  hasCode,
  hex,
  SecretBytes,
  SystemRandom,
  systemClock,
} from '../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../lib/telemetry/index.ts';
import { decodeLayout, LAYOUT_RECORD } from '../../seal/index.ts';
import { openStore, type Store } from '../../store/index.ts';
import {
  conditionOf,
  decodeRecord,
  KEYRING_RECORD,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
  TOKEN_KEY_LOCATION,
} from '../../vault/index.ts';
import { contextOf } from '../keys/keyring-keeper.ts';
import { readBackup } from './incremental/read-backup.ts';
import type { ProofOrder, ProofResponse, TakenBackup } from './proof.ts';
import { READ_ONCE } from './snapshots/read-once.ts';
import { failureOfFile, openSnapshotFile } from './snapshots/snapshot-file.ts';
import type { SnapshotHeader } from './snapshots/snapshot-header.ts';
import { checkSnapshotMac } from './snapshots/snapshot-mac.ts';
import { openBackupStorage } from './storage/open-backup-storage.ts';

const PAGE = 500;
const NAMESPACES = sealedRange(ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind.namespace).start;

/**
 * Restores a backup into a folder of its own, compares it with the state of the cluster when it was taken, and decrypts
 * all its sealed records.
 */
export async function prove(order: ProofOrder, signal: Cancellation): Promise<ProofResponse> {
  using root = SecretBytes.take(order.root);
  try {
    await loadSodium();
    await using store = await openStore({
      directory: order.folder,
      clock: systemClock,
      log: quietLogger,
      metrics: quietMetrics,
      cache: READ_ONCE,
    });
    const { header, ...copy } = await install(order, store, signal);
    const found = await store.contentAt(store.revision, signal);
    const difference = differenceOf(order.expected, {
      ...copy,
      revision: store.revision,
      records: found.records,
      content: hex(found.digest),
      history: hex(store.digest().digest),
    });
    if (difference !== undefined) return { kind: 'damaged', reason: difference };
    const response = await openAll(order, store, root, signal);
    if (response.kind === 'proved') checkSnapshotMac(root, header);
    return response;
  } catch (error) {
    // Only these errors mean that the copy itself is damaged.
    if (hasCode(error, 'store.snapshot-invalid', 'store.corrupt', 'barrier.tampered')) {
      const { pack } = error.details;
      const failure = failureOfFile(error);
      return {
        kind: 'damaged',
        reason: failure instanceof Error ? failure.message : error.message,
        ...(typeof pack === 'string' ? { pack } : {}),
      };
    }
    throw error;
  }
}

type Compared = Omit<TakenBackup, 'takenAtMs' | 'sentBytes'>;

async function install(
  order: ProofOrder,
  store: Store,
  signal: Cancellation,
): Promise<Pick<Compared, 'bytes' | 'sha256'> & { readonly header: SnapshotHeader }> {
  const hash = createHash('sha256');
  let bytes = 0;
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const chunk of readBackup(
      await openBackupStorage(order.depot),
      order.name,
      signal,
    )) {
      hash.update(chunk);
      bytes += chunk.length;
      yield chunk;
    }
  }
  const { header, meta, chunks } = await openSnapshotFile(counted());
  await store.installSnapshot(meta, chunks);
  return { header, bytes, sha256: hash.digest('hex') };
}

const compared: readonly (readonly [keyof Compared, string])[] = [
  ['bytes', 'its length'],
  ['sha256', 'its hash'],
  ['revision', 'its revision'],
  ['records', 'the number of its records'],
  ['content', 'the digest of its records'],
  ['history', 'the digest of its history'],
];

function differenceOf(expected: Compared, found: Compared): string | undefined {
  const different = compared.find(([fact]) => expected[fact] !== found[fact]);
  if (different === undefined) return undefined;
  const [fact, what] = different;
  return `${what} is ${found[fact]}, but in the cluster it was ${expected[fact]}`;
}

/**
 * Decrypts all records. A namespace may lack its key only once it is marked as being deleted. Seal-wrapped mounts need
 * an HSM, which this process does not use, so their records are compared but not decrypted. A record that no key
 * decrypts is only counted, because the copy equals the cluster's state, and all other records need their backup.
 * But a backup is useless if nothing in it decrypts, or if no token would work after a restore.
 */
async function openAll(
  order: ProofOrder,
  store: Store,
  root: SecretBytes,
  signal: Cancellation,
): Promise<ProofResponse> {
  using view = store.view();
  const blob = view.get(systemKey(KEYRING_RECORD));
  const layout = view.get(systemKey(LAYOUT_RECORD));
  if (blob === undefined) return { kind: 'damaged', reason: 'it has no keyring' };
  if (layout !== undefined && decodeLayout(layout.value).rootId !== order.rootId) {
    return { kind: 'rotated' };
  }
  const context = contextOf(order.clusterId, { id: order.rootId });
  using keyring = openKeyring(root, blob.value, context);
  using barrier = createBarrier({
    keyring,
    readKeyRecord: (name) => view.get(systemKey(name))?.value,
    random: new SystemRandom(),
    namesCachedMax: PAGE,
  });
  if (!barrier.hasNamespace(ROOT_NAMESPACE)) return keyless(hex(ROOT_NAMESPACE));
  const tokenKey = barrier.sealLocation(TOKEN_KEY_LOCATION);
  const counts = { intact: 0, damaged: 0, 'seal-wrapped': 0 };
  let start: Uint8Array = Uint8Array.of(SEALED_SPACE);
  for (;;) {
    signal.throwIfAborted();
    const page = await view.range({ start, end: Uint8Array.of(SEALED_SPACE + 1), limit: PAGE });
    for (const { key, value } of page) {
      if (!barrier.hasNamespace(ownerOfKey(key).namespace)) continue;
      const condition = conditionOf(barrier, { key, value });
      if (condition === 'damaged' && equalBytes(key, tokenKey))
        return { kind: 'damaged', reason: 'the key of its tokens cannot be decrypted' };
      counts[condition]++;
      if (condition !== 'intact' || !declaresNamespace(key)) continue;
      const live = barrier.readValue(barrier.openLocation(key), value, liveNamespaceIn);
      if (live !== undefined && !barrier.hasNamespace(fromHex(live))) return keyless(live);
    }
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) break;
    start = concatBytes(last.key, Uint8Array.of(0));
  }
  if (counts.intact === 0 && counts.damaged > 0)
    return { kind: 'damaged', reason: 'none of its records can be decrypted' };
  return {
    kind: 'proved',
    opened: counts.intact,
    ...(counts.damaged > 0 && { undecryptable: counts.damaged }),
    ...(counts['seal-wrapped'] > 0 && { sealWrapped: counts['seal-wrapped'] }),
  };
}

function declaresNamespace(key: Uint8Array): boolean {
  return equalBytes(key.subarray(0, NAMESPACES.length), NAMESPACES);
}

/** The id of the namespace that a record declares, unless that is being deleted. */
function liveNamespaceIn(bytes: Uint8Array) {
  const { uuid, deleting } = decodeRecord<{ readonly uuid: string; readonly deleting?: true }>(
    bytes,
  );
  return deleting === true ? undefined : uuid;
}

/** The reason is stored unencrypted beside the backup, so it has the namespace's id and not its path. */
function keyless(id: string): ProofResponse {
  return { kind: 'damaged', reason: `it has no key for the namespace with the id ${id}` };
}
