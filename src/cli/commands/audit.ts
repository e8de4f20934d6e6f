import type { VerifyOptions } from '../../plugins/audit-sinks/index.ts';
import {
  type ComparedHeads,
  fetchHeads,
  headsAsText,
  headsFromFile,
} from '../audit-queries/audit-heads.ts';
import { searchAudits } from '../audit-queries/search-audits.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { readSecretText } from '../input/secret-text.ts';
import { printItems } from '../output/print-items.ts';
import { renderKeyValues } from '../output/table.ts';
import { newDestination, writeNewSecret } from '../output/write-file.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { onDemand } from '../vault-compat/on-demand.ts';
import { nodeId } from './node-id.ts';

export const auditCommands: CommandTable = {
  audit: { about: 'check and search the audit log' },
  'audit list': {
    about: 'list the audit sinks of the node that responds',
    operation: 'audit.list',
    print: printItems('sinks', {
      Name: 'name',
      Kind: 'kind',
      Target: 'target',
      Healthy: ({ healthy }) => (healthy === true ? 'yes' : 'no'),
      Behind: 'behind',
    }),
    vault: vaultForm({
      about: 'list the audit devices',
      flags: {
        format: printed.format,
        detailed: flag.switch('include the options of each device'),
      },
      run: onDemand('listAuditDevices'),
      failure: 'listing audits',
    }),
  },
  'audit enable': vaultOnly({
    about: 'enable an audit device',
    args: ['<type>', '[data...]'],
    flags: {
      path: flag.text('its name; default: the type'),
      description: flag.text('a human-readable description'),
      local: flag.switch('do not replicate it to other regions'),
    },
    async run(c) {
      const [type = '', ...pairs] = c.args;
      const path = trimSlashes(c.options.text('path') || type);
      const options = Object.fromEntries(
        pairs.map((pair) => [pair.split('=')[0], pair.slice(pair.indexOf('=') + 1)]),
      );
      const [description, local] = [c.options.text('description') ?? '', c.options.value('local')];
      await c.api.send('PUT', `sys/audit/${path}`, { type, description, options, local });
      c.out.line(`Success! Enabled the ${type} audit device at: ${path}/`);
    },
    failure: 'enabling audit device',
  }),
  'audit disable': vaultOnly({
    about: 'disable an audit device',
    args: ['<path>'],
    request: (_, path) => ['DELETE', `sys/audit/${path}`],
    done: (path) => `Success! Disabled audit device (if it was enabled) at: ${path}/`,
    failure: 'disabling audit device',
  }),
  'audit hash': {
    about: 'print the keyed hash that replaces a value in the audit log',
    args: { '[value]': '"-" (standard input) or @FILE; prompted for if omitted' },
    operation: 'audit.hash',
    request: async ({ io }, from) => ({ value: await readSecretText(io, from, 'value') }),
  },
  'audit search': {
    about: 'show who requested what, on all nodes, newest first',
    args: { '[path]': 'a secret, a folder or any other path, such as secret/app/db' },
    flags: {
      '--who <name>': 'a user or program, a login name, or a token accessor',
      '--id <id>': 'one request, by its correlation id or the id in a "permission denied" error',
      '--value <source>': 'a value that was sent or returned: "-" (standard input) or @FILE',
      '--operation <name>': 'such as kv.get',
      '--from <address>': 'the client address of the request',
      '--only <kind>':
        'reads or changes that succeeded, refused requests, or secrets (the last read of each value)',
      '--since <time>': 'a date, or a duration before now, such as 7d',
      '--until <time>': 'as --since',
      '--limit <count>': flag.count('maximum number of results', { preset: '100' }),
    },
    run: searchAudits,
  },
  'audit heads': {
    about: 'save the signed heads of all audit chains to a new file, to store elsewhere',
    args: { '<file>': 'the file to write, for "audit verify --heads"' },
    run: exportHeads,
  },
  'audit verify': {
    about: "check that audit files are complete and unchanged (exit status 3: they aren't)",
    args: { '<files...>': '' },
    flags: {
      '--node <node>': 'compare with the heads that the cluster stored for this node (id or name)',
      '--heads <file>': 'compare with a file from "audit heads"; needs no cluster',
      '--sink <name>': 'the sink that wrote the files; needed when the node has several',
      '--first-record <number>': flag.count(
        'the files begin with this record; older ones are archived elsewhere',
      ),
      '--deleted':
        'accept that the oldest records are gone, if the log says that the node deleted them',
      '--shortened': 'accept records that were truncated for a target with a size limit',
    },
    run: verify,
  },
};

