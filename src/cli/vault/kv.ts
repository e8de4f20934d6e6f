import type { http } from '../../wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { Refused } from './api.ts';
import { type CommandCall, command, dataOfArgs, type VaultCommands } from './command.ts';
import { CommandFailure } from './command-end.ts';
import { count, duration, isSwitch, list, pairs, printed, text } from './flags.ts';
import { listAt, noValue } from './paths.ts';
import { keyValues, sorted } from './printer.ts';

interface SecretAddress {
  readonly mount: string;
  /** The path below the mount. */
  readonly path: string;
  readonly isVersioned: boolean;
}

const mounted = {
  mount: text('the mount path of the engine; the argument is then the path below it'),
};
const cas = count('only write if this is the current version; 0: only if the secret is new');
const versions = { versions: list('the versions, with commas') };
const settings = {
  'max-versions': count('how many versions to keep'),
  'cas-required': isSwitch('every write must name the current version'),
  'delete-version-after': duration('delete new versions after this time'),
  'custom-metadata': pairs('custom metadata'),
};

/** Commands for secrets, in both versions of the engine. */
export const kvCommands: VaultCommands = {
  'kv get': command({
    about: 'read a secret',
    args: ['path'],
    flags: { ...mounted, ...printed, version: count('this version instead of the latest') },
    run: get,
  }),
  'kv put': command({
    about: 'write a secret, replacing all its keys',
    args: ['path', 'data...'],
    flags: { ...mounted, ...printed, cas },
    async run(c) {
      const data = await dataOfArgs(c);
      if (Object.keys(data).length === 0) throw usageError('Must supply data');
      const secret = await locate(c);
      const options = { cas: casOf(c) };
      await write(c, secret, 'PUT', secret.isVersioned ? { data, options } : data);
    },
  }),
  'kv patch': command({
    about: 'change some keys of a secret',
    args: ['path', 'data...'],
    flags: {
      ...mounted,
      ...printed,
      cas,
      'remove-data': list('a key to remove'),
      method: text(
        'patch: in one request; rw: by reading and writing; default: whichever is allowed',
        {
          choices: ['patch', 'rw'],
        },
      ),
    },
    run: patch,
  }),
  'kv delete': command({
    about: 'delete the latest version, or others; "kv undelete" brings them back',
    args: ['path'],
    flags: { ...mounted, ...versions, format: printed.format },
    async run(c) {
      const secret = await locate(c);
      const named = versionsOf(c);
      if (named === undefined) await c.api.send('DELETE', pathIn(secret, 'data'));
      else await c.api.send('PUT', pathIn(secret, 'delete'), { versions: named });
      c.out.done(`Success! Data deleted (if it existed) at: ${pathIn(secret, 'data')}`);
    },
  }),
  'kv undelete': command({
    about: 'restore deleted versions',
    args: ['path'],
    flags: { ...mounted, ...versions, format: printed.format },
    run: (c) => changeVersions(c, 'undelete'),
  }),
  'kv destroy': command({
    about: 'erase versions permanently',
    args: ['path'],
    flags: { ...mounted, ...versions, format: printed.format },
    run: (c) => changeVersions(c, 'destroy'),
  }),
  'kv list': command({
    about: 'list the names in a folder',
    args: ['[path]'],
    flags: { ...mounted, format: printed.format },
    run: async (c) => listAt(c, pathIn(await locate(c), 'metadata'), { how: 'list' }),
  }),
  'kv scan': command({
    about: 'list the names in a folder and all folders below it',
    args: ['[path]'],
    flags: { ...mounted, format: printed.format },
    run: async (c) => listAt(c, pathIn(await locate(c), 'metadata'), { how: 'scan' }),
  }),
  'kv rollback': command({
    about: 'make an older version the current one again',
    args: ['path'],
    flags: { ...mounted, ...printed, version: count('the version to restore') },
    async run(c) {
      const secret = await locate(c);
      const at = pathIn(secret, 'data');
      const version = c.flags.text('version');
      if (version === undefined) throw usageError('"-version" must be specified');
      const current = await c.api.getData<http.KvSecret>(at);
      const { data } = (await c.api.getData<http.KvSecret>(`${at}?version=${version}`)) ?? {};
      if (data == null) throw noValue(c, at);
      await write(c, secret, 'PUT', { data, options: { cas: current?.metadata?.version } });
    },
  }),
  'kv enable-versioning': command({
    about: 'turn on versions for an engine',
    args: ['path'],
    flags: { format: printed.format },
    request: (_, mount) => ['PUT', `sys/mounts/${mount}/tune`, { options: { version: '2' } }],
    done: (mount) => `Success! Tuned the secrets engine at: ${mount}/`,
  }),
  'kv metadata get': command({
    about: 'show the versions and metadata of a secret',
    args: ['path'],
    flags: { ...mounted, ...printed },
    run: getMetadata,
  }),
  'kv metadata put': command({
    about: 'set the settings and metadata of a secret',
    args: ['path'],
    flags: { ...mounted, ...settings, format: printed.format },
    run: (c) => writeMetadata(c, 'PUT'),
  }),
  'kv metadata patch': command({
    about: 'change some settings and metadata of a secret',
    args: ['path'],
    flags: {
      ...mounted,
      ...settings,
      format: printed.format,
      'remove-custom-metadata': list('a key of the custom metadata to remove'),
    },
    run: (c) => writeMetadata(c, 'PATCH', c.flags.all('remove-custom-metadata')),
  }),
  'kv metadata delete': command({
    about: 'erase a secret with all its versions permanently',
    args: ['path'],
    flags: mounted,
    async run(c) {
      const at = pathIn(await locate(c), 'metadata');
      await c.api.send('DELETE', at);
      c.out.done(`Success! Data deleted (if it existed) at: ${at}`);
    },
  }),
};

