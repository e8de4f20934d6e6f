import { setTimeout } from 'node:timers/promises';
import { StrongroomError } from '../../../lib/index.ts';
import type { messages, ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { renderTable } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { ownNodeFlags, withOwnNode } from './own-node.ts';

const LOOK_MS = 300;
/** Timeout for the node's restart as the only voter. */
const WRITE_OFF_MS = 110_000;
/** How long to wait for the other survivors. Those that need longer continue by themselves. */
const FOLLOW_MS = 30_000;

const LOST_WRITES = `If writes were lost, the vault is as if they had never happened. Find them in the audit logs, and:
  - Revoke again: tokens, leases, secret ids and certificates that were revoked are valid again.
  - Repeat deletions and changes of secrets, policies and members.
  - Rotate again: databases and clouds may have passwords and accounts that the vault does not know.
  - Encrypt again: data under a lost transit key version cannot be decrypted, and the next rotation reuses its number.
  - Log in again: tokens that were issued are unknown. Reads with the index of a lost write are refused: restart such clients.
  - Keep the previous key shares: they apply again if a rekey or a rotation of the root key was lost.`;

type Survey = ResponseOf<'recovery.survey'>;

/** The command that recovers a cluster that has lost its majority permanently. */
export const recoverCommand: CommandTable = {
  'operator recover': {
    about: 'recover from the permanent loss of most voters; run it on a remaining node',
    flags: {
      ...ownNodeFlags,
      '--yes': "don't ask for confirmation; data that only the lost voters had is lost",
    },
    run: recover,
  },
};

async function recover(cli: Cli): Promise<void> {
  const { io } = cli;
  const { before, remaining } = await withOwnNode(cli, async (node, controlKey) => {
    const found = await node.call('recovery.survey', { controlKey }, { signal: io.signal });
    const seen = found.nodes;
    io.err(nodesTable(membersIn(found)));
    if (found.refusal !== '') {
      throw new StrongroomError('cluster.change-refused', `Nothing was changed: ${found.refusal}`);
    }
    const lost = seen.filter((candidate) => !candidate.answers);
    io.err(`\n${whatIsAtStake(found, seen, lost)}\n`);
    await confirm(cli, lost);
    const request = { controlKey, nodes: lost.map((one) => one.node) };
    const options = { signal: io.signal, timeoutMs: WRITE_OFF_MS };
    await node.call('recovery.writeOff', request, options);
    const voters = seen.filter(({ answers, kind }) => answers && kind === 'voter');
    return { before: found, remaining: voters.map((one) => one.node) };
  });
  const after = await untilSurvivorsFollow(cli, before, remaining);
  const voters = after.nodes.map(({ node }) => node);
  const { following, behind, unreachable } = survivorsIn(after);
  const names = (nodes: typeof behind) => nodes.map(({ name }) => name);
  cli.print({
    document: {
      voters,
      following: names(following),
      behind: names(behind),
      unreachable: names(unreachable),
    },
    table: () => outcomeText(after),
  });
}

/** Waits for the node's restart, and then for the survivors that were reachable. @returns the last survey */
async function untilSurvivorsFollow(
  cli: Cli,
  before: Survey,
  voters: readonly number[],
): Promise<Survey> {
  const reachable = membersIn(before).flatMap(({ node, answers }) => (answers ? [node] : []));
  const isDone = (found: Survey) =>
    membersIn(found).every(
      ({ node, answers, follows }) => follows || !(answers || reachable.includes(node)),
    ) && voters.every((voter) => found.nodes.some(({ node }) => node === voter));
  let found = await surveyWithLeader(cli, before);
  if (!isDone(found)) cli.io.err('The cluster has a leader again. Waiting for the other nodes.\n');
  const limit = AbortSignal.timeout(FOLLOW_MS);
  while (!isDone(found) && !limit.aborted) found = await surveyWithLeader(cli, before);
  return found;
}

/** Waits until the cluster has a leader, and none of the lost voters. The node has a new control key by then. */
async function surveyWithLeader(cli: Cli, before: Survey): Promise<Survey> {
  const { signal } = cli.io;
  const limit = AbortSignal.timeout(WRITE_OFF_MS);
  const lost = before.nodes.flatMap(({ node, answers }) => (answers ? [] : [node]));
  let cause: unknown;
  while (!limit.aborted) {
    await setTimeout(LOOK_MS, undefined, { signal });
    try {
      const found = await withOwnNode(cli, (node, controlKey) =>
        node.call('recovery.survey', { controlKey }, { signal }),
      );
      if (found.leader !== 0 && !found.nodes.some(({ node }) => lost.includes(node))) return found;
    } catch (error) {
      cause = error;
    }
  }
  throw new StrongroomError(
    'raft.no-leader',
    'The recovery was recorded, but the node has not come back as the leader: see its log. Its next start may complete the recovery; if not, run this again. If the lost voters return first, empty its data directory instead of starting it',
    { cause },
  );
}

const membersIn = ({ nodes, others }: Survey) => [...nodes, ...others];

function survivorsIn(found: Survey) {
  const survivors = membersIn(found).filter(({ node }) => node !== found.node);
  return {
    following: survivors.filter(({ follows }) => follows),
    behind: survivors.filter(({ answers, follows }) => answers && !follows),
    unreachable: survivors.filter(({ answers }) => !answers),
  };
}

function outcomeText(found: Survey): string {
  const { following, behind, unreachable } = survivorsIn(found);
  const isSealed = found.nodes.some(({ node, sealed }) => node === found.leader && sealed);
  const lines = [
    `The cluster continues with node ${found.nodes.map(({ node }) => node).join(' and node ')}.`,
    isSealed &&
      'The leader is still sealed. Read replicas learn of the recovery once it is unsealed.',
    found.restoring &&
      'A restore was interrupted. The vault serves nothing until you run it again.',
    following.length > 0 && `Following: ${namesOf(following)}.`,
    behind.length > 0 &&
      `Not following yet: ${namesOf(behind)}. Each has to fetch the whole state: watch "strongroom operator members list".\nIf one stays behind, see docs/guides/problems/lost-majority.md.`,
    unreachable.length > 0 &&
      `Not reached: ${namesOf(unreachable)}. Each follows by itself once it is reachable. Until then it may serve the old\ncluster's data, so keep clients away from it. Remove it if it is lost, too.`,
    'Now get back to three or more voters: "strongroom operator members promote" promotes a read',
    'replica, and "members join-token" adds a new node. Wipe the disks of the lost nodes before they return.',
  ];
  return `${lines.filter((line) => line !== false).join('\n')}\n`;
}

/** Asks for the names of all lost nodes, so that nobody removes one that is only cut off. */
async function confirm(
  { io, options }: Cli,
  lost: readonly messages.RecoverySurveyed[],
): Promise<void> {
  if (options.flag('yes') || lost.length === 0) return;
  const typed = await io.ask(`Type the names of the permanently lost nodes (${namesOf(lost)}): `);
  const named = new Set((typed ?? '').split(/[\s,]+/).filter((name) => name !== ''));
  if (named.size === lost.length && lost.every((voter) => named.has(voter.name))) return;
  throw usageError(
    'Nothing was changed, because the names were not confirmed; without a terminal, use --yes',
  );
}

function nodesTable(nodes: readonly messages.RecoverySurveyed[]): string {
  return renderTable(
    ['Id', 'Name', 'Region', 'Kind', 'API', 'Reachable', 'Log ends at', 'Has everything up to'],
    nodes.map((voter) => [
      String(voter.node),
      voter.name,
      voter.region,
      voter.kind,
      voter.apiAddress,
      voter.answers ? 'yes' : 'NO',
      voter.logIndex === 0 ? '' : `${voter.logIndex} (term ${voter.logTerm})`,
      voter.completeAtMs === 0 ? '' : timeText(voter.completeAtMs),
    ]),
  );
}

function whatIsAtStake(
  found: Survey,
  seen: readonly messages.RecoverySurveyed[],
  lost: readonly messages.RecoverySurveyed[],
): string {
  const complete = Math.max(...seen.map((node) => node.completeAtMs));
  const voters = seen.filter((node) => node.kind === 'voter');
  const stored =
    complete === 0
      ? 'The remaining nodes have been restarted since, so it is unknown which writes may be lost.'
      : `All writes acknowledged before ${timeText(complete)} are safe, if the clocks of the remaining nodes are right. Later writes are lost if only the lost nodes had them.`;
  return [
    `Cluster ${found.clusterId} has lost ${lost.length} of ${voters.length} voters: ${namesOf(lost) || 'none'}.`,
    stored,
    LOST_WRITES,
    'Continue only if these machines or their disks are lost permanently. If they are still running, but cut off from here,',
    'you would get two clusters: reconnect them instead, and nothing is lost.',
  ].join('\n');
}

const namesOf = (voters: readonly messages.RecoverySurveyed[]) =>
  voters.map((voter) => voter.name).join(' ');
