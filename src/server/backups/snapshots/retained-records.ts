import { KEYRING_RECORD } from '../../../vault/index.ts';
import { systemRange } from '../../cluster/system-records.ts';
import type { StoreRange } from './token-fence.ts';

/** The record that marks a restore in progress. No snapshot replaces it. */
export const RESTORING_RECORD = 'cluster/restoring';
/** The record that each restore writes at its end. Its revision shows a node that was away that there was one. */
export const RESTORED_RECORD = `${RESTORING_RECORD}/finished`;

/** The records that a restore does not change: the cluster's identity, not its content. */
const retained = [
  'audit/',
  'cluster/authority',
  'cluster/ca-key',
  'cluster/hosts/',
  'cluster/next-ca-key',
  'cluster/next-node',
  RESTORING_RECORD,
  'format/',
  'integrity/',
  'join-tokens/',
  // The keyring is written last, together with everything that is sealed under it.
  KEYRING_RECORD,
  'members/',
  // The seal stays, because nodes have the present root, and slots that were removed must not open anything again.
  'seal/',
] as const;

/** Returns the key ranges that a restore does not change, sorted. */
export function retainedRanges(): readonly StoreRange[] {
  return retained.map(systemRange);
}

export function isWithin(ranges: readonly StoreRange[], key: Uint8Array): boolean {
  return ranges.some(
    ({ start, end }) =>
      // The first byte rules out nearly every record, and a restore checks each one.
      key[0] === start[0] && Buffer.compare(key, start) >= 0 && Buffer.compare(key, end) < 0,
  );
}
