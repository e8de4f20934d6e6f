import { admissionInWords, durationInWords } from '../../consents/words.ts';
import { alias } from '../../plugin/operations/alias.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { quotaErrors, quotaOperations } from '../../rate-limits/quota-operations.ts';
import { lockoutOperations } from '../lockout/lockout-operations.ts';
import { lockoutRecords } from '../lockout/lockout-records.ts';
import { autopilotOperations } from './autopilot-operations.ts';
import { type BackupControls, backupOperations } from './backup-operations.ts';
import type { ClusterControls } from './cluster-controls.ts';
import * as messages from './cluster-messages.ts';
import { discoveryOperation } from './discovery.ts';
import { logOperations } from './log-operations.ts';
import { nodeOperations } from './node-operations.ts';
import { replacedOperations } from './replaced-operations.ts';

const always = () => true;

/**
 * Whether a restore needs sudo, because it brings back ended tokens, or the tokens and policies of another cluster.
 * Any other restore resets only the cluster's own state, so the capability is enough, as in Vault.
 */
export function bringsForeignRights(restore: {
  readonly foreign: boolean;
  readonly shares: readonly string[];
  readonly reviveTokens: boolean;
  readonly replacedState?: string;
}): boolean {
  const { foreign, shares, reviveTokens, replacedState = '' } = restore;
  return foreign || shares.length > 0 || reviveTokens || replacedState !== '';
}

/** `cluster.*`: the vault authorises and audits these operations, and the server's cluster code carries them out. */
export function clusterPlugin(cluster: ClusterControls, backups: BackupControls): Plugin {
  return {
    kind: 'system',
    type: 'cluster',
    about: 'Nodes, their membership and state, snapshots and backups.',
    forms: {
      putAutopilot: { title: 'Autopilot' },
      putRateQuota: {
        proposed: { inheritable: true },
        title: 'Rate limit',
        section: 'Tenants',
        common: ['path', { name: 'rate', label: 'Requests' }, 'intervalMs', 'blockMs'],
      },
      putLeaseQuota: {
        proposed: { inheritable: true },
        title: 'Lease limit',
        section: 'Tenants',
        common: ['path', { name: 'max', label: 'Maximum leases' }],
      },
      putQuotaSettings: {
        title: 'Options of rate limits',
        section: 'Tenants',
        common: [
          { name: 'exempt', label: 'Exempt paths' },
          { name: 'audits', label: 'Audit refusals' },
          { name: 'tellsAll', label: 'Always send headers' },
        ],
      },
    },
    actions: [
      'createJoinToken',
      'withdrawJoinToken',
      'join',
      'promote',
      'demote',
      'remove',
      'stepDown',
      'allowHosts',
      'finishUpgrade',
      'scrub',
      'verify',
      'preferRegion',
      'restoreSnapshot',
      'removePeer',
      'promotePeer',
      'demotePeer',
      'setLogger',
      'resetLogger',
      'unlockName',
      'makeBackup',
      'carryForward',
      'checkPasswords',
    ],
    operations: [
      ...clusterOperations(cluster),
      discoveryOperation((context) => cluster.discover(context)),
      ...autopilotOperations(),
      ...vaultNames(clusterOperations(cluster)),
      ...nodeOperations(() => cluster.nodeItself),
      ...logOperations(() => cluster.nodeItself.logLevels),
      ...quotaOperations(),
      ...lockoutOperations(),
      ...backupOperations(backups),
      ...replacedOperations(backups.replaced),
    ],
    errors: quotaErrors,
    records: lockoutRecords,
  };
}

const RAFT = 'sys/storage/raft';
/** Operations that Vault's clients know by other names and paths. */
const VAULT_NAMES = [
  ['cluster.status', 'cluster.raftConfiguration', `${RAFT}/configuration`],
  ['cluster.status', 'cluster.autopilotState', `${RAFT}/autopilot/state`],
  ['cluster.status', 'cluster.autopilotConfiguration', `${RAFT}/autopilot/configuration`],
  ['cluster.status', 'cluster.haStatus', 'sys/ha-status'],
  ['cluster.remove', 'cluster.removePeer', `${RAFT}/remove-peer`],
  ['cluster.promote', 'cluster.promotePeer', `${RAFT}/promote`],
  ['cluster.demote', 'cluster.demotePeer', `${RAFT}/demote`],
] as const;

