import { shellWord, utf8Bytes } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { policyText } from '../input/policy-text.ts';
import { readTextFile } from '../input/secret-text.ts';
import { destinationOf } from '../output/destination.ts';
import { printNames } from '../output/print-items.ts';
import { renderKeyValues } from '../output/table.ts';
import { writeTo } from '../output/write-file.ts';
import { paging } from '../requests/list-all.ts';
import { capabilities } from '../show-policy/capabilities.ts';
import { CommandFailure } from '../vault-compat/failures.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm } from '../vault-compat/form.ts';
import { breadthCommand } from './breadth.ts';
import { whyCommand } from './why.ts';

const policyFile = { '<file>': 'HCL or JSON; "-" is standard input' };
const changes = () => import('./policy-changes.ts');

/** The flags of commands that change a policy without asking, as scripts expect of them. */
const previewFlags = {
  '--dry-run': 'only show what would change, and who would gain or lose access',
  '--confirm': 'show the same, and ask before saving',
};

const policyHistoryCommands: CommandTable = {
  'policy history': {
    about: 'list the versions of a policy, also of a deleted one',
    args: { '<name>': '' },
    flags: { '--diff': 'also show what each version changed' },
    operation: 'policy.history',
    print: async (cli, response) => (await changes()).printHistory(cli, response),
  },
  'policy diff': {
    about: 'compare two versions of a policy',
    args: { '<name>': '' },
    flags: {
      '--from <version>': flag.count('the older version; default: the one before --to'),
      '--to <version>': flag.count('the newer version; default: the latest'),
    },
    run: async (cli, name) => (await changes()).diff(cli, name),
  },
  'policy rollback': {
    about: 'write an earlier version of a policy again, after a preview; also undoes a deletion',
    args: { '<name>': '' },
    flags: {
      '--version <number>': flag.count('the version to restore; default: the previous one'),
      '--dry-run': previewFlags['--dry-run'],
      '--yes': "don't ask for confirmation",
    },
    run: async (cli, name) => (await changes()).rollBack(cli, name),
  },
};

export const policyCommands: CommandTable = {
  policy: { about: 'read, write and test policies' },
  'policy write': {
    about: 'create or replace a policy',
    args: { '<name>': '', ...policyFile },
    flags: {
      '--cas <version>': flag.count(
        "only write if this is the current version; 0: only if the policy doesn't exist",
      ),
      ...previewFlags,
    },
    run: async (cli, name, file) => (await changes()).writePolicy(cli, name, file),
    vault: vaultForm({
      about: 'write a policy from a file, or "-" for standard input',
      async run(c, name) {
        const [, file = ''] = c.args;
        const policy = file === '-' ? await c.io.readStdin() : readTextFile(file);
        const { body } = await c.api.send('PUT', `sys/policies/acl/${name}`, { policy });
        c.out.line(`Success! Uploaded policy: ${name.toLowerCase()}`);
        c.out.warn(body?.warnings);
      },
      failure: 'uploading policy',
    }),
  },
  'policy read': {
    about: 'print a policy exactly as it was written',
    args: { '<name>': '' },
    flags: { '--version <number>': flag.count('an earlier version') },
    run: async (cli, name) => (await changes()).readPolicy(cli, name),
    vault: vaultForm({
      about: 'show a policy',
      flags: { format: printed.format },
      async run(c, name) {
        const path = `sys/policies/acl/${name}`;
        const { body } = await c.api.send<http.Envelope<{ readonly policy: string }>>('GET', path);
        if (!body?.data) throw new CommandFailure(`No policy named: ${name}`);
        const { policy } = body.data;
        await c.out.print({ policy }, () => `${policy.trim()}\n`);
      },
      failure: 'reading policy named $1',
    }),
  },
  'policy list': {
    about: 'list the policies of the namespace',
    flags: paging('name'),
    operation: 'policy.list',
    pages: 'names',
    print: printNames('names'),
    vault: vaultForm({
      about: 'list the policies',
      flags: { format: printed.format },
      request: () => ['GET', 'sys/policy'],
      print: (c, { policies }: { readonly policies: readonly string[] }) =>
        c.out.print(policies, () => `${policies.join('\n')}\n`),
      failure: 'listing policies',
    }),
  },
  'policy delete': {
    about: 'remove a policy',
    args: { '<name>': '' },
    flags: previewFlags,
    run: async (cli, name) => (await changes()).deletePolicy(cli, name),
    vault: vaultForm({
      request: (_, name) => ['DELETE', `sys/policies/acl/${name}`],
      done: (name) => `Success! Deleted policy: ${name}`,
      failure: 'deleting $1',
    }),
  },
  ...policyHistoryCommands,
  'policy fmt': {
    about: 'format a policy file',
    args: { '<file>': 'changed in place; "-" reads standard input and prints the result' },
    flags: { '--check': "change nothing; exit status 3 if the file isn't formatted" },
    run: format,
    isLocal: true,
    vault: vaultForm({
      async run(c) {
        const [file = ''] = c.args;
        const { formatPolicy } = await import('../../vault/index.ts');
        const before = readTextFile(file);
        const after = formatPolicy(before);
        if (after !== before) await writeTo(c.io, destinationOf(file), [utf8Bytes(after)]);
        c.out.line(`Success! Formatted policy: ${file}`);
      },
    }),
  },
  ...breadthCommand,
  ...whyCommand,
  'policy test': {
    about:
      'check policies against files of expectations; with --path, show what a policy file allows',
    isLocal: true,
    args: { '<file...>': 'expectations in YAML, or a policy' },
    flags: {
      '--path <path>': 'for one policy: a path as in policies, such as secret/data/team/db',
      '--capability <capability>': flag.text('for one policy: the capability to check', {
        choices: capabilities,
      }),
      '--live': 'check the policies in the cluster instead of those in files',
    },
    run: test,
  },
};

async function format(cli: Cli, file: string): Promise<number> {
  const { formatPolicy } = await import('../../vault/index.ts');
  const before = await policyText(cli, file);
  const after = formatPolicy(before);
  if (cli.options.flag('check')) {
    if (before === after) return exitStatus.ok;
    cli.io.err(`${file} is not formatted: run "strongroom policy fmt ${shellWord(file)}"\n`);
    return exitStatus.failedCheck;
  }
  const to = destinationOf(file);
  // Input that cannot be rewritten came from a pipe, so the result is printed as for standard input.
  if (to.kind !== 'file') cli.io.out(after);
  else if (before !== after) await writeTo(cli.io, to, [utf8Bytes(after)]);
  return exitStatus.ok;
}

async function test(cli: Cli, ...files: string[]): Promise<number> {
  const path = cli.options.text('path');
  const capability = capabilities.find((candidate) => candidate === cli.options.text('capability'));
  const [file = '', ...others] = files;
  if (path === undefined && capability === undefined) {
    const { runExpectations } = await import('../policy-tests/run-expectations.ts');
    return await runExpectations(cli, files);
  }
  if (path === undefined || capability === undefined || others.length > 0) {
    throw usageError(
      'Cannot test the policy: --path and --capability must be used together, with exactly one file',
    );
  }
  const { testPolicy } = await import('../../vault/index.ts');
  const verdict = testPolicy(await policyText(cli, file), path, capability);
  cli.print({
    document: { path, capability, ...verdict },
    table: () =>
      renderKeyValues({
        verdict: verdict.allowed ? 'allowed' : 'denied',
        rule: verdict.rule ?? 'none matches',
        capabilities: verdict.capabilities,
      }),
  });
  cli.warn(verdict);
  return verdict.allowed ? exitStatus.ok : exitStatus.failedCheck;
}
