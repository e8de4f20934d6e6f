import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { CommandFailure } from './failures.ts';
import { detailed, printed } from './flags.ts';
import { dataOfArgs, type VaultCall } from './form.ts';
import { splitPair } from './typed-command.ts';

export const paged = {
  format: printed.format,
  ...detailed,
  after: flag.text('only names after this one'),
  limit: flag.count('the maximum number of names'),
};

export async function writeAt(
  c: VaultCall<'force' | 'field'>,
  method: string,
  path: string,
): Promise<void> {
  if (c.args.length === 1 && !c.options.flag('force'))
    throw usageError('Must supply data or use -force');
  const { status, body } = await c.api.send(method, path, await dataOfArgs(c));
  if (status === 404) throw noValue(c, path, body);
  if (body !== undefined) await c.out.envelope(body);
  else if (!c.options.has('field')) c.out.done(`Success! Data written to: ${path}`);
}

interface Listing {
  readonly how: 'list' | 'scan';
  /** The query parameters that select a page of the list. */
  readonly page?: string;
  readonly isDetailed?: boolean;
}

export async function listAt(
  c: VaultCall,
  path: string,
  { how, page = '', isDetailed = false }: Listing,
): Promise<void> {
  const { body } = await c.api.send<http.Envelope<http.List>>('GET', `${path}/?${how}=true${page}`);
  if (body?.data?.keys === undefined) {
    if (!c.out.isTable) c.out.line('{}');
    throw noValue(c, path, body);
  }
  await c.out.names(body, { isDetailed });
}

/** Prints the warnings of a response without data, which may say why it has none, and returns the failure. */
export function noValue(c: VaultCall, path: string, body?: http.Envelope): CommandFailure {
  c.out.warn(body?.warnings);
  return new CommandFailure(`No value found at ${path}`);
}

export function pageOf({ options }: VaultCall<keyof typeof paged>): Omit<Listing, 'how'> {
  const [after, limit] = [options.text('after'), options.text('limit')];
  const page = `${after ? `&after=${encodeURIComponent(after)}` : ''}${limit ? `&limit=${limit}` : ''}`;
  return { page, isDetailed: options.flag('detailed') };
}

/** Returns the arguments after the path as a query string. */
export function queryString({ args: [, ...pairs] }: VaultCall): string {
  return pairs.length === 0 ? '' : `?${new URLSearchParams(pairs.map(splitPair)).toString()}`;
}
