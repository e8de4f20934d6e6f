import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Barrier, Location } from '../../../barrier/index.ts';
import { equalBytes, hasCode, StrongroomError } from '../../../lib/index.ts';
import { provesDamage, ROOT_NAMESPACE, SYSTEM_MOUNT, systemKind } from '../../../vault/index.ts';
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
 * Whether the key that signs certificates exists, can be decrypted and belongs to the CA. Without it the cluster runs
 * only until its certificates expire, so this is checked all the time.
 */
export function canSign(records: Pick<SystemRecords, 'get'>, barrier: Barrier): boolean {
  const authority = readAuthority(records);
  return hasKey(records, barrier, signingKey(records), authority?.[signerOf(authority)]);
}

/** Whether a replacement is in progress that cannot end, because the new CA lacks its key. */
export function isNextKeyLost(records: Pick<SystemRecords, 'get'>, barrier: Barrier): boolean {
  const authority = readAuthority(records);
  if (authority === undefined || authority.stage === 'done') return false;
  return !hasKey(records, barrier, nextCaKey, authority.present);
}

/** Whether a key is lost that signs now, or has to after the replacement in progress. */
export function isCaKeyLost(records: Pick<SystemRecords, 'get'>, barrier: Barrier): boolean {
  return !canSign(records, barrier) || isNextKeyLost(records, barrier);
}

/**
 * Call this before a key is replaced as lost, because an intact one also looks lost to a node with an old keyring.
 * @throws StrongroomError `seal.sealed`
 */
export function requireKeyringForCa(records: Pick<SystemRecords, 'get'>, barrier: Barrier): void {
  for (const { name, place } of [caKey, nextCaKey]) {
    const sealed = records.get(name)?.value;
    try {
      if (sealed !== undefined) barrier.readValue(place, sealed, () => undefined);
    } catch (error) {
      if (provesDamage(error) || hasCode(error, 'barrier.no-namespace-key')) continue;
      if (!hasCode(error, 'barrier.tampered')) throw error;
      throw new StrongroomError(
        'seal.sealed',
        'Cannot replace the CA: the leader has not opened the latest keyring yet; retry',
        { cause: error },
      );
    }
  }
}

/** The last match of each key record. It saves parsing both for each status, which anybody may request. */
const matched = new Map<string, { readonly sealed: Uint8Array; readonly certificatePem: string }>();

/** @param certificatePem undefined for the first CA, because no other key has existed yet. */
function hasKey(
  records: Pick<SystemRecords, 'get'>,
  barrier: Barrier,
  { name, place }: CaKeyRecord,
  certificatePem: string | undefined,
): boolean {
  const sealed = records.get(name)?.value;
  if (sealed === undefined || !opens(barrier, place, sealed)) return false;
  if (certificatePem === undefined) return true;
  const last = matched.get(name);
  if (last?.certificatePem === certificatePem && equalBytes(last.sealed, sealed)) return true;
  const key = barrier.readValue(place, sealed, (pem) =>
    createPrivateKey(Buffer.from(pem.buffer, pem.byteOffset, pem.length)),
  );
  if (!new X509Certificate(certificatePem).checkPrivateKey(key)) return false;
  matched.set(name, { sealed: Uint8Array.from(sealed), certificatePem });
  return true;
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

export const caKeyFile = (dataDir: string) => join(dataDir, 'tls', 'ca.key');

/** The founder's CA key, until `init` stores it behind the barrier. */
export async function readCaKey(dataDir: string): Promise<string | undefined> {
  try {
    return await readFile(caKeyFile(dataDir), 'utf8');
  } catch (error) {
    // A key that exists and cannot be read must not count as one that was handed over.
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

export async function forgetCaKey(dataDir: string): Promise<void> {
  await rm(caKeyFile(dataDir), { force: true });
}
