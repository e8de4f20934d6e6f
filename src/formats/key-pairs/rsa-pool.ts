import { constants, type KeyObject, type SignKeyObjectInput, sign, webcrypto } from 'node:crypto';
import { promisify } from 'node:util';
import { KeyedMutex, rsaThread } from '../../lib/index.ts';
import type { EncryptionForm, HashName } from './private-key.ts';

// The most threads of Node's pool that run private RSA operations, which take up to 10 ms each. The same few threads
// write the log, so some must stay free.
const THREADS_MAX = 2;

const threads = new KeyedMutex();
let last = 0;

function inPool<T>(task: () => Promise<T>): Promise<T> {
  last = (last + 1) % THREADS_MAX;
  return threads.run(String(last), task);
}

const signAsync = promisify(
  (
    hash: HashName | undefined,
    data: Uint8Array,
    key: SignKeyObjectInput,
    callback: (error: Error | null, signature: Buffer) => void,
  ) => sign(hash, data, key, callback),
);

export function signInPool(
  hash: HashName | undefined,
  data: Uint8Array,
  key: SignKeyObjectInput,
): Promise<Uint8Array> {
  return inPool(() => signAsync(hash, data, key));
}

/** The hashes that Web Cryptography supports. Only Web Cryptography can decrypt in the pool. */
const webHashes: Readonly<Partial<Record<HashName, string>>> = {
  sha1: 'SHA-1',
  sha256: 'SHA-256',
  sha384: 'SHA-384',
  sha512: 'SHA-512',
};

export class RsaDecryption {
  readonly #key: KeyObject;
  /** The key as imported into Web Cryptography, once for each hash. */
  readonly #webKeys = new Map<string, Promise<webcrypto.CryptoKey>>();

  constructor(key: KeyObject) {
    this.#key = key;
  }

  async decrypt(ciphertext: Uint8Array, { hash, label }: EncryptionForm): Promise<Uint8Array> {
    const webHash = webHashes[hash];
    if (webHash === undefined)
      return await decryptInThread(this.#key, ciphertext, { hash, ...(label && { label }) });
    const key = await this.#webKey(webHash);
    const form = { name: 'RSA-OAEP', ...(label && { label }) };
    return new Uint8Array(await inPool(() => webcrypto.subtle.decrypt(form, key, ciphertext)));
  }

  #webKey(hash: string): Promise<webcrypto.CryptoKey> {
    let key = this.#webKeys.get(hash);
    if (key === undefined) {
      const pkcs8 = this.#key.export({ type: 'pkcs8', format: 'der' });
      const form = { name: 'RSA-OAEP', hash };
      key = webcrypto.subtle.importKey('pkcs8', pkcs8, form, false, ['decrypt']);
      this.#webKeys.set(hash, key);
    }
    return key;
  }
}

function decryptInThread(
  key: KeyObject,
  ciphertext: Uint8Array,
  { hash, label }: EncryptionForm,
): Promise<Uint8Array> {
  const padding = constants.RSA_PKCS1_OAEP_PADDING;
  const form = { key, padding, oaepHash: hash, ...(label && { oaepLabel: label }) };
  return rsaThread.run('privateDecrypt', form, ciphertext);
}
