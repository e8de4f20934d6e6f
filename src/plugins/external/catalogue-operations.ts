import { invalidRequest } from '../../lib/index.ts';
import {
  defineOperation,
  type MessageOf,
  message,
  type Operation,
  pluginError,
  quotedNames,
  revision,
  type StorageView,
  steeringFields,
} from '../../vault/index.ts';
import { checkName } from '../../vault/storage/index.ts';
import {
  catalogue,
  checkVersion,
  isSamePlugin,
  nameOf,
  type PluginId,
  type Registered,
} from './catalogue.ts';
import type { ExternalPlugins } from './external-plugins.ts';

/** The catalogue is one record, so its size is limited. */
const PLUGINS_MAX = 256;
const ENTRY_BYTES_MAX = 4096;
/** Our kinds of plug-ins, by their names in Vault's API. */
const KINDS = new Map<string, PluginId['kind']>([
  ['secret', 'secrets'],
  ['auth', 'auth'],
  ['database', 'database'],
]);

const id = {
  kind: { type: 'string', max: 16, about: '"secret", "auth" or "database"' },
  name: { type: 'string', max: 128, about: 'The type of its mounts, or its `plugin_name`' },
  version: { type: 'string', max: 128, about: 'Its semantic version, if it has one' },
} as const;
const program = {
  sha256: {
    type: 'string',
    max: 64,
    httpName: ['sha256', 'sha_256'],
    about: 'The SHA-256 checksum of its file, in hex',
  },
  command: { type: 'string', max: 255, about: 'Its file in plugins.folder; default: the name' },
  args: { type: { list: 'string' }, max: 64, sensitive: true, about: 'Its arguments' },
} as const;
const registration = {
  ...id,
  ...program,
  env: {
    type: { list: 'string' },
    max: 64,
    sensitive: true,
    about: 'Variables as NAME=value; plugins.allowEnv has to list their names',
  },
} as const;

const trouble = message('CatalogTrouble', {
  plugin: { type: 'string', about: 'The name and version of the plug-in' },
  usedBy: { type: 'string', about: 'The mount or connection; empty: all' },
  why: { type: 'string', about: 'What is wrong' },
});

const entry = {
  pathTemplate: 'sys/plugins/catalog/{kind}/{name}',
  needsSudo: () => true,
  rootNamespaceOnly: true,
} as const;
const ONLY_FILES = 'a plug-in is a file in the folder of each node';

