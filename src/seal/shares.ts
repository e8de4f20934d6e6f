import { combine, split } from 'shamir-secret-sharing';
import { base32, fromBase32 } from '../formats/base32/index.ts';
import {
  concatBytes,
  equalBytes,
  fromHex,
  hex,
  lengthPrefixed,
  type Random,
  SecretBytes,
  StrongroomError,
  sha256,
  shareIn,
  utf8Bytes,
} from '../lib/index.ts';

export interface ShareCounts {
  /** How many shares are handed out, 1 to 255; 0 without a shamir slot. */
  readonly shares: number;
  /** How many shares are needed to unseal. */
  readonly threshold: number;
  /** Returns the records that must be written atomically with the envelope of the new shares. */
  readonly along?: (made: NewShares) => Promise<ReadonlyMap<string, Uint8Array>>;
}

export interface NewShares {
  readonly slot: string;
  readonly shares: readonly string[];
  /** The result of `encodeShareSet`. */
  readonly set: Uint8Array;
}

const SECRET_BYTES = 32;
/** The size of a share in the library's format: one y value per byte of the secret, then the x coordinate. */
const SHARE_BYTES = SECRET_BYTES + 1;
const SET_ID_BYTES = 4;
const CHECKSUM_BYTES = 4;
const DIGEST_BYTES = 32;
export const SHARES_MAX = 255;
const SHARE_TEXT_MAX = 200;

const PREFIX = 'srshare1';

/** Public facts about a share set. Each share's digest detects a wrong share. */
export interface ShareSet {
  /** The id of the share set: 8 hex digits. */
  readonly id: string;
  readonly threshold: number;
  /**
   * One digest for each share: SHA-256 over set, index and share. Shares are 33 random bytes, so their digests do not
   * help anybody to guess them.
   */
  readonly digests: readonly Uint8Array[];
}

/** Public facts about a share that matches its digest. */
export interface CheckedShare {
  readonly shareSet: string;
  readonly threshold: number;
  readonly index: number;
  /** The hash of the whole set, because another set can be given the same id. */
  readonly setFingerprint: string;
  /** Until the set has opened the root key: the shares that this node has for that. They are fewer than `threshold`. */
  readonly unproven?: readonly number[];
}

export interface Share {
  readonly setId: string;
  /** The number of the share, counted from 1. */
  readonly index: number;
  readonly threshold: number;
  readonly total: number;
  readonly value: SecretBytes;
}

/**
 * Splits 32 bytes so that any `threshold` of `total` shares restore them, and fewer reveal nothing.
 *
 * @throws StrongroomError `seal.slot-unfit` for invalid numbers.
 */
export async function splitSecret(
  secret: SecretBytes,
  total: number,
  threshold: number,
  random: Random,
): Promise<{ readonly set: ShareSet; readonly shares: readonly string[] }> {
  requireFitCounts(total, threshold);
  const id = hex(random.bytes(SET_ID_BYTES));
  // The library requires a plain Uint8Array, and refuses one share of one, which is the secret itself.
  const plain = Uint8Array.from(secret.reveal());
  const values =
    total === 1 ? [concatBytes(plain, Uint8Array.of(1))] : await split(plain, total, threshold);
  plain.fill(0);
  const shares: string[] = [];
  const digests: Uint8Array[] = [];
  for (const [at, bytes] of values.entries()) {
    using value = SecretBytes.take(bytes);
    const share = { setId: id, index: at + 1, threshold, total, value };
    shares.push(encodeShare(share));
    digests.push(digest(share));
  }
  return { set: { id, threshold, digests }, shares };
}

/**
 * @param shares exactly `threshold` of them, each already checked against the set.
 * @throws StrongroomError `seal.share-invalid` when they do not combine.
 */
export async function combineShares(shares: readonly Share[]): Promise<SecretBytes> {
  const values = shares.map((share) => Uint8Array.from(share.value.reveal()));
  try {
    const [only] = values;
    if (only !== undefined && values.length === 1) {
      return SecretBytes.copy(only.subarray(0, SECRET_BYTES));
    }
    return SecretBytes.take(await combine(values));
  } catch (cause) {
    throw new StrongroomError('seal.share-invalid', 'The shares do not combine', { cause });
  } finally {
    for (const value of values) value.fill(0);
  }
}

/** Formats a share as `srshare1-<set>-<index>-<threshold>-<total>-<base 32 of share and checksum>`. */
export function encodeShare(share: Share): string {
  const body = concatBytes(share.value.reveal(), checksum(share));
  const text = base32(body);
  body.fill(0);
  const { setId, index, threshold, total } = share;
  return `${PREFIX}-${setId}-${index}-${threshold}-${total}-${text}`;
}