function vaultNames(operations: readonly Operation[]): readonly Operation[] {
  return VAULT_NAMES.flatMap(([known, name, path]) =>
    operations
      .filter((operation) => operation.name === known)
      .map((operation) => alias(operation, name, path)),
  );
}

function vaultPaths(operation: string): readonly string[] {
  return VAULT_NAMES.flatMap(([known, , path]) => (known === operation ? [path] : []));
}

function clusterOperations(cluster: ClusterControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.status',
      summary: 'Lists the nodes with their role, health and lag',
      pathTemplate: 'sys/cluster/status',
      alsoAt: vaultPaths('cluster.status'),
      capability: 'read',
      rootNamespaceOnly: true,
      request: messages.clusterStatusRequest,
      response: messages.clusterStatusResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: (context) => cluster.status(context),
      },
    }),
    ...joinOperations(cluster),
    ...memberOperations(cluster),
    hostOperation(cluster),
    upgradeOperation(cluster),
    scrubOperation(cluster),
    verifyOperation(cluster),
    preferenceOperation(cluster),
    ...snapshotOperations(),
  ];
}

function joinOperations(cluster: ClusterControls): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.createJoinToken',
      summary: 'Creates a token with which one new node can join',
      pathTemplate: 'sys/cluster/join-tokens',
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.createJoinTokenRequest,
      consent: (_, { kind, ttlMs, ...machine }) => ({
        effects: ['member:join-token'],
        terms: {
          grant: admissionInWords({ ...machine, kind }),
          lifetime: `The join token is valid for ${durationInWords(ttlMs || messages.JOIN_TOKEN_TTL_MS)}. The machine stays a member until it is removed.`,
        },
        consequence:
          'The requester can add one machine to the cluster. It gets all encrypted data, and clients and custodians will trust it.',
        facts: { kind: kind || 'voter' },
      }),
      response: messages.createJoinTokenResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => cluster.createJoinToken(context, request),
      },
    }),
    defineOperation({
      name: 'cluster.listJoinTokens',
      summary: 'Lists the join tokens that can still be used',
      pathTemplate: 'sys/cluster/join-tokens',
      capability: 'list',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.listJoinTokensRequest,
      response: messages.listJoinTokensResponse,
      run: { kind: 'node', at: 'leader', handle: () => cluster.listJoinTokens() },
    }),
    defineOperation({
      name: 'cluster.withdrawJoinToken',
      summary: 'Revokes a join token, if it exists',
      pathTemplate: 'sys/cluster/join-tokens/{id}',
      capability: 'delete',
      needsSudo: always,
      rootNamespaceOnly: true,
      request: messages.withdrawJoinTokenRequest,
      response: messages.changeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => cluster.withdrawJoinToken(context, request),
      },
    }),
    defineOperation({
      name: 'cluster.join',
      summary: 'Joins a new node with a join token',
      pathTemplate: 'sys/cluster/join',
      capability: 'update',
      access: 'anonymous',
      request: messages.joinRequest,
      response: messages.joinResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => cluster.join(context, request),
      },
    }),
    defineOperation({
      name: 'cluster.locate',
      summary:
        "Shows this node's id and address, with which members that have moved find each other",
      pathTemplate: 'sys/cluster/locate',
      capability: 'read',
      access: 'anonymous',
      request: messages.locateRequest,
      response: messages.locateResponse,
      run: {
        kind: 'node',
        at: 'here',
        answersWhenCutOff: true,
        handle: () => cluster.locate(),
      },
    }),
  ];
}

const memberChanges = [
  ['promote', 'Promotes a learner to a voter'],
  ['demote', 'Demotes a voter to a learner'],
  ['remove', 'Removes a node from the cluster'],
  ['stepDown', 'Transfers leadership; node 0: to the best follower'],
] as const;

