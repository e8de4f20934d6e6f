import type { Write } from '../../../store/index.ts';
import { KEYRING_RECORD } from '../../../vault/index.ts';
import { RESTORING_RECORD, systemRange } from '../../cluster/records/system-records.ts';
import { replacedList } from '../../keys/sealed-records.ts';
import { ALL_COPIES } from '../replaced/state-copy.ts';
import type { StoreRange } from './token-fence.ts';

/** Under dual control: which file the restore in progress may use. */
export const CONSENTED_RECORD = `${RESTORING_RECORD}/consented`;

/**
 * The records with which nodes join, recover, unseal and check each other. They neither follow from the vault's content
 * nor depend on its keyring, so they may be written during a restore.
 */
const operational = [
  'audit/',
  'cluster/hosts/',
  'cluster/next-node',
  'cluster/preferred-region',
  'cluster/written-off/',
  'format/',
  'integrity/',
  'join-tokens/',
  'members/',
];
const operationalRanges = [
  ...operational,
  'seal/catch-up/',
  'seal/manual',
  'seal/pin/',
  'seal/slots/',
].map(systemRange);

/** The records that a restore does not take from the snapshot: the cluster's identity, not its content. */
const retained = [
  ...operational,
  'cluster/authority',
  'cluster/ca-key',
  'cluster/next-ca-key',
  RESTORING_RECORD,
  // The keyring is written last, together with everything that is sealed under it.
  KEYRING_RECORD,
  // The seal stays, because nodes have the present root, and slots that were removed must not open anything again.
  'seal/',
  'cluster/compromise/',
  'cluster/lift',
  'cluster/key-times/',
  'cluster/rekey-backup',
  replacedList.name,
].sort();

/** Returns the key ranges that a restore does not take from the snapshot, sorted. */
export function retainedRanges(): readonly StoreRange[] {
  return [...retained.map(systemRange), ALL_COPIES];
}

/** Whether a write may pass the fence around a restore. */
export function isOperational(write: Write): boolean {
  return write.kind !== 'delete-range' && isWithin(operationalRanges, write.key);
}

export function isWithin(ranges: readonly StoreRange[], key: Uint8Array): boolean {
  return ranges.some(
    ({ start, end }) =>
      // The first byte rules out nearly every record, and a restore checks each one.
      key[0] === start[0] && Buffer.compare(key, start) >= 0 && Buffer.compare(key, end) < 0,
  );
}
