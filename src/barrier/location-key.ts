import { concatBytes, invalidRequest, StrongroomError, utf8Bytes } from '../lib/index.ts';
import { UUID_BYTES } from './keyring.ts';
import type { Location, Uuid } from './location.ts';
import { SEGMENT_BYTES_MAX, segmentLengthAt } from './sealed-segment.ts';

/** First byte of every key that the barrier makes. */
export const SEALED_SPACE = 0x10;
/** The maximum depth of a path. */
export const SEGMENTS_MAX = 64;
/** The longest store key that the store accepts. */
export const LOCATION_KEY_BYTES_MAX = 8 * 1024;
/** space (1) | namespace (16) | mount (16) | kind (1), before the sealed names. */
export const LOCATION_HEAD_BYTES = 2 + 2 * UUID_BYTES;
const MOUNT_AT = 1 + UUID_BYTES;

// Unpaired surrogates all encode to U+FFFD, so two different names would share a location.
const UNPAIRED_SURROGATE = /\p{Surrogate}/u;

/**
 * The part of a store key that is not sealed. The uuids are random and reveal nothing by themselves. Because they are
 * in clear, a namespace, a mount and a kind are one range of keys each.
 */
export function locationHead(location: Omit<Location, 'path'>): Uint8Array {
  return concatBytes(
    Uint8Array.of(SEALED_SPACE),
    location.namespace,
    location.mount,
    Uint8Array.of(location.kind),
  );
}

/** The prefix that all records of one kind in a mount share; undefined for a record that is not sealed. */
export function areaOfKey(key: Uint8Array): Uint8Array | undefined {
  if (key[0] !== SEALED_SPACE || key.length < LOCATION_HEAD_BYTES) return undefined;
  return key.subarray(0, LOCATION_HEAD_BYTES);
}

/** The first key after all records of this one's kind in its mount; undefined for a record that is not sealed. */
export function endOfArea(key: Uint8Array): Uint8Array | undefined {
  const area = areaOfKey(key);
  return area === undefined ? undefined : successor(area);
}

/** The store key of the first name, if the key has more names after it; otherwise undefined. */
export function firstFolderOf(key: Uint8Array): Uint8Array | undefined {
  const length = segmentLengthAt(key, LOCATION_HEAD_BYTES);
  const end = LOCATION_HEAD_BYTES + (length ?? 0);
  return length === undefined || key.length === end ? undefined : key.subarray(0, end);
}

/** The store key of the folder that directly contains a record, at any depth; undefined if it has none. */
export function folderOfKey(key: Uint8Array): Uint8Array | undefined {
  let last = LOCATION_HEAD_BYTES;
  for (let at = last; at < key.length; ) {
    const length = segmentLengthAt(key, at);
    if (length === undefined) return undefined;
    last = at;
    at += length;
  }
  return last === LOCATION_HEAD_BYTES ? undefined : key.subarray(0, last);
}

/** The kind of record that a store key belongs to; undefined for a record that is not sealed. */
export function kindOfKey(key: Uint8Array): number | undefined {
  return key[0] === SEALED_SPACE ? key[LOCATION_HEAD_BYTES - 1] : undefined;
}

/** The namespace of a store key, or of the start of a range; undefined for a record that is not sealed. */
export function namespaceOfKey(key: Uint8Array): Uuid | undefined {
  return key[0] === SEALED_SPACE && key.length >= MOUNT_AT ? key.subarray(1, MOUNT_AT) : undefined;
}

/** Whether a store key belongs to a record in this mount, in any namespace. Needs no keys. */
export function isInMount(key: Uint8Array, mount: Uuid): boolean {
  if (key[0] !== SEALED_SPACE || key.length < LOCATION_HEAD_BYTES) return false;
  for (let at = 0; at < UUID_BYTES; at++) if (key[MOUNT_AT + at] !== mount[at]) return false;
  return true;
}

/**
 * The store keys of a whole namespace, of one mount of it, or of one kind of record in that mount:
 * for deleting them at once. Needs no keys.
 */
export function sealedRange(
  namespace: Uuid,
  mount?: Uuid,
  kind?: number,
): { readonly start: Uint8Array; readonly end: Uint8Array } {
  const start = concatBytes(
    Uint8Array.of(SEALED_SPACE),
    namespace,
    mount ?? new Uint8Array(0),
    mount === undefined || kind === undefined ? new Uint8Array(0) : Uint8Array.of(kind),
  );
  return { start, end: successor(start) };
}

/** The first key after all that start with `prefix`. It exists, because the space byte is not 0xff. */
function successor(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff);
  // `slice` would not copy a Buffer.
  const end = Uint8Array.from(prefix.subarray(0, last + 1));
  end[last] = (end[last] ?? 0) + 1;
  return end;
}

export function checkLocation(location: Location): void {
  if (location.namespace.length !== UUID_BYTES || location.mount.length !== UUID_BYTES) {
    throw invalid(`the uuids of namespace and mount must have ${UUID_BYTES} bytes each`);
  }
  if (!Number.isInteger(location.kind) || location.kind < 0 || location.kind > 255) {
    throw invalid('its kind must be from 0 to 255');
  }
  if (location.path.length > SEGMENTS_MAX)
    throw invalid(`it may have at most ${SEGMENTS_MAX} segments`);
  for (const segment of location.path) {
    if (segment === '') throw invalid('no segment may be empty');
    // A UTF-16 unit becomes at most 3 bytes, so most names are known to be short enough without encoding them.
    if (segment.length * 3 > SEGMENT_BYTES_MAX && utf8Bytes(segment).length > SEGMENT_BYTES_MAX) {
      throw invalid(`a segment may have at most ${SEGMENT_BYTES_MAX} bytes of UTF-8`);
    }
    if (UNPAIRED_SURROGATE.test(segment)) throw invalid('its segments must be well-formed Unicode');
  }
}

export function checkLocationKey(key: Uint8Array): void {
  if (key.length > LOCATION_KEY_BYTES_MAX) {
    throw invalid(`once encrypted, it may have at most ${LOCATION_KEY_BYTES_MAX} bytes`);
  }
}

function invalid(rule: string): StrongroomError {
  return invalidRequest(`Cannot use this path: ${rule}`);
}

/** The namespace and mount of a key in the sealed space, which need no decryption. */
export function ownerOfKey(key: Uint8Array): Pick<Location, 'namespace' | 'mount'> {
  return {
    namespace: key.slice(1, 1 + UUID_BYTES),
    mount: key.slice(1 + UUID_BYTES, 1 + 2 * UUID_BYTES),
  };
}
