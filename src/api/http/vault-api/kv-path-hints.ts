import { randomUUID } from 'node:crypto';
import { HttpFault } from '../message.ts';
import { type Route, route, type Verb } from '../route.ts';

const COMMANDS = {
  read: 'get',
  list: 'list',
  scan: 'scan',
  write: 'put',
  delete: 'delete',
} as const satisfies Partial<Record<Verb, string>>;
const ROOTS: ReadonlySet<string> = new Set(['data', 'metadata', 'delete', 'undelete', 'destroy']);

/**
 * Answers requests for `secret/db` instead of `secret/data/db` as Vault does: with 404 and a warning, which
 * its command line shows. These routes come after all others of the engine.
 */
export const kvPathHints: readonly Route[] = (
  ['read', 'list', 'scan', 'write', 'delete'] as const
).flatMap((verb) =>
  ['{mount}/{path}', '{mount}'].map((template) => ({
    ...route(verb, template, (c) => Promise.reject(stray(verb, c.path['path'] ?? ''))),
    type: 'kv',
    isHint: true,
  })),
);

function stray(verb: keyof typeof COMMANDS, path: string): HttpFault {
  const warning = ROOTS.has(path)
    ? 'Non-listing operations on the root of a K/V v2 mount are not supported.'
    : `Invalid path for a versioned K/V secrets engine. See the API docs for the appropriate API endpoints to use. If using the Vault CLI, use 'vault kv ${COMMANDS[verb]}' for this operation.`;
  return new HttpFault(404, warning, {
    request_id: randomUUID(),
    lease_id: '',
    renewable: false,
    lease_duration: 0,
    data: null,
    wrap_info: null,
    warnings: [warning],
    auth: null,
    mount_type: '',
  });
}