async function get(c: CommandCall<'mount' | 'version' | 'field'>): Promise<void> {
  const secret = await locate(c);
  const version = c.flags.text('version');
  const at = pathIn(secret, 'data');
  const query = version === undefined ? '' : `?version=${encodeURIComponent(version)}`;
  const { body } = await c.api.send<http.Envelope<http.KvSecret>>('GET', `${at}${query}`);
  if (!body?.data) throw noValue(c, at, body);
  const { data, metadata } = secret.isVersioned ? body.data : { data: body.data };
  const field = c.flags.text('field');
  if (field !== undefined && data === null) throw new CommandFailure(`No data found at ${at}`);
  // -field=data prints the whole secret, unless the secret has a field of that name.
  if (await c.out.field(field === 'data' && data && !('data' in data) ? { data } : data)) return;
  await c.out.sections(body, {
    ...(metadata && { 'Secret Path': `${at}\n`, Metadata: keyValues(sorted(metadata)) }),
    ...(data && { Data: keyValues(sorted(data)) }),
  });
}

async function patch(c: CommandCall<'mount' | 'cas' | 'remove-data' | 'method'>): Promise<void> {
  // Null removes a member in a merge patch (RFC 7396).
  const dropped = (c.flags.all('remove-data') ?? []).map((name) => [name, null]);
  const data = { ...(await dataOfArgs(c)), ...Object.fromEntries(dropped) };
  if (Object.keys(data).length === 0) throw usageError('Must supply data');
  const secret = await locate(c);
  if (!secret.isVersioned) throw new CommandFailure('K/V engine mount must be version 2 for patch');
  const method = c.flags.text('method') || undefined;
  const cas = casOf(c) || undefined;
  if (method !== 'rw') {
    try {
      return await write(c, secret, 'PATCH', { data, options: { cas } });
    } catch (error) {
      const isForbidden = error instanceof Refused && error.status === 403;
      if (method === 'patch' || !isForbidden) throw error;
    }
  }
  const at = pathIn(secret, 'data');
  const current = await c.api.getData<http.KvSecret>(at);
  if (!current?.data) throw noValue(c, at);
  const merged = Object.entries({ ...current.data, ...data }).filter(([, value]) => value !== null);
  const options = { cas: cas ?? current.metadata.version };
  await write(c, secret, 'PUT', { data: Object.fromEntries(merged), options });
}

