/**
 * The data formats, and the features that need each. Anything that an older release would misread
 * needs a new format.
 */
import { RELEASES } from '../../lib/index.ts';

/** The newest format that this release knows. */
export const DATA_FORMAT: number = Math.max(...Object.values(RELEASES));
/** The newest format that a cluster uses before its operator has finished an upgrade. Never raise it. */
export const AUTOMATIC_FORMAT_MAX: number = RELEASES['0.2.0'];

/**
 * The newest format comes first. In the comments, "it" is an older release. A `record` exists once its feature was
 * used, and `name` is for errors.
 */
export const FEATURES = {
  /** It could not decrypt a keyring with a replaceable key for batch tokens and proofs. */
  authenticationKey: { format: 6 },
  /** It would write snapshots without a MAC. */
  snapshotMacs: { format: 6 },
  /** It would neither seal them again nor purge them. */
  replacedStates: { format: 6 },
  /** It does not know items that wait to be purged. */
  deletedItems: { format: 6 },
  /** It would ignore the twins and retired versions that a restore adds to a transit key. */
  mergedKeyVersions: { format: 6 },
  /** It would not ask the server which of an account's passwords works after a restore. */
  uncertainPasswords: { format: 6 },
  /** It would accept the revoked tokens of a restored auth method. */
  authIncarnations: { format: 6 },
  /** It would not recognise the retry of a request. */
  keyedRequestIds: { format: 6 },
  /** It would not find hashed ids, and would fail on the attributes that only Import sets. */
  kmipImportExport: { format: 6 },
  /** It would compute other accessors for imported mounts, and allow the closed logins of imported plug-ins. */
  foreignMounts: { format: 5 },
  /** It would let the restored copy of a mount rotate passwords. */
  heldCopies: { format: 5 },
  /** It would not ask the custodians. */
  dualControl: { format: 5, record: 'format/dual-control', name: 'dual-control setting' },
  /** It would skip the checks of tokens from an outage. */
  consistency: { format: 5, record: 'format/consistency', name: 'consistency rule' },
  /** It would serve no keys as the leader, and its restore would undo revocations. */
  kmip: { format: 5, record: 'format/kmip', name: 'KMIP setting' },
  /**
   * It would write to a namespace that is leaving, and refuse the tokens of one that has arrived. What arrives may use
   * any format that the receiving cluster allows.
   */
  transfers: { format: 4, record: 'format/transfers', name: 'cluster transfer' },
  /** It would ignore the hold on another vault's data, and refuse its credentials. */
  imported: { format: 4, record: 'format/imported', name: 'imported snapshot' },
  /** It could not revoke their leases, or remove their data. */
  plugins: { format: 4, record: 'format/plugins', name: 'external plug-in' },
  /** It would take such a key for a symmetric one, and damage it by a rotation. */
  mldsa: { format: 4, record: 'format/mldsa', name: 'ML-DSA key' },
  /** It would let the certificates expire without a warning. */
  acme: { format: 4, record: 'format/acme', name: 'ACME client setting' },
  /** It could not revoke the logins, which never expire by themselves. */
  mongodb: { format: 4, record: 'format/mongodb', name: 'MongoDB connection' },
  /** It could not decrypt the keyring. */
  keyRecords: {
    format: 4,
    record: 'format/namespace-keys',
    name: 'separately stored namespace key',
  },
  /** It could not read links between secrets, and would lose their permissions. */
  links: { format: 3, record: 'format/links', name: 'link' },
  /** It would report damage, and write new values without an HSM. The seal writes this record, with its keys. */
  sealWrap: { format: 2, record: 'seal/wrap', name: 'seal-wrapped mount' },
} as const;

export type Release = keyof typeof RELEASES;
type Feature = keyof typeof FEATURES;

/** A feature whose first use leaves a record. */
export type MarkedFeature = {
  [Name in Feature]: (typeof FEATURES)[Name] extends { readonly record: string } ? Name : never;
}[Feature];

/** Whether a cluster or snapshot with this format may contain a feature, or everything that a release writes. */
export function allows(format: number, what: Feature | Release): boolean {
  return format >= (isRelease(what) ? RELEASES[what] : FEATURES[what].format);
}

function isRelease(name: string): name is Release {
  return name in RELEASES;
}
