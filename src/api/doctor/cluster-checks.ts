import {
  DAY_MS,
  durationText,
  lacksMostChanges,
  StrongroomError,
  safeForTerminal,
  shellWord,
} from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Check } from './check.ts';
import type { Facts, OfNode } from './facts.ts';
import { addVoter, repairNode, VOTERS_MIN, waitingNodes } from './member-advice.ts';
import { addHsm, repairShares, repairSlot, toUnsealItself } from './seal-advice.ts';

/** The largest acceptable difference between clocks, which decide when tokens, leases and certificates expire. */
const CLOCKS_APART_MS = 1_000;
/** The same for the clock of the machine that runs this check, which is often less exact. */
const OWN_CLOCK_APART_MS = 60_000;
/** A node's certificate with less time left is reported. Normally it is renewed with 30 days left. */
const CERTIFICATE_LEFT_MS = 20 * DAY_MS;
/** An audit target that is this many records behind probably receives nothing. */
const BEHIND_MAX = 10_000;

/** Checks of the nodes. */
export const clusterChecks: readonly Check[] = [
  {
    id: 'tls',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'TLS for clients',
    about: 'Clients connect to every node over TLS',
    problem: 'A node accepts clients without TLS',
    why: 'Without TLS, anybody on the network can read tokens and secrets',
    async look(facts) {
      const open = [...(await facts.ofEachNode('cluster.configuration'))].filter(
        ([, { apiPlaintext }]) => apiPlaintext === true,
      );
      return open.map(([name]) => ({
        found: `Node ${safeForTerminal(name)} accepts clients without TLS`,
        mend: 'remove api.insecurePlaintext from its configuration, and restart it',
      }));
    },
  },
  {
    id: 'profile',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'node profiles',
    about: 'No node uses a profile that is meant for local testing',
    problem: 'A node uses a profile that is meant for local testing',
    why: 'With the profile vault-compat, anybody who can reach a node, even through a proxy, can start and cancel a rekey or the generation of a root token',
    async look(facts) {
      const open = [...(await facts.ofEachNode('cluster.configuration'))].filter(
        ([, { profile }]) => profile !== '',
      );
      return open.map(([name, { profile }]) => ({
        found: `Node ${safeForTerminal(name)} has the profile ${safeForTerminal(profile)}`,
        mend: 'remove "profile" from its configuration, and restart it',
      }));
    },
  },
  {
    id: 'hsm',
    fromDay: 0,
    isOfCluster: true,
    subject: 'protection of the root key',
    about: 'An HSM protects the root key',
    problem: 'The seal has no HSM, or has an unsafe or unhealthy slot',
    why: 'Without a working HSM, people have to unseal nodes, and a copy of a disk with enough key shares reveals everything',
    async look(facts) {
      const { slots } = await sealOf(facts);
      const dev = slots.find(({ kind }) => kind === 'dev');
      if (dev !== undefined)
        return [
          {
            found: 'The root key is stored next to the data, as on a developer machine',
            mend: `${await addHsm(facts)}, and then: strongroom operator slot remove ${shellWord(dev.name)}`,
          },
        ];
      if (slots.every(({ kind }) => kind === 'shamir'))
        return [
          {
            found: 'Only key shares can unseal the vault',
            mend: await addHsm(facts),
          },
        ];
      // Stale shares still work.
      const ill = slots.filter(
        ({ kind, health, isOfOtherRegion }) =>
          health !== 'ok' && !isOfOtherRegion && (kind !== 'shamir' || health !== 'stale'),
      );
      return await Promise.all(
        ill.map(async ({ name, kind, health, reason }) => ({
          found: `Slot ${safeForTerminal(name)} is ${health}: ${safeForTerminal(reason)}`,
          mend:
            kind === 'shamir'
              ? await repairShares(facts, name)
              : await repairSlot(facts, { name, health }),
        })),
      );
    },
  },
  {
    id: 'restart',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'auto-unseal',
    about: 'Every node can unseal itself',
    problem: 'A node is not ready to unseal itself after a restart',
    why: 'After a power cut, such a node may stay sealed until people unseal it',
    async look(facts) {
      const { nodes } = await sealOf(facts);
      const mend = await toUnsealItself(facts);
      return nodes
        .filter(({ restartReady, state }) => restartReady !== true && state !== 'unreachable')
        .map(({ node, reason }) => ({
          found: `Node ${node}: ${safeForTerminal(reason) || 'auto-unseal has not been verified yet'}`,
          mend,
        }));
    },
  },
  {
    id: 'voters',
    fromDay: 0,
    isOfCluster: true,
    subject: 'voters and node health',
    about: 'The cluster survives the loss of a node',
    problem: 'The cluster has too few voters, or an unhealthy node',
    why: 'With fewer than three healthy voters, one more failure can stop the cluster',
    async look(facts) {
      const { members } = await facts.query('cluster.status', {});
      const voters = members.filter(({ kind }) => kind === 'voter');
      const waiting = await waitingNodes(facts);
      const few =
        voters.length >= VOTERS_MIN
          ? []
          : [
              {
                found: `There ${voters.length === 1 ? 'is one voter' : `are ${voters.length} voters`}`,
                mend: addVoter(members, waiting),
              },
            ];
      const ill = members.filter(({ healthy }) => healthy !== true);
      return [
        ...few,
        ...ill.map((member) => ({
          found: `Node ${safeForTerminal(member.name)} is unhealthy: ${safeForTerminal(member.reason) || 'no reason given'}`,
          mend: repairNode(member, waiting),
        })),
      ];
    },
  },
  {
    id: 'builds',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'builds of the nodes',
    about: 'All nodes run the same build',
    problem: 'The nodes run different builds',
    why: 'An older build rejects requests that it does not know, even as the leader',
    async look(facts) {
      const { members } = await facts.query('cluster.status', {});
      // The version of an unreachable node is unknown.
      const known = members.filter(({ version }) => version !== '');
      const counts = new Map<string, number>();
      for (const { version } of known) counts.set(version, (counts.get(version) ?? 0) + 1);
      const [[usual] = ['']] = [...counts].sort(([, a], [, b]) => b - a);
      return known
        .filter(({ version }) => version !== usual)
        .map(({ name, version }) => ({
          found: `Node ${safeForTerminal(name)} runs ${safeForTerminal(version)}, and most run ${safeForTerminal(usual)}`,
          mend: 'finish the update: install the same build on all nodes, and restart them one by one',
        }));
    },
  },
  {
    id: 'certificates',
    fromDay: 1,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'node certificates',
    about: 'Node certificates are renewed in time',
    problem: 'A node certificate has expired or expires soon',
    why: 'The other nodes reject a node whose certificate has expired',
    async look(facts) {
      const { members } = await facts.query('cluster.status', {});
      return members.flatMap(({ name, certificateEndsMs }) => {
        const leftMs = Number(certificateEndsMs ?? 0) - facts.nowMs;
        if (!certificateEndsMs || leftMs > CERTIFICATE_LEFT_MS) return [];
        return [
          {
            found: `The certificate of node ${safeForTerminal(name)} expires in ${durationText(Math.max(0, leftMs))}`,
            mend: 'fix the cause of "A background job failed" in its log; it then renews by itself',
          },
        ];
      });
    },
  },
  {
    id: 'ca-key',
    fromDay: 0,
    isOfCluster: true,
    subject: "the key of the cluster's CA",
    about: "The cluster's CA has its key",
    problem: "The cluster's CA has lost its key",
    why: 'No node can join, and the nodes reject each other once their certificates expire',
    async look(facts) {
      const { caKey } = await sealOf(facts);
      if (caKey === '') throw new StrongroomError('seal.sealed', 'The node is sealed');
      if (caKey !== 'lost') return [];
      return [
        {
          found: 'The stored key cannot be decrypted, or belongs to another certificate',
          mend: 'strongroom operator rotate ca, and give the new CA to clients',
        },
      ];
    },
  },
  {
    id: 'clocks',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'clocks',
    about: 'The clocks of all nodes agree',
    problem: 'The clocks are out of sync',
    why: 'A wrong clock makes tokens expire too early or too late',
    async look(facts) {
      const hosts = [...(await facts.ofEachNode('cluster.host'))];
      const clocks = hosts.map(([name, host]) => ({ name, ...aheadMs(host) }));
      return clockFindings(clocks).map((found) => ({
        found,
        mend: 'repair the time service of the machine that is wrong, and restart no node before. Check on each: chronyc tracking',
      }));
    },
  },
  {
    id: 'audit',
    fromDay: 0,
    isOfCluster: true,
    isOfEachNode: true,
    subject: 'audit targets',
    about: 'Audit records are also stored outside the cluster',
    problem: 'Some audit records are not stored outside the cluster',
    why: 'An attacker who takes over a node can delete the records that only this node has',
    async look(facts) {
      // Each node writes its own audit log, and sends it where its own configuration says.
      const nodes = [...(await facts.ofEachNode('audit.list'))].map(
        ([node, { sinks }]) => [node, sinks] as const,
      );
      const alone = nodes.filter(([, sinks]) => !sinks.some(({ kind }) => kind !== 'file'));
      const ill = nodes.flatMap(([node, sinks]) =>
        sinks
          .filter(({ healthy, behind }) => healthy !== true || Number(behind) > BEHIND_MAX)
          .map(({ name, kind, target, behind }) => ({
            found: `${safeForTerminal(name)} is unhealthy or lagging on node ${safeForTerminal(node)}: ${behind} records are waiting`,
            mend:
              kind === 'file'
                ? `free some space for ${safeForTerminal(target)}, or make it writable, and send the node a SIGHUP`
                : 'start the log server, or free some space there; the node then sends the waiting records',
          })),
      );
      if (alone.length === 0) return ill;
      const affected = alone.length === nodes.length ? 'all nodes' : namesOf(alone);
      return [
        {
          found: `The records of ${affected} are only on the nodes themselves`,
          mend: 'add a log server to audit.targets in their configuration, and restart them',
        },
        ...ill,
      ];
    },
  },
  {
    id: 'backups',
    fromDay: 0,
    isOfCluster: true,
    subject: 'backups',
    about: 'Backups are created and verified',
    problem:
      'Backups are missing, unverified, partly unreadable or out of date, or depend on one node',
    why: 'Only a backup that has been restored is known to work',
    async look(facts) {
      // Any node can make a backup, if its own configuration names a destination.
      const nodes = [...(await facts.ofEachNode('cluster.backups'))];
      const makers = nodes.filter(([, { isConfigured }]) => isConfigured === true);
      const [maker] = makers;
      if (maker === undefined)
        return [
          {
            found: 'No node creates backups',
            mend: 'set backups.to in the configuration of each voter, and restart them',
          },
        ];
      const only =
        makers.length === 1 && nodes.length > 1
          ? [
              {
                found: `Only node ${namesOf(makers)} creates backups: if it fails, there are none`,
                mend: 'set backups.to in the configuration of the other voters, too, and restart them',
              },
            ]
          : [];
      const { isOverdue, proved, last, revision } = maker[1];
      const isProved = proved?.result === 'proved';
      if (isProved && isOverdue !== true)
        return [...only, ...outgrown(proved.revision, revision), ...partlyUnreadable(proved)];
      const reason = safeForTerminal(last?.reason ?? '');
      const found = isProved
        ? 'The last verified backup is too old'
        : 'No backup has been verified yet';
      return [
        ...only,
        {
          found: reason === '' ? found : `${found}: ${reason}`,
          mend: 'fix the cause, then: strongroom operator backup',
        },
      ];
    },
  },
];

