import { type Random, utf8Bytes } from '../lib/index.ts';
import { copyOf, Keyring } from './keyring.ts';
import { keyedHash } from './message-buffer.ts';
import { KEY_BYTES } from './sodium.ts';

const LABEL = utf8Bytes('strongroom/barrier/restored-epoch/v1');

/**
 * The keyring with which a cluster continues after a restore. A snapshot's keys may have leaked, so they encrypt nothing
 * new, and a replaced authentication key does not come back.
 *
 * The new epoch's key is derived from the present one, because a repeated restore must read what the interrupted one
 * has written. Only a holder of the present keyring can compute it.
 */
export function restoredKeyring(saved: Keyring, present: Keyring, random: Random): Keyring {
  const content = copyOf(saved);
  const epoch = Math.max(saved.epoch, present.epoch) + 1;
  const authentication = authenticationOf(saved, present, epoch, random);
  content.authentication?.key.fill(0);
  const restored = new Keyring({ ...content, authentication });
  const source = present.reveal().epochKeys.get(present.epoch);
  // A full keyring must not prevent a restore. In the present format, rotations leave capacity for this.
  if (source === undefined || !restored.hasCapacity) return restored;
  content.epochKeys.set(epoch, keyedHash(KEY_BYTES, source, LABEL));
  return new Keyring({ ...content, authentication, epoch });
}

function authenticationOf(saved: Keyring, present: Keyring, epoch: number, random: Random) {
  const own = present.reveal().authentication;
  if (own !== undefined && own.replacedAt > 0) {
    // The snapshot knows of a later compromise, in which the present key may have leaked, too.
    if (saved.replacedAt > own.replacedAt)
      return { replacedAt: epoch, key: random.bytes(KEY_BYTES) };
    return { ...own, key: Uint8Array.from(own.key) };
  }
  // Without a compromise, the snapshot's batch tokens stay valid, also in a new cluster.
  const { authentication, secretsKey } = saved.reveal();
  if (own === undefined && authentication === undefined) return undefined;
  return { replacedAt: saved.replacedAt, key: Uint8Array.from(authentication?.key ?? secretsKey) };
}
