import { stringifyExactly } from '../../lib/index.ts';
import type { http } from '../../wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { type CommandCall, command, dataOfArgs, type VaultCommands } from './command.ts';
import { CommandFailure } from './command-end.ts';
import { count, detailed, isSwitch, printed, text } from './flags.ts';
import { splitPair } from './typed-command.ts';

const forced = {
  force: isSwitch('allow a request without data', { short: 'f' }),
};

const paged = {
  format: printed.format,
  ...detailed,
  after: text('only names after this one'),
  limit: count('the maximum number of names'),
};

/** Commands that read, write, list and delete any path. */
export const pathCommands: VaultCommands = {
  read: command({
    about: 'read what is at a path',
    args: ['path', 'data...'],
    flags: {
      ...printed,
      format: { ...printed.format, choices: [...(printed.format.choices ?? []), 'raw'] },
    },
    async run(c, path) {
      const { body } = await c.api.send('GET', `${path}${queryOf(c)}`);
      if (c.flags.text('format') === 'raw') return c.out.line(stringifyExactly(body ?? null));
      if (body?.data === undefined) throw new CommandFailure(`No value found at ${path}`);
      await c.out.envelope(body);
    },
  }),
  write: command({
    about: 'write data to a path, or run an operation there',
    args: ['path', 'data...'],
    flags: { ...printed, ...forced },
    run: (c, path) => write(c, 'PUT', path),
  }),
  patch: command({
    about: 'change some fields at a path',
    args: ['path', 'data...'],
    flags: { ...printed, ...forced },
    run: (c, path) => write(c, 'PATCH', path),
  }),
  list: command({
    about: 'list the names below a path',
    args: ['path'],
    flags: paged,
    run: (c, path) => listAt(c, path, { ...pageOf(c), how: 'list' }),
  }),
  scan: command({
    about: 'list the names below a path and in its folders',
    args: ['path'],
    flags: paged,
    run: (c, path) => listAt(c, path, { ...pageOf(c), how: 'scan' }),
  }),
  delete: command({
    about: 'delete a path',
    args: ['path', 'data...'],
    flags: printed,
    async run(c, path) {
      const { status, body } = await c.api.send('DELETE', `${path}${queryOf(c)}`);
      if (status === 404 && body?.warnings) {
        c.out.warn(body.warnings);
        throw new CommandFailure(`Error deleting ${path}: nothing can be deleted there`);
      }
      if (body === undefined) c.out.line(`Success! Data deleted (if it existed) at: ${path}`);
      else await c.out.envelope(body);
    },
  }),
  unwrap: command({
    about: 'open a wrapped answer; this works once',
    args: ['[token]'],
    flags: printed,
    async run(c) {
      const [token = c.api.token] = c.args;
      // The wrapping token authenticates the request itself, so that no other token is needed.
      const headers = token === undefined ? {} : { 'x-vault-token': token };
      const { body } = await c.api.send('PUT', 'sys/wrapping/unwrap', undefined, headers);
      if (body === undefined) throw new CommandFailure('Could not find wrapped response');
      await c.out.envelope(body);
    },
  }),
  'path-help': command({
    about: 'show what can be done at a path',
    args: ['path'],
    flags: { format: printed.format },
    request: (_, path) => ['GET', `${path}?help=1`],
    print: (c, body: { readonly help: string }) =>
      c.out.print(body, () => `${String(body.help).trim()}\n`),
  }),
};

async function write(c: CommandCall<'force'>, method: string, path: string): Promise<void> {
  if (c.args.length === 1 && c.flags.flag('force') !== true)
    throw usageError('Must supply data or use -force');
  const { status, body } = await c.api.send(method, path, await dataOfArgs(c));
  if (status === 404) throw noValue(c, path, body);
  if (body !== undefined) await c.out.envelope(body);
  else c.out.done(`Success! Data written to: ${path}`);
}

interface Listing {
  readonly how: 'list' | 'scan';
  /** The query parameters that select a page of the list. */
  readonly page?: string;
  readonly isDetailed?: boolean;
}

export async function listAt(
  c: CommandCall<never>,
  path: string,
  { how, page = '', isDetailed = false }: Listing,
): Promise<void> {
  const { body } = await c.api.send<http.Envelope<http.List>>('GET', `${path}/?${how}=true${page}`);
  if (body?.data?.keys === undefined) {
    if (!c.out.isTable) c.out.line('{}');
    throw noValue(c, path, body);
  }
  await c.out.names(body.data.keys, isDetailed ? body.data.key_info : undefined);
}

/** Prints the warnings of a response without data, which may say why it has none, and returns the failure. */
export function noValue(c: CommandCall<never>, path: string, body?: http.Envelope): CommandFailure {
  c.out.warn(body?.warnings);
  return new CommandFailure(`No value found at ${path}`);
}

function pageOf({ flags }: CommandCall<keyof typeof paged>): Omit<Listing, 'how'> {
  const [after, limit] = [flags.text('after'), flags.text('limit')];
  const page = `${after ? `&after=${encodeURIComponent(after)}` : ''}${limit ? `&limit=${limit}` : ''}`;
  return { page, isDetailed: flags.flag('detailed') === true };
}

/** Returns the arguments after the path as a query string. */
function queryOf({ args: [, ...pairs] }: CommandCall<never>): string {
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs.map(splitPair)).toString()}`;
}
