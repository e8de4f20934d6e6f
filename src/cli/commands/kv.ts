import {
  exactDurationText,
  hasCode,
  type Payload,
  parseExactly,
  plainNumber,
  StrongroomError,
  stringifyExactly,
  utf8Bytes,
  utf8Text,
} from '../../lib/index.ts';
import type { RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { isFolder } from '../errors/kv-refusals.ts';
import { usageError } from '../errors/usage.ts';
import { parseVersions } from '../input/durations.ts';
import { flag } from '../input/flag.ts';
import { type JsonObject, removalOf } from '../input/key-values.ts';
import { folderPath, type SecretPath } from '../input/secret-path.ts';
import { printNames } from '../output/print-items.ts';
import { printValue } from '../output/print-value.ts';
import { cellText, exactText, renderKeyValues, renderSection } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { listAll, paging } from '../requests/list-all.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import {
  deleteSecret,
  getSecret,
  locate,
  mounted,
  patchSecret,
  pathIn,
  putSecret,
  rollBack,
  sendVersions,
} from '../vault-compat/kv.ts';
import { listAt } from '../vault-compat/paths.ts';
import { kvDiffCommand } from './kv-diff.ts';
import { kvFileCommands } from './kv-files.ts';
import { kvLinkCommands } from './kv-links.ts';
import { kvMetadataCommands } from './kv-metadata.ts';
import { kvMoveCommands } from './kv-move.ts';
import {
  mountFlag,
  pathOfVersion,
  printDeletion,
  secretArg,
  secretOf,
  secretToDelete,
  secretToWrite,
} from './kv-path.ts';
import { kvPromoteCommand } from './kv-promote.ts';
import { kvRestoreCommand } from './kv-restore.ts';

const dataHelp = 'key=value, key=@FILE, key=-, or a whole .env, JSON or YAML file as @FILE or -';
const versionsFlag = { about: 'versions, such as 1,2', parse: parseVersions };

const cas = flag.count('only write if this is the current version; 0: only if the secret is new');
const versioned = {
  ...mounted,
  versions: flag.list('the versions, separated by commas'),
  format: printed.format,
};

