import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { removalOf } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { CommandFailure, Refused } from './failures.ts';
import { dataOfArgs, type VaultCall } from './form.ts';
import { noValue } from './paths.ts';
import { keyValues, sorted } from './printer.ts';

export interface SecretAddress {
  readonly mount: string;
  /** The path below the mount. */
  readonly path: string;
  readonly isVersioned: boolean;
}

export const mounted = {
  mount: flag.text('the mount path of the engine; the argument is then the path below it'),
};
export const metadataFlags = {
  'max-versions': flag.count('how many versions to keep'),
  'cas-required': flag.switch(
    'require check-and-set: every write must specify the current version',
  ),
  'delete-version-after': flag.duration('delete new versions after this time'),
  'custom-metadata': flag.pairs('custom metadata'),
};

export async function getSecret(c: VaultCall<'mount' | 'version' | 'field'>): Promise<void> {
  const secret = await locate(c);
  const version = c.options.text('version');
  const at = pathIn(secret, 'data');
  const query = version === undefined ? '' : `?version=${encodeURIComponent(version)}`;
  const { body } = await c.api.send<http.Envelope<http.KvSecret>>('GET', `${at}${query}`);
  if (!body?.data) throw noValue(c, at, body);
  const { data, metadata } = secret.isVersioned ? body.data : { data: body.data };
  const field = c.options.text('field');
  if (field !== undefined && data === null) throw new CommandFailure(`No data found at ${at}`);
  // -field=data prints the whole secret, unless the secret has a field of that name.
  if (await c.out.field(field === 'data' && data && !('data' in data) ? { data } : data)) return;
  await c.out.sections(body, {
    ...(metadata && { 'Secret Path': `${at}\n`, Metadata: keyValues(sorted(metadata)) }),
    ...(data && { Data: keyValues(sorted(data)) }),
  });
}

export async function putSecret(c: VaultCall<'mount' | 'cas'>): Promise<void> {
  const data = await dataOfArgs(c, { isSecret: true });
  if (Object.keys(data).length === 0) throw usageError('Must supply data');
  const secret = await locate(c);
  await writeSecret(
    c,
    secret,
    'PUT',
    secret.isVersioned ? { data, options: { cas: casOf(c) } } : data,
  );
}

export async function patchSecret(
  c: VaultCall<'mount' | 'cas' | 'remove-data' | 'method'>,
): Promise<void> {
  const data = {
    ...(await dataOfArgs(c, { isSecret: true })),
    ...removalOf(c.options.list('remove-data')),
  };
  if (Object.keys(data).length === 0) throw usageError('Must supply data');
  const secret = await locate(c);
  if (!secret.isVersioned) throw new CommandFailure('K/V engine mount must be version 2 for patch');
  const method = c.options.text('method') || undefined;
  const cas = casOf(c) || undefined;
  if (method !== 'rw') {
    try {
      return await writeSecret(c, secret, 'PATCH', { data, options: { cas } });
    } catch (error) {
      const isForbidden = error instanceof Refused && error.status === 403;
      if (method === 'patch' || !isForbidden) throw error;
    }
  }
  const at = pathIn(secret, 'data');
  const current = await c.api.getData<http.KvSecret>(at);
  if (!current?.data) throw noValue(c, at);
  const merged = Object.entries({ ...current.data, ...data }).filter(([key]) => data[key] !== null);
  const options = { cas: cas ?? current.metadata.version };
  await writeSecret(c, secret, 'PUT', { data: Object.fromEntries(merged), options });
}

export async function deleteSecret(c: VaultCall<'mount' | 'versions'>): Promise<void> {
  const secret = await locate(c);
  const named = versionsOf(c);
  if (named === undefined) await c.api.send('DELETE', pathIn(secret, 'data'));
  else await c.api.send('PUT', pathIn(secret, 'delete'), { versions: named });
  c.out.done(`Success! Data deleted (if it existed) at: ${pathIn(secret, 'data')}`);
}

