import { invalidRequest } from '../../lib/index.ts';
import type { ExternalCatalogue } from '../plugin/hooks/external-catalogue.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { StorageView } from '../storage/storage.ts';
import type { Mountable } from './mount-path.ts';

const plugin = message('KnownPlugin', {
  kind: { type: 'string', about: '"secrets", "auth" or "database"' },
  type: { type: 'string', about: 'The type, as in a mount' },
  about: { type: 'string', about: 'A description' },
  version: { type: 'string', about: 'The version of an external plug-in, if it has one' },
  sha256: { type: 'string', about: 'The checksum of an external plug-in; empty: it is built in' },
});

export function catalogueOf(plugins: readonly Plugin[]): ExternalCatalogue | undefined {
  return plugins.find(({ catalogue }) => catalogue !== undefined)?.catalogue;
}

/** Adds the checksum of a mount's external plug-in. A node starts no program with another one. */
export function withChecksum<
  Mount extends {
    readonly type: string;
    readonly pluginName?: string;
    readonly pluginVersion?: string;
  },
>(
  plugins: readonly Plugin[],
  storage: StorageView,
  kind: Mountable,
  mount: Mount,
): Mount & { readonly pluginSha256?: string } {
  const { pluginName, pluginVersion } = mount;
  if (pluginName === undefined) return mount;
  const found = catalogueOf(plugins)
    ?.list(storage)
    .find((one) => one.kind === kind && one.name === pluginName && one.version === pluginVersion);
  return { ...mount, pluginSha256: found?.sha256 ?? '' };
}

/** Rejects a version for a mount whose plug-in isn't in the catalogue. */
export function refuseVersion(version: string): void {
  if (version !== '')
    throw invalidRequest(
      'Cannot use pluginVersion: only a registered external plug-in has versions',
    );
}

/** Lists the built-in plug-ins, and the external ones that were registered. */
export function catalogueOperation(plugins: readonly Plugin[]): Operation {
  return defineOperation({
    name: 'namespace.listPlugins',
    summary: 'Lists the engines and auth methods that can be mounted',
    pathTemplate: 'sys/plugins/catalog',
    alsoAt: ['sys/plugins/catalog/{kind}', 'sys/plugins/catalog/{kind}/{name}'],
    capability: 'read',
    request: {},
    response: {
      revision,
      plugins: { type: { list: { message: plugin } }, about: 'By kind and type' },
    },
    run: {
      kind: 'read',
      handle: ({ storage }) => ({
        plugins: [
          ...plugins
            .filter(({ kind, hostsExternal }) => kind !== 'system' && !hostsExternal)
            .map(({ kind, type, mountedAs = type, about }) => ({ kind, type: mountedAs, about })),
          ...plugins
            .flatMap(({ databasePlugins = [] }) => databasePlugins)
            .map((type) => ({ kind: 'database', type })),
          ...(catalogueOf(plugins)?.list(storage) ?? []).map(({ kind, name, version, sha256 }) => ({
            kind,
            type: name,
            version,
            sha256,
          })),
        ].sort((a, b) => (`${a.kind} ${a.type}` < `${b.kind} ${b.type}` ? -1 : 1)),
      }),
    },
  });
}