export const kvCommands: CommandTable = {
  kv: { about: 'read and write secrets' },
  'kv put': {
    about: 'write a new version of a secret',
    args: { ...secretArg, '<data...>': dataHelp },
    flags: {
      ...mountFlag,
      '--cas <version>': flag.count(
        "only write if this is the current version; 0: only if the secret doesn't exist",
      ),
    },
    operation: 'kv.put',
    request: async (cli, path, ...data) => ({
      ...secretToWrite(cli, path),
      ...encoded(await readSecretData(data, cli.io), cli),
    }),
    print: printWritten,
    vault: vaultForm({
      about: 'write a secret, replacing all its keys',
      args: ['<path>', '[data...]'],
      flags: { ...mounted, ...printed, cas },
      run: putSecret,
      failure: 'writing data to PATH',
    }),
  },
  'kv patch': {
    about: 'change some fields and keep the others, as a new version',
    args: { ...secretArg, '[data...]': dataHelp },
    flags: {
      ...mountFlag,
      '--cas <version>': flag.count('only write if this is the current version'),
      '--remove-data <key>': flag.list(
        'a field to remove; can be repeated, or separated by commas',
      ),
      '--method <method>': flag.text(
        '"rw" reads and then writes, for tokens without the capability "patch"',
        { choices: ['patch', 'rw'], preset: 'patch' },
      ),
    },
    run: patch,
    vault: vaultForm({
      about: 'change some keys of a secret',
      flags: {
        ...mounted,
        ...printed,
        cas,
        'remove-data': flag.list('a key to remove'),
        method: flag.text(
          'patch: in one request; rw: by reading and writing; default: whichever is allowed',
          { choices: ['patch', 'rw'] },
        ),
      },
      run: patchSecret,
      failure: 'writing data to PATH',
    }),
  },
  'kv get': {
    about: 'read a secret',
    args: secretArg,
    flags: {
      ...mountFlag,
      '--version <number>': flag.count('an older version'),
      '-f, --field <key>': 'print only the value of this field',
    },
    operation: 'kv.get',
    request: versionRequest,
    wrapped: pathOfVersion,
    variables: true,
    print: async (cli, response, path) => {
      const field = cli.options.text('field');
      if (cli.format === 'env' || cli.format === 'shell')
        await (await import('../secret-files/export-file.ts')).printVariables(
          cli,
          cli.format,
          path,
          response,
        );
      else if (field === undefined) printSecret(cli, secretOf(cli, path), response);
      else printField(cli, secretOf(cli, path), response, field);
    },
    vault: vaultForm({
      flags: { ...mounted, ...printed, version: flag.count('this version instead of the latest') },
      run: getSecret,
      failure: 'reading PATH',
    }),
  },
  'kv list': {
    about: 'list the names in a folder',
    args: { '[path]': `${secretArg['<path>']}; can be empty with --mount` },
    flags: { ...mountFlag, ...paging('name'), '--after <name>': 'start after this name' },
    run: listFolder,
    vault: vaultForm({
      flags: { ...mounted, format: printed.format },
      run: async (c) => listAt(c, pathIn(await locate(c), 'folder'), { how: 'list' }),
      failure: 'listing PATH',
    }),
  },
  'kv scan': vaultOnly({
    about: 'list the names in a folder and all folders below it',
    args: ['[path]'],
    flags: { ...mounted, format: printed.format },
    run: async (c) => listAt(c, pathIn(await locate(c), 'folder'), { how: 'scan' }),
  }),
  'kv delete': {
    about: 'delete the current version, or specific ones; "undelete" restores them',
    args: secretArg,
    flags: { ...mountFlag, '--versions <list>': versionsFlag },
    run: async (cli, path: string) => {
      if (cli.options.has('versions')) {
        return changeVersions(cli, 'kv.deleteVersions', path, 'Deleted');
      }
      const secret = secretToDelete(cli, path);
      printDeletion(cli, secret, await cli.call('kv.delete', secret), 'Deleted');
    },
    vault: vaultForm({
      about: 'delete the latest version, or specific ones; "kv undelete" restores them',
      flags: { ...versioned, ...printed },
      run: deleteSecret,
      failure: 'deleting PATH',
    }),
  },
  'kv undelete': {
    about: 'restore deleted versions',
    args: secretArg,
    flags: { ...mountFlag, '--versions <list>': { ...versionsFlag, isRequired: true } },
    run: (cli, path: string) => changeVersions(cli, 'kv.undelete', path, 'Undeleted'),
    vault: vaultForm({ flags: versioned, run: (c) => sendVersions(c, 'undelete') }),
  },
  'kv destroy': {
    about: 'erase versions permanently',
    args: secretArg,
    flags: { ...mountFlag, '--versions <list>': { ...versionsFlag, isRequired: true } },
    run: (cli, path: string) => changeVersions(cli, 'kv.destroy', path, 'Destroyed'),
    vault: vaultForm({ flags: versioned, run: (c) => sendVersions(c, 'destroy') }),
  },
  'kv rollback': {
    about: 'make an older version the current one again',
    args: secretArg,
    flags: {
      ...mountFlag,
      '--version <number>': flag.count('the version to restore; default: the previous one', {
        range: [1, 2 ** 32 - 1],
      }),
      '--cas <version>': flag.count('only write if this is the current version'),
    },
    async run(cli, path: string) {
      const version = cli.options.number('version') ?? 0;
      const request = { ...secretOf(cli, path), version, cas: cli.options.number('cas') };
      return printWritten(cli, await cli.call('kv.rollback', request));
    },
    vault: vaultForm({
      flags: { ...mounted, ...printed, version: flag.count('the version to restore') },
      run: rollBack,
    }),
  },
  'kv enable-versioning': vaultOnly({
    about: 'enable versioning for a KV engine',
    args: ['<path>'],
    flags: { format: printed.format },
    request: (_, mount) => ['PUT', `sys/mounts/${mount}/tune`, { options: { version: '2' } }],
    done: (mount) => `Success! Tuned the secrets engine at: ${mount}/`,
  }),
  ...kvFileCommands,
  ...kvRestoreCommand,
  ...kvMoveCommands,
  ...kvDiffCommand,
  ...kvPromoteCommand,
  ...kvLinkCommands,
  ...kvMetadataCommands,
};

type Written = ResponseOf<'kv.put'>;

function versionRequest(cli: Cli, path: string): RequestOf<'kv.get'> {
  // A file of variables can't say that fields are missing.
  const whole = cli.format === 'env' || cli.format === 'shell' ? { allFields: true } : {};
  return { ...secretOf(cli, path), version: cli.options.number('version') ?? 0, ...whole };
}