async function getMetadata(c: CommandCall<'mount'>): Promise<void> {
  const at = pathIn(await locate(c), 'metadata');
  const { body } = await c.api.send<http.Envelope<http.KvMetadata>>('GET', at);
  if (!body?.data) throw noValue(c, at, body);
  const { versions, ...metadata } = body.data;
  if (await c.out.field(body.data)) return;
  const ofVersions = Object.entries(versions).map(([version, one]) => [
    `Version ${version}`,
    keyValues(sorted(one)),
  ]);
  await c.out.sections(body, {
    'Metadata Path': `${at}\n`,
    Metadata: keyValues(sorted(metadata)),
    ...Object.fromEntries(ofVersions),
  });
}

async function write(
  c: CommandCall<never>,
  secret: SecretAddress,
  method: string,
  data: object,
): Promise<void> {
  const at = pathIn(secret, 'data');
  const { status, body } = await c.api.send(method, at, data);
  if (status === 404) throw noValue(c, at);
  if (body === undefined) return c.out.done(`Success! Data written to: ${at}`);
  if (await c.out.field(body.data)) return;
  const metadata = keyValues(sorted(body.data ?? {}));
  await c.out.sections(body, { 'Secret Path': `${at}\n`, Metadata: metadata });
}

async function changeVersions(c: CommandCall<'mount' | 'versions'>, how: string): Promise<void> {
  const at = pathIn(await locate(c), how);
  const named = versionsOf(c);
  if (named === undefined) throw usageError('No versions provided, use the "-versions" flag');
  await c.api.send('PUT', at, { versions: named });
  c.out.done(`Success! Data written to: ${at}`);
}

async function writeMetadata(
  c: CommandCall<'mount' | keyof typeof settings>,
  method: string,
  dropped: readonly string[] = [],
): Promise<void> {
  const at = pathIn(await locate(c), 'metadata');
  const { flags } = c;
  const notes = {
    ...flags.pairs('custom-metadata'),
    // Null removes a member in a merge patch (RFC 7396).
    ...Object.fromEntries(dropped.map((name) => [name, null])),
  };
  await c.api.send(method, at, {
    max_versions: flags.text('max-versions'),
    cas_required: flags.flag('cas-required'),
    delete_version_after: flags.text('delete-version-after'),
    custom_metadata: Object.keys(notes).length === 0 ? undefined : notes,
  });
  c.out.done(`Success! Data written to: ${at}`);
}

function casOf({ flags }: CommandCall<'cas'>): number | undefined {
  const version = flags.count('cas');
  return version === undefined || version < 0 ? undefined : version;
}

function versionsOf({ flags }: CommandCall<'versions'>): readonly string[] | undefined {
  return flags.all('versions')?.flatMap((one) => one.split(','));
}

/**
 * Returns where a secret is, from `-mount=secret db` or `secret/db`. Only the server knows where the mount ends in the
 * second form.
 */
async function locate(c: CommandCall<'mount'>): Promise<SecretAddress> {
  const [argument = ''] = c.args.map(trimSlashes);
  const named = c.flags.text('mount') || undefined;
  const whole =
    named === undefined ? argument : `${trimSlashes(named)}/${argument}`.replace(/\/$/, '');
  if (whole === '') throw usageError('Not enough arguments (expected 1, got 0)');
  const found = await c.api.getData<http.Mount & { readonly path: string }>(
    `sys/internal/ui/mounts/${whole}`,
  );
  const mount = trimSlashes(found?.path ?? whole.split('/')[0] ?? '');
  const rest = whole.slice(mount.length + 1);
  return { mount, path: rest, isVersioned: found?.options?.version === '2' };
}

function pathIn({ mount, path, isVersioned }: SecretAddress, kind: string): string {
  const at = isVersioned ? `${mount}/${kind}/${path}` : `${mount}/${path}`;
  return at.replace(/\/$/, '');
}
