import { stringifyExactly } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag, wrapFlag } from '../input/flag.ts';
import { isAboutLogins, readKeyValues } from '../input/key-values.ts';
import { readSecretText } from '../input/secret-text.ts';
import { nameTable } from '../output/print-items.ts';
import { textOf } from '../output/table.ts';
import { adviseUndo } from '../requests/deleted-items.ts';
import { printEnvelope, sendPathRequest } from '../requests/path-request.ts';
import { CommandFailure } from '../vault-compat/failures.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { listAt, paged, pageOf, queryString, writeAt } from '../vault-compat/paths.ts';

const pathArg = { '<path>': 'a path as in policies, such as secret/data/team/db' };
const parameterArgs = { '[parameters...]': 'name=value' };
const fieldFlag = { '-f, --field <name>': 'print only this field of the response' };
const writing = {
  args: { ...pathArg, '[data...]': 'key=value, key=@FILE, key=-, @FILE.json or -' },
  flags: { ...fieldFlag, ...wrapFlag },
};

const forced = { force: flag.switch('allow a request without data', { short: 'f' }) };

const noPolicy = 'it needs the capability of the same name on exactly the given path';

/**
 * Commands that send a request to any HTTP path, so that every function of the cluster can be used from the command
 * line.
 */
export const pathCommands: CommandTable = {
  read: {
    about: 'read a path',
    noPolicy,
    args: { ...pathArg, ...parameterArgs },
    flags: { ...fieldFlag, ...wrapFlag },
    run: async (cli, path: string, ...parameters) => {
      const query = await queryOf(cli, parameters);
      printEnvelope(cli, await sendPathRequest(cli, { method: 'GET', path, query }), 'Nothing.');
    },
    vault: vaultForm({
      about: 'read data at a path',
      args: ['<path>', '[data...]'],
      flags: {
        ...printed,
        format: { ...printed.format, choices: [...(printed.format.choices ?? []), 'raw'] },
      },
      async run(c, path) {
        const { body } = await c.api.send('GET', `${path}${queryString(c)}`);
        if (c.options.text('format') === 'raw') return c.out.line(stringifyExactly(body ?? null));
        if (body?.data === undefined) throw new CommandFailure(`No value found at ${path}`);
        await c.out.envelope(body);
      },
      failure: 'reading PATH',
    }),
  },
  write: {
    about: 'write to a path',
    noPolicy,
    ...writing,
    run: (cli, path: string, ...data) => write(cli, 'PUT', path, data),
    vault: vaultForm({
      about: 'write data to a path, or run an operation there',
      flags: { ...printed, ...forced },
      run: (c, path) => writeAt(c, 'PUT', path),
      failure: 'writing data to PATH',
    }),
  },
  patch: {
    about: 'change some fields at a path',
    noPolicy,
    ...writing,
    run: (cli, path: string, ...data) => write(cli, 'PATCH', path, data),
    vault: vaultForm({
      flags: { ...printed, ...forced },
      run: (c, path) => writeAt(c, 'PATCH', path),
      failure: 'writing data to PATH',
    }),
  },
  list: {
    about: 'list the names below a path',
    noPolicy,
    args: { '<path>': 'a path as in policies, such as secret/metadata/team' },
    run: async (cli, path: string) => {
      const response = (await sendPathRequest<http.List>(cli, { method: 'LIST', path })) ?? {};
      cli.print({ document: response, table: () => nameTable(response.data?.keys ?? []) });
    },
    vault: vaultForm({
      flags: paged,
      run: (c, path) => listAt(c, path, { ...pageOf(c), how: 'list' }),
      failure: 'listing PATH',
    }),
  },
  delete: {
    about: 'delete a path',
    noPolicy,
    args: { ...pathArg, ...parameterArgs },
    run: async (cli, path: string, ...parameters) => {
      const query = await queryOf(cli, parameters);
      printEnvelope(cli, await sendPathRequest(cli, { method: 'DELETE', path, query }), 'Deleted.');
      adviseUndo(cli, path);
    },
    vault: vaultForm({
      args: ['<path>', '[data...]'],
      flags: printed,
      async run(c, path) {
        const { status, body } = await c.api.send('DELETE', `${path}${queryString(c)}`);
        if (status === 404 && body?.warnings) {
          c.out.warn(body.warnings);
          throw new CommandFailure(`Error deleting ${path}: this path does not support deleting`);
        }
        if (body !== undefined) await c.out.envelope(body);
        else c.out.done(`Success! Data deleted (if it existed) at: ${path}`);
      },
      failure: 'deleting PATH',
    }),
  },
  unwrap: {
    about: 'unwrap a wrapped response; this works only once',
    args: { '[token]': '"-" (standard input) or @FILE; prompted for if omitted' },
    flags: fieldFlag,
    run: unwrap,
    vault: vaultForm({
      flags: printed,
      async run(c) {
        const [token = c.api.token] = c.args;
        // The wrapping token authenticates the request itself, so that no other token is needed.
        const headers = token === undefined ? {} : { 'x-vault-token': token };
        const { body } = await c.api.send('PUT', 'sys/wrapping/unwrap', undefined, headers);
        if (body === undefined) throw new CommandFailure('Could not find wrapped response');
        await c.out.envelope(body);
      },
      failure: 'unwrapping',
    }),
  },
  'path-help': vaultOnly({
    about: 'show what can be done at a path',
    args: ['<path>'],
    flags: { format: printed.format },
    request: (_, path) => ['GET', `${path}?help=1`],
    print: (c, body: { readonly help: string; readonly openapi?: object }) =>
      c.out.print(body.openapi, () => `${String(body.help).trim()}\n`),
  }),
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
  const body = stringifyExactly(
    await readKeyValues(data, cli.io, { isTyped: isAboutLogins(path) }),
  );
  printEnvelope(cli, await sendPathRequest(cli, { method, path, body }), 'Done.');
}