function outgrown(backupRevision: number, revision: number) {
  if (!lacksMostChanges(backupRevision, revision)) return [];
  const found = `The last verified backup lacks most changes: ${revision - backupRevision} of ${revision}`;
  return [{ found, mend: 'strongroom operator backup' }];
}

function partlyUnreadable({ unreadable, notDecrypted }: messages.ClusterPastBackup) {
  if (!unreadable) return [];
  const found = `The last verified backup has ${notDecrypted}`;
  return [{ found, mend: 'repair these records or their HSM, then: strongroom operator backup' }];
}

/**
 * Returns the seal's state with its slots. It fails if the caller may not see those, because the check must not pass
 * then.
 */
async function sealOf(facts: Facts) {
  const status = await facts.query('seal.status', {});
  if (status.slots.length > 0) return status;
  throw new StrongroomError('auth.permission-denied', 'This token may not see the seal slots');
}

function namesOf(nodes: readonly (readonly [name: string, ...unknown[]])[]): string {
  return nodes.map(([name]) => safeForTerminal(name)).join(', ');
}

/** Names the clocks that differ from most others, or says that all differ from this machine's. */
function clockFindings(
  clocks: readonly ({ readonly name: string } & ReturnType<typeof aheadMs>)[],
): readonly string[] {
  const sorted = clocks.toSorted((a, b) => a.least - b.least);
  const middle = sorted[Math.floor(sorted.length / 2)];
  if (middle === undefined) return [];
  const apart = (one: typeof middle, other: ReturnType<typeof aheadMs>, limitMs: number) => {
    if (one.least - other.most > limitMs)
      return `${durationText(one.least - other.most)} or more ahead of`;
    return other.least - one.most > limitMs
      ? `${durationText(other.least - one.most)} or more behind`
      : '';
  };
  const ofAll = apart(middle, { least: 0, most: 0 }, OWN_CLOCK_APART_MS);
  return [
    ...clocks.flatMap((clock) => {
      const how = apart(clock, middle, CLOCKS_APART_MS);
      return how === ''
        ? []
        : [`The clock of node ${safeForTerminal(clock.name)} is ${how} another`];
    }),
    ...(ofAll === '' ? [] : [`The cluster's time is ${ofAll} this machine's`]),
  ];
}

/**
 * Returns the range by which a node's clock is ahead of this machine's. The clock was read at some moment between the
 * request and the response.
 */
function aheadMs(host: OfNode<'cluster.host'>): { readonly least: number; readonly most: number } {
  const { takenAtMs, requestedAtMs, answeredAtMs } = host;
  return { least: takenAtMs - answeredAtMs, most: takenAtMs - requestedAtMs };
}
