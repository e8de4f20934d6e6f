import { restoreReport } from '../../going-back/restore-report.ts';
import { revision, warnings } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const serving = {
  serves: {
    type: 'string',
    about:
      'What it serves now to requests that name no consistency: all, allowed-mounts, nothing or unknown',
  },
  outageLeftMs: {
    type: 'uint64',
    about: 'How much longer it may serve without a leader, by its last report',
  },
} as const;

const member = message('ClusterMember', {
  node: { type: 'uint64', about: 'Node id' },
  name: { type: 'string', about: 'Its name' },
  region: { type: 'string', about: 'Its region' },
  kind: { type: 'string', about: 'voter, learner or replica' },
  role: { type: 'string', about: 'leader, follower, candidate, replica or unreachable' },
  apiAddress: { type: 'string', about: 'Its address for clients' },
  peerAddress: { type: 'string', about: 'Its address for other nodes' },
  metricsAddress: { type: 'string', about: 'Address of its metrics' },
  applied: { type: 'uint64', about: 'Revision applied' },
  commit: { type: 'uint64', about: 'Revision known to be committed' },
  term: { type: 'uint64', about: 'Its Raft term' },
  lagEntries: { type: 'uint64', about: 'Entries behind the leader' },
  lagMs: { type: 'uint64', about: 'Milliseconds behind the leader' },
  sealState: { type: 'string', about: 'uninitialized, sealed, waiting or unsealed' },
  healthy: { type: 'bool', about: 'Whether it serves clients' },
  reason: { type: 'string', about: "Why it doesn't" },
  version: { type: 'string', about: 'Version of its program' },
  certificateEndsMs: {
    type: 'uint64',
    about: 'When its certificate expires; it is renewed long before; 0: unknown',
  },
  source: {
    type: 'uint64',
    about: 'The node that feeds this replica, by its last report; 0: none',
  },
  stateAgeMs: { type: 'uint64', optional: true, about: 'Age of its state; absent: unknown' },
  outage: { type: 'bool', about: 'Whether it cannot prove that its state is current' },
  ...serving,
  lastContactMs: {
    type: 'uint64',
    optional: true,
    about:
      'Time since the responding node last got its report; absent: not since that node started',
  },
  checkedAtMs: {
    type: 'uint64',
    optional: true,
    about: 'When its state last passed a check; 0: not since its start; absent: unknown',
  },
  levelDbFault: {
    type: 'string',
    optional: true,
    about: "Why its LevelDB lacks Strongroom's fixes; empty: it has them; absent: unknown",
  },
});

const treeNode = message('ClusterTreeNode', {
  node: { type: 'uint64', about: 'Node id' },
  depth: { type: 'uint32', about: 'Number of nodes of the region through which it is fed' },
});

const region = message('ClusterRegion', {
  name: { type: 'string', about: 'Its name' },
  ...serving,
  tree: { type: { list: { message: treeNode } }, about: 'Its nodes, each after its source' },
  sharesHsmWith: {
    type: { list: 'string' },
    about: 'Other regions that report an HSM token of its read replicas',
  },
});

export const clusterStatusRequest = {} as const satisfies MessageSpec;

export const clusterStatusResponse = {
  revision,
  clusterId: { type: 'string', about: 'The cluster' },
  leader: { type: 'uint64', about: 'The leader; 0: none known' },
  term: { type: 'uint64', about: 'Raft term' },
  commit: { type: 'uint64', about: 'Revision known to be committed' },
  node: { type: 'uint64', about: 'The responding node' },
  members: { type: { list: { message: member } }, about: 'Every node' },
  regions: { type: { list: { message: region } }, about: 'Every region' },
  preferredRegion: { type: 'string', about: 'The region that should lead; empty: any' },
  holdDownMs: { type: 'uint64', about: 'How long a voter there must be healthy before it leads' },
} as const satisfies MessageSpec;

