import { type ErrorCode, rethrowUnless } from '../../lib/index.ts';

/** Why a read of the local state can fail: the node is sealed, restoring or stopping, lacks a key, or finds damage. */
export const UNREADABLE: readonly ErrorCode[] = [
  'seal.sealed',
  'barrier.sealed',
  'cluster.restoring',
  'raft.stopped',
  'barrier.no-namespace-key',
  'seal.wrap-unavailable',
  'barrier.tampered',
  'store.corrupt',
  'store.disk-failed',
];

/** Returns undefined if the state cannot be read, or the read fails with one of the further codes. */
export function unlessUnreadable<T>(read: () => T, ...codes: readonly ErrorCode[]): T | undefined {
  try {
    return read();
  } catch (error) {
    rethrowUnless(error, [...UNREADABLE, ...codes]);
    return undefined;
  }
}
