import { type Payload, parseExactly, plainNumber, stringifyExactly } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import type { PathRequest } from '../io.ts';
import { leaseFields, wrappingFields } from '../output/envelope-fields.ts';
import { noSuchField, printValue } from '../output/print-value.ts';
import { durationText } from '../output/times.ts';
import { resolveTarget } from './target.ts';

/** Sends a request of the HTTP API. @returns undefined for a response without a body. @throws StrongroomError */
export async function sendPathRequest<Data = Payload>(
  { io, options, approvals }: Cli,
  request: PathRequest,
): Promise<http.Envelope<Data> | undefined> {
  const path = trimSlashes(request.path).replace(/^v1\//, '');
  if (path === '') throw usageError('Cannot request an empty path');
  const wrapTtlMs = options.number('wrap-ttl');
  const wrapping = wrapTtlMs === undefined ? {} : { wrapTtlMs };
  const reason = options.text('reason');
  const sent = { ...wrapping, ...(reason === undefined ? {} : { reason }), ...request, path };
  const text = await io.request(resolveTarget(io, options), sent);
  if (text === '') return undefined;
  const response = parseExactly(text) as http.Envelope<Data>;
  // Over HTTP, the vault submits the request itself, and responds with a wrapping token that nobody has requested.
  const isWrite = request.method !== 'GET' && request.method !== 'LIST';
  const expectsToken = sent.wrapTtlMs !== undefined || path.includes('sys/wrapping/');
  if (reason === undefined || !isWrite || expectsToken || response.wrap_info == null)
    return response;
  const { token, accessor, ttl } = response.wrap_info;
  throw approvals.add({ token, accessor, ttl }, response.warnings);
}

/** Prints an HTTP response, or only the field that `--field` names, and its warnings. */
export function printEnvelope(cli: Cli, response: http.Envelope | undefined, done: string): void {
  const field = cli.options.text('field');
  const fields = fieldsOf(response ?? {});
  const lease = leaseFields(response ?? {}, (seconds) => seconds);
  if (field !== undefined) {
    const all: Payload = { ...lease, ...tokenAliases(response?.auth), ...fields };
    if (!Object.hasOwn(all, field)) throw noSuchField(field, fields);
    const value = plainNumber(all[field]);
    printValue(cli.io, typeof value === 'string' ? value : stringifyExactly(value));
  } else if (response === undefined || hasOnlyWarnings(response))
    cli.printDone(done, response ?? {});
  else cli.printResponse(response, { ...fields, ...lease });
  cli.warn(response ?? {});
}

function hasOnlyWarnings(response: http.Envelope): boolean {
  if ((response.data ?? response.auth ?? response.wrap_info) != null) return false;
  return Object.hasOwn(response, 'request_id') || Object.keys(response).join() === 'warnings';
}

/** Returns the fields of a response: its `data`, the `auth` of a login, or the whole body if it has no envelope. */
function fieldsOf(response: http.Envelope): Payload {
  if (response.wrap_info == null) return response.data ?? response.auth ?? response;
  return wrappingFields(response.wrap_info, (seconds) => durationText(seconds * 1_000));
}

/** Returns the fields of a token under the names that scripts written for Vault use. */
function tokenAliases(auth: http.Envelope['auth']): Payload {
  if (auth == null) return {};
  return {
    token: auth.client_token,
    token_accessor: auth.accessor,
    token_duration: auth.lease_duration,
    token_renewable: auth.renewable,
  };
}
