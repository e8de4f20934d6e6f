import type { Uuid } from '../../barrier/index.ts';
import { utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { RecordArea } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

/** The id of the root namespace. It is fixed, because everything else is found from here. */
export const ROOT_NAMESPACE: Uuid = new Uint8Array(16);

/** Kinds of the vault's own records. On disk: never renumber. Identities and features use 30 to 73 in the same mount. */
export const systemKind = {
  /** Namespaces by their path from the root. Stored in the root namespace only. */
  namespace: 1,
  /** Tokens by their keyed hash. */
  token: 2,
  /** Maps an accessor to the hash of its token. */
  accessor: 3,
  /** The children of tokens, keyed by the parent's hash and then the child's. */
  child: 4,
  policy: 5,
  mount: 6,
  /** Keys and other single records, in the root namespace only. */
  single: 7,
  /** Encrypted responses for retries. Used only as an encryption context; nothing is stored here. */
  receipt: 8,
  /** Namespaces whose deletion is under way, in the root namespace only. */
  deletion: 9,
  /** Maps a namespace's uuid in hex to its path. Stored in the root namespace only. */
  namespaceId: 10,
  /** The cluster's certificate authority. Used only as an encryption context; nothing is stored here. */
  clusterAuthority: 11,
  /** Wrapped responses, by the hash of their token. */
  wrapped: 12,
  /** Token roles, by name. */
  tokenRole: 13,
  /** An index of tokens by issuer, keyed by the path that issued a token and then its hash. */
  tokenAtPath: 14,
  /**
   * Records that belong to a token, by its hash: the random characters of its leases, and "cubbyhole" with the paths in
   * its cubbyhole. One lookup shows whether there are any.
   */
  ofToken: 15,
  /** Ids of auth methods that were removed or moved, and whose tokens must be revoked. */
  leftTokens: 16,
  /** Leases that must end but can't be read: the id of their mount, then their random characters. */
  lostLease: 17,
  /** Requests that need approval, by accessor. */
  askedRequest: 18,
  /** Steps of approvals, stored until they are counted, and then until each receiver has been notified. */
  approvalStep: 19,
  approvalNotice: 20,
  /** An index of tokens for quotas that count by role, keyed by the issuing path, the role and the token's hash. */
  tokenOfRole: 21,
  /** Recently unwrapped responses, for a retry of the same request. */
  openedAnswer: 22,
  /** Settings of built-in mounts, by path. */
  ownMount: 23,
  /** Keys in HSMs by name, and the name of each key by its id. */
  managedKey: 24,
  managedKeyId: 25,
  /** Removed engines with leases that couldn't be revoked, by id. */
  leftMount: 26,
  /** Leaked secrets, by path and version. */
  leak: 27,
  /** Services whose credentials programs use without seeing them, by name. */
  brokeredService: 28,
  /** The versions of a policy, by its name. */
  policyHistory: 29,
  /** When the rules of each policy were last used. */
  ruleUses: 50,
  /** The versions of secrets that consumers have received. */
  deliveries: 60,
  /** The stored results of the inventory. */
  inventory: 72,
  /** The new addresses of namespaces that have moved to another cluster, by path. In the root namespace only. */
  movedNamespace: 90,
  /** Transfers from other clusters, by a hash of their path. In the root namespace only. */
  arrival: 91,
  /** Requests for the custodians' consent to an export. In the root namespace only. */
  exportConsent: 92,
  /** What an import has stored in the built-in mounts. */
  importNote: 93,
  /** Maps another vault's id of a namespace to its uuid here, for imported tokens. In the root namespace only. */
  foreignNamespace: 94,
  /** Deleted mounts, namespaces and keys that wait, by type and id. */
  deletedItem: 105,
  /** The group aliases of deleted auth methods, by the ids of the mount and the group. */
  deletedGroupAlias: 106,
  /** Like `deletedItem`, for roles and groups, whose entries 0.3.0 would misread. */
  deletedSetting: 107,
  /** The unfinished copies of partial restores, by their ids. In the root namespace only. */
  stagedRestore: 115,
} as const;

/** An area of the vault's own records. */
export function systemArea(
  namespace: Uuid,
  kind: (typeof systemKind)[keyof typeof systemKind],
): RecordArea {
  return { namespace, mount: SYSTEM_MOUNT, kind };
}

/** Encodes a record as JSON, which is fine because records are small and parsed once into a cache. */
export function encodeRecord(record: object): Uint8Array {
  return utf8Bytes(JSON.stringify(record));
}

/** Decodes a record without checking its shape, because only this program can have encrypted it. */
export function decodeRecord<T>(bytes: Uint8Array): T {
  return JSON.parse(utf8Text(bytes)) as T;
}
