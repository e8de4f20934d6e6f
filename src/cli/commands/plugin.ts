import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printItems } from '../output/print-items.ts';
import { required } from '../vault-compat/failures.ts';
import { printed } from '../vault-compat/flags.ts';
import { type VaultCall, vaultForm } from '../vault-compat/form.ts';
import { keyValues, sorted } from '../vault-compat/printer.ts';

const CATALOGUE = 'sys/plugins/catalog';
const KINDS = ['secret', 'auth', 'database'];

const args = {
  '<type>': flag.text('', { choices: KINDS }),
  '<name>': 'the type of its mounts, or the plugin_name of its connections',
};
const versionFlag = { '--version <version>': 'its semantic version, such as v1.2.0' };
const version = flag.text('its semantic version');
const idOf = (cli: Cli, kind: string, name: string) => ({
  kind,
  name,
  version: cli.options.text('version') ?? '',
});
const pathOf = ({ options }: VaultCall<'version'>, kind: string, name: string) =>
  `${CATALOGUE}/${kind}/${name}?version=${encodeURIComponent(options.text('version') ?? '')}`;

interface Listed {
  readonly detailed: readonly {
    name: string;
    type: string;
    version: string;
    deprecation_status?: string;
    oci_image?: string;
  }[];
}

export const pluginCommands: CommandTable = {
  plugin: { about: 'run plug-ins that were written for Vault or OpenBao' },
  'plugin register': {
    about: 'allow a file in plugins.folder of the nodes to run',
    args,
    flags: {
      '--sha256 <hex>': flag.text('its checksum, from its publisher', { isRequired: true }),
      '--command <file>': 'the name of its file; default: the name',
      '--arg <text>': flag.list('an argument for it; can be repeated'),
      '--env <name=value>': flag.list('a variable that plugins.allowEnv lists; can be repeated'),
      ...versionFlag,
      '--mount <path>': 'also mount the engine, or enable the auth method, at this path',
    },
    run: register,
    vault: vaultForm({
      flags: {
        sha256: flag.text('the checksum of its file'),
        command: flag.text('the name of its file; default: the name'),
        args: flag.list('an argument for it'),
        env: flag.list('a variable for it, as NAME=value'),
        version,
      },
      failure: 'registering plugin $2',
      request: ({ options }, kind, name) => [
        'PUT',
        `${CATALOGUE}/${kind}/${name}`,
        {
          sha256: options.text('sha256'),
          command: options.text('command'),
          args: options.value('args'),
          env: options.value('env'),
          version: options.text('version'),
        },
      ],
      done: (_, name) => `Success! Registered plugin: ${name}`,
    }),
  },
  'plugin list': {
    about: 'list the built-in and the registered plug-ins',
    operation: 'namespace.listPlugins',
    print: printItems(
      'plugins',
      {
        Name: 'type',
        Type: ({ kind }) => kind.replace(/s$/, ''),
        Version: (one) => (one.sha256 === '' ? 'built in' : one.version),
      },
      'None.\n',
    ),
    vault: vaultForm({
      args: ['[type]'],
      flags: { format: printed.format, detailed: flag.switch('also show the deprecation status') },
      failure: 'listing available plugins',
      request: () => ['GET', CATALOGUE],
      async print({ args: [kind], options, out }, { data }: http.Envelope<Listed>) {
        const listed = required(data).detailed.filter(({ type }) => type === (kind ?? type));
        const isDetailed = options.flag('detailed');
        const hasType = isDetailed || kind === undefined;
        const row = (name: string, type: string, release: string, ...more: string[]) => [
          name,
          ...(hasType ? [type] : []),
          release,
          ...(isDetailed ? more : []),
        ];
        const rows = listed.map((one) =>
          row(
            one.name,
            one.type,
            one.version || 'n/a',
            String(Boolean(one.oci_image)),
            one.deprecation_status || 'n/a',
          ),
        );
        const names = (kind === undefined ? KINDS : [kind]).map((type) => [
          type,
          [...new Set(listed.filter((one) => one.type === type).map(({ name }) => name))],
        ]);
        const head = row('Name', 'Type', 'Version', 'Container', 'Deprecation Status');
        await out.rows({ ...Object.fromEntries(names), details: listed }, head, rows);
      },
    }),
  },
  'plugin info': {
    about: 'show how a plug-in was registered',
    args,
    flags: versionFlag,
    operation: 'catalog.get',
    request: idOf,
    vault: vaultForm({
      flags: { ...printed, version },
      failure: 'reading plugin named $2',
      request: (c, kind, name) => ['GET', pathOf(c, kind, name)],
      print({ out }, body: http.Envelope) {
        const data = { deprecation_status: '', oci_image: '', runtime: '', ...body.data };
        return out.data(data, () => keyValues(sorted(data)));
      },
    }),
  },
  'plugin deregister': {
    about: 'stop a plug-in and remove it from the catalogue; its mounts keep their data',
    args,
    flags: versionFlag,
    operation: 'catalog.deregister',
    request: idOf,
    done: (_, name) => `Deregistered ${name}, if it was registered with this version`,
    vault: vaultForm({
      flags: { version },
      failure: 'deregistering plugin named $2',
      request: (c, kind, name) => ['DELETE', pathOf(c, kind, name)],
      done: (_, name) => `Success! Deregistered plugin (if it was registered): ${name}`,
    }),
  },
  'plugin reload': {
    about: 'restart the processes of a plug-in',
    args: { '<name>': '' },
    operation: 'namespace.reloadPlugins',
    request: (_, plugin) => ({ plugin }),
    done: (name) => `Restarted the processes of ${name}, if there were any`,
    vault: vaultForm({
      args: [],
      flags: {
        plugin: flag.text('the name of the plug-in'),
        mounts: flag.list('a mount to reload, instead of a name'),
        type: flag.text('its type; plug-ins of other types with this name restart too', {
          choices: KINDS,
        }),
        scope: flag.text(
          '"global" is the same as the default, because only the leader runs plug-ins',
        ),
      },
      failure: 'reloading plugin/mounts',
      async run({ api, options, out }) {
        const plugin = options.text('plugin');
        const mounts = options.list('mounts').flatMap((paths) => paths.split(','));
        const scope = options.text('scope');
        const type = options.text('type')?.toLowerCase();
        if (type && !plugin) throw usageError('Cannot use -type without -plugin');
        // A policy may allow only the path with the type, as for Vault's command line.
        const at = type ? `${type}/${plugin}` : 'backend';
        await api.send('PUT', `sys/plugins/reload/${at}`, { plugin, mounts, scope });
        const what = plugin === undefined ? `mounts: [${mounts.join(' ')}]` : `plugin: ${plugin}`;
        out.line(`Success! Reloaded ${what}`);
      },
    }),
  },
};

async function register(cli: Cli, kind: string, name: string): Promise<void> {
  const { options } = cli;
  const at = options.text('mount');
  if (at !== undefined && kind === 'database')
    throw usageError('Cannot use --mount for a database plug-in, which serves connections', {
      next: `strongroom write database/config/NAME plugin_name=${name} ...`,
    });
  const id = idOf(cli, kind, name);
  const response = await cli.call('catalog.register', {
    ...id,
    sha256: options.text('sha256') ?? '',
    command: options.text('command') ?? '',
    args: options.list('arg'),
    env: options.list('env'),
  });
  if (at === undefined) return cli.printDone(`Registered ${name}`, response);
  const mount = { path: trimSlashes(at), type: name, pluginVersion: id.version };
  const mounted = await cli.call(
    kind === 'auth' ? 'namespace.enableAuth' : 'namespace.mount',
    mount,
  );
  cli.printDone(`Registered ${name}, and mounted it at ${mount.path}/`, mounted);
}
