import { invalidRequest, VAULT_SPOKEN } from '../../../lib/index.ts';
import type { Input, messages } from '../../../lib/wire/index.ts';
import type { Json } from '../fields/json.ts';
import { aliasRoute, type Reply, type Route, type RouteCall, route } from '../route.ts';

type PluginName = Input<messages.KnownPlugin>;
/** Our kinds of plug-ins, by their names in Vault's plugin catalogue. */
const KINDS = { auth: 'auth', secret: 'secrets', database: 'database' } as const;
type Kind = keyof typeof KINDS;

/** Routes of Vault's plugin catalogue, which list the available engines and auth methods. */
export const pluginRoutes: readonly Route[] = [
  route('read', 'sys/plugins/catalog', async (c) => {
    const known = await all(c);
    const names = (Object.keys(KINDS) as Kind[]).map((kind) => [kind, namesOf(known, kind)]);
    const detailed = known.map(catalogueEntry);
    return { data: { ...(Object.fromEntries(names) as { [name: string]: Json }), detailed } };
  }),
  aliasRoute('namespace.listPlugins', 'list', 'sys/plugins/catalog/{kind}', async (c) => ({
    data: { keys: namesOf(await all(c), c.path['kind'] ?? '') },
  })),
  aliasRoute('namespace.listPlugins', 'read', 'sys/plugins/catalog/{kind}/{name}', async (c) => {
    const { kind = '', name = '' } = c.path;
    const version = c.fields.text('version') ?? '';
    const found = ofKind(await all(c), kind).find(({ type }) => type === name);
    if (found === undefined) return undefined;
    if (!found.sha256)
      return { data: { ...catalogueEntry(found), args: null, command: '', sha256: '' } };
    const { revision: _, ...registered } = await c.invoke('catalog.get', { kind, name, version });
    return { data: { ...registered, builtin: false } };
  }),
  route('write', 'sys/plugins/reload/backend', reload),
  // Vault's command line sends the type "unknown" if it was given none.
  ...[...Object.keys(KINDS), 'unknown'].map((kind) =>
    aliasRoute('namespace.reloadPlugins', 'write', `sys/plugins/reload/${kind}/{plugin}`, reload),
  ),
];

async function reload(c: RouteCall): Promise<Reply | undefined> {
  const plugin = c.path['plugin'] ?? c.fields.text('plugin') ?? '';
  const scope = c.fields.text('scope') ?? '';
  await c.invoke('namespace.reloadPlugins', {
    plugin,
    mounts: c.fields.list('mounts') ?? [],
    scope,
  });
  // The Go clients crash if a global reload has no body. It is already complete, so there is no id to poll.
  return scope === 'global' ? { data: { reload_id: '' } } : undefined;
}

async function all(c: RouteCall): Promise<readonly PluginName[]> {
  return (await c.invoke('namespace.listPlugins')).plugins ?? [];
}

function namesOf(known: readonly PluginName[], kind: string): readonly string[] {
  return [...new Set(ofKind(known, kind).map(({ type = '' }) => type))];
}

function ofKind(known: readonly PluginName[], kind: string): readonly PluginName[] {
  if (!Object.hasOwn(KINDS, kind))
    throw invalidRequest('Plugins are of type auth, secret or database');
  return known.filter((plugin) => plugin.kind === KINDS[kind as Kind]);
}

function catalogueEntry({ kind, type: name, version = '', sha256 }: PluginName): {
  readonly [name: string]: Json;
} {
  const type = kind === 'secrets' ? 'secret' : kind;
  if (sha256) return { type, name, builtin: false, version, sha256 };
  return {
    type,
    name,
    builtin: true,
    deprecation_status: 'supported',
    // Built-in plug-ins report the version of Vault whose API this server speaks, as clients expect.
    version: `v${VAULT_SPOKEN}+builtin`,
  };
}
