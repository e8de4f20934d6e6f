import { existsSync } from 'node:fs';
import { basename, join as joinPath } from 'node:path';
import { StrongroomError, shellWord } from '../../../lib/index.ts';
import type { http, messages, ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable, StrongroomRow } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { printItems } from '../../output/print-items.ts';
import { renderKeyValues, renderTable, safeForTerminal } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';
import { newDestination, writeNewSecret } from '../../output/write-file.ts';
import { clusterStatus } from '../../requests/cluster-status.ts';
import { required } from '../../vault-compat/failures.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm } from '../../vault-compat/form.ts';
import { nodeId } from '../node-id.ts';
import { admissionCommands } from './admission.ts';
import { contactText, lagText, sourceText, stateText } from './member-text.ts';
import { inOneRound } from './one-round.ts';
import { snapshotCommands } from './snapshot.ts';

type Change = 'cluster.promote' | 'cluster.demote' | 'cluster.remove';

const change = (operation: Change, about: string, outcome: string): StrongroomRow => ({
  about,
  args: { '<node>': "the node's id or name" },
  operation,
  request: async (cli, which) => ({ node: await nodeId(cli, which) }),
  done: (which) => `Node ${which} ${outcome}`,
});
const promote = change(
  'cluster.promote',
  'promote a learner that has caught up to a voter',
  'is a voter',
);
const demote = change('cluster.demote', 'demote a voter to a learner', 'is a learner');
const remove = change('cluster.remove', 'remove a node permanently', 'is removed');

export const membersCommands: CommandTable = {
  'operator members': {
    about: 'list, add, promote and remove nodes',
    vault: vaultForm({
      about: 'list the nodes with their addresses',
      flags: { format: printed.format },
      request: () => ['GET', 'sys/ha-status'],
      async print(c, body: http.Envelope<http.HaStatus>) {
        const { nodes } = required(body.data);
        const rows = nodes.map((node) => [
          node.hostname,
          node.api_address,
          node.cluster_address,
          String(node.active_node),
          node.version,
          ...[node.upgrade_version, node.redundancy_zone, node.last_echo].map(
            (one) => one || 'n/a',
          ),
        ]);
        const head = ['Host Name', 'API Address', 'Cluster Address', 'Active Node', 'Version'];
        const more = ['Upgrade Version', 'Redundancy Zone', 'Last Echo'];
        await c.out.rows({ Nodes: nodes }, [...head, ...more], rows);
      },
    }),
  },
  'operator members list': {
    about: 'list the nodes with their roles and progress',
    isDefault: true,
    run: listMembers,
  },
  'operator members join-token': {
    about: 'create a token that lets one node join',
    args: {
      '[names...]': 'create one for each of these nodes, as NAME.token in the folder of --out',
    },
    flags: {
      '--kind <kind>': flag.text('role of the node', {
        choices: ['voter', 'replica'],
        preset: 'voter',
      }),
      '--node-region <region>': 'region of the node',
      '--name <name>': 'only for a node with this name',
      '--ttl <duration>': flag.duration('how long the token is valid', { preset: '10m' }),
      '--host <host...>': 'also allow this host in its certificate, such as a load balancer',
      '--out <file>': 'write the token to a new file (mode 0600) instead',
    },
    run: (cli, ...names: string[]) =>
      names.length === 0 ? makeJoinToken(cli) : makeJoinTokens(cli, names),
  },
  ...admissionCommands,
  'operator members join': {
    about: 'store a join token on this machine; the node joins when it starts',
    isLocal: true,
    args: { '[token]': '"-" (standard input) or @FILE; prompted for if omitted' },
    flags: {
      '-c, --config <file>': flag.text("the node's configuration, with its join section", {
        isRequired: true,
      }),
    },
    run: join,
  },
  'operator members promote': promote,
  'operator members demote': demote,
  'operator members remove': remove,
};

/** The commands for members under Vault's names, `vault operator raft`. */
export const raftCommands: CommandTable = {
  'operator raft': { about: "members and snapshots, under Vault's command names" },
  'operator raft list-peers': {
    about: 'the same as "operator members list"',
    run: listMembers,
    vault: vaultForm({
      about: 'list the nodes',
      flags: { format: printed.format },
      request: () => ['GET', 'sys/storage/raft/configuration'],
      async print(c, body: http.Envelope<http.RaftConfiguration>) {
        const rows = required(body.data).config.servers.map((server) => [
          server.node_id,
          server.address,
          server.leader ? 'leader' : 'follower',
          String(server.voter),
        ]);
        await c.out.rows(body, ['Node', 'Address', 'State', 'Voter'], rows);
      },
    }),
  },
  'operator raft promote': {
    ...promote,
    vault: peerForm('promote', 'Server promoted', 'make a node a voter'),
  },
  'operator raft demote': {
    ...demote,
    vault: peerForm('demote', 'Server demoted', 'make a node a non-voter'),
  },
  'operator raft remove-peer': {
    ...remove,
    vault: peerForm('remove-peer', 'Peer removed', remove.about),
  },
  ...snapshotCommands('operator raft'),
};