/** The operations that say which programs the nodes may run. */
export function catalogueOperations(external: ExternalPlugins): readonly Operation[] {
  return [
    defineOperation({
      ...entry,
      name: 'catalog.register',
      summary: 'Registers an external plug-in, after checking its file on the leader',
      capability: 'update',
      addsData: true,
      http: {
        fixed: {
          oci_image: { is: '', why: ONLY_FILES },
          runtime: { is: '', why: ONLY_FILES },
          download: { is: false, why: ONLY_FILES },
        },
      },
      setting: {
        listedBy: 'namespace.listPlugins',
        alsoNamedBy: ['version'],
        defaults: ({ name }) => ({ command: name }),
        credentials: { fields: ['env'], boundTo: {} },
      },
      request: registration,
      consent: (_, { args, name, command, sha256 }) => ({
        effects: ['plug-in'],
        terms: {
          grant: `Administrators can run the file ${quotedNames(command || name)} with SHA-256 ${quotedNames(sha256)} on every node, as plug-in ${quotedNames(name)}.`,
          lifetime: 'This lasts until the plug-in is deregistered.',
        },
        reachesNextRun: true,
        consequence:
          "Nodes will run this program. Without a sandbox, it can read their files, such as the HSM's PIN.",
        facts: { args },
      }),
      response: { revision },
      run: {
        kind: 'procedure',
        async handle(c, request) {
          const plugin = checked(external, request);
          const fault = await (await external.host()).faultOf(plugin);
          if (fault !== undefined)
            throw invalidRequest(`Cannot register plug-in "${nameOf(plugin)}": ${fault}`);
          await c.transact((storage) => {
            const others = without(storage, plugin);
            if (others.length >= PLUGINS_MAX)
              throw invalidRequest(`Cannot register more than ${PLUGINS_MAX} plug-ins`);
            storage.declare('plug-in');
            const hasCas = 'cas' in request && request.cas !== undefined;
            catalogue.put(storage, {
              plugins: [...others, hasCas ? withStoredEnv(storage, plugin) : plugin],
            });
          });
          return {};
        },
      },
    }),
    defineOperation({
      ...entry,
      name: 'catalog.get',
      summary: 'Shows an external plug-in, without its environment',
      capability: 'read',
      http: { hasOwnRoute: true },
      request: id,
      response: { revision, name: id.name, version: id.version, ...program },
      run: {
        kind: 'read',
        handle({ storage }, request) {
          const wanted = idOf(request);
          const found = catalogue.read(storage)?.plugins.find((one) => isSamePlugin(one, wanted));
          if (found === undefined)
            throw pluginError('catalog.not-found', 'No plug-in has this name and version');
          const { name, version, sha256, command, args } = found;
          return { name, version, sha256, command, args };
        },
      },
    }),
    defineOperation({
      ...entry,
      name: 'catalog.deregister',
      summary: 'Removes an external plug-in; its mounts keep their data, and stop working',
      capability: 'delete',
      request: { ...id, ...steeringFields },
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage }, request) {
          const plugins = without(storage, idOf(request));
          if (plugins.length > 0) catalogue.put(storage, { plugins });
          else catalogue.delete(storage);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'catalog.status',
      summary: 'Checks the files of all external plug-ins on this node, and lists recent failures',
      pathTemplate: 'sys/plugins/status',
      capability: 'read',
      isReadAt: 'sys/config/state/sanitized',
      rootNamespaceOnly: true,
      request: {},
      response: {
        revision,
        processes: { type: 'uint32', about: 'The number of plug-ins that run on this node' },
        sandbox: { type: 'string', about: '"on", "off", or "missing" if bubblewrap cannot run' },
        troubles: { type: { list: { message: trouble } }, about: 'What does not work' },
      },
      run: { kind: 'node', at: 'here', handle: async () => (await external.host()).status() },
    }),
  ];
}

/** Rollbacks and forms have `cas`, but cannot know the variables. @throws StrongroomError `request.invalid` */
function withStoredEnv(storage: StorageView, plugin: Registered): Registered {
  const stored = catalogue.read(storage)?.plugins.find((one) => isSamePlugin(one, plugin));
  if (plugin.env.length > 0 || !stored?.env.length) return plugin;
  if (stored.command === plugin.command) return { ...plugin, env: stored.env };
  throw invalidRequest(
    `Cannot register plug-in "${nameOf(plugin)}": another command needs its env again`,
  );
}

function without(storage: StorageView, plugin: PluginId): readonly Registered[] {
  return (catalogue.read(storage)?.plugins ?? []).filter((one) => !isSamePlugin(one, plugin));
}

/** @throws StrongroomError `request.invalid` */
function idOf({ kind, name, version }: MessageOf<typeof id>): PluginId {
  const known = KINDS.get(kind);
  if (known === undefined) throw invalidRequest('Plugins are of type auth, secret or database');
  return { kind: known, name, version: checkVersion(version) };
}

/** @throws StrongroomError `request.invalid` */
function checked(external: ExternalPlugins, request: MessageOf<typeof registration>): Registered {
  const { name, sha256, args, env } = request;
  const command = request.command || name;
  const plugin = { ...idOf(request), sha256: sha256.toLowerCase(), command, args, env };
  const refuse = (why: string) => invalidRequest(`Cannot register plug-in "${name}": ${why}`);
  checkName(name, 'name');
  if (external.isBuiltIn(plugin)) throw refuse('this name is built in; choose another');
  if (!/^[\da-f]{64}$/.test(plugin.sha256)) throw refuse('sha256 must be 64 hexadecimal digits');
  if (!/^\w[\w.+-]*$/.test(command))
    throw refuse('command must be the name of a file, without a folder or arguments');
  if ([...args, ...env].some((text) => text.includes('\0')))
    throw refuse('args and env must not contain null characters');
  if (!env.every((pair) => /^\w+=/.test(pair))) throw refuse('env must be a list of NAME=value');
  if (Buffer.byteLength(JSON.stringify(plugin)) > ENTRY_BYTES_MAX)
    throw refuse(`its settings have more than ${ENTRY_BYTES_MAX} bytes`);
  return plugin;
}
