import { goDuration, hasCode, invalidRequest } from '../../../lib/index.ts';
import type { HandlerResponseOf, http, Input, messages } from '../../../lib/wire/index.ts';
import type { JsonObject } from '../fields/json.ts';
import { numberOf, textOf } from '../fields/text-of.ts';
import { seconds, timeText } from '../fields/vault-time.ts';
import { type Route, type RouteCall, route } from '../route.ts';
import type { NodeFacts } from './seal.ts';
import { sealStatus } from './seal.ts';

type ClusterStatus = HandlerResponseOf<'cluster.raftConfiguration'>;
type Member = Input<messages.ClusterMember>;

const RAFT = 'sys/storage/raft';
/** The settings of autopilot that are durations. */
const THRESHOLDS = {
  dead_server_last_contact_threshold: 'deadServerLastContactThresholdMs',
  last_contact_threshold: 'lastContactThresholdMs',
  server_stabilization_time: 'serverStabilizationTimeMs',
} as const;

/** Routes that show and change the cluster's nodes. */
export const clusterRoutes: readonly Route[] = [
  route('read', `${RAFT}/configuration`, async (c) => {
    const status = await c.invoke('cluster.raftConfiguration');
    const servers = voters(status).map((voter) => ({
      node_id: idOf(voter),
      address: textOf(voter.peerAddress),
      leader: voter.node === status.leader,
      voter: voter.kind === 'voter',
      protocol_version: '3',
    }));
    return {
      data: {
        config: { index: numberOf(status.commit), servers },
      } satisfies http.RaftConfiguration,
    };
  }),
  route('read', `${RAFT}/autopilot/state`, async (c) => ({
    data: autopilotState(await c.invoke('cluster.autopilotState')),
  })),
  route('read', `${RAFT}/autopilot/configuration`, async (c) => {
    const autopilot = await c.invoke('cluster.getAutopilot');
    const durations = Object.entries(THRESHOLDS).map(([name, field]) => [
      name,
      goDuration(autopilot[field]),
    ]);
    return {
      data: {
        cleanup_dead_servers: autopilot.cleanupDeadServers === true,
        max_trailing_logs: numberOf(autopilot.maxTrailingLogs),
        min_quorum: numberOf(autopilot.minQuorum),
        ...(Object.fromEntries(durations) as JsonObject),
      },
    };
  }),
  route('write', `${RAFT}/autopilot/configuration`, async (c) => {
    const { fields } = c;
    const durations = Object.entries(THRESHOLDS).map(([name, field]) => [
      field,
      fields.duration(name),
    ]);
    await c.invoke('cluster.putAutopilot', {
      cleanupDeadServers: fields.flag('cleanup_dead_servers'),
      maxTrailingLogs: fields.count('max_trailing_logs'),
      minQuorum: fields.count('min_quorum'),
      cas: fields.count('cas'),
      ...Object.fromEntries(durations),
    });
    return {
      headerWarnings: ['These settings have no effect: no member is ever removed automatically'],
    };
  }),
  ...(['remove-peer', 'promote', 'demote'] as const).map((change) =>
    route('write', `${RAFT}/${change}`, async (c) => {
      const operation = {
        'remove-peer': 'cluster.removePeer',
        promote: 'cluster.promotePeer',
        demote: 'cluster.demotePeer',
      } as const;
      await c.invoke(operation[change], { node: await nodeOf(c) });
      return undefined;
    }),
  ),
  route('write', `${RAFT}/join`, async (c) => {
    // A node that answers here is already a member. New nodes join with a token before they serve requests.
    if ((await sealStatus(c)).initialized === true) return { bare: { joined: true } };
    throw invalidRequest(
      'Cannot join another cluster: this node already belongs to one; a new node joins with a token from "strongroom operator members join-token"',
    );
  }),
  // Vault has this route for nodes with external storage. Here it does nothing, because every unsealed node uses Raft.
  route('write', `${RAFT}/bootstrap`, async (c) => {
    if ((await sealStatus(c)).sealed !== true) return undefined;
    throw invalidRequest('node must be unsealed to bootstrap');
  }),
  route('write', 'sys/step-down', async (c) => {
    try {
      await c.invoke('cluster.stepDown', { node: 0 });
    } catch (error) {
      if (!hasCode(error, 'raft.transfer-failed')) throw error;
      // A failed step-down is no error for a single voter, which would become the leader again anyway.
      if (voters(await c.invoke('cluster.raftConfiguration')).length > 1) throw error;
    }
    return undefined;
  }),
  route('list', 'sys/version-history', async (c) => {
    const { versions } = await c.invoke('cluster.versions');
    const found = versions ?? [];
    const info = found.map((one, at): [string, JsonObject] => [
      textOf(one.version),
      {
        build_date: '',
        previous_version: at === 0 ? null : textOf(found[at - 1]?.version),
        timestamp_installed: timeText(one.installedAtMs),
      },
    ]);
    return { data: { keys: info.map(([version]) => version), key_info: Object.fromEntries(info) } };
  }),
  route('read', 'sys/host-info', async (c) => ({ data: hostOf(await c.invoke('cluster.host')) })),
  route('read', 'sys/in-flight-req', async (c) => {
    const { requests } = await c.invoke('cluster.inFlight');
    const found = (requests ?? []).map((request, at): [string, JsonObject] => [
      `${textOf(request.correlationId)}-${at}`,
      {
        start_time: timeText(request.startedAtMs),
        client_remote_address: textOf(request.address),
        request_path: textOf(request.operation),
        request_method: '',
        client_id: textOf(request.accessor),
        duration: `${numberOf(request.ageMs)}ms`,
      },
    ]);
    return { bare: Object.fromEntries(found) };
  }),
  ...['sys/rotate/config', 'sys/rotate/keyring/config'].flatMap((path) => [
    route('read', path, async (c) => {
      const { intervalMs } = await c.invoke('seal.getRotationSchedule');
      const interval = seconds(intervalMs);
      return { data: { enabled: interval > 0, interval, max_operations: 0 } };
    }),
    route('write', path, async (c) => {
      const { fields } = c;
      const isOff = fields.flag('enabled') === false;
      // The schedule is read only if the request omits the interval, so other requests need no `read` capability.
      const wanted =
        fields.duration('interval') ??
        (isOff ? 0 : numberOf((await c.invoke('seal.getRotationSchedule')).intervalMs));
      await c.invoke('seal.putRotationSchedule', {
        intervalMs: isOff ? 0 : wanted,
        cas: fields.count('cas'),
      });
      // `max_operations` is ignored, because keys with random 192-bit nonces have no practical limit of uses.
      return (fields.count('max_operations') ?? 0) === 0
        ? undefined
        : {
            headerWarnings: [
              'max_operations has no effect: keys have no limit on the number of operations',
            ],
          };
    }),
  ]),
];

