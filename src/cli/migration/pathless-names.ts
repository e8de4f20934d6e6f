/**
 * Imports and exports address entities and groups by name. No URL can contain a name such as "/org/devs", so requests
 * for it take other routes.
 */
import type { VaultHttpRequest } from '../../client/vault-http/index.ts';

/** Returns the entity or group at a path, if its name has an empty, "." or ".." segment. */
export function pathlessName(path: string) {
  const [, kind, name = ''] = /^identity\/(entity|group)\/name\/(.+)$/.exec(path) ?? [];
  return kind !== undefined && /(?:^|\/)\.{0,2}(?:\/|$)/.test(name) ? { kind, name } : undefined;
}

/** Moves such a name into the body of a read or write. */
export function withNameInBody(request: VaultHttpRequest): VaultHttpRequest {
  const found = pathlessName(request.path);
  if (found === undefined || request.method === 'DELETE') return request;
  const path = `identity/${request.method === 'GET' ? 'lookup/' : ''}${found.kind}`;
  return {
    ...request,
    method: 'POST',
    path,
    body: Object.assign({}, request.body, { name: found.name }),
  };
}
