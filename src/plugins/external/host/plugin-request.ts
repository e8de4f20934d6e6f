import { addressOfPeer, invalidRequest, jsonObjectIn } from '../../../lib/index.ts';
import { folderSegments, pathSegments } from '../../../vault/index.ts';
import type { OpenRequest, PluginRequest, Verb } from '../mount-messages.ts';
import type { Request } from './backend.ts';

/** The SDK's operations, by our verbs. */
const OPERATIONS: Readonly<Record<Verb, string>> = {
  read: 'read',
  list: 'list',
  write: 'update',
  patch: 'patch',
  delete: 'delete',
  help: 'help',
};

/**
 * Converts a request for a plug-in. It gets the path exactly as policies saw it, and never a token or a header.
 * @throws StrongroomError `request.invalid`
 */
export function requestOf(
  verb: Verb,
  { path, data }: PluginRequest,
  remoteAddress: string,
): Request & { readonly path: string } {
  const json = data === '' ? '{}' : data;
  if (jsonObjectIn(json) === undefined) throw invalidRequest('"data" must be a JSON object');
  const isFolder = verb === 'list';
  const segments =
    isFolder || path === '' ? folderSegments(path, 'path') : pathSegments(path, 'path');
  return {
    operation: OPERATIONS[verb],
    path: isFolder && segments.length > 0 ? `${segments.join('/')}/` : path,
    json,
    peer: { address: addressOfPeer(remoteAddress) },
  };
}

/** Like `requestOf`, for a request without a token. */
export function openRequestOf(request: OpenRequest, remoteAddress: string) {
  const verb = request.verb || 'write';
  if (!Object.hasOwn(OPERATIONS, verb) || verb === 'help')
    throw invalidRequest('"verb" must be read, list, write, patch or delete');
  return { ...requestOf(verb as Verb, request, remoteAddress), isAnonymous: true };
}
