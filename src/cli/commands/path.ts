import { stringifyExactly } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { isAboutLogins, readKeyValues } from '../input/key-values.ts';
import { readSecretText } from '../input/secret-text.ts';
import { textOf } from '../output/table.ts';
import { printEnvelope, sendPathRequest } from '../path-request.ts';
import { nameTable } from '../print-items.ts';
import { wrapFlag } from '../wrap-flag.ts';

const pathArg = { '<path>': 'a path as in policies, such as secret/data/team/db' };
const parameterArgs = { '[parameters...]': 'name=value' };
const fieldFlag = { '-f, --field <name>': 'print only this field of the answer' };
const writing = {
  args: { ...pathArg, '[data...]': 'key=value, key=@FILE, key=-, @FILE.json or -' },
  flags: { ...fieldFlag, ...wrapFlag },
};

/**
 * Commands that send a request to any HTTP path, so that every function of the cluster can be used from the command
 * line.
 */
export const pathCommands: CommandTable = {
  read: {
    about: 'read a path',
    args: { ...pathArg, ...parameterArgs },
    flags: { ...fieldFlag, ...wrapFlag },
    run: async (cli, path: string, ...parameters) => {
      const query = await queryOf(cli, parameters);
      printEnvelope(cli, await sendPathRequest(cli, { method: 'GET', path, query }), 'Nothing.');
    },
  },
  write: {
    about: 'write to a path',
    ...writing,
    run: (cli, path: string, ...data) => write(cli, 'PUT', path, data),
  },
  patch: {
    about: 'change some fields at a path',
    ...writing,
    run: (cli, path: string, ...data) => write(cli, 'PATCH', path, data),
  },
  list: {
    about: 'list the names below a path',
    args: { '<path>': 'a path as in policies, such as secret/metadata/team' },
    run: async (cli, path: string) => {
      const answer = (await sendPathRequest<http.List>(cli, { method: 'LIST', path })) ?? {};
      cli.print({ document: answer, table: () => nameTable(answer.data?.keys ?? []) });
    },
  },
  delete: {
    about: 'delete a path',
    args: { ...pathArg, ...parameterArgs },
    run: async (cli, path: string, ...parameters) => {
      const query = await queryOf(cli, parameters);
      printEnvelope(cli, await sendPathRequest(cli, { method: 'DELETE', path, query }), 'Deleted.');
    },
  },
  unwrap: {
    about: 'open a wrapped answer; this works once',
    args: { '[token]': '"-" (standard input) or @FILE; without it the terminal asks' },
    flags: fieldFlag,
    run: unwrap,
  },
};

export async function unwrap(cli: Cli, from?: string): Promise<void> {
  const body = JSON.stringify({ token: await readSecretText(cli.io, from, 'token') });
  const path = 'sys/wrapping/unwrap';
  printEnvelope(cli, await sendPathRequest(cli, { method: 'PUT', path, body }), 'Done.');
}

async function queryOf(cli: Cli, parameters: readonly string[]) {
  const entries = Object.entries(await readKeyValues(parameters, cli.io));
  return Object.fromEntries(entries.map(([name, value]) => [name, textOf(value)]));
}

async function write(
  cli: Cli,
  method: 'PUT' | 'PATCH',
  path: string,
  data: readonly string[],
): Promise<void> {
  const body = stringifyExactly(await readKeyValues(data, cli.io, isAboutLogins(path)));
  printEnvelope(cli, await sendPathRequest(cli, { method, path, body }), 'Done.');
}
