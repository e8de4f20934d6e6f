import type { Barrier, Location } from '../../barrier/index.ts';
import { hasCode } from '../../lib/index.ts';
import { ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind } from '../../vault/index.ts';
import { readAuthority, signerOf } from './authority.ts';
import type { SystemRecords } from './system-records.ts';

/** A CA's private key, sealed and stored among the cluster's own records. */
export interface CaKeyRecord {
  readonly name: string;
  /** The record's location, which is bound into the ciphertext. */
  readonly place: Location;
}

const locationOf = (name: string): Location => ({
  namespace: ROOT_NAMESPACE,
  mount: SYSTEM_MOUNT,
  kind: systemKind.clusterAuthority,
  path: [name],
});

export const caKey: CaKeyRecord = { name: 'cluster/ca-key', place: locationOf('ca-key') };
/** The key of the new CA, until the replacement is done. */
export const nextCaKey: CaKeyRecord = {
  name: 'cluster/next-ca-key',
  place: locationOf('next-ca-key'),
};

/** The key that signs certificates now. */
export function signingKey(records: Pick<SystemRecords, 'get'>): CaKeyRecord {
  const authority = readAuthority(records);
  const isNext = authority !== undefined && authority.stage !== 'done';
  return isNext && signerOf(authority) === 'present' ? nextCaKey : caKey;
}

/**
 * Whether the key that signs certificates exists and can be decrypted. Without it the cluster runs only until its
 * certificates expire, so this is checked all the time.
 */
export function canSign(records: Pick<SystemRecords, 'get'>, barrier: Barrier): boolean {
  const { name, place } = signingKey(records);
  const record = records.get(name);
  return record !== undefined && opens(barrier, place, record.value);
}

/** Whether a sealed record is intact, and the keyring has its keys. */
export function opens(barrier: Barrier, place: Location, sealed: Uint8Array): boolean {
  try {
    barrier.readValue(place, sealed, () => undefined);
    return true;
  } catch (error) {
    if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return false;
    throw error;
  }
}
