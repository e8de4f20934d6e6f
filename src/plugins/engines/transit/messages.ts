import type { MessageSpec } from '../../../vault/index.ts';
import { anyCase, mountField } from '../common-fields.ts';
import { spelledOnce } from './keys/tagged.ts';

export const ENGINE = 'transit';
export const DATA_BYTES_MAX = 1024 * 1024;
export const BATCH_MAX = 10_000;

/** Fields of a request for one key. */
export const keyFields = {
  mount: mountField,
  name: { type: 'string', max: 256, isName: true, about: 'The key' },
} as const satisfies MessageSpec;

export const keyVersion = {
  type: 'uint32',
  about: 'Version of the key; 0: the latest',
} as const;
export const usedVersion = {
  type: 'uint32',
  optional: true,
  about: 'Version of the key that was used',
} as const;

export const context = {
  type: 'bytes',
  sensitive: true,
  max: DATA_BYTES_MAX,
  about: 'Context of a derived key',
} as const;
export const associatedData = {
  type: 'bytes',
  sensitive: true,
  max: DATA_BYTES_MAX,
  about: 'Data that is authenticated with the message, but not encrypted',
} as const;
export const paddingScheme = {
  type: 'string',
  max: 16,
  ...anyCase,
  about: 'For RSA: "oaep" (default), or "pkcs1v15" with a key from another vault or a backup',
} as const;
/** The request field with the plaintext. It is optional, so that an empty message differs from a missing one. */
export const plaintext = {
  type: 'bytes',
  optional: true,
  sensitive: true,
  max: DATA_BYTES_MAX,
  about: 'The message itself',
} as const;
export const ciphertext = {
  type: 'string',
  // Programs also send values that were never encrypted.
  isHashed: true,
  fromHttp: spelledOnce,
  max: 2 * DATA_BYTES_MAX,
  about: 'The ciphertext, as returned by encryption: "vault:v1:..."',
} as const;
export const input = {
  type: 'bytes',
  optional: true,
  sensitive: true,
  max: DATA_BYTES_MAX,
  about: 'The message',
} as const;
