import type { Random } from '../../../../lib/index.ts';
import { invalid } from './faults.ts';
import { isRotatable, type KeyRecord, readVersion, writeKey, writeVersion } from './key-record.ts';
import { cipherOf, type KeyType } from './key-type.ts';
import { type KeyChange, rotated } from './new-version.ts';

// With random 96-bit nonces, a key may encrypt 2^32 messages (NIST SP 800-38D 8.3). All nodes encrypt, and a write
// for each message would be too slow, so messages are sampled: each has the same small chance of being recorded. No
// node has to remember a count, so a restart loses nothing. After 2^11 samples, which are 2^31 messages ± 2 %, the
// key gets a new version.

/** The average number of messages per sample. */
export const SAMPLED_MESSAGES = 2 ** 20;
export const SAMPLES_MAX = 2 ** 11;
/** The samples of one key version that a process can defer in an outage: a 16th of the margin up to 2^32 messages. */
const DEFERRED_MAX = 128;

export class EncryptionSampling {
  /** The number of messages that are left until the next sample. */
  #left = 0;
  /** Samples that were drawn in an outage, by key version. */
  readonly #deferred = new Map<string, number>();

  /**
   * Whether the leader has to record a request. In an outage, samples are deferred, and later requests stand in for them.
   * @param versionId identifies the key version.
   */
  mustRecord(
    versionId: () => string,
    { isDue, inOutage }: { readonly isDue: boolean; readonly inOutage: boolean },
  ): boolean {
    if (!isDue && this.#deferred.size === 0) return false;
    const id = versionId();
    const deferred = this.#deferred.get(id) ?? 0;
    if (inOutage) {
      if (deferred >= DEFERRED_MAX) return true;
      if (isDue) this.#deferred.set(id, deferred + 1);
      return false;
    }
    if (isDue) return true;
    if (deferred > 1) this.#deferred.set(id, deferred - 1);
    else this.#deferred.delete(id);
    return deferred > 0;
  }

  /** Whether one of the next messages with a key of this type is a sample. */
  isDue(type: KeyType, messages: number, random: Random): boolean {
    // Only ciphers with 96-bit nonces are sampled. XChaCha20 has 192-bit nonces, and RSA has none.
    if (cipherOf(type)?.nonceBytes !== 12) return false;
    if (this.#left <= 0) this.#left = distance(random);
    this.#left -= messages;
    return this.#left <= 0;
  }
}

/** The number of messages until the next sample (an exponential distribution). */
function distance(random: Random): number {
  const chance = (random.below(2 ** 32) + 1) / 2 ** 32;
  return Math.ceil(-Math.log(chance) * SAMPLED_MESSAGES) + 1;
}

/**
 * Records one sample of a key's encryptions. A version that has reached its limit is not used for encryption any more.
 * @param version 0: the latest.
 */
export async function countSample(
  c: KeyChange,
  name: string,
  key: KeyRecord,
  version: number,
): Promise<void> {
  const number = version === 0 ? key.latest : version;
  const record = readVersion(c, name, number);
  if (record === undefined) throw invalid('there is no such version of the key');
  const samples = (record.samples ?? 0) + 1;
  writeVersion(c, name, number, { ...record, samples });
  if (samples < SAMPLES_MAX) return;
  if (number === key.latest && isRotatable(key)) await rotated(c, name, key);
  else retire(c, name, key, number);
}

function retire(c: KeyChange, name: string, key: KeyRecord, version: number): void {
  writeKey(c, name, { ...key, minEncryption: Math.max(key.minEncryption ?? 0, version + 1) });
}
