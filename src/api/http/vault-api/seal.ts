import { randomUUID } from 'node:crypto';
import {
  invalidRequest,
  isShare,
  RESTORING_REFUSAL,
  StrongroomError,
  shareIn,
  vaultVersion,
} from '../../../lib/index.ts';
import type { HandlerResponseOf, http } from '../../../lib/wire/index.ts';
import type { JsonObject, JsonOf } from '../fields/json.ts';
import { timeText } from '../fields/vault-time.ts';
import { HttpFault } from '../message.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';
import { ceremonyRoutes, pgpKey, pgpKeys } from './ceremonies.ts';
import { sharesJson } from './shares.ts';

type SealStatus = HandlerResponseOf<'seal.status'>;

/** Public facts about a node and its cluster. */
export interface NodeFacts {
  readonly isLeader: boolean;
  /** Whether the node is a read replica, which answers reads and never leads. */
  readonly isReplica: boolean;
  /** Whether it is a demoted voter that has lost its leader, and so responds like a read replica. */
  readonly isLoneLearner?: boolean;
  /** Where clients reach the leader; undefined while nobody knows one. */
  readonly leaderAddress: string | undefined;
  /** A replica only has this from the voters' reports, which may be too old for a redirect. */
  readonly reportedLeaderAddress?: string | undefined;
  /** The address at which other nodes reach the leader. */
  readonly leaderPeerAddress?: string | undefined;
  /** Whether the node is meant to run without others. */
  readonly isAlone?: boolean;
  /** The wall time at which this node became the leader; 0 if it does not lead. */
  readonly leadsSinceMs?: number;
  readonly committed: number;
  readonly applied: number;
  /** The addresses at which clients reach this node and the other nodes. */
  readonly clientAddresses?: ClientAddresses;
}

/** The clients' addresses of the nodes, each such as "vault-1.example.com:8200". */
export interface ClientAddresses {
  readonly scheme: 'http' | 'https';
  readonly own: string;
  readonly others: readonly string[];
}

/** Routes that initialise and unseal a node, and report whether it is sealed, serving and leading. */
export function sealRoutes(facts: () => NodeFacts, wallMs: () => number): readonly Route[] {
  const attempt = new Attempt();
  const statusOf = (status: SealStatus) => ({
    ...statusJson(status),
    nonce: attempt.nonce(status),
  });
  return [
    route('read', 'sys/init', async (c) => ({
      bare: { initialized: (await sealStatus(c)).initialized === true },
    })),
    route('write', 'sys/init', init),
    route('read', 'sys/seal-status', async (c) => ({
      bare: statusOf(await sealStatus(c)),
    })),
    route('write', 'sys/unseal', async (c) => ({ bare: statusOf(await unsealed(c)) })),
    route('read', 'sys/health', (c) => health(c, facts(), wallMs())),
    route('read', 'sys/leader', async () => ({ bare: leaderOf(facts()) })),
    route('read', 'sys/seal-backend-status', slotHealth),
    // Vault's replication links separate clusters. Read replicas are members of this one.
    route('read', 'sys/replication/status', async () => ({ data: { mode: 'disabled' } })),
    ...ceremonyRoutes,
  ];
}

export async function sealStatus(c: RouteCall): Promise<SealStatus> {
  return unlessRestoring(await publicStatus(c));
}

/** With a token, the status would include the other nodes, and so wait for one that hangs. */
function publicStatus(c: RouteCall): Promise<SealStatus> {
  return (c.withoutToken ?? c).invoke('seal.status');
}

/** Fails during a restore, because readiness probes read only the HTTP status. */
function unlessRestoring(status: SealStatus): SealStatus {
  if (status.refusal !== RESTORING_REFUSAL) return status;
  throw new StrongroomError(
    'cluster.restoring',
    `Cannot serve: ${RESTORING_REFUSAL} and must be run again (docs/guides/problems/gone-or-wrong.md)`,
  );
}

async function init(c: RouteCall): Promise<Reply> {
  const { fields } = c;
  const status = await sealStatus(c);
  const isShamir = status.sealType === 'shamir';
  if (status.initialized !== true && !isShamir && fields.count('secret_shares') !== undefined) {
    const type = String(status.sealType);
    const names = 'parameters secret_shares,secret_threshold';
    throw new HttpFault(400, `${names} not applicable to seal type ${type}`);
  }
  const names = isShamir
    ? (['secret_shares', 'secret_threshold', 'pgp_keys'] as const)
    : (['recovery_shares', 'recovery_threshold', 'recovery_pgp_keys'] as const);
  const [shares, threshold] = [fields.count(names[0]) ?? 0, fields.count(names[1]) ?? 0];
  const holders = pgpKeys(c, names[2]);
  const owner = pgpKey(fields.text('root_token_pgp_key') ?? '');
  const made = await c.invoke('seal.init', {
    shares,
    threshold,
    pgpKeys: holders,
    rootTokenPgpKey: owner,
    // As in Vault, a node with key shares is sealed again after `init`, so that unsealing proves that the shares work.
    sealAgain: isShamir,
  });
  const { keys, keys_base64 } = sharesJson(made.shares ?? [], holders.length > 0);
  const encoded = isShamir
    ? { keys, keys_base64 }
    : { keys: [], keys_base64: [], recovery_keys: keys, recovery_keys_base64: keys_base64 };
  return { bare: { ...encoded, root_token: made.rootToken } };
}

/** The nonce of an attempt to unseal this node, which stays the same from the first share on. */
class Attempt {
  #nonce = '';