/** Parses a share, also in hex or base64. @throws StrongroomError `seal.share-invalid`, whose message never repeats the share. */
export function decodeShare(input: string): Share {
  const text = shareIn(input);
  const found =
    text.length <= SHARE_TEXT_MAX
      ? /^srshare1-([0-9a-f]{8})-(\d{1,3})-(\d{1,3})-(\d{1,3})-([0-9a-z]+)$/.exec(
          text.trim().toLowerCase(),
        )
      : null;
  const [, setId, index, threshold, total, body] = found ?? [];
  if (setId === undefined || body === undefined) {
    throw invalid('it is not of the form srshare1-<set>-<index>-<threshold>-<total>-<share>');
  }
  const bytes = fromBase32(body);
  if (bytes?.length !== SHARE_BYTES + CHECKSUM_BYTES) throw invalid('a character is wrong');
  const share: Share = {
    setId,
    index: Number(index),
    threshold: Number(threshold),
    total: Number(total),
    value: SecretBytes.copy(bytes.subarray(0, SHARE_BYTES)),
  };
  const sum = bytes.subarray(SHARE_BYTES);
  const valid = equalBytes(sum, checksum(share));
  bytes.fill(0);
  if (!valid) throw invalid('its checksum does not match, so a character is wrong');
  // A share at x = 0 is the secret itself, and the library would accept and return it.
  if (share.value.reveal()[SECRET_BYTES] === 0) throw invalid('its x coordinate is zero');
  return share;
}

/** Checks a share against the digests of its set. @throws StrongroomError `seal.share-foreign`, `seal.share-wrong` */
export function checkShare(share: Share, set: ShareSet): void {
  const name = `Share ${share.index} of set ${share.setId}`;
  if (share.setId !== set.id) {
    throw new StrongroomError(
      'seal.share-foreign',
      `${name} belongs to another set: shares of set ${set.id} are needed`,
      { details: { set: share.setId, wanted: set.id, index: share.index } },
    );
  }
  const expected = set.digests[share.index - 1];
  if (expected === undefined || !equalBytes(expected, digest(share))) {
    throw new StrongroomError(
      'seal.share-wrong',
      `${name} is not what was handed out as share ${share.index}: it was forged or damaged`,
      { details: { set: share.setId, index: share.index } },
    );
  }
}

export function encodeShareSet(set: ShareSet): Uint8Array {
  return concatBytes(
    fromHex(set.id),
    Uint8Array.of(set.threshold, set.digests.length),
    ...set.digests,
  );
}

/** Parses the public facts of a share set. @throws RangeError for an invalid share set. */
export function decodeShareSet(bytes: Uint8Array): ShareSet {
  const [threshold = 0, total = 0] = bytes.subarray(SET_ID_BYTES, SET_ID_BYTES + 2);
  const start = SET_ID_BYTES + 2;
  if (bytes.length !== start + total * DIGEST_BYTES || threshold < 1 || threshold > total) {
    throw new RangeError('Not a share set');
  }
  const digests = Array.from({ length: total }, (_, at) =>
    bytes.slice(start + at * DIGEST_BYTES, start + (at + 1) * DIGEST_BYTES),
  );
  return { id: hex(bytes.subarray(0, SET_ID_BYTES)), threshold, digests };
}

export function requireFitCounts(total: number, threshold: number): void {
  const whole = Number.isSafeInteger(total) && Number.isSafeInteger(threshold);
  const fits = whole && total >= 1 && total <= SHARES_MAX && threshold >= 1 && threshold <= total;
  // A threshold of 1 with several shares is refused, because it looks like shared control while any one share unseals.
  if (fits && (threshold > 1 || total === 1)) return;
  throw new StrongroomError(
    'seal.slot-unfit',
    `Cannot create ${total} shares with a threshold of ${threshold}: at most ${SHARES_MAX} shares are allowed, and the threshold must be from 2 up to their number, unless there is only one share`,
  );
}

function header(share: Omit<Share, 'value'>): Uint8Array {
  return lengthPrefixed(
    fromHex(share.setId),
    Uint8Array.of(share.index & 0xff, share.threshold & 0xff, share.total & 0xff),
  );
}

function checksum(share: Share): Uint8Array {
  const parts = lengthPrefixed(
    utf8Bytes('strongroom/share-checksum/v1'),
    header(share),
    share.value.reveal(),
  );
  return sha256(parts).subarray(0, CHECKSUM_BYTES);
}

function digest(share: Share): Uint8Array {
  return sha256(
    lengthPrefixed(utf8Bytes('strongroom/share-digest/v1'), header(share), share.value.reveal()),
  );
}

function invalid(why: string): StrongroomError {
  return new StrongroomError('seal.share-invalid', `This is not a valid share: ${why}`);
}
