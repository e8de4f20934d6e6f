/**
 * Authenticates a snapshot file as a whole. Each record is authentic by itself, but somebody who can write to the file
 * could omit one, or put back an older one. So the header has a hash of the content, and a MAC under the root key over
 * that hash and its other fields. Earlier releases ignore both, and a backup in pieces stores its header unchanged.
 *
 * The keyring's format says that a state's snapshots have a MAC. Only the root key can change that format, so a file
 * without its MAC does not pass as one of an earlier release.
 *
 * Only the file and its root key decide. So a lost disk, a replaced leader or a wrong clock changes no verdict, and a
 * repeated restore reaches the same one.
 */
import { createHmac, hkdfSync } from 'node:crypto';
import { hasAuthenticationKey, systemKey } from '../../../barrier/index.ts';
import { equalBytes, lengthPrefixed, type SecretBytes, utf8Bytes } from '../../../lib/index.ts';
import type { SnapshotReader } from '../../../store/index.ts';
import { ALLOWED_FORMAT_RECORD, formatIn, KEYRING_RECORD } from '../../../vault/index.ts';
import { invalid } from './snapshot-failure.ts';
import type { SnapshotHeader } from './snapshot-header.ts';

const KEY_INFO = 'strongroom/snapshot/v1';
const KEY_BYTES = 32;

export const NOT_AUTHENTICATED =
  'The snapshot is not authenticated as a whole, like those of releases before 0.3.0: anybody who could write to it may have removed records, or put back older ones';

/** @param sha256 of everything after the header, in hex. @returns the MAC in hex. */
export function snapshotMac(root: SecretBytes, header: SnapshotHeader, sha256: string): string {
  return beginSnapshotMac(root, header)(sha256);
}

/** Returns a function that completes the MAC once, and that doesn't need the root key any more. */
export function beginSnapshotMac(
  root: SecretBytes,
  header: SnapshotHeader,
): (sha256: string) => string {
  const { clusterId, takenAtMs, index, term, membership } = header;
  const { voters, learners, removed } = membership;
  const fields = [clusterId, takenAtMs, index, term, voters, learners, removed];
  const key = new Uint8Array(hkdfSync('sha512', root.reveal(), '', KEY_INFO, KEY_BYTES));
  const mac = createHmac('sha256', key);
  key.fill(0);
  return (sha256) => {
    const input = lengthPrefixed(...[...fields, sha256].map((field) => utf8Bytes(String(field))));
    return mac.update(input).digest('hex');
  };
}

/**
 * Checks the MAC of a header from `openSnapshotFile`, which compares the content with it, and notices a missing MAC.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export function checkSnapshotMac(root: SecretBytes, header: SnapshotHeader): void {
  if (header.authentication === undefined) return;
  const { sha256, mac } = header.authentication;
  if (!equalBytes(utf8Bytes(mac), utf8Bytes(snapshotMac(root, header, sha256)))) throw changed();
}

/** The first data format whose snapshots all have a MAC. */
const MAC_FORMAT = 6;

/** Reads a state up to its keyring, and finds out whether its snapshots must have a MAC. */
export async function findKeyring(reader: SnapshotReader) {
  const find = (name: string) =>
    reader.next({ start: systemKey(name), end: systemKey(`${name}\0`) });
  const format = formatIn(await find(ALLOWED_FORMAT_RECORD));
  const blob = (await find(KEYRING_RECORD))?.value;
  return {
    blob,
    needsMac: blob !== undefined && (hasAuthenticationKey(blob) || format >= MAC_FORMAT),
  };
}

export function changed() {
  return invalid(
    'its authentication does not match, so it is truncated, or was changed after it was taken',
  );
}

export function macRemoved() {
  return invalid('its authentication was removed');
}