export const preferRegionRequest = {
  region: {
    type: 'string',
    max: 128,
    about: 'A region with a voter; empty: no preference',
  },
  holdDownMs: {
    type: 'uint64',
    about:
      'How long a voter there must be healthy before it leads, 1 s to 1 h; 0: unchanged, at first 30 s',
  },
} as const satisfies MessageSpec;

export const JOIN_TOKEN_TTL_MS = 10 * 60_000;

export const createJoinTokenRequest = {
  kind: { type: 'string', max: 32, about: '"voter" or "replica"' },
  region: { type: 'string', max: 128, about: 'Region of the new node' },
  ttlMs: { type: 'uint64', about: 'How long the token is valid; 0: ten minutes' },
  name: { type: 'string', max: 128, about: 'Name of the new node' },
  hosts: {
    type: { list: 'string' },
    about: "Additional hosts for its certificate at which it isn't reachable itself",
  },
} as const satisfies MessageSpec;

export const listJoinTokensRequest = {} as const satisfies MessageSpec;

const joinToken = message('ClusterJoinToken', {
  id: { type: 'string', about: "The id of the token, which isn't secret" },
  kind: { type: 'string', about: 'voter or replica' },
  region: { type: 'string', about: 'Region of the new node' },
  name: { type: 'string', about: 'Name of the only node that can use it; empty: any' },
  hosts: { type: { list: 'string' }, about: 'The additional hosts that it allows' },
  expiresAtMs: { type: 'uint64', about: 'When it expires' },
});

export const listJoinTokensResponse = {
  revision,
  joinTokens: {
    type: { list: { message: joinToken } },
    about: 'Tokens that were neither used nor have expired',
  },
} as const satisfies MessageSpec;

export const withdrawJoinTokenRequest = {
  id: { type: 'string', max: 64, about: 'The id from listJoinTokens' },
} as const satisfies MessageSpec;

export const allowHostsRequest = {
  node: { type: 'uint64', about: 'Node id' },
  hosts: { type: { list: 'string' }, about: 'DNS names and IP addresses' },
} as const satisfies MessageSpec;

export const createJoinTokenResponse = {
  revision,
  joinToken: { type: 'string', sensitive: true, about: 'The token for the new node' },
  expiresAtMs: { type: 'uint64', about: 'When it expires' },
  id: { type: 'string', about: "The id of the token, which isn't secret" },
} as const satisfies MessageSpec;

export const joinRequest = {
  joinToken: { type: 'string', sensitive: true, about: 'The token from createJoinToken' },
  certificateRequest: { type: 'string', max: 16_384, about: 'PEM' },
  name: { type: 'string', max: 128, about: 'Name of the new node' },
  apiAddress: { type: 'string', max: 512, about: 'Its address for clients' },
  peerAddress: { type: 'string', max: 512, about: 'Its address for other nodes' },
  metricsAddress: { type: 'string', max: 512, about: 'Address of its metrics' },
  version: { type: 'string', max: 64, about: 'Version of its program' },
  region: { type: 'string', max: 128, about: 'Its region; empty: as in the token' },
  kind: { type: 'string', max: 32, about: 'voter or replica; empty: as in the token' },
  dataFormat: { type: 'uint32', about: 'The newest data format that its release can read' },
  hosts: {
    type: { list: 'string' },
    about: 'Additional hosts for its certificate, which only a join key allows',
  },
} as const satisfies MessageSpec;

export const joinResponse = {
  node: { type: 'uint64', about: 'Its node id' },
  clusterId: { type: 'string', about: 'The cluster' },
  certificate: { type: 'string', about: 'PEM' },
  caCertificate: { type: 'string', about: 'PEM' },
  kind: { type: 'string', about: 'voter or replica' },
  region: { type: 'string', about: 'Its region' },
  members: { type: { list: { message: member } }, about: 'Every node' },
  keyProof: {
    type: 'string',
    sensitive: true,
    about: 'For a node that joins with a join key: proof that the cluster has it',
  },
} as const satisfies MessageSpec;

export const locateRequest = {} as const satisfies MessageSpec;

