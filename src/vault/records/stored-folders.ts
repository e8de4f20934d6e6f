import {
  endOfArea,
  firstFolderOf,
  folderOfKey,
  isInMount,
  kindOfKey,
} from '../../barrier/index.ts';
import type { FolderRules } from '../../store/index.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { mountedKind } from './lease-record.ts';
import { systemKind } from './record-areas.ts';

/** Folders that the store tracks in memory, so that some questions need no disk access. */
export const storedFolders: FolderRules = {
  /** The folders of a token's children and of its records are mostly empty. Both are looked up when a token ends. */
  mostlyEmpty(key) {
    const kind = kindOfKey(key);
    const isMatch = kind === systemKind.child || kind === systemKind.ofToken;
    return isMatch && isInMount(key, SYSTEM_MOUNT) ? firstFolderOf(key) : undefined;
  },
  counted: (key) => (isCounted(key) ? folderOfKey(key) : undefined),
  uncountedUntil: (key) => (isCounted(key) ? undefined : endOfArea(key)),
};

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