function peerForm(action: string, done: string, about: string) {
  return vaultForm({
    about,
    flags: { format: printed.format },
    request: (_, server_id) => ['POST', `sys/storage/raft/${action}`, { server_id }],
    done: () => `${done} successfully!`,
  });
}

async function listMembers(cli: Cli): Promise<void> {
  const status = await clusterStatus(cli);
  const reported = (field: 'term' | 'applied') => (member: messages.ClusterMember) =>
    member.role === 'unreachable' ? 'unknown' : String(member[field]);
  const print = printItems<ResponseOf<'cluster.status'>, 'members'>('members', {
    Id: 'node',
    Name: 'name',
    Region: 'region',
    Kind: 'kind',
    Role: 'role',
    Term: reported('term'),
    Applied: reported('applied'),
    Lag: lagText,
    Seal: 'sealState',
    API: 'apiAddress',
    Version: 'version',
    'Certificate expires': (member) =>
      timeText(member.certificateEndsMs).slice(0, 'yyyy-mm-dd'.length),
    Source: (member) => sourceText(member, status.members),
    'Last contact': contactText,
    State: stateText,
  });
  print(cli, status);
}

async function makeJoinToken(cli: Cli): Promise<void> {
  const { options } = cli;
  const out = options.text('out');
  const to = out === undefined ? undefined : newDestination(out);
  const response = await createJoinToken(cli, options.text('name') ?? '');
  const { joinToken, ...rest } = response;
  if (out !== undefined) await writeNewSecret(cli.io, out, `${String(joinToken)}\n`);
  if (to !== undefined && to.kind !== 'file') return;
  cli.print({
    document: out === undefined ? response : { ...rest, file: out },
    table: () =>
      renderKeyValues({
        ...(out === undefined ? { join_token: joinToken } : { written_to: out }),
        id: response.id,
        expires: timeText(response.expiresAtMs),
      }),
  });
}

/** A file that exists is left alone, so that the command can be repeated until every node has its consent. */
async function makeJoinTokens(cli: Cli, names: readonly string[]): Promise<void> {
  const folder = cli.options.text('out');
  if (folder === undefined || cli.options.has('name'))
    throw usageError('Names of nodes need a folder in --out, and no --name');
  if (names.some((name) => name === '' || basename(name) !== name))
    throw usageError('The name of a node cannot be empty, or contain a slash');
  const wanted = [...new Set(names)].map((name) => ({
    name,
    file: joinPath(folder, `${name}.token`),
  }));
  const missing = wanted.filter(({ file }) => !existsSync(file));
  if (missing.length === 0) throw usageError(`Every node has a token in ${folder} already`);
  for (const { file } of wanted.filter((one) => !missing.includes(one)))
    cli.io.err(`${safeForTerminal(file)} exists, so it gets no new token\n`);
  for (const { file } of missing) newDestination(file);
  const joinTokens: { name: string; file: string; id: string; expiresAtMs: number }[] = [];
  await inOneRound(missing, async ({ name, file }) => {
    const { joinToken, id, expiresAtMs } = await createJoinToken(cli, name);
    await writeNewSecret(cli.io, file, `${joinToken}\n`);
    joinTokens.push({ name, file, id, expiresAtMs });
  });
  cli.print({
    document: { joinTokens },
    table: () =>
      renderTable(
        ['Name', 'Written to', 'Id', 'Expires'],
        joinTokens.map(({ name, file, id, expiresAtMs }) => [
          name,
          file,
          id,
          timeText(expiresAtMs),
        ]),
      ),
  });
}

function createJoinToken(cli: Cli, name: string) {
  const { options } = cli;
  const hosts = options.list('host');
  return cli.call('cluster.createJoinToken', {
    kind: options.text('kind') ?? 'voter',
    // `--region` can also mean the node's region here, because only the leader creates join tokens.
    region: options.text('node-region') ?? options.text('region') ?? '',
    ttlMs: options.number('ttl') ?? 0,
    name,
    hosts,
  });
}

async function join(cli: Cli, from?: string): Promise<void> {
  const { readNodeConfig } = await import('../../../server/config/index.ts');
  const file = cli.options.text('config') ?? '';
  const config = readNodeConfig(file);
  if (config.join === undefined) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot join with configuration ${file}: it has no join section; add one with tokenFile and addresses`,
    );
  }
  const token = await readSecretText(cli.io, from, 'join token');
  if (!/^srj\.[A-Za-z0-9_-]+$/.test(token))
    throw usageError('Invalid join token: it must begin with "srj."; copy the whole token again');
  await writeNewSecret(cli.io, config.join.tokenFile, `${token}\n`);
  cli.printDone(
    `Join token stored in ${config.join.tokenFile}. Start the node: strongroom server -c ${shellWord(file)}`,
    { tokenFile: config.join.tokenFile, config: file },
  );
}