/**
 * Returns the route `sys/ha-status`.
 * @param facts with the address at which clients reach the leader. All nodes of a cluster use the same scheme.
 */
export function haRoutes(facts: () => Pick<NodeFacts, 'leaderAddress'>): readonly Route[] {
  return [
    route('read', 'sys/ha-status', async (c) => {
      const status = await c.invoke('cluster.haStatus');
      const scheme = facts().leaderAddress?.startsWith('http:') === true ? 'http' : 'https';
      const nodes = membersOf(status).map((member) => ({
        hostname: textOf(member.name),
        api_address: `${scheme}://${textOf(member.apiAddress)}`,
        cluster_address: `https://${textOf(member.peerAddress)}`,
        active_node: member.node === status.leader,
        last_echo: null,
        version: textOf(member.version),
        redundancy_zone: textOf(member.region),
      }));
      return { data: { nodes } satisfies http.HaStatus, isDoubled: true };
    }),
  ];
}

function membersOf(status: ClusterStatus): readonly Member[] {
  return status.members ?? [];
}

/** Returns the members of Raft, which excludes read replicas. */
function voters(status: ClusterStatus): readonly Member[] {
  return membersOf(status).filter(({ kind }) => kind !== 'replica');
}

/** The name of a node, or its number if it has none. */
function idOf({ name, node }: Member): string {
  return textOf(name) || String(node);
}

/** Returns the number of the node in `server_id`, which clients give by its name or number. */
async function nodeOf(c: RouteCall): Promise<number> {
  const wanted = c.fields.text('server_id') ?? '';
  const members = voters(await c.invoke('cluster.raftConfiguration'));
  const found =
    members.find((member) => idOf(member) === wanted) ??
    members.find(({ node }) => String(node) === wanted);
  if (found?.node !== undefined) return found.node;
  throw invalidRequest(`There is no server ${JSON.stringify(wanted)}`);
}

function autopilotState(status: ClusterStatus): JsonObject {
  const servers = voters(status);
  const voting = servers.filter(({ kind }) => kind === 'voter');
  const healthy = voting.filter((member) => member.healthy === true).length;
  const leader = servers.find(({ node }) => node === status.leader);
  const entries = servers.map((server): [string, JsonObject] => [
    idOf(server),
    {
      id: idOf(server),
      name: idOf(server),
      address: textOf(server.peerAddress),
      node_status: server.role === 'unreachable' ? 'left' : 'alive',
      last_contact: `${numberOf(server.lagMs)}ms`,
      last_term: numberOf(server.term),
      last_index: numberOf(server.applied),
      healthy: server.healthy === true,
      status: server === leader ? 'leader' : server.kind === 'voter' ? 'voter' : 'non-voter',
      version: textOf(server.version),
    },
  ]);
  return {
    healthy: servers.every((server) => server.healthy === true),
    failure_tolerance: Math.max(0, healthy - Math.floor(voting.length / 2) - 1),
    leader: leader === undefined ? '' : idOf(leader),
    voters: voting.map(idOf),
    servers: Object.fromEntries(entries),
  };
}

function hostOf(host: HandlerResponseOf<'cluster.host'>): JsonObject {
  const [one = 0, five = 0, fifteen = 0] = textOf(host.load).split(' ').map(Number);
  const memory = numberOf(host.memoryBytes);
  const memoryFree = numberOf(host.memoryFreeBytes);
  const disk = numberOf(host.diskBytes);
  const diskFree = numberOf(host.diskFreeBytes);
  const system = textOf(host.system);
  const cpu = { cores: 1, modelName: textOf(host.cpuModel) };
  return {
    timestamp: timeText(host.takenAtMs),
    host: {
      hostname: textOf(host.hostname),
      os: system,
      platform: system,
      kernelVersion: textOf(host.release),
      uptime: seconds(host.uptimeMs),
      bootTime: seconds(Math.max(0, numberOf(host.takenAtMs) - numberOf(host.uptimeMs))),
    },
    cpu: Array.from({ length: numberOf(host.cpus) }, (_, at) => ({ cpu: at, ...cpu })),
    load: { load1: one, load5: five, load15: fifteen },
    memory: { available: memoryFree, ...usage(memory, memoryFree) },
    disk: [usage(disk, diskFree)],
  };
}

function usage(total: number, free: number): JsonObject {
  const used = total - free;
  return { total, free, used, usedPercent: total === 0 ? 0 : (100 * used) / total };
}