async function exportHeads(cli: Cli, file: string): Promise<number> {
  // The output file is checked first, so that the nodes are not called in vain.
  newDestination(file);
  const known = await fetchHeads(cli);
  await writeNewSecret(cli.io, file, headsAsText(known));
  const { length } = known.heads;
  cli.printDone(`Wrote ${length} heads of ${known.keys.size} nodes to ${file}`, {
    heads: length,
  });
  return reportProblems(cli, known.differences);
}

/** Prints the differences between the nodes' audit heads. Any difference counts as a failed check. */
function reportProblems(cli: Cli, problems: readonly string[]): number {
  for (const sentence of problems) cli.io.err(`${sentence}\n`);
  return problems.length === 0 ? exitStatus.ok : exitStatus.failedCheck;
}

async function verify(cli: Cli, ...files: string[]): Promise<number> {
  const { describeProblems, oldestFirst, verifyAuditFiles } = await import(
    '../../plugins/audit-sinks/index.ts'
  );
  const { nodesCompared, differences, ...heads } = await committedHeads(cli);
  const verdict = await verifyAuditFiles(await oldestFirst(files), {
    ...heads,
    firstRecord: cli.options.number('first-record') ?? 1,
    mayBeDeleted: cli.options.flag('deleted'),
    mayBeShortened: cli.options.flag('shortened'),
    signal: cli.io.signal,
  });
  const { problems, ...facts } = verdict;
  const sentences = [...differences, ...describeProblems(problems)];
  const isIntact = verdict.isIntact && differences.length === 0;
  cli.print({
    document: { ...facts, isIntact, nodesCompared: nodesCompared, problems: sentences },
    table: () =>
      renderKeyValues({
        intact: isIntact,
        records: verdict.records,
        ...(verdict.shortened > 0 ? { shortened: verdict.shortened } : {}),
        first_record: verdict.firstSequence ?? 0,
        last_record: verdict.last.sequence,
        heads_checked: verdict.headsChecked,
        nodes_compared: nodesCompared,
        records_after_last_head: verdict.recordsAfterLastHead,
        problems: verdict.problemCount + differences.length,
      }),
  });
  return reportProblems(cli, sentences);
}

type Committed = Pick<VerifyOptions, 'heads' | 'publicKey'> &
  Pick<ComparedHeads, 'nodesCompared' | 'differences'>;

/** Returns the committed heads of a node's sink, if the command asks for them. */
async function committedHeads(cli: Cli): Promise<Committed> {
  const which = cli.options.text('node');
  const file = cli.options.text('heads');
  if (which === undefined) {
    if (file === undefined) return { nodesCompared: 0, differences: [] };
    throw usageError('Cannot determine the node of these heads: add --node');
  }
  const node = await nodeId(cli, which);
  const known =
    file === undefined
      ? await fetchHeads(cli, node)
      : { ...headsFromFile(file), nodesCompared: 0, differences: [] };
  const { nodesCompared, differences } = known;
  const all = known.heads.filter((head) => head.node === node);
  const sinks = [...new Set(all.map((head) => head.sink))];
  const sink = cli.options.text('sink') ?? sinks[0];
  if (cli.options.text('sink') === undefined && sinks.length > 1) {
    throw usageError(
      `Cannot determine which sink wrote the files, because node ${node} has ${sinks.join(', ')}: add --sink`,
    );
  }
  if (!all.some((head) => head.sink === sink)) {
    const which = sink === undefined ? '' : ` and sink "${sink}"`;
    throw usageError(
      `Cannot compare the files: the cluster has committed no audit head of node ${node}${which}; a new node has one after a few seconds`,
    );
  }
  const publicKey = known.keys.get(node);
  return {
    nodesCompared,
    differences,
    heads: all.filter((head) => head.sink === sink),
    // The key is passed on, because a head that is signed with another key proves nothing, even if it was committed.
    ...(publicKey === undefined ? {} : { publicKey }),
  };
}