async function patch(cli: Cli, path: string, ...data: string[]): Promise<void> {
  const { io, options } = cli;
  const secret = secretOf(cli, path);
  const values = { ...(await readSecretData(data, io)), ...removalOf(options.list('remove-data')) };
  if (Object.keys(values).length === 0)
    throw usageError('Nothing to change: pass data or --remove-data');
  const response =
    options.text('method') === 'rw'
      ? await readAndWrite(cli, secret, values)
      : await cli.call('kv.patch', { ...secret, ...encoded(values, cli) });
  printWritten(cli, response);
}

/** Patches a secret with only the rights to read and update. A concurrent change is not overwritten. */
async function readAndWrite(cli: Cli, secret: SecretPath, changes: JsonObject): Promise<Written> {
  const empty = { data: utf8Bytes('{}'), version: {} };
  const response = await cli.call('kv.get', { ...secret, version: 0 }, empty);
  const present = dataOf(response);
  if (present === undefined) {
    throw new StrongroomError(
      'kv.not-found',
      'Cannot patch the secret: its version is deleted',
      withPath(secret),
    );
  }
  // Null in the patch removes a key. Null in the stored secret is a value like any other.
  const stored = Object.entries({ ...present, ...changes }).filter(
    ([key]) => !Object.hasOwn(changes, key) || changes[key] !== null,
  );
  const ended = Object.keys(response.links ?? {}).filter((key) => changes[key] === null);
  return cli.call('kv.put', {
    ...secret,
    data: utf8Bytes(stringifyExactly(Object.fromEntries(stored))),
    ...(ended.length > 0 && { links: Object.fromEntries(ended.map((key) => [key, ''])) }),
    cas: cli.options.number('cas') ?? response.version?.version,
  });
}

function folderOf({ options }: Cli, argument = '') {
  const { mount, path } = folderPath(argument, options.text('mount'));
  return { mount, path: path === '' || path.endsWith('/') ? path : `${path}/` };
}

/** Lists a folder. Callers who may not list it see the names in it that lead to their own secrets, as in the console. */
async function listFolder(cli: Cli, argument?: string): Promise<void> {
  const folder = folderOf(cli, argument);
  try {
    printFolder(cli, await listAll(cli, 'kv.list', folder, 'names'), argument);
  } catch (refusal) {
    if (!hasCode(refusal, 'auth.permission-denied')) throw refusal;
    const path = `${folder.mount}/${folder.path}`;
    const found = await cli.call('search.browse', { path }).catch(() => undefined);
    if (found === undefined || found.names.length === 0) throw refusal;
    const after = cli.options.text('after') ?? '';
    const rest = found.names.filter((name) => name > after);
    const names = rest.slice(0, cli.options.number('limit') || undefined);
    const more = found.more || names.length < rest.length;
    const warnings = [
      `You may not list ${path}, so only ${found.more ? 'the first ' : ''}names that you have access to are shown`,
    ];
    const response = { revision: found.revision, names, more, warnings };
    printNames('names')(cli, response);
    cli.warn(response);
  }
}

function printFolder(cli: Cli, response: ResponseOf<'kv.list'>, argument?: string): void {
  // An empty folder is reported like a missing secret. An empty page after the last name is not a failure.
  if (response.names.length === 0 && !cli.options.has('after')) {
    const { mount, path } = folderOf(cli, argument);
    throw new StrongroomError(
      'kv.not-found',
      `No value found at ${mount}/${path}`,
      withPath({ mount, path }),
    );
  }
  printNames('names')(cli, response);
}

async function changeVersions(
  cli: Cli,
  operation: 'kv.deleteVersions' | 'kv.undelete' | 'kv.destroy',
  path: string,
  done: string,
): Promise<void> {
  const secret = (operation === 'kv.undelete' ? secretOf : secretToDelete)(cli, path);
  const versions = cli.options.list('versions').map(Number);
  const response = await cli.call(operation, { ...secret, versions });
  cli.warn(response);
  const { passedOver } = response;
  if (passedOver.length > 0) {
    const whole = `${secret.mount}/${secret.path}`;
    if (response.found === 'folder') throw isFolder(whole);
    const changed = versions.filter((version) => !passedOver.includes(version));
    const rest = changed.length === 0 ? '' : `; ${done.toLowerCase()}: ${changed.join(', ')}`;
    const why =
      response.found === 'nothing'
        ? 'there is no such secret'
        : 'it never existed, or was removed permanently';
    throw new StrongroomError(
      'kv.version-not-found',
      `No version ${passedOver.join(', ')} at ${whole}: ${why}${rest}`,
      withPath(secret),
    );
  }
  cli.printDone(`${done}: versions ${versions.join(', ')}`, response);
}

