import { invariant, utf8Bytes, utf8Text } from '../lib/index.ts';
import { corrupt, decodeEnvelope, type Envelope, encodeEnvelope } from './envelope.ts';

/** The record with the keys of seal-wrapped mounts, which the slots' keys protect. */
export const SEAL_WRAP_RECORD = 'seal/wrap';

/** The name in errors, in place of a slot's. */
const NAME = '(seal wrap)';

/** The `fromEpoch` of a key that only a state needs which a restore has replaced. */
const KEPT = -1;

export interface SealWrapEntry {
  /** The first epoch of the keyring whose values need this key. */
  readonly fromEpoch: number;
  /** Identifies the key without revealing anything about it. */
  readonly id: string;
  /** One envelope for each slot that opens by itself. Those of old keys stay until all slots have a new one. */
  readonly envelopes: readonly Envelope[];
}

interface StoredKeys {
  readonly format: 1;
  readonly keys: readonly { readonly fromEpoch: number; readonly envelopes: readonly string[] }[];
}

export function encodeSealWrap(entries: readonly Omit<SealWrapEntry, 'id'>[]): Uint8Array {
  const keys = entries.map(({ fromEpoch, envelopes }) => {
    invariant(envelopes.length > 0, 'A key without an envelope would be lost', { fromEpoch });
    return {
      fromEpoch,
      envelopes: envelopes.map((envelope) =>
        Buffer.from(encodeEnvelope(envelope)).toString('base64'),
      ),
    };
  });
  return utf8Bytes(JSON.stringify({ format: 1, keys } satisfies StoredKeys));
}

/** Parses the record of the seal-wrap keys. @throws StrongroomError `seal.envelope-corrupt` for any invalid input. */
export function decodeSealWrap(bytes: Uint8Array): readonly SealWrapEntry[] {
  let parsed: unknown;
  try {
    parsed = JSON.parse(utf8Text(bytes));
  } catch (cause) {
    throw corrupt(NAME, 'its record is damaged', cause);
  }
  if (!isStoredKeys(parsed)) throw corrupt(NAME, 'its record is malformed');
  return parsed.keys.map(({ fromEpoch, envelopes }) => {
    const decoded = envelopes.map((text) =>
      decodeEnvelope(new Uint8Array(Buffer.from(text, 'base64')), NAME),
    );
    const id = decoded[0]?.context.rootId ?? '';
    const isOne = decoded.every(
      ({ context }) => context.kind === 'seal-wrap' && context.rootId === id,
    );
    if (!isOne || id === '') throw corrupt(NAME, 'an envelope of something else was moved here');
    return { fromEpoch, id, envelopes: decoded };
  });
}

/**
 * The record after a snapshot was restored, because the snapshot's keyring needs its own keys. If this cluster already
 * has a key, its present envelopes are used, because they have often been renewed since the snapshot.
 */
export function restoredSealWrap(
  present: Uint8Array | undefined,
  restored: Uint8Array,
): Uint8Array {
  const known = present === undefined ? [] : decodeSealWrap(present);
  const entries = decodeSealWrap(restored)
    .filter(isAssigned)
    .map((entry) => {
      const { envelopes } = known.find(({ id }) => id === entry.id) ?? entry;
      return { ...entry, envelopes };
    });
  return encodeSealWrap(entries);
}

/** The record with the keys of these other records, in place of those that it kept before. No epoch uses them. */
export function withKeptKeys(record: Uint8Array, others: readonly Uint8Array[]): Uint8Array {
  const kept = new Map(others.flatMap(decodeSealWrap).map((entry) => [entry.id, entry]));
  return encodeSealWrap([
    ...decodeSealWrap(record).filter(isAssigned),
    ...[...kept.values()].map((entry) => ({ ...entry, fromEpoch: KEPT })),
  ]);
}

export function isAssigned({ fromEpoch }: Pick<SealWrapEntry, 'fromEpoch'>): boolean {
  return fromEpoch !== KEPT;
}

function isStoredKeys(value: unknown): value is StoredKeys {
  if (typeof value !== 'object' || value === null) return false;
  const { format, keys } = value as { readonly [Name in keyof StoredKeys]?: unknown };
  return format === 1 && Array.isArray(keys) && keys.every(isEntry);
}

function isEntry(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const { fromEpoch, envelopes } = value as Readonly<Record<string, unknown>>;
  return (
    Number.isSafeInteger(fromEpoch) &&
    Array.isArray(envelopes) &&
    envelopes.every((envelope) => typeof envelope === 'string')
  );
}