function hostOperation(cluster: ClusterControls): Operation {
  return defineOperation({
    name: 'cluster.allowHosts',
    summary:
      "Allows additional hosts in a member's certificate, such as the name of a load balancer",
    pathTemplate: 'sys/cluster/members/{node}/hosts',
    capability: 'update',
    needsSudo: always,
    rootNamespaceOnly: true,
    request: messages.allowHostsRequest,
    consent: (_, request) => cluster.actions.allowHosts(request),
    response: messages.changeResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle: (context, request) => cluster.allowHosts(context, request),
    },
  });
}

function upgradeOperation(cluster: ClusterControls): Operation {
  return defineOperation({
    name: 'cluster.finishUpgrade',
    summary: "Allows this release's data format, after which releases without it can't run",
    pathTemplate: 'sys/cluster/finish-upgrade',
    capability: 'update',
    needsSudo: always,
    rootNamespaceOnly: true,
    request: {},
    response: messages.finishUpgradeResponse,
    run: { kind: 'node', at: 'leader', handle: (context) => cluster.finishUpgrade(context) },
  });
}

function scrubOperation(cluster: ClusterControls): Operation {
  return defineOperation({
    name: 'cluster.scrub',
    summary: 'Removes destroyed and overwritten records from the files of every node',
    pathTemplate: 'sys/cluster/scrub',
    capability: 'update',
    needsSudo: always,
    rootNamespaceOnly: true,
    request: messages.scrubRequest,
    response: messages.scrubResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle: (context, request) => cluster.scrub(context, request),
    },
  });
}

function verifyOperation(cluster: ClusterControls): Operation {
  return defineOperation({
    name: 'cluster.verify',
    summary: 'Makes every node check its whole state, and rebuild it if it is wrong',
    pathTemplate: 'sys/cluster/verify',
    capability: 'update',
    needsSudo: always,
    rootNamespaceOnly: true,
    request: messages.verifyRequest,
    response: messages.verifyResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle: (context, request) => cluster.verify(context, request),
    },
  });
}

function preferenceOperation(cluster: ClusterControls): Operation {
  return defineOperation({
    name: 'cluster.preferRegion',
    summary: 'Keeps the leader in a region while a voter there is healthy',
    pathTemplate: 'sys/cluster/preferred-region',
    capability: 'update',
    needsSudo: always,
    rootNamespaceOnly: true,
    request: messages.preferRegionRequest,
    response: messages.changeResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle: (context, request) => cluster.preferRegion(context, request),
    },
  });
}

function memberOperations(cluster: ClusterControls): readonly Operation[] {
  return memberChanges.map(([change, summary]) =>
    defineOperation({
      name: `cluster.${change}`,
      summary,
      pathTemplate:
        change === 'stepDown' ? 'sys/step-down' : `sys/cluster/members/{node}/${change}`,
      alsoAt: vaultPaths(`cluster.${change}`),
      capability: 'update',
      needsSudo: always,
      rootNamespaceOnly: true,
      repeat: change === 'stepDown' ? 'never' : 'by-id',
      request: messages.memberRequest,
      consent: (_, { node }) => (change === 'promote' ? cluster.actions.promote(node) : undefined),
      response: messages.changeResponse,
      run: {
        kind: 'node',
        at: 'leader',
        handle: (context, request) => cluster[change](context, request),
      },
    }),
  );
}

/** Declares how saving and restoring snapshots is authorised and audited. The API streams the chunks. */
function snapshotOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.saveSnapshot',
      summary: 'Returns a snapshot of the whole state, still encrypted',
      pathTemplate: 'sys/storage/raft/snapshot',
      capability: 'read',
      rootNamespaceOnly: true,
      streams: 'response',
      request: messages.saveSnapshotRequest,
      response: messages.snapshotChunk,
      run: { kind: 'node', at: 'here', handle: () => ({}) },
    }),
    defineOperation({
      name: 'cluster.restoreSnapshot',
      summary: 'Restores a snapshot, which replaces the whole state',
      pathTemplate: 'sys/storage/raft/snapshot',
      capability: 'update',
      needsSudo: bringsForeignRights,
      rootNamespaceOnly: true,
      streams: 'request',
      request: messages.restoreSnapshotRequest,
      response: messages.changeResponse,
      run: { kind: 'node', at: 'leader', handle: () => ({}) },
    }),
  ];
}
