import { invalidRequest } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { authMountPath } from '../plugin/operations/path-template.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { checkOptions, pluginFor } from './add-mount.ts';
import { convertIfRequested } from './convert-mount.ts';
import { lifeTimesOf } from './life-times.ts';
import * as messages from './mount-messages.ts';
import {
  describedMount,
  type Mountable,
  mountPath,
  namedMount,
  policyPaths,
  readMount,
} from './mount-path.ts';
import { isOwnMount, ownMountOf, putOwnMount } from './own-mounts.ts';
import {
  catalogueOf,
  catalogueOperation,
  refuseVersion,
  withChecksum,
} from './plugin-catalogue.ts';
import { loginWithLockout, type TuningRequest, tuned } from './tuning.ts';

/** Operations that show and change the settings of a mount. */
export function tuneOperations(plugins: readonly Plugin[]): readonly Operation[] {
  return [
    readOperation('secrets', plugins, 'namespace.getMount', 'Shows an engine', ''),
    readOperation('auth', plugins, 'namespace.getAuth', 'Shows an auth method', ''),
    readOperation(
      'secrets',
      plugins,
      'namespace.getMountTuning',
      'Shows the settings of an engine',
      '/tune',
    ),
    readOperation(
      'auth',
      plugins,
      'namespace.getAuthTuning',
      'Shows the settings of an auth method',
      '/tune',
    ),
    tuneOperation('secrets', plugins, 'namespace.tuneMount', 'Tunes the settings of an engine'),
    tuneOperation('auth', plugins, 'namespace.tuneAuth', 'Tunes the settings of an auth method'),
    catalogueOperation(plugins),
    reloadOperation(plugins),
  ];
}

/** The auth method at `sys/auth/NAME` is also at `sys/mounts/auth/NAME`. */
function otherPathsOf(base: Mountable, tail: string) {
  return base === 'auth'
    ? [`${policyPaths.secrets}/${authMountPath('{path}')}${tail}`]
    : ({ path: named }: { readonly path: string }) => {
        const { kind, path } = namedMount('secrets', named);
        return kind === 'auth' ? [`${policyPaths.auth}/${path}${tail}`] : [];
      };
}

function readOperation(
  base: Mountable,
  plugins: readonly Plugin[],
  name: string,
  summary: string,
  tail: '' | '/tune',
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: `${policyPaths[base]}/{path}${tail}`,
    alsoAt: otherPathsOf(base, tail),
    capability: 'read',
    needsSudo: () => base === 'auth',
    request: messages.placeRequest,
    response: messages.mountResponse,
    run: {
      kind: 'read',
      handle({ storage, namespace }, request) {
        const { kind, path } = namedMount(base, request.path);
        const at = mountPath(kind, path);
        const own = ownMountOf(storage, namespace.uuid, at);
        const record = own ?? readMount(storage, namespace.uuid, kind, path);
        const { defaultMs, maxMs } = lifeTimesOf(storage, record, namespace.profile);
        const described = withChecksum(plugins, storage, kind, describedMount(kind, path, record));
        return { ...described, defaultInForceMs: defaultMs, maxInForceMs: maxMs };
      },
    },
  });
}

function tuneOperation(
  base: Mountable,
  plugins: readonly Plugin[],
  name: string,
  summary: string,
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: `${policyPaths[base]}/{path}/tune`,
    alsoAt: otherPathsOf(base, '/tune'),
    capability: 'update',
    limitsGrowth: true,
    // Permission to change engines doesn't include auth methods.
    needsSudo: ({ path }) => namedMount(base, path).kind === 'auth',
    request: messages.tuneRequest,
    response: messages.mountResponse,
    run: {
      kind: 'procedure',
      async handle(c, { path: named, description, options, pluginVersion: version, ...request }) {
        const { uuid: namespace } = c.namespace;
        const { kind, path } = namedMount(base, named);
        const at = mountPath(kind, path);
        if (kind === 'secrets' && options !== undefined && !isOwnMount(at))
          await convertIfRequested(c, path, options, plugins);
        const tune = (storage: StorageTransaction) => {
          const own = ownMountOf(storage, namespace, at);
          const previous = own ?? readMount(storage, namespace, kind, path);
          const { type } = previous;
          const wanted = withOptions(previous.options, options);
          const plugin = own === undefined ? pluginFor({ kind, type, plugins }) : undefined;
          if (plugin !== undefined) checkOptions(plugin, wanted);
          else refuseLoginSettings(request, wanted);
          const external =
            previous.plugin && version !== ''
              ? catalogueOf(plugins)?.choose(storage, namespace, {
                  ...previous.plugin,
                  kind,
                  version,
                })
              : undefined;
          if (external === undefined) refuseVersion(version);
          const record: MountRecord = {
            ...previous,
            ...(external && { plugin: { ...previous.plugin, ...external.plugin } }),
            description: description ?? previous.description,
            options: wanted,
            tuning: tuned(previous.tuning ?? {}, request, kind, plugin),
          };
          const segments = pathSegments(at, 'path');
          if (own !== undefined) putOwnMount(storage, namespace, at, record);
          else storage.put(systemArea(namespace, systemKind.mount), segments, encodeRecord(record));
          const supportsLockout = loginWithLockout(plugin) !== undefined;
          return {
            ...describedMount(kind, path, record),
            ...(kind === 'auth' && { supportsLockout }),
          };
        };
        return (await c.transact(tune, { answer: (result) => result })).result;
      },
    },
  });
}

/** Merges changed options into a mount's. An empty value removes an option. */
function withOptions(
  previous: Readonly<Record<string, string>>,
  request: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries({ ...previous, ...request }).filter(([, value]) => value !== ''),
  );
}

/** Rejects login settings and options for a built-in mount, which has neither. */
function refuseLoginSettings(request: TuningRequest, options: object): void {
  const { tokenType = '', lockoutFailures, lockoutMs, lockoutForgottenMs, lockoutOff } = request;
  const isOfLogins = [lockoutFailures, lockoutMs, lockoutForgottenMs, lockoutOff].some(Boolean);
  if (tokenType === '' && !isOfLogins && Object.keys(options).length === 0) return;
  throw invalidRequest(
    'Cannot tune the mount: it is not an auth method, so it has no token type, no lockout and no options',
  );
}

/** Restarts external plug-ins. It has no effect on the others, which are part of the node. */
function reloadOperation(plugins: readonly Plugin[]): Operation {
  return defineOperation({
    name: 'namespace.reloadPlugins',
    summary: 'Restarts the processes of an external plug-in, or of some mounts',
    pathTemplate: 'sys/plugins/reload/backend',
    alsoAt: ['secret', 'auth', 'database', 'unknown'].map(
      (kind) => `sys/plugins/reload/${kind}/{plugin}`,
    ),
    capability: 'update',
    needsSudo: () => true,
    repeat: 'always',
    http: { hasOwnRoute: true },
    request: {
      plugin: { type: 'string', max: 128, about: 'A type of engine or auth method' },
      mounts: { type: { list: 'string' }, max: 1000, about: 'Paths of mounts, instead of a type' },
      scope: { type: 'string', max: 16, about: 'No effect: only the leader runs plug-ins' },
    },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle({ namespace }, { plugin, mounts }) {
        if ((plugin === '') === (mounts.length === 0))
          throw invalidRequest('exactly one of "plugin" or "mounts" must be provided');
        await catalogueOf(plugins)?.reload(namespace, plugin, mounts);
        return {};
      },
    },
  });
}
