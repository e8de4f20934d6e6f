import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { type MountRef, mountRef, storedMounts } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import { foldedLogin, forgetGuessed, lockedAt } from './guessed-names.ts';

const locked = message('LockedName', {
  name: { type: 'string', about: 'The locked name, whether it exists or not' },
  method: { type: 'string', about: 'The auth method, below "auth/"' },
  accessor: { type: 'string', about: 'The accessor of the auth method' },
  untilMs: { type: 'uint64', about: 'When the lockout expires' },
});

/** The locked names of one mount, in the form that tools for Vault expect. */
const byMount = message('LockedNamesOfMount', {
  mountAccessor: { type: 'string', about: 'The accessor of the auth method' },
  counts: { type: 'uint32', about: 'Number' },
  aliasIdentifiers: { type: { list: 'string' }, about: 'Their names' },
});
const byNamespace = message('LockedNamesOfNamespace', {
  namespacePath: { type: 'string', about: 'Where' },
  counts: { type: 'uint32', about: 'Number' },
  mountAccessors: { type: { list: { message: byMount } }, about: 'By auth method' },
});

/** Operations on names that are locked after too many failed logins. */
export function lockoutOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'cluster.lockedNames',
      summary: 'Lists the names that are locked after too many failed logins',
      pathTemplate: 'sys/locked-users',
      capability: 'read',
      request: {},
      response: {
        revision,
        names: { type: { list: { message: locked } }, about: 'The names, the latest failure last' },
        total: { type: 'uint32', about: 'Number' },
        byNamespace: { type: { list: { message: byNamespace } }, about: 'Counts by auth method' },
      },
      run: {
        kind: 'read',
        handle: ({ storage, namespace, nowMs }) => lockedUsersOf(storage, namespace, nowMs),
      },
    }),
    defineOperation({
      name: 'cluster.unlockName',
      summary: 'Unlocks a locked name',
      pathTemplate: 'sys/locked-users/{method}/unlock/{name}',
      capability: 'update',
      request: {
        method: { type: 'string', max: 512, about: 'The auth method: its accessor, or its path' },
        name: { type: 'string', max: 256, about: 'The login name' },
      },
      response: { revision },
      run: {
        kind: 'write',
        async handle({ storage, namespace, nowMs }, { method, name }) {
          for (const mount of await authMethods(storage, namespace)) {
            if (method !== mount.accessor && method !== methodOf(mount)) continue;
            forgetGuessed(storage, { mount, name: foldedLogin(name) }, nowMs);
          }
          return {};
        },
      },
    }),
  ];
}

async function lockedUsersOf(storage: StorageView, namespace: NamespaceRef, nowMs: number) {
  const names = [];
  const mountAccessors = [];
  for (const mount of await authMethods(storage, namespace)) {
    const { accessor = '' } = mount;
    const here = await lockedAt(storage, mount, nowMs);
    if (here.length === 0) continue;
    const aliasIdentifiers = here.map(({ name }) => name);
    mountAccessors.push({ mountAccessor: accessor, counts: here.length, aliasIdentifiers });
    for (const { name, untilMs } of here)
      names.push({ name, method: methodOf(mount), accessor, untilMs });
  }
  names.sort((a, b) => a.untilMs - b.untilMs);
  const total = names.length;
  const all = { namespacePath: namespace.path, counts: total, mountAccessors };
  return { names, total, byNamespace: total === 0 ? [] : [all] };
}

async function authMethods(
  storage: StorageView,
  { uuid }: NamespaceRef,
): Promise<readonly MountRef[]> {
  const methods: MountRef[] = [];
  for await (const [record, path] of storedMounts.walk(storage, uuid, ['auth']))
    methods.push(mountRef(uuid, path.join('/'), record));
  return methods;
}

/** Returns the path without "auth/", as people write it. */
function methodOf({ path }: MountRef): string {
  return path.replace(/^auth\//, '');
}
