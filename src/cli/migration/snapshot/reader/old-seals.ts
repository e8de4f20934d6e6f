import { combine } from 'shamir-secret-sharing';
import { type OldSeal, openGcm } from './old-barrier.ts';

const KEY_BYTES = 32;
const NONCE_BYTES = 12;

/** Parses an unseal share in base64 or hex. @returns undefined if the text isn't one. */
export function shareOf(text: string): Uint8Array | undefined {
  if (/^(?:[\da-f]{2}){32,33}$/i.test(text)) return Uint8Array.from(Buffer.from(text, 'hex'));
  if (/^[A-Za-z\d+/]{43}[A-Za-z\d+/=]$/.test(text))
    return Uint8Array.from(Buffer.from(text, 'base64'));
  return undefined;
}

/** The seal of unseal shares. With a threshold of one, the share is the key itself. The shares are overwritten. */
export async function shamirSeal(
  shares: readonly Uint8Array[],
): Promise<OldSeal & AsyncDisposable> {
  const [only] = shares;
  const key =
    only?.length === KEY_BYTES
      ? Uint8Array.from(only)
      : await combine([...shares]).catch(() => new Uint8Array(0));
  for (const share of shares) share.fill(0);
  const seal: OldSeal = async ({ ciphertext }) =>
    openGcm(key, ciphertext.subarray(0, NONCE_BYTES), ciphertext.subarray(NONCE_BYTES));
  return Object.assign(seal, { [Symbol.asyncDispose]: async () => void key.fill(0) });
}

/** OpenBao's static seal. @param content its key file: 32 bytes, as they are or in hex or base64. */
export function staticSeal(content: Buffer): OldSeal & AsyncDisposable {
  const key = content.length === KEY_BYTES ? content : shareOf(content.toString().trim());
  const seal: OldSeal = async ({ iv, ciphertext }) => key && openGcm(key, iv, ciphertext);
  return Object.assign(seal, { [Symbol.asyncDispose]: async () => void key?.fill(0) });
}

/** The seal of an HSM or a key service. A service decrypts a key for each blob, and an HSM decrypts the blob itself. */
export function keySeal(
  type: string,
  key: AsyncDisposable & { decrypt(ciphertext: Uint8Array, version: string): Promise<Uint8Array> },
): OldSeal & AsyncDisposable {
  const seal: OldSeal = async ({ ciphertext, iv, keyId, wrappedKey }) => {
    if (wrappedKey.length === 0)
      return Buffer.from(await key.decrypt(Buffer.concat([iv, ciphertext]), keyId));
    // Older releases store Azure's answer as text.
    const text = wrappedKey.toString('latin1');
    const isText = type === 'azurekeyvault' && /^[\w-]+$/.test(text);
    const own = await key.decrypt(isText ? Buffer.from(text, 'base64url') : wrappedKey, keyId);
    const opened = openGcm(own, iv, ciphertext);
    own.fill(0);
    return opened;
  };
  return Object.assign(seal, {
    [Symbol.asyncDispose]: async () => await key[Symbol.asyncDispose](),
  });
}
