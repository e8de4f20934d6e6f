import { invalidRequest } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printItems } from '../output/print-items.ts';
import { timeText } from '../output/times.ts';
import { adviseUndo } from '../requests/deleted-items.ts';
import { mountForms } from './mount-forms.ts';

const listing = {
  flags: { '--detailed': 'include ids and options' },
  print: (cli: Cli, response: ResponseOf<'namespace.listMounts'>) => {
    const details = cli.options.flag('detailed') ? ({ Id: 'id', Options: 'options' } as const) : {};
    const path = (mount: messages.MountResponse) => `${mount.path}/`;
    const type = (mount: messages.MountResponse) => mount.pluginName || mount.type;
    const columns = { Path: path, Type: type, ...details, Description: 'description' } as const;
    printItems<typeof response, 'mounts'>('mounts', columns, 'None.\n')(cli, response);
  },
};

const mountFlags = (what: string) => ({
  '--path <path>': 'the path; default: the type',
  '--description <text>': 'a human-readable description',
  '--option <key=value>': flag.pairs(`an option of ${what}; can be repeated`),
  '--seal-wrap': 'also encrypt its data with an HSM of the seal',
});

const enabling = (done: string) => ({
  request: mountOf,
  print: (cli: Cli, response: ResponseOf<'namespace.mount'>, typeName: string) => {
    const { type, path } = mountOf(cli, typeName);
    const how = response.sealWrap ? ', seal-wrapped' : '';
    cli.printDone(`${done} ${type} at ${path}/${how}`, response);
  },
});

const atPath = {
  args: { '<path>': '' },
  request: (_: Cli, path: string) => ({ path: trimSlashes(path) }),
};

const engines = mountForms('secrets');
const methods = mountForms('auth');

export const secretsCommands: CommandTable = {
  secrets: { about: 'mount and unmount secrets engines' },
  'secrets list': {
    about: 'list the mounts of the namespace',
    ...listing,
    operation: 'namespace.listMounts',
    vault: engines.list,
  },
  'secrets enable': {
    about: 'mount an engine',
    args: { '<type>': 'such as kv' },
    flags: {
      ...mountFlags('an engine'),
      '--version <number>': flag.text('version of the kv engine; 2 keeps versions of secrets', {
        choices: ['1', '2'],
      }),
    },
    operation: 'namespace.mount',
    ...enabling('Mounted'),
    vault: engines.enable,
  },
  'secrets disable': {
    about: 'unmount an engine and delete its data',
    ...atPath,
    refusal: (path) =>
      `Cannot unmount ${JSON.stringify(trimSlashes(path))} without --yes: everything in it is removed`,
    operation: 'namespace.unmount',
    done: (path) => `Unmounted ${trimSlashes(path)}/`,
    undo: (cli, path) => adviseUndo(cli, path),
    vault: engines.disable,
  },
  'secrets move': { vault: engines.move },
  'secrets tune': { vault: engines.tune },
};

export const authCommands: CommandTable = {
  auth: { about: 'enable and disable auth methods, which let people and programs log in' },
  'auth list': {
    about: 'list the auth methods of the namespace',
    ...listing,
    operation: 'namespace.listAuth',
    vault: methods.list,
  },
  'auth enable': {
    about: 'enable an auth method',
    args: { '<type>': 'such as approle' },
    flags: mountFlags('the method'),
    operation: 'namespace.enableAuth',
    ...enabling('Enabled'),
    vault: methods.enable,
  },
  'auth disable': {
    about: 'disable an auth method and revoke all its tokens',
    ...atPath,
    refusal: (path) =>
      `Cannot disable ${JSON.stringify(trimSlashes(path))} without --yes: every token that it issued is revoked`,
    operation: 'namespace.disableAuth',
    done: (path) => `Disabled ${trimSlashes(path)}/`,
    undo: (cli, path) => adviseUndo(cli, `auth/${trimSlashes(path)}`),
    vault: methods.disable,
  },
  'auth move': { vault: methods.move },
  'auth tune': { vault: methods.tune },
  'auth lockout': {
    about: 'set how many failed logins lock a user out, and for how long',
    args: { '<path>': 'the path of the auth method, such as userpass' },
    flags: {
      '--failures <count>': flag.count('failed logins before the lockout (0: 5)'),
      '--for <duration>': flag.duration('how long the lockout lasts (0s: 15m)'),
      '--never': 'disable user lockout',
    },
    operation: 'namespace.tuneAuth',
    request: ({ options }, path) => ({
      path: trimSlashes(path),
      ...(options.has('failures') ? { lockoutFailures: options.number('failures') } : {}),
      ...(options.has('for') ? { lockoutMs: options.number('for') } : {}),
      lockoutOff: options.flag('never'),
    }),
    print(cli, response, path) {
      const [method, isOff] = [`${trimSlashes(path)}/`, cli.options.flag('never')];
      if (response.supportsLockout !== false)
        return cli.printDone(`Lockout of ${method} ${isOff ? 'disabled' : 'set'}`, response);
      const none = `${method} has no user lockout, because its logins have no password or secret id to guess`;
      if (!isOff) throw invalidRequest(`Cannot set a lockout: ${none}. Limit them with a quota`);
      cli.printDone(none, response);
    },
  },
  'auth locked': {
    about: 'list users who are locked out after too many failed logins',
    operation: 'cluster.lockedNames',
    print: printItems(
      'names',
      {
        Name: 'name',
        Method: (name) => `${name.method}/`,
        Until: (name) => timeText(name.untilMs),
      },
      'None.\n',
    ),
  },
  'auth unlock': {
    about: 'unlock a user',
    args: {
      '<path>': 'the path of the auth method, such as userpass',
      '<name>': "the locked user's login name",
    },
    operation: 'cluster.unlockName',
    request: (_, path, name) => ({ method: trimSlashes(path), name }),
    done: (_path, name) => `Unlocked ${name}`,
  },
};

/** Translates Vault's names for the KV engines to ours. */
function engineOf(typeName: string, version: string | undefined): string {
  if (typeName === 'kv-v1' || (typeName === 'kv' && version === '1')) return 'kv1';
  return typeName === 'kv-v2' ? 'kv' : typeName;
}

function mountOf({ options }: Cli, typeName: string) {
  const type = engineOf(typeName, options.text('version'));
  return {
    path: trimSlashes(options.text('path') ?? type),
    type,
    description: options.text('description') ?? '',
    options: options.pairs('option'),
    ...(options.flag('seal-wrap') ? { sealWrap: true } : {}),
  };
}
