import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const record = message('RecoveryRecord', {
  name: { type: 'string', about: 'Its name' },
  value: { type: 'bytes', about: 'Its content, as stored' },
});

const ttlMs = {
  type: 'uint64',
  about: 'TTL of the token; 0: until it is revoked',
} as const satisfies MessageSpec[string];

export const recoveryBeginRequest = {} as const satisfies MessageSpec;

export const recoveryBeginResponse = {
  clusterId: { type: 'string', about: 'The cluster' },
  records: {
    type: { list: { message: record } },
    about:
      "The envelopes of the root key, which can only be decrypted with the HSM's key or enough shares",
  },
  challenge: { type: 'bytes', about: 'The challenge for the proof; valid for one minute' },
  sealInBackup: {
    type: 'string',
    about: 'Which envelopes the last verified backup has: present, previous or no-backup',
  },
  unauthenticatedShares: {
    type: { list: 'string' },
    about:
      "The slots in these records whose shares' digests the leader's root key does not authenticate",
  },
} as const satisfies MessageSpec;

export const recoveryGenerateRootRequest = {
  challenge: { type: 'bytes', max: 256, about: 'The challenge, unchanged' },
  proof: {
    type: 'bytes',
    max: 256,
    sensitive: true,
    about: 'The proof: an HMAC-SHA256 of the challenge with a key derived from the root key',
  },
  ttlMs,
} as const satisfies MessageSpec;

export const recoveryGenerateRootResponse = {
  revision,
  rootToken: { type: 'string', sensitive: true, about: 'The new root token' },
} as const satisfies MessageSpec;

export const recoveryGiveShareRequest = {
  share: { type: 'string', max: 256, sensitive: true, about: 'A key share of a shamir slot' },
  ttlMs,
} as const satisfies MessageSpec;

export const recoveryGiveShareResponse = {
  ...recoveryGenerateRootResponse,
  sharesNeeded: { type: 'uint32', about: 'Number of required shares' },
  sharesGiven: { type: 'uint32', about: 'Their number' },
} as const satisfies MessageSpec;

const controlKey = {
  type: 'string',
  max: 256,
  sensitive: true,
  about:
    "The content of the file control.key in the node's data directory, which changes at each start",
} as const satisfies MessageSpec[string];

const surveyed = message('RecoverySurveyed', {
  node: { type: 'uint64', about: 'Node id' },
  name: { type: 'string', about: 'Its name' },
  region: { type: 'string', about: 'Its region' },
  kind: { type: 'string', about: 'voter, learner or replica' },
  apiAddress: { type: 'string', about: 'Its address for clients' },
  answers: { type: 'bool', about: 'Whether it is reachable' },
  logTerm: {
    type: 'uint64',
    about:
      'Term of the last entry in its log; a higher term, or the same term with a higher revision, means more data; 0: unknown',
  },
  logIndex: { type: 'uint64', about: 'Revision of the last entry in its log; 0: unknown' },
  completeAtMs: {
    type: 'uint64',
    about: 'Time up to which it certainly has all writes; 0: unknown',
  },
  follows: {
    type: 'bool',
    about: 'Whether it has the state of the last recovery, and a leader has just confirmed it',
  },
  sealed: { type: 'bool', about: 'Whether it reports that it is sealed' },
});

export const recoverySurveyRequest = { controlKey } as const satisfies MessageSpec;

export const recoverySurveyResponse = {
  clusterId: { type: 'string', about: 'The cluster' },
  node: { type: 'uint64', about: 'The responding node' },
  nodes: {
    type: { list: { message: surveyed } },
    about: 'All voters; if none is reachable, also other nodes that are',
  },
  leader: { type: 'uint64', about: 'Id of the leader; 0: none' },
  refusal: { type: 'string', about: "Why this node can't continue alone; empty if it can" },
  others: { type: { list: { message: surveyed } }, about: 'All other members' },
  restoring: { type: 'bool', about: 'Whether a restore is running or was interrupted' },
} as const satisfies MessageSpec;

export const recoveryWriteOffRequest = {
  controlKey,
  nodes: { type: { list: 'uint64' }, about: 'Exactly the voters that are unreachable' },
} as const satisfies MessageSpec;

export const recoveryWriteOffResponse = {
  revision,
  voters: {
    type: { list: 'uint64' },
    about: 'The remaining voters; none: this node continues as the only voter',
  },
} as const satisfies MessageSpec;

export const recoveryDeclareGoneRequest = {
  controlKey,
  name: { type: 'string', max: 256, about: 'The name of a silent replica in the same region' },
} as const satisfies MessageSpec;

export const recoveryDeclareGoneResponse = { revision } as const satisfies MessageSpec;
