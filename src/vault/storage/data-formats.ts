/**
 * The data formats. Anything that the previous release would misread needs a new one. The migration gives every cluster
 * the format of the previous release, so nothing checks for that one or an older one.
 */
import { RELEASES, utf8Text } from '../../lib/index.ts';

/** The newest format that this release knows. */
export const DATA_FORMAT: number = Math.max(...Object.values(RELEASES));

/** The newest data format that the cluster may store. Releases up to 0.2.0 didn't write it. */
export const ALLOWED_FORMAT_RECORD = 'format/allowed';
/** Exists while data of 0.2.0 awaits its migration. It describes the content, so a restore takes it from the snapshot. */
export const FROM_020_RECORD = 'content/from-0.2.0';

/**
 * The features whose first use leaves a `record`, the newest format first. A feature has a row while its format is new, or
 * while nodes read its record. `name` is for errors.
 */
export const FEATURES = {
  /** Nodes track the age of their state only if the record exists. */
  consistency: { format: 5, record: 'format/consistency', name: 'consistency rule' },
  /** A KMIP port without a certificate counts as broken only if the record exists. */
  kmip: { format: 5, record: 'format/kmip', name: 'KMIP setting' },
  /** The previous release indexes the due work of namespaces only if the record exists. */
  keyRecords: {
    format: 4,
    record: 'format/namespace-keys',
    name: 'separately stored namespace key',
  },
} as const;

export type Release = keyof typeof RELEASES;
export type MarkedFeature = keyof typeof FEATURES;

/** Reads the {@link ALLOWED_FORMAT_RECORD}. */
export function formatIn(allowed: { readonly value: Uint8Array } | undefined): number {
  return allowed === undefined ? RELEASES['0.2.0'] : Number(utf8Text(allowed.value));
}
