import {
  endOfArea,
  firstFolderOf,
  folderOfKey,
  isInMount,
  kindOfKey,
  SEALED_SPACE,
  sealedRange,
  type Uuid,
} from '../../barrier/index.ts';
import { latin1Text } from '../../lib/index.ts';
import type { CountedFolders, FolderRules } from '../../store/index.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { mountedKind } from './lease-record.ts';
import { ROOT_NAMESPACE, systemKind } from './record-areas.ts';

/** The group of the folders of overdue leases. Other folders are grouped by their namespace. */
const OVERDUE = 'overdue';
/** The end of the namespace's id in a store key. */
const GROUP_END = 1 + ROOT_NAMESPACE.length;

/** Folders that the store tracks in memory, so that some questions need no disk access. */
export const storedFolders: FolderRules = {
  /** The folders of a token's children and of its records are mostly empty. Both are looked up when a token ends. */
  mostlyEmpty(key) {
    const kind = kindOfKey(key);
    const isMatch = kind === systemKind.child || kind === systemKind.ofToken;
    return isMatch && isInMount(key, SYSTEM_MOUNT) ? firstFolderOf(key) : undefined;
  },
  counted: (key) => (isCounted(key) ? folderOfKey(key) : undefined),
  groupOf: (folder) =>
    isOverdueKind(kindOfKey(folder)) ? OVERDUE : latin1Text(folder.subarray(1, GROUP_END)),
  uncountedUntil: (key) => (isCounted(key) ? undefined : endOfArea(key)),
  // The root namespace is no tenant's, so its writes pay nothing for this.
  sizeGroupOf: (key) => (isOfTenant(key) ? latin1Text(key.subarray(1, GROUP_END)) : undefined),
  sizedFrom: sealedRange(ROOT_NAMESPACE).end,
  sizeClassOf(key) {
    const kind = kindOfKey(key);
    if (kind === mountedKind.lease) return sizeClass.leases;
    if (!isInMount(key, SYSTEM_MOUNT)) return sizeClass.other;
    return SYSTEM_CLASSES.get(kind) ?? sizeClass.other;
  },
};

/** The classes of records that the store counts in each namespace. */
export const sizeClass = { other: 0, mounts: 1, tokens: 2, leases: 3 } as const;
const SYSTEM_CLASSES = new Map<number | undefined, number>([
  [systemKind.mount, sizeClass.mounts],
  [systemKind.token, sizeClass.tokens],
]);

/** Whether a store key, or the start of a range, belongs to a namespace other than the root. */
export function isOfTenant(key: Uint8Array): boolean {
  if (key[0] !== SEALED_SPACE || key.length < GROUP_END) return false;
  for (let at = 1; at < GROUP_END; at++) if (key[at] !== 0) return true;
  return false;
}

/** The number of leases or tokens in each folder of one namespace, by the folder's key as text. */
export function countedIn(counted: CountedFolders, namespace: Uuid): ReadonlyMap<string, number> {
  return counted.byGroup.get(latin1Text(namespace)) ?? new Map();
}

/** The number of leases that couldn't be ended, in all namespaces. */
export function overdueIn(counted: CountedFolders | undefined): number {
  let count = 0;
  for (const leases of counted?.byGroup.get(OVERDUE)?.values() ?? []) count += leases;
  return count;
}

/** Leases, and tokens by issuer, are counted for quotas. Leases that couldn't be ended are counted for metrics. */
function isCounted(key: Uint8Array): boolean {
  const kind = kindOfKey(key);
  return (
    isOverdueKind(kind) ||
    kind === mountedKind.lease ||
    ((kind === systemKind.tokenAtPath || kind === systemKind.tokenOfRole) &&
      isInMount(key, SYSTEM_MOUNT))
  );
}

/** Whether the kind lists overdue leases. Each of them also has its ordinary lease record. */
export function isOverdueKind(kind: number | undefined): boolean {
  return kind === mountedKind.waitingLease || kind === mountedKind.stuckLease;
}
