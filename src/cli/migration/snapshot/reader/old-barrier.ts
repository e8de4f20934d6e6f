/** The encryption of Vault and OpenBao: the seal opens the root key, that opens the keyring, and its keys open entries. */
import { createDecipheriv } from 'node:crypto';
import { badSnapshot } from './bad-snapshot.ts';
import { entryFields } from './entry-fields.ts';
import type { StateFile } from './state-file.ts';

const [NONCE_BYTES, TAG_BYTES] = [12, 16];
/** The term of the key (4 bytes) and the version of the format (1 byte). */
const HEAD_BYTES = 5;
const MULTIWRAP = 'multiwrapvalue:1';

/** A value that a seal has encrypted (`BlobInfo` of go-kms-wrapping). */
export interface SealedBlob {
  readonly ciphertext: Buffer;
  readonly iv: Buffer;
  readonly keyId: string;
  /** The key of `ciphertext`, encrypted by a key service. */
  readonly wrappedKey: Buffer;
}

/** Decrypts a blob. @returns undefined if the seal's key doesn't fit. */
export type OldSeal = (blob: SealedBlob) => Promise<Buffer | undefined>;

/** The keys of the whole vault, or of a namespace with its own seal. */
export class OldBarrier implements Disposable {
  readonly #keys: ReadonlyMap<number, Buffer>;

  private constructor(keys: ReadonlyMap<number, Buffer>) {
    this.#keys = keys;
  }

  /** @param base the prefix of the namespace's paths. @returns undefined if the seal doesn't fit. */
  static async open(state: StateFile, base: string, seal: OldSeal) {
    const [stored, keyring] = ['core/hsm/barrier-unseal-keys', 'core/keyring'].map((path) =>
      state.get(base + path),
    );
    if (stored === undefined || keyring === undefined)
      throw badSnapshot('it has no stored root key, or no keyring');
    const opened = await unseal(stored, seal);
    if (opened === undefined) return undefined;
    const [rootKey = ''] = parseJson<readonly string[]>(opened);
    const root = Buffer.from(rootKey, 'base64');
    const plain = openValue(() => root, `${base}core/keyring`, keyring);
    const { Keys: keys } = parseJson<{ Keys: readonly { Term: number; Value: string }[] }>(plain);
    for (const secret of [opened, root, plain]) secret.fill(0);
    return new OldBarrier(new Map(keys.map((key) => [key.Term, Buffer.from(key.Value, 'base64')])));
  }

  /** @throws StrongroomError `cli.invalid-file` */
  decrypt(path: string, value: Buffer): Buffer {
    return openValue((term) => this.#keys.get(term), path, value);
  }

  [Symbol.dispose](): void {
    for (const key of this.#keys.values()) key.fill(0);
  }
}

/** Decrypts what a seal has encrypted. Since Vault 1.15, a value may have one blob for each of several seals. */
export async function unseal(value: Buffer, seal: OldSeal): Promise<Buffer | undefined> {
  const blobs =
    value.toString('latin1', 0, MULTIWRAP.length) === MULTIWRAP
      ? entryFields(value.subarray(MULTIWRAP.length + 4)).messages(2)
      : [entryFields(value)];
  const failures: unknown[] = [];
  for (const blob of blobs) {
    const key = blob.message(5);
    const opened = await seal({
      ciphertext: blob.bytes(1),
      iv: blob.bytes(2),
      keyId: key.text(3),
      wrappedKey: key.bytes(5),
    }).catch((error: unknown) => void failures.push(error));
    if (opened !== undefined) return opened;
  }
  if (failures.length > 0) throw failures[0];
  return undefined;
}

/** Decrypts AES-GCM with the tag at the end. @returns undefined if the key doesn't fit, or the data was changed. */
export function openGcm(key: Uint8Array, nonce: Buffer, sealed: Buffer, associated?: Buffer) {
  try {
    const cipher = key.length === 16 ? 'aes-128-gcm' : 'aes-256-gcm';
    const decipher = createDecipheriv(cipher, key, nonce, { authTagLength: TAG_BYTES });
    if (associated !== undefined) decipher.setAAD(associated);
    decipher.setAuthTag(sealed.subarray(-TAG_BYTES));
    const plain = decipher.update(sealed.subarray(0, -TAG_BYTES));
    decipher.final();
    return plain;
  } catch {
    return undefined;
  }
}

/** Parses JSON. The parser's own error is dropped, because it quotes the text. */
export function parseJson<T>(bytes: Buffer): T {
  try {
    return JSON.parse(bytes.toString()) as T;
  } catch {
    throw badSnapshot('an entry is not the JSON that was expected');
  }
}

function openValue(keyOf: (term: number) => Buffer | undefined, path: string, value: Buffer) {
  const version = value[HEAD_BYTES - 1];
  const key = version === 1 || version === 2 ? keyOf(value.readUInt32BE(0)) : undefined;
  if (key === undefined)
    throw badSnapshot('an entry has an unknown format, such as the seal wrap of Vault Enterprise');
  const nonce = value.subarray(HEAD_BYTES, HEAD_BYTES + NONCE_BYTES);
  const associated = version === 2 ? Buffer.from(path) : undefined;
  const plain = openGcm(key, nonce, value.subarray(HEAD_BYTES + NONCE_BYTES), associated);
  if (plain === undefined) throw badSnapshot('an entry cannot be decrypted');
  return plain;
}