export const locateResponse = {
  node: { type: 'uint64', about: 'The responding node' },
  clusterId: { type: 'string', about: 'The cluster' },
  peerAddress: { type: 'string', about: 'Its address for other nodes' },
} as const satisfies MessageSpec;

export const memberRequest = message('ClusterMemberRequest', {
  node: {
    type: 'uint64',
    inRules: {
      names: ['server_id'],
      // Requests have only the number of a node, so a rule can't recognise its name.
      values: (written: unknown) => (/^[\d*]+$/.test(String(written)) ? [written] : undefined),
    },
    about: 'Node id',
  },
});

export const changeResponse = message('ClusterChangeResponse', {
  revision,
  warnings,
  report: {
    type: { message: restoreReport },
    optional: true,
    about: 'Only for a restore: what it loses or brings back',
  },
});

export const finishUpgradeResponse = {
  revision,
  dataFormat: { type: 'uint32', about: 'The newest data format that the cluster may now store' },
  isChanged: { type: 'bool', about: 'False if that format was already allowed' },
} as const satisfies MessageSpec;

export const scrubRequest = {
  upTo: {
    type: 'uint64',
    about: 'Omit it to start a scrub. With the value from that response, only reports the progress',
  },
} as const satisfies MessageSpec;

const scrubbedNode = message('ClusterScrubbedNode', {
  node: { type: 'uint64', about: 'Node id' },
  name: { type: 'string', about: "The node's name" },
  region: { type: 'string', about: "The node's region" },
  state: { type: 'string', about: '"done", "running" or "failed"' },
  reason: { type: 'string', about: 'The present step, or why the node has not confirmed' },
});

export const scrubResponse = {
  revision,
  upTo: { type: 'uint64', about: 'The scrub removes all that was destroyed up to this revision' },
  nodes: { type: { list: { message: scrubbedNode } }, about: 'The progress of each member' },
  warnings,
} as const satisfies MessageSpec;

export const verifyRequest = {
  progressOnly: {
    type: 'bool',
    about: 'Starts no check, and reports the progress of the last one',
  },
} as const satisfies MessageSpec;

export const verifyResponse = {
  revision,
  nodes: scrubResponse.nodes,
} as const satisfies MessageSpec;

export const saveSnapshotRequest = {} as const satisfies MessageSpec;

/** A chunk of a snapshot, as it is streamed for both saving and restoring. */
export const snapshotChunk = message('ClusterSnapshotChunk', {
  data: { type: 'bytes', sensitive: true, about: 'A piece of the snapshot' },
});

export const except = {
  type: { list: 'string' },
  max: 64,
  itemMax: 1024,
  about: 'Paths that are not carried forward, each with its namespace in front',
} as const;

export const restoreSnapshotRequest = {
  ...snapshotChunk,
  foreign: {
    type: 'bool',
    about:
      "In the first message only: accept a snapshot of another cluster that can be unsealed through the leader's slots with the same names",
  },
  shares: { type: { list: 'string' }, sensitive: true, about: 'Shares of its shamir slot' },
  reviveTokens: {
    type: 'bool',
    about:
      "In the first message only: also restore tokens that were revoked since the snapshot. For another cluster's snapshot, this is always done",
  },
  dryRun: {
    type: 'bool',
    about: 'In the first message only: return the report, and change nothing',
  },
  carryForward: {
    type: 'bool',
    about:
      'In the first message only: keep newer keys, passwords, leases and revocations, which is the default',
  },
  rehearsal: {
    type: 'bool',
    about:
      "In the first message only: the snapshot's cluster still runs, so this one tries no password and runs no background job",
  },
  replacedState: {
    type: 'string',
    max: 64,
    about: 'In the first message only: restore the replaced state with this id instead of a file',
  },
  except,
  noCarryForward: {
    type: 'bool',
    since: '0.5.0',
    about:
      'In the first message only: take the snapshot as it is, which loses newer keys and undoes revocations',
  },
} as const satisfies MessageSpec;
