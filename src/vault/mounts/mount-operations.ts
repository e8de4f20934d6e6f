import { isPayload } from '../../lib/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { removedKeys } from '../plugin/settings/setting-kinds.ts';
import { addMount } from './add-mount.ts';
import * as messages from './mount-messages.ts';
import {
  describedMounts,
  type Mountable,
  mountPath,
  namedMount,
  policyPaths,
} from './mount-path.ts';
import { refuseNameOfNamespace } from './name-of-namespace.ts';
import { OWN_MOUNTS } from './own-mounts.ts';
import { withChecksum } from './plugin-catalogue.ts';
import { remountOperations } from './remount.ts';
import { tuneOperations } from './tune-operations.ts';
import { type Unmounting, unmount } from './unmount.ts';

/** Operations on mounts, such as `namespace.listMounts`, `mount`, `tuneMount` and `remount`. */
export function mountOperations(
  plugins: readonly Plugin[],
  removal: Pick<Unmounting, 'leases' | 'deletedItems'>,
  backend: Pick<VaultBackend, 'prepareSealWrap'>,
): readonly Operation[] {
  return [
    listOperation('secrets', plugins, 'namespace.listMounts', 'Lists the engines of the namespace'),
    mountOperation('secrets', { plugins, backend }, 'namespace.mount', 'Mounts an engine'),
    unmountOperation(
      'secrets',
      { plugins, ...removal },
      'namespace.unmount',
      'Removes an engine with everything in it',
    ),
    listOperation('auth', plugins, 'namespace.listAuth', 'Lists the auth methods of the namespace'),
    mountOperation('auth', { plugins, backend }, 'namespace.enableAuth', 'Enables an auth method'),
    unmountOperation(
      'auth',
      { plugins, ...removal },
      'namespace.disableAuth',
      'Disables an auth method, and revokes all its tokens',
    ),
    ...tuneOperations(plugins),
    ...remountOperations(),
  ];
}

function listOperation(
  kind: Mountable,
  plugins: readonly Plugin[],
  name: string,
  summary: string,
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: policyPaths[kind],
    capability: 'read',
    request: messages.listRequest,
    response: messages.listResponse,
    run: {
      kind: 'read',
      async handle({ storage, namespace }) {
        const mounts = (await describedMounts(storage, namespace.uuid))[kind];
        return { mounts: mounts.map((mount) => withChecksum(plugins, storage, kind, mount)) };
      },
    },
  });
}

function mountOperation(
  kind: Mountable,
  {
    plugins,
    backend,
  }: {
    readonly plugins: readonly Plugin[];
    readonly backend: Pick<VaultBackend, 'prepareSealWrap'>;
  },
  name: string,
  summary: string,
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: `${policyPaths[kind]}/{path}`,
    capability: 'update',
    queue: 'mounts',
    addsData: true,
    setting: {
      ...(kind === 'auth' && { referredBy: 'accessor' }),
      listedBy: kind === 'auth' ? 'namespace.listAuth' : 'namespace.listMounts',
      updatedBy: kind === 'auth' ? 'namespace.tuneAuth' : 'namespace.tuneMount',
      // An auth method is also tuned at sys/mounts/auth/NAME/tune.
      alsoChangedBy: ['namespace.tuneMount'],
      concerns: (operation, { path }) =>
        operation !== 'namespace.tuneMount' || namedMount('secrets', String(path)).kind === kind,
      targetOf: (_, { path }) => ({
        path: kind === 'auth' ? namedMount('secrets', String(path)).path : path,
      }),
      builtIn: Object.keys(OWN_MOUNTS)
        .map((path) => namedMount('secrets', path))
        .filter((own) => own.kind === kind)
        .map(({ path }) => path),
      defaults: ({ path }, { pluginVersion }) => ({
        ...OWN_MOUNTS[mountPath(kind, String(path))],
        pluginVersion,
      }),
      refersTo: { allowedManagedKeys: 'hsm.putKey' },
      resets({ options }, current) {
        if (!isPayload(options)) return {};
        const emptied = removedKeys(options, current['options']).map((key) => [key, '']);
        return { options: { ...options, ...Object.fromEntries(emptied) } };
      },
    },
    needsSudo: () => kind === 'auth',
    request: messages.mountRequest,
    response: messages.mountResponse,
    run: {
      kind: 'write',
      async handle({ storage, namespace, nowMs, random, signal }, request) {
        const { path, type, description, options, sealWrap, pluginVersion, ...tuning } = request;
        if (kind === 'secrets') refuseNameOfNamespace(storage, namespace, path);
        return addMount(storage, {
          path,
          type,
          description,
          options,
          sealWrap,
          pluginVersion,
          // If the transaction is repeated, the key already exists and isn't prepared again.
          prepareSealWrap: async () => backend.prepareSealWrap?.(signal),
          tuning,
          kind,
          plugins,
          namespace: namespace.uuid,
          nowMs,
          random,
        });
      },
    },
  });
}

function unmountOperation(
  kind: Mountable,
  deps: Omit<Unmounting, 'kind' | 'path'>,
  name: string,
  summary: string,
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: `${policyPaths[kind]}/{path}`,
    capability: 'delete',
    needsSudo: () => kind === 'auth',
    request: messages.mountRequest,
    response: messages.changeResponse,
    run: {
      kind: 'procedure',
      handle: (c, { path }) => unmount(c, { kind, path, ...deps }),
    },
  });
}
