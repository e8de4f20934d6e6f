import { ByteSlab, fromHex, hex, type Random, StrongroomError, utf8Bytes } from '../lib/index.ts';
import {
  openCommitted,
  SEALED_OVERHEAD_BYTES,
  sealCommitted,
  type WriteAad,
} from './committing-aead.ts';
import {
  addNamespaceKeys,
  addWrappingKey,
  copyOfKeyring,
  type Keyring,
  removeNamespaceKey,
} from './keyring.ts';
import type { Uuid } from './location.ts';
import { KEY_BYTES, NONCE_BYTES } from './sodium.ts';

/** The prefix of the system records that each hold the key of one namespace. */
export const NAMESPACE_KEY_RECORDS = 'namespace-keys/';

const FORMAT = 1;
/** format (1) | number of the wrapping key (4), before the sealed key. */
const HEAD_BYTES = 5;
const RECORD_BYTES = HEAD_BYTES + SEALED_OVERHEAD_BYTES + KEY_BYTES;
const LABEL = utf8Bytes('strongroom/barrier/namespace-key/v1');
const slab = new ByteSlab();

/** Reads a system record of the state that a barrier decrypts; undefined if it is absent. */
export type ReadKeyRecord = (name: string) => Uint8Array | undefined;

/** The name of the system record with a namespace's key. */
export function namespaceKeyRecord(namespace: Uuid): string {
  return NAMESPACE_KEY_RECORDS + hex(namespace);
}

/** Returns the record of a new random key for `namespace`. */
export function newNamespaceKeyRecord(
  keyring: Keyring,
  namespace: Uuid,
  random: Random,
): Uint8Array {
  const key = random.bytes(KEY_BYTES);
  try {
    return wrapNamespaceKey(keyring, namespace, key, random);
  } finally {
    key.fill(0);
  }
}

/**
 * Moves the keys of some namespaces out of a keyring. Both results must be stored in one write.
 * @returns the new keyring, which the caller disposes, and the key records by name.
 */
export function moveKeysToRecords(
  keyring: Keyring,
  namespaces: readonly Uuid[],
  random: Random,
): { readonly keyring: Keyring; readonly records: ReadonlyMap<string, Uint8Array> } {
  using whole = keyring.hasKeyRecords ? copyOfKeyring(keyring) : addWrappingKey(keyring, random);
  const records = new Map<string, Uint8Array>();
  for (const namespace of namespaces) {
    const key = whole.reveal().namespaceKeys.get(hex(namespace));
    if (key === undefined) continue;
    records.set(namespaceKeyRecord(namespace), wrapNamespaceKey(whole, namespace, key, random));
  }
  return { keyring: removeNamespaceKey(whole, ...namespaces), records };
}

/**
 * Gives a keyring the key that a namespace has in another state. The result is that of `moveKeysToRecords`.
 * @throws StrongroomError `barrier.tampered`, `barrier.keyring-full`
 */
export function adoptNamespaceKey(
  target: Keyring,
  namespace: Uuid,
  source: { readonly keyring: Keyring; readonly record: Uint8Array | undefined },
  random: Random,
): ReturnType<typeof moveKeysToRecords> {
  const key =
    source.keyring.reveal().namespaceKeys.get(hex(namespace))?.slice() ??
    unwrapNamespaceKey(source.keyring, namespace, source.record ?? new Uint8Array());
  using added = addNamespaceKeys(target, [namespace], { bytes: () => key });
  if (target.hasKeyRecords) return moveKeysToRecords(added, [namespace], random);
  return { keyring: copyOfKeyring(added), records: new Map() };
}

/** Returns a record with the same key, under the newest wrapping key. @throws StrongroomError `barrier.tampered` */
export function rewrapNamespaceKeyRecord(
  keyring: Keyring,
  { name, value }: { readonly name: string; readonly value: Uint8Array },
  random: Random,
): Uint8Array {
  const namespace = fromHex(name.slice(NAMESPACE_KEY_RECORDS.length));
  const key = unwrapNamespaceKey(keyring, namespace, value);
  try {
    return wrapNamespaceKey(keyring, namespace, key, random);
  } finally {
    key.fill(0);
  }
}

/** Encrypts a key under the keyring's newest wrapping key, and binds it to its namespace. */
function wrapNamespaceKey(
  keyring: Keyring,
  namespace: Uuid,
  key: Uint8Array,
  random: Random,
): Uint8Array {
  const [number, wrappingKey] = keyring.newestWrappingKey();
  const head = new Uint8Array(HEAD_BYTES);
  head[0] = FORMAT;
  new DataView(head.buffer).setUint32(1, number);
  const nonce = random.bytes(NONCE_BYTES);
  const aad = aadOf(head, namespace);
  return sealCommitted({ head, key: wrappingKey, nonce, aad, plaintext: key, slab });
}

/** Returns the key, which the caller overwrites. @throws StrongroomError `barrier.tampered` */
export function unwrapNamespaceKey(
  keyring: Keyring,
  namespace: Uuid,
  record: Uint8Array,
): Uint8Array {
  const isKnown = record[0] === FORMAT && record.length === RECORD_BYTES;
  const number = isKnown ? new DataView(record.buffer, record.byteOffset).getUint32(1) : 0;
  const key = keyring.reveal().wrappingKeys.get(number);
  const aad = aadOf(record.subarray(0, HEAD_BYTES), namespace);
  const opened = key && openCommitted({ sealed: record, headBytes: HEAD_BYTES, key, aad });
  if (opened?.kind === 'opened') return opened.plaintext;
  throw new StrongroomError(
    'barrier.tampered',
    'Cannot decrypt the key of a namespace: its record was changed, moved, or encrypted under another keyring',
    { details: { namespace: hex(namespace) } },
  );
}

function aadOf(head: Uint8Array, namespace: Uuid): WriteAad {
  return (draft) => {
    draft.part(LABEL);
    draft.part(head);
    draft.part(namespace);
  };
}
