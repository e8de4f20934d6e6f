import { StrongroomError, shellWord } from '../../../lib/index.ts';
import type { messages, ResponseOf } from '../../../wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable, Row } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { parseDuration } from '../../input/durations.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { renderKeyValues } from '../../output/table.ts';
import { durationText, timeText } from '../../output/times.ts';
import { newDestination, writeNewSecret } from '../../output/write-file.ts';
import { printItems } from '../../print-items.ts';
import { nodeId } from '../node-id.ts';
import { admissionCommands } from './admission.ts';
import { snapshotCommands } from './snapshot.ts';

const printMembers = printItems<ResponseOf<'cluster.status'>, 'members'>('members', {
  Id: 'node',
  Name: 'name',
  Region: 'region',
  Kind: 'kind',
  Role: 'role',
  Term: 'term',
  Applied: 'applied',
  Lag: lagText,
  Seal: 'sealState',
  API: 'apiAddress',
  Version: 'version',
  'Certificate ends': (one) => timeText(one.certificateEndsMs).slice(0, 'yyyy-mm-dd'.length),
  State: stateOf,
});

type Change = 'cluster.promote' | 'cluster.demote' | 'cluster.remove';

const change = (operation: Change, about: string, outcome: string): Row => ({
  about,
  args: { '<node>': "the node's id or name" },
  operation,
  request: async (cli, which) => ({ node: await nodeId(cli, which) }),
  done: (which) => `Node ${which} ${outcome}`,
});
const promote = change(
  'cluster.promote',
  'turn a learner that has caught up into a voter',
  'is a voter',
);
const demote = change('cluster.demote', 'turn a voter into a learner', 'is a learner');
const remove = change('cluster.remove', 'remove a node permanently', 'is removed');

export const membersCommands: CommandTable = {
  'operator members': { about: 'list, add, promote and remove nodes' },
  'operator members list': {
    about: 'list the nodes with their roles and progress',
    isDefault: true,
    operation: 'cluster.status',
    print: printMembers,
  },
  'operator members join-token': {
    about: 'create a token with which one node can join',
    flags: {
      '--kind <kind>': {
        about: 'role of the node',
        choices: ['voter', 'replica'],
        preset: 'voter',
      },
      '--node-region <region>': 'region of the node',
      '--name <name>': 'only for a node with this name',
      '--ttl <duration>': {
        about: 'how long the token is valid',
        parse: parseDuration,
        preset: '10m',
      },
      '--host <host...>': 'also allow this host in its certificate, such as a load balancer',
      '--out <file>': 'write the token to a new file (mode 0600) instead',
    },
    run: makeJoinToken,
  },
  ...admissionCommands,
  'operator members join': {
    about: 'store a join token on this machine; the node joins when it starts',
    args: { '[token]': '"-" (standard input) or @FILE; without it the terminal asks' },
    flags: {
      '-c, --config <file>': {
        about: "the node's configuration, with its join section",
        isRequired: true,
      },
    },
    run: join,
  },
  'operator members promote': promote,
  'operator members demote': demote,
  'operator members remove': remove,
};

/** The commands for members under Vault's names, `vault operator raft`. */
export const raftCommands: CommandTable = {
  'operator raft': { about: 'members and snapshots, under the names that vault uses' },
  'operator raft list-peers': {
    about: 'as "operator members list"',
    operation: 'cluster.status',
    print: printMembers,
  },
  'operator raft promote': promote,
  'operator raft demote': demote,
  'operator raft remove-peer': remove,
  ...snapshotCommands('operator raft'),
};

/**
 * Describes a member's state. The seal is checked first, because the first release reports a sealed node as healthy.
 */
function stateOf({ healthy, sealState, reason }: messages.ClusterMember): string {
  if (healthy === true && sealState === 'unsealed') return 'ok';
  return reason || (healthy === true ? `seal is ${sealState}` : 'not healthy');
}

export function lagText(member: messages.ClusterMember): string {
  // The lag of an unreachable node is computed as if it had no entries, so it is not shown.
  if (member.role === 'unreachable') return 'unknown';
  const entries = member.lagEntries;
  const ms = member.lagMs;
  return entries === 0 && ms === 0 ? '0' : `${entries} (${durationText(ms)})`;
}

async function makeJoinToken(cli: Cli): Promise<void> {
  const { options } = cli;
  const out = options.text('out');
  const to = out === undefined ? undefined : newDestination(out);
  const hosts = options.list('host');
  const answer = await cli.call('cluster.createJoinToken', {
    kind: options.text('kind') ?? 'voter',
    // `--region` can also mean the node's region here, because only the leader creates join tokens.
    region: options.text('nodeRegion') ?? options.text('region') ?? '',
    ttlMs: options.number('ttl') ?? 0,
    name: options.text('name') ?? '',
    // `hosts` is sent only if needed, because a server of the first release rejects unknown fields.
    ...(hosts.length === 0 ? {} : { hosts }),
  });
  const { joinToken, ...rest } = answer;
  if (out !== undefined) await writeNewSecret(cli.io, out, `${String(joinToken)}\n`);
  if (to !== undefined && to.kind !== 'file') return;
  cli.print({
    document: out === undefined ? answer : { ...rest, file: out },
    table: () =>
      renderKeyValues({
        ...(out === undefined ? { join_token: joinToken } : { written_to: out }),
        id: answer.id,
        expires: timeText(answer.expiresAtMs),
      }),
  });
}

async function join(cli: Cli, from?: string): Promise<void> {
  const { readNodeConfig } = await import('../../../server/config/index.ts');
  const file = cli.options.text('config') ?? '';
  const config = readNodeConfig(file);
  if (config.join === undefined) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot join with configuration ${file}: it has no join section; name tokenFile and addresses there`,
    );
  }
  const token = await readSecretText(cli.io, from, 'join token');
  if (!/^srj\.[A-Za-z0-9_-]+$/.test(token))
    throw usageError('Cannot use this join token: it must begin with "srj."; copy it again, whole');
  await writeNewSecret(cli.io, config.join.tokenFile, `${token}\n`);
  cli.printDone(
    `Join token kept in ${config.join.tokenFile}. Start the node: strongroom server -c ${shellWord(file)}`,
    { tokenFile: config.join.tokenFile, config: file },
  );
}
