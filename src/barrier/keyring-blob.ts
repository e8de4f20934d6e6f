import {
  ByteSlab,
  fromHex,
  hex,
  type Random,
  type SecretBytes,
  StrongroomError,
  utf8Bytes,
} from '../lib/index.ts';
import { openCommitted, sealCommitted, type WriteAad } from './committing-aead.ts';
import { EPOCHS_MAX, Keyring, NAMESPACES_MAX, URGENT_EPOCHS_MAX, UUID_BYTES } from './keyring.ts';
import { KEY_BYTES, NONCE_BYTES } from './sodium.ts';

const FORMAT = 1;
/** The format with wrapping keys. An older release rejects it, because it would take key records for destroyed keys. */
const WRAPPING_FORMAT = 2;
/** The format with custodians. An older release rejects it, because it would not ask for their consent. */
const CUSTODIANS_FORMAT = 3;
/** The formats with an authentication key, without and with custodians. An older release would derive other secrets. */
const AUTHENTICATION_FORMAT = 4;
const AUTHENTICATION_CUSTODIANS_FORMAT = 5;
const LABEL = utf8Bytes('strongroom/barrier/keyring/v1');
const HEAD_BYTES = 1 + 8 + 4 + KEY_BYTES + 4 + 4;
/** An epoch's key, a wrapping key or the authentication key, with its number. */
const NUMBERED_BYTES = 4 + KEY_BYTES;
const NAMESPACE_BYTES = UUID_BYTES + KEY_BYTES;

/**
 * The keyring as one blob, sealed under the root key.
 *
 * @param root 32 bytes, borrowed.
 * @param context additional data that the blob is bound to, such as cluster id and root id. Opening it takes the same
 *   bytes.
 */
export function sealKeyring(
  root: SecretBytes,
  keyring: Keyring,
  context: Uint8Array,
  random: Random,
): Uint8Array {
  const plaintext = encode(keyring);
  try {
    return sealCommitted({
      head: Uint8Array.of(formatOf(keyring)),
      key: root.reveal(),
      nonce: random.bytes(NONCE_BYTES),
      aad: aadOf(context),
      plaintext,
      slab: new ByteSlab(),
    });
  } finally {
    plaintext.fill(0);
  }
}

/**
 * @throws StrongroomError `barrier.wrong-key` when sealed under another root or context (or its header was changed),
 *   `barrier.tampered` when its content was changed.
 */
export function openKeyring(root: SecretBytes, blob: Uint8Array, context: Uint8Array): Keyring {
  if (blob[0] === undefined || blob[0] < FORMAT || blob[0] > AUTHENTICATION_CUSTODIANS_FORMAT) {
    throw new StrongroomError(
      'barrier.tampered',
      `Cannot decrypt the keyring: its format is ${blob[0] ?? 'missing'}, this version knows ${FORMAT} to ${AUTHENTICATION_CUSTODIANS_FORMAT}`,
    );
  }
  const opened = openCommitted({
    sealed: blob,
    headBytes: 1,
    key: root.reveal(),
    aad: aadOf(context),
  });
  switch (opened.kind) {
    case 'not-committed':
      throw new StrongroomError(
        'barrier.wrong-key',
        'Cannot decrypt the keyring: it was encrypted under another root key or for another cluster',
      );
    case 'changed':
      throw new StrongroomError(
        'barrier.tampered',
        'Cannot decrypt the keyring: its bytes changed',
      );
    case 'opened':
      try {
        return decode(opened.plaintext, blob[0]);
      } finally {
        opened.plaintext.fill(0);
      }
  }
}

/** Whether a sealed keyring names custodians. This needs no key, and a blob with a changed format does not open. */
export function hasCustodians(blob: Uint8Array | undefined): boolean {
  return blob?.[0] === CUSTODIANS_FORMAT || blob?.[0] === AUTHENTICATION_CUSTODIANS_FORMAT;
}

/** Whether a sealed keyring has an authentication key, as it does from data format 6 on. This needs no key either. */
export function hasAuthenticationKey(blob: Uint8Array | undefined): boolean {
  return blob?.[0] === AUTHENTICATION_FORMAT || blob?.[0] === AUTHENTICATION_CUSTODIANS_FORMAT;
}

function aadOf(context: Uint8Array): WriteAad {
  return (draft) => {
    draft.part(LABEL);
    draft.part(context);
  };
}

function formatOf(keyring: Keyring): number {
  if (keyring.reveal().authentication !== undefined)
    return keyring.custodians === undefined
      ? AUTHENTICATION_FORMAT
      : AUTHENTICATION_CUSTODIANS_FORMAT;
  if (keyring.custodians !== undefined) return CUSTODIANS_FORMAT;
  return keyring.hasKeyRecords ? WRAPPING_FORMAT : FORMAT;
}