export async function rollBack(c: VaultCall<'mount' | 'version'>): Promise<void> {
  const secret = await locate(c);
  if (!secret.isVersioned)
    throw new CommandFailure(`${secret.mount}/ has no versions to roll back`);
  const at = pathIn(secret, 'data');
  const version = c.options.text('version');
  if (version === undefined) throw usageError('"-version" must be specified');
  const current = await c.api.getData<http.KvSecret>(at);
  const { data } = (await c.api.getData<http.KvSecret>(`${at}?version=${version}`)) ?? {};
  if (data == null) throw noValue(c, at);
  const options = { cas: current?.metadata?.version };
  await c.out.envelope(await c.api.fetch('PUT', at, { data, options }));
}

export async function getMetadata(c: VaultCall<'mount'>): Promise<void> {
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

async function writeSecret(
  c: VaultCall,
  secret: SecretAddress,
  method: string,
  data: object,
): Promise<void> {
  const at = pathIn(secret, 'data');
  const { status, body } = await c.api.send(method, at, data);
  if (status === 404) throw noValue(c, at);
  if (body === undefined) return c.out.done(`Success! Data written to: ${at}`);
  if (await c.out.field(body.data)) return c.out.warn(body.warnings);
  if (c.out.isTable) c.out.warn(body.warnings);
  const metadata = keyValues(sorted(body.data ?? {}));
  await c.out.sections(body, { 'Secret Path': `${at}\n`, Metadata: metadata });
}

export async function sendVersions(c: VaultCall<'mount' | 'versions'>, how: string): Promise<void> {
  const at = pathIn(await locate(c), how);
  const named = versionsOf(c);
  if (named === undefined) throw usageError('No versions provided, use the "-versions" flag');
  await c.api.send('PUT', at, { versions: named });
  c.out.done(`Success! Data written to: ${at}`);
}

export async function writeMetadata(
  c: VaultCall<'mount' | keyof typeof metadataFlags>,
  method: string,
  dropped: readonly string[] = [],
): Promise<void> {
  const at = pathIn(await locate(c), 'metadata');
  const { options } = c;
  const notes = { ...options.pairs('custom-metadata'), ...removalOf(dropped) };
  const { body } = await c.api.send(method, at, {
    max_versions: options.text('max-versions'),
    cas_required: options.value('cas-required'),
    delete_version_after: options.text('delete-version-after'),
    custom_metadata: Object.keys(notes).length === 0 ? undefined : notes,
  });
  c.out.warn(body?.warnings);
  c.out.done(`Success! Data written to: ${at}`);
}

function casOf({ options }: VaultCall<'cas'>): number | undefined {
  const version = options.number('cas');
  return version === undefined || version < 0 ? undefined : version;
}

function versionsOf({ options }: VaultCall<'versions'>): readonly string[] | undefined {
  if (!options.has('versions')) return undefined;
  return options.list('versions').flatMap((item) => item.split(','));
}

/**
 * Returns where a secret is, from `-mount=secret db` or `secret/db`. Only the server knows where the mount ends in the
 * second form.
 */
export async function locate(c: VaultCall<'mount'>): Promise<SecretAddress> {
  const [argument = ''] = c.args.map(trimSlashes);
  const named = c.options.text('mount') || undefined;
  const whole =
    named === undefined ? argument : `${trimSlashes(named)}/${argument}`.replace(/\/$/, '');
  if (whole === '') throw usageError('Not enough arguments (expected 1, got 0)');
  return await addressOf(c, whole);
}

export async function addressOf(c: VaultCall, whole: string): Promise<SecretAddress> {
  const found = await c.api.getData<http.Mount & { readonly path: string }>(
    `sys/internal/ui/mounts/${whole}`,
  );
  const mount = trimSlashes(found?.path ?? whole.split('/')[0] ?? '');
  const rest = whole.slice(mount.length + 1);
  return { mount, path: rest, isVersioned: found?.options?.version === '2' };
}

/**
 * Returns the API path of a secret's data, metadata or versions, or of a folder.
 * @throws StrongroomError `cli.usage` if KV version 1 has no such path. The request would change the secret itself.
 */
export function pathIn({ mount, path, isVersioned }: SecretAddress, kind: string): string {
  if (!isVersioned && kind !== 'data' && kind !== 'folder')
    throw usageError(`Versions and metadata are not supported on KV Version 1, which ${mount}/ is`);
  const prefix = kind === 'folder' ? 'metadata' : kind;
  const at = isVersioned ? `${mount}/${prefix}/${path}` : `${mount}/${path}`;
  return at.replace(/\/$/, '');
}