  nonce({ sealed, sharesGiven }: SealStatus): string {
    if (sealed !== true || sharesGiven === 0) this.#nonce = '';
    else this.#nonce ||= randomUUID();
    return this.#nonce;
  }
}

async function unsealed(c: RouteCall): Promise<SealStatus> {
  // Vault, being written in Go, accepts the fields `key` and `reset` in any letter case.
  const named = (wanted: string) =>
    c.fields.names.find((name) => name.toLowerCase() === wanted) ?? wanted;
  const reset = c.fields.flag(named('reset')) ?? false;
  const key = c.fields.text(named('key')) ?? '';
  if (key === '' && !reset) {
    throw invalidRequest("'key' must be specified in request body as JSON, or 'reset' set to true");
  }
  const share = shareIn(key);
  const before = await sealStatus(c);
  if (before.sealed === true) return await c.invoke('seal.unseal', { share, reset });
  // If somebody else has unsealed the node by now, a mistyped share is still reported.
  if (reset || isShare(share)) return before;
  throw new StrongroomError('seal.share-invalid', "'key' is not a share in hex or base64");
}

function statusJson(status: SealStatus): JsonOf<Omit<http.SealStatus, 'nonce'>> {
  const isUnsealed = status.sealed !== true;
  return {
    type: status.sealType,
    initialized: status.initialized === true,
    sealed: !isUnsealed,
    t: status.sharesNeeded,
    n: status.sharesMade,
    progress: isUnsealed ? 0 : status.sharesGiven,
    version: vaultVersion(status.version),
    build_date: '',
    migration: false,
    ...(isUnsealed ? clusterOf(status) : {}),
    recovery_seal: status.sealType !== 'shamir',
    storage_type: 'raft',
    ...faultsOf(status),
  };
}

/** Vault's command line prints `warnings`, so they include the refusal. */
function faultsOf({ refusal = '', warnings = [] }: SealStatus) {
  const all = [...(refusal === '' ? [] : [`This node does not serve: ${refusal}`]), ...warnings];
  return { ...(refusal === '' ? {} : { refusal }), ...(all.length === 0 ? {} : { warnings: all }) };
}

async function slotHealth(c: RouteCall): Promise<Reply> {
  const { slots = [] } = unlessRestoring(await c.invoke('seal.status'));
  // Slots are hidden from callers who may not read `sys/seal-status`.
  if (slots.length === 0) throw new HttpFault(403, 'permission denied');
  // A stale slot still unseals.
  const backends = slots.map(({ name = '', health: state, isOfOtherRegion = false }) => ({
    name,
    healthy: state === 'ok' || state === 'stale' || isOfOtherRegion,
  }));
  return { bare: { healthy: backends.every(({ healthy }) => healthy), backends } };
}

function clusterOf({ clusterId }: SealStatus) {
  if (typeof clusterId !== 'string') return {};
  return { cluster_name: `strongroom-${clusterId.slice(0, 8)}`, cluster_id: clusterId };
}

function leaderOf(facts: NodeFacts): JsonObject {
  const { isLeader, isReplica, committed, applied } = facts;
  const leaderAddress = facts.leaderAddress ?? facts.reportedLeaderAddress ?? '';
  return {
    ha_enabled: facts.isAlone !== true,
    is_self: isLeader,
    active_time: timeText(isLeader ? facts.leadsSinceMs : 0),
    leader_address: leaderAddress,
    leader_cluster_address: facts.leaderPeerAddress ?? leaderAddress,
    performance_standby: isReplica,
    performance_standby_last_remote_wal: 0,
    raft_committed_index: committed,
    raft_applied_index: applied,
  };
}

/** Answers `sys/health`. Load balancers read only the HTTP status, which the query can choose for each state. */
async function health(c: RouteCall, facts: NodeFacts, wallMs: number): Promise<Reply> {
  const status = await publicStatus(c);
  const initialized = status.initialized === true;
  const sealed = status.sealed === true;
  const standby = !facts.isLeader;
  const code = (): number => {
    if (status.refusal === RESTORING_REFUSAL) return 503;
    if (!initialized) return requestedStatus(c, 'uninitcode', 501);
    if (sealed) return requestedStatus(c, 'sealedcode', 503);
    if ((status.refusal ?? '') !== '') {
      const lacksLeader = facts.leaderAddress === undefined && !facts.isReplica;
      return lacksLeader ? requestedStatus(c, 'haunhealthycode', 474) : 503;
    }
    const active = requestedStatus(c, 'activecode', 200);
    if (!standby) return active;
    if (facts.isReplica)
      return isOk(c, 'perfstandbyok') ? active : requestedStatus(c, 'performancestandbycode', 473);
    return isOk(c, 'standbyok') ? active : requestedStatus(c, 'standbycode', 429);
  };
  return {
    status: code(),
    bare: {
      initialized,
      sealed,
      standby,
      performance_standby: facts.isReplica,
      replication_performance_mode: 'disabled',
      replication_dr_mode: 'disabled',
      server_time_utc: Math.floor(wallMs / 1000),
      version: vaultVersion(status.version),
      ...(sealed ? {} : clusterOf(status)),
      ...faultsOf(status),
    },
  };
}

/** Returns the HTTP status that the query chooses for a state. @throws HttpFault if it is no valid status. */
function requestedStatus({ query }: RouteCall, name: string, usual: number): number {
  const code = query.count(name) ?? usual;
  if (code >= 200 && code <= 599) return code;
  throw new HttpFault(400, `${name} is not an HTTP status code`);
}

/** Reads a switch of the query. Without a value it is on, as in `?standbyok`. */
function isOk({ query }: RouteCall, name: string): boolean {
  return query.names.includes(name) && query.flag(name) !== false;
}