/** Returns the options of an error whose next step names this path. */
function withPath({ mount, path }: SecretPath) {
  return { details: { typedPath: `${mount}/${path}` } };
}

function encoded(values: JsonObject, cli: Cli) {
  const cas = cli.options.number('cas');
  return { data: utf8Bytes(stringifyExactly(values)), ...(cas === undefined ? {} : { cas }) };
}

function printWritten(cli: Cli, response: Written): void {
  cli.warn(response);
  // A secret without versions has no version to print.
  if (response.version === undefined) return cli.printDone('Written', response);
  cli.printResponse(response, { ...versionFields(response), revision: response.revision });
}

function versionFields(
  response: Pick<ResponseOf<'kv.get'>, 'version' | 'customMetadata' | 'offlineTtlMs'>,
): Payload {
  const { version, customMetadata: custom, offlineTtlMs } = response;
  return {
    created_time: timeText(version?.createdAtMs),
    custom_metadata: Object.keys(custom).length === 0 ? '' : custom,
    deletion_time: timeText(version?.deletedAtMs),
    destroyed: version?.destroyed === true,
    ...(offlineTtlMs === undefined ? {} : { offline_ttl: exactDurationText(offlineTtlMs) }),
    version: version?.version,
  };
}

function printSecret(
  cli: Cli,
  secret: { mount: string; path: string },
  response: ResponseOf<'kv.get'>,
): void {
  const data = dataOf(response);
  const whole = `${secret.mount}/${secret.path}`;
  const mount = response.mount || secret.mount;
  const at = { mount, path: whole.slice(mount.length + 1) };
  const { links, sources, brokenLinks: _, ...plain } = response;
  // The response of a mount without versions has neither a version nor links.
  const isLinked = response.version !== undefined && Object.keys(links).length > 0;
  const document = { ...plain, ...at, data: data ?? null, ...(isLinked ? { links, sources } : {}) };
  cli.print({
    document,
    table: () => {
      const parts = [
        renderSection('Secret Path', `${whole}\n`),
        ...(response.version === undefined
          ? []
          : [renderSection('Metadata', renderKeyValues(versionFields(response)))]),
      ];
      if (data !== undefined)
        parts.push(renderSection('Data', renderKeyValues(data, exactText, 'kept')));
      if (isLinked) parts.push(renderSection('Links', renderKeyValues(links, exactText, 'kept')));
      return parts.join('\n');
    },
  });
  if (response.partial === true)
    cli.warn({ warnings: ['This token may read only some fields. The secret may have more'] });
}

function printField(
  cli: Cli,
  secret: SecretPath,
  response: ResponseOf<'kv.get'>,
  field: string,
): void {
  const data = dataOf(response);
  if (data === undefined) {
    throw new StrongroomError(
      'kv.version-deleted',
      `Cannot print field ${JSON.stringify(field)}: this version of the secret is deleted or destroyed`,
      withPath(secret),
    );
  }
  if (!Object.hasOwn(data, field)) {
    throw new StrongroomError(
      'cli.no-such-field',
      `Cannot print field ${JSON.stringify(field)}: this version of the secret does not have it${response.partial === true ? ', or this token may not read it' : ''}`,
    );
  }
  const value = data[field];
  if (cli.format !== 'table') {
    cli.print({ document: value, table: () => '' });
    return;
  }
  // A null value is an error, because any text for it could be mistaken for the secret.
  if (value === null) {
    throw new StrongroomError(
      'cli.no-such-field',
      `Cannot print field ${JSON.stringify(field)}: the value is null, which only --format=json can show`,
    );
  }
  const text = plainNumber(value);
  printValue(cli.io, typeof text === 'string' ? text : cellText(text));
}

function dataOf({ data }: ResponseOf<'kv.get'>): JsonObject | undefined {
  return data === undefined ? undefined : (parseExactly(utf8Text(data)) as JsonObject);
}

/** Reads the data of a write. The readers of files are loaded on demand, so that other commands start quickly. */
async function readSecretData(args: readonly string[], io: Cli['io']) {
  return await (await import('../input/secret-file.ts')).readSecretData(args, io);
}
