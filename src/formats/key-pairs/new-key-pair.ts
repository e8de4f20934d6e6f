import { generateKeyPair } from 'node:crypto';
import { FairQueue, type Requester, StrongroomError } from '../../lib/index.ts';
import type { KeyPairType } from './key-type.ts';
import { isMlDsa, requireMlDsa } from './ml-dsa.ts';
import { forgetOpenKeys } from './open-keys.ts';
import { newP256Key } from './p256-key.ts';
import { RsaKeys } from './rsa-keys.ts';

/** Options that make the thread that creates a key also encode it in DER. */
const inDer = {
  publicKeyEncoding: { type: 'spki', format: 'der' },
  privateKeyEncoding: { type: 'pkcs8', format: 'der' },
} as const;
/** The node's source of RSA keys. It starts no thread before the first request. */
const rsaKeys = new RsaKeys();
/** Other keys take milliseconds in Node's thread pool, which also writes the log, so they may not fill it. */
const otherKeys = new FairQueue({
  runningMax: 2,
  tenantRunningMax: 2,
  waitingMax: [8_192],
  full: () =>
    new StrongroomError(
      'request.overloaded',
      'Cannot create a key: too many other requests are waiting for one, retry later',
    ),
});

/**
 * Generates a key pair.
 * @param requester whose turn it takes. Requests must pass one, so that tenants don't wait for each other.
 * @returns the private key as PKCS#8, in DER.
 * @throws StrongroomError `request.overloaded`, and the reason of the signal.
 */
export async function newKeyPair(
  type: KeyPairType,
  requester: Requester = {},
): Promise<Uint8Array> {
  const [kind, size = ''] = type.split('-');
  if (kind === 'rsa') return await rsaKeys.take(Number(size), requester);
  if (type === 'ecdsa-p256') return newP256Key();
  if (isMlDsa(type)) requireMlDsa();
  return await otherKeys.run(requester, () => generateInPool(type, size));
}

function generateInPool(type: KeyPairType, size: string): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const done = (error: Error | null, _: Buffer, privateKey: Buffer) =>
      error === null ? resolve(privateKey) : reject(error);
    if (type === 'ed25519') generateKeyPair('ed25519', inDer, done);
    else if (isMlDsa(type)) generateKeyPair(`ml-dsa-${size}` as 'ml-dsa-44', inDer, done);
    else generateKeyPair('ec', { ...inDer, namedCurve: size.replace('p', 'P-') }, done);
  });
}

/** From now on, creates some RSA keys in advance, of the sizes that were requested before. */
export function keepKeysAhead(): void {
  rsaKeys.keepStock();
}

/**
 * Stops creating RSA keys in advance until the next `keepKeysAhead`, and overwrites those in stock. Recently used keys
 * are removed from the cache, too.
 */
export function wipeKeysAhead(): void {
  rsaKeys.wipeStock();
  forgetOpenKeys();
}
