import {
  decodeRecord,
  defineOperation,
  mountsOf,
  type NamespaceRef,
  type Plugin,
  revision,
} from '../../../vault/index.ts';
import { type LeaseRecord, mountedKind } from '../../../vault/records/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { type LeakDeps, leakOperations } from './leak-operations.ts';

const FOUND_MAX = 100;

/** `leak.*`: records leaks, recognises leaked values, and finds the leases of a leaked login. */
export function leakPlugin(deps: LeakDeps, engines: readonly Plugin[]): Plugin {
  return {
    kind: 'system',
    type: 'leak',
    about: 'Leaks: find out what leaked, and record how long it took to replace it.',
    forms: { configure: { title: 'Leak search', section: 'Integrations' } },
    actions: ['recognise', 'report'],
    errors: { 'leak.not-enabled': { grpc: 'FAILED_PRECONDITION', http: 400, retry: 'never' } },
    operations: [
      ...leakOperations(deps, engines),
      defineOperation({
        name: 'leak.findLogin',
        summary: 'Finds the leases of a username, such as one found in a database log',
        pathTemplate: 'sys/leaks/logins/{username}',
        capability: 'read',
        request: {
          username: { type: 'string', max: 512, about: 'The username at the server' },
        },
        response: {
          revision,
          leases: {
            type: { list: 'string' },
            isHashed: true,
            about: 'Ids of the leases that revoke it',
          },
        },
        run: {
          kind: 'read',
          handle: async ({ storage, namespace }, { username }) => ({
            leases: await leasesOfLogin(storage, namespace, username),
          }),
        },
      }),
    ],
  };
}

/** Finds the leases of a leaked login. Engines store `username` in the lease before they create the account. */
async function leasesOfLogin(
  storage: StorageView,
  { uuid }: NamespaceRef,
  username: string,
): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const mount of mountsOf(storage, uuid)) {
    const at = mount.path;
    for await (const { path, value } of storage.walk(mount.area(mountedKind.lease), [])) {
      const { data } = decodeRecord<LeaseRecord>(value);
      const isMeant = (data as { readonly username?: unknown } | null)?.username === username;
      if (isMeant && found.length < FOUND_MAX) found.push(`${at}/${path.join('/')}`);
    }
  }
  return found;
}
