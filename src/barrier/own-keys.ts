/**
 * All of the cluster's own keys, and how each is replaced after a compromise. `Barrier.deriveSecret` takes only the
 * labels in this table, so no key can be derived without saying that. `operator end-compromise` reports from it.
 */

/** The steps of `operator end-compromise`. `root` is one write, and the others follow it. */
export type ReplacementStep = 'root' | 'wrapping' | 'epochs' | 'ca';

export type OwnKey = (
  | { readonly replacedIn: ReplacementStep }
  /** The instruction for a key that the cluster cannot replace by itself. */
  | { readonly byOperator: string }
  /** The reason why the key stays, and what its holder can still do. */
  | { readonly stays: string }
) & {
  /** The labels under which the key is derived: from the secrets key if it stays, else from the authentication key. */
  readonly labels?: readonly string[];
};

export const OWN_KEYS = {
  'root key': { replacedIn: 'root' },
  'key shares': { replacedIn: 'root' },
  'key of snapshots': { replacedIn: 'root', labels: ['origin of snapshots'] },
  'authentication key': { replacedIn: 'root' },
  'keys of batch tokens': { replacedIn: 'root', labels: ['batch tokens', 'batch tokens 2'] },
  "key of nodes' proofs": { replacedIn: 'root', labels: ['proof of nodes that are unsealed'] },
  'keys of transfers': { replacedIn: 'root', labels: ['transfer recipient', 'transfer receipts'] },
  'keys of consents': { replacedIn: 'root', labels: ['facts of consents', 'consented restore'] },
  "key of the state's age": { replacedIn: 'root', labels: ['state age'] },
  'key of wrapped responses': {
    replacedIn: 'root',
    labels: ['wrapping key 1', 'wrapping key 2', 'wrapping key 3'],
  },
  'join tokens': { replacedIn: 'root' },
  'wrapping keys': { replacedIn: 'wrapping' },
  'epoch keys': { replacedIn: 'epochs' },
  'cluster CA': { replacedIn: 'ca' },
  "nodes' TLS keys": { replacedIn: 'ca' },
  'key-encryption keys': {
    byOperator:
      'if others can use its HSM or key service, lock them out, give the slot a new key (in a ceremony, if you hold them), and end the compromise again',
  },
  'signing keys of identity tokens': {
    byOperator:
      'rotate each twice with verification_ttl=0, because the next key is made in advance',
  },
  'join key and audit signing keys': {
    stays: "they are files on the nodes' disks, and in no backup",
  },
  'keys of replaced states': {
    stays: 'each opens only the state that an earlier restore replaced',
  },
  'seal-wrap keys': {
    stays: 'the root key does not open them, and they decrypt nothing without the new epoch key',
  },
  'namespace keys': {
    stays: 'lookups need them; with a later backup they reveal names, but no value',
  },
  'token hash key': {
    stays: 'stored tokens are found by it; it creates none, but tests guesses of chosen ones',
  },
  'secrets key': {
    stays: 'audit hashes must stay comparable; with the audit log it tests guesses of values',
    labels: ['audit'],
  },
  "keys of the scanner's and sync's digests": {
    stays: 'they grant no access, and their digests are only in memory or encrypted',
  },
} as const satisfies Record<string, OwnKey>;

type Row = (typeof OWN_KEYS)[keyof typeof OWN_KEYS];
export type SecretLabel = Extract<Row, { readonly labels: unknown }>['labels'][number];

/** The labels of the secrets that outlive a compromise. */
export const LASTING_LABELS: ReadonlySet<string> = new Set(
  Object.values<OwnKey>(OWN_KEYS).flatMap((key) => ('stays' in key ? (key.labels ?? []) : [])),
);
