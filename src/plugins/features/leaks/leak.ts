import type { Uuid } from '../../../barrier/index.ts';
import { systemKind } from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';

export const leakSources = ['scan', 'person', 'other'] as const;
export type LeakSource = (typeof leakSources)[number];

/** A secret that leaked, when it was found, and when it was replaced. */
export interface Leak {
  /** Path with its mount, or another name of what leaked, such as a lease. */
  readonly path: string;
  /** The leaked version; 0 if the secret has no versions. */
  readonly version: number;
  readonly source: LeakSource;
  readonly foundAtMs: number;
  /** When the leaked value was replaced or revoked; 0: it may still be used. */
  readonly endedAtMs: number;
  /** Names of the leaked fields. Absent if all of them leaked or if they are unknown. */
  readonly fields?: readonly string[];
  /** Id of the mount and the path below it, which still find the secret after the mount has moved. */
  readonly place?: { readonly mount: string; readonly path: string };
}

export const leakRecords = new NamespaceRecords<Leak>(systemKind.leak);

/** @returns whether the leak is new. */
export function putLeak(storage: StorageTransaction, namespace: Uuid, leak: Leak): boolean {
  const isNew = !storage.has(leakRecords.area(namespace), recordPathOf(leak));
  leakRecords.write(storage, namespace, recordPathOf(leak), leak);
  return isNew;
}

export function leakAt(storage: StorageView, namespace: Uuid, of: Pick<Leak, 'path' | 'version'>) {
  return leakRecords.read(storage, namespace, recordPathOf(of));
}

export function recordPathOf({ path, version }: Pick<Leak, 'path' | 'version'>): readonly string[] {
  return [...path.split('/'), `v${version}`];
}
