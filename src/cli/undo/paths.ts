import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { unless } from './report.ts';

/** The folders in which policies name things that people call by a shorter name. */
const FOLDERS = {
  mount: 'sys/mounts/',
  auth: 'sys/auth/',
  namespace: 'sys/namespaces/',
  policy: 'sys/policies/acl/',
};
const KEY = /^sys\/managed-keys\/|^(?!auth\/).+\/(?:keys?|issuer|ca)\/[^/]+$/;

export type WaitingItem = ReturnType<typeof waitingItem>;

/** A deleted item as a change. */
export function waitingItem(item: messages.DeletedItem) {
  const { type, path, deletedAtMs, deletedBy } = item;
  const folder = { engine: FOLDERS.mount, auth: 'sys/', namespace: FOLDERS.namespace }[type] ?? '';
  const deletion = { action: 'deleted', writtenAtMs: deletedAtMs, writtenBy: deletedBy };
  return { ...item, ...deletion, policyPath: folder + path, isContainer: folder !== '' };
}

/** The paths in policies that a typed path may mean. */
export function spellings(typed: string): readonly string[] {
  const path = typed
    .replace(/^sys\/policy\//, FOLDERS.policy)
    .replace(/^(sys\/(?:mounts|auth)\/.+)\/tune$/, '$1');
  if (/^(?:sys|identity)\//.test(path)) return [path];
  if (path.startsWith('auth/')) return [`sys/${path}`, path];
  if (path.includes('/')) return [path, FOLDERS.mount + path];
  return [FOLDERS.mount, FOLDERS.namespace, FOLDERS.policy].map((folder) => folder + path);
}

/** The kind and name by which a restore knows the thing at a path, unless that is a secret. */
export function itemOf(path: string): { readonly kind: string; readonly from: string } {
  for (const [kind, folder] of Object.entries(FOLDERS))
    if (path.startsWith(folder)) return { kind, from: path.slice(folder.length) };
  return { kind: KEY.test(path) ? 'key' : 'setting', from: path };
}

/** The mount at a path; undefined if there is none that the caller may use. */
export async function mountAt(cli: Cli, path: string) {
  const found = await unless(
    cli.call('namespace.findMount', { path: trimSlashes(path) }),
    'auth.permission-denied',
  );
  return (
    found && { type: found.type, path: trimSlashes(found.path), isKv: /^kv1?$/.test(found.type) }
  );
}