/**
 * Layout: format, generation (8), epoch (4), secrets key, two counts (4), epochs, namespaces, wrapping keys. Formats 3
 * and 5 continue with the custodians and their length (4). Formats 4 and 5 have the authentication key before the epochs.
 */
function encode(keyring: Keyring): Uint8Array {
  const { generation, epoch, secretsKey, epochKeys, namespaceKeys, wrappingKeys, custodians } =
    keyring.reveal();
  const { authentication } = keyring.reveal();
  const ownKeys = new Map(authentication && [[authentication.replacedAt, authentication.key]]);
  const out = new Uint8Array(
    HEAD_BYTES +
      (ownKeys.size + epochKeys.size + wrappingKeys.size) * NUMBERED_BYTES +
      namespaceKeys.size * NAMESPACE_BYTES +
      (custodians === undefined ? 0 : custodians.length + 4),
  );
  const view = new DataView(out.buffer);
  out[0] = formatOf(keyring);
  view.setBigUint64(1, BigInt(generation));
  view.setUint32(9, epoch);
  out.set(secretsKey, 13);
  view.setUint32(13 + KEY_BYTES, epochKeys.size);
  view.setUint32(17 + KEY_BYTES, namespaceKeys.size);
  let at = HEAD_BYTES;
  const writeNumbered = (keys: ReadonlyMap<number, Uint8Array>) => {
    for (const [number, key] of keys) {
      view.setUint32(at, number);
      out.set(key, at + 4);
      at += NUMBERED_BYTES;
    }
  };
  writeNumbered(ownKeys);
  writeNumbered(epochKeys);
  for (const [uuid, key] of namespaceKeys) {
    out.set(fromHex(uuid), at);
    out.set(key, at + UUID_BYTES);
    at += NAMESPACE_BYTES;
  }
  writeNumbered(wrappingKeys);
  if (custodians !== undefined) {
    out.set(custodians, at);
    view.setUint32(out.length - 4, custodians.length);
  }
  return out;
}

/** The bytes are authentic, so a bad length comes from another version, not from an attacker. */
function decode(bytes: Uint8Array, format: number): Keyring {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const epochs = bytes.length >= HEAD_BYTES ? view.getUint32(13 + KEY_BYTES) : 0;
  const namespaces = bytes.length >= HEAD_BYTES ? view.getUint32(17 + KEY_BYTES) : 0;
  const ownKeys = hasAuthenticationKey(bytes) ? 1 : 0;
  const wanted = HEAD_BYTES + (ownKeys + epochs) * NUMBERED_BYTES + namespaces * NAMESPACE_BYTES;
  const tail = hasCustodians(bytes) && epochs > 0 ? view.getUint32(bytes.length - 4) + 4 : 0;
  const wrapping = (bytes.length - tail - wanted) / NUMBERED_BYTES;
  if (
    bytes[0] !== format ||
    epochs < 1 ||
    epochs > (ownKeys === 0 ? EPOCHS_MAX : URGENT_EPOCHS_MAX) ||
    namespaces > NAMESPACES_MAX ||
    !Number.isInteger(wrapping) ||
    (format === FORMAT ? wrapping !== 0 : wrapping < (format === WRAPPING_FORMAT ? 1 : 0))
  ) {
    throw new StrongroomError(
      'barrier.tampered',
      'Cannot read the keyring: its layout is from another version, use a newer release',
    );
  }
  let at = HEAD_BYTES;
  const readNumbered = (count: number) => {
    const keys = new Map<number, Uint8Array>();
    for (let i = 0; i < count; i++, at += NUMBERED_BYTES) {
      keys.set(view.getUint32(at), bytes.slice(at + 4, at + NUMBERED_BYTES));
    }
    return keys;
  };
  const [own] = readNumbered(ownKeys);
  const epochKeys = readNumbered(epochs);
  const namespaceKeys = new Map<string, Uint8Array>();
  for (let i = 0; i < namespaces; i++, at += NAMESPACE_BYTES) {
    const uuid = hex(bytes.subarray(at, at + UUID_BYTES));
    namespaceKeys.set(uuid, bytes.slice(at + UUID_BYTES, at + NAMESPACE_BYTES));
  }
  return new Keyring({
    generation: Number(view.getBigUint64(1)),
    epoch: view.getUint32(9),
    secretsKey: bytes.slice(13, 13 + KEY_BYTES),
    authentication: own && { replacedAt: own[0], key: own[1] },
    epochKeys,
    namespaceKeys,
    wrappingKeys: readNumbered(wrapping),
    custodians: tail === 0 ? undefined : bytes.slice(-tail, -4),
  });
}
