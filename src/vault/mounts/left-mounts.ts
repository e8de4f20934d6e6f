import { hex } from '../../lib/index.ts';
import { type MountRecord, type MountRef, mountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

/**
 * A removed engine with leases that couldn't be revoked. Requests can't reach it. Only the records for revoking its
 * leases remain, until the last one has ended.
 */
interface LeftMount extends MountRecord {
  /** The engine's last path, which is still part of its lease ids. */
  readonly path: string;
  readonly removedAtMs: number;
  /** When the engine was last checked for remaining leases. */
  readonly seenAtMs: number;
}

/** Writes the record of a removed engine that still has leases. @param dueAtMs when to check for remaining leases. */
export function putLeftMount(
  storage: StorageTransaction,
  namespace: Uint8Array,
  left: LeftMount,
  dueAtMs: number,
): void {
  const area = systemArea(namespace, systemKind.leftMount);
  storage.put(area, [left.uuid], encodeRecord(left), { expiresAtMs: dueAtMs });
}

export function readLeftMount(
  storage: Pick<StorageView, 'get'>,
  namespace: Uint8Array,
  uuid: string,
): LeftMount | undefined {
  const bytes = storage.get(systemArea(namespace, systemKind.leftMount), [uuid]);
  return bytes === undefined ? undefined : decodeRecord<LeftMount>(bytes);
}

export function findLeftMount(
  storage: Pick<StorageView, 'get'>,
  namespace: Uint8Array,
  uuid: Uint8Array,
): MountRef | undefined {
  const left = readLeftMount(storage, namespace, hex(uuid));
  return left && mountRef(namespace, left.path, left);
}

export async function* leftMounts(
  storage: StorageView,
  namespace: Uint8Array,
): AsyncIterable<{ readonly mount: MountRef; readonly record: LeftMount }> {
  for await (const { value } of storage.walk(systemArea(namespace, systemKind.leftMount), [])) {
    const record = decodeRecord<LeftMount>(value);
    yield { mount: mountRef(namespace, record.path, record), record };
  }
}
