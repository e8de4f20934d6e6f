// Writes and reads the secrets of a case with the root token.
import type { Payload } from '../../../../../src/lib/index.ts';
import { json, parsed, type VaultFixture } from '../../../../harness/vault.ts';
import { LINK, type PlannedSecret, split } from './random-case.ts';

export interface StoredSecret {
  readonly versions: readonly {
    /** Its first number, because a version with links gets another whenever a source changes. */
    readonly version: number;
    readonly state: 'present' | 'deleted' | 'destroyed';
    /** Without linked fields. */
    readonly data: Payload;
  }[];
  /** The fields of a `kv.putMetadata` that would set them. */
  readonly settings: Payload;
  /** The secrets that may link to it. */
  readonly linking: readonly string[];
  readonly isRotated?: boolean;
}

export type Stored = ReadonlyMap<string, StoredSecret>;

export async function storedSecrets(v: VaultFixture): Promise<Stored> {
  const all = new Map<string, StoredSecret>();
  for (const path of (await v.call('kv.scan', { mount: 'two' })).names)
    all.set(`two/${path}`, await versioned(v, { mount: 'two', path }));
  for (const path of (await v.call('kv1.scan', { mount: 'one' })).names) {
    const data = ownFields(await v.call('kv1.get', { mount: 'one', path }));
    const versions = [{ version: 1, state: 'present', data }] as const;
    all.set(`one/${path}`, { versions, settings: {}, linking: [] });
  }
  return all;
}

/** Erases the secrets at these paths, and writes those again that are planned there. */
export async function reset(
  v: VaultFixture,
  planned: readonly PlannedSecret[],
  paths: readonly string[],
): Promise<void> {
  for (const at of paths.map(split))
    await v.call(at.mount === 'two' ? 'kv.deleteMetadata' : 'kv1.delete', at);
  const secrets = planned.filter(({ whole }) => paths.includes(whole));
  for (const secret of secrets) await write(v, secret);
  // This comes last, because nothing can link to a deleted source.
  for (const { whole, deleted } of secrets.toReversed())
    if (whole.startsWith('two/') && deleted.length > 0)
      await v.call('kv.deleteVersions', { ...split(whole), versions: [...deleted] });
}

export function ownFields({ data }: { readonly data?: unknown }): Payload {
  const { [LINK.field]: _, ...own } = (data === undefined ? {} : parsed(data)) as Payload;
  return own;
}

async function write(v: VaultFixture, secret: PlannedSecret): Promise<void> {
  const { whole, versions, tag, casRequired } = secret;
  const at = split(whole);
  if (at.mount === 'one') {
    await v.call('kv1.put', { ...at, data: json(versions[0]) });
    return;
  }
  const source = split(LINK.source);
  const links = whole === LINK.linking ? { [LINK.field]: `${source.path}#cert` } : {};
  if (whole === LINK.linking) await v.call('kv.allowLink', { ...source, to: [at.path] });
  for (const data of versions) await v.call('kv.put', { ...at, data: json(data), links });
  const customMetadata = { entries: { owner: tag } };
  await v.call('kv.putMetadata', { ...at, casRequired, customMetadata });
  if (secret.isRotated) await v.call('kv.putRotation', { ...at, rotationPeriodMs: 86_400_000 });
}

async function versioned(v: VaultFixture, at: ReturnType<typeof split>): Promise<StoredSecret> {
  const metadata = await v.call('kv.getMetadata', at);
  const versions: StoredSecret['versions'][number][] = [];
  for (const { version, writtenAs, destroyed } of metadata.versions) {
    const read = await v.call('kv.get', { ...at, version, skipBrokenLinks: true });
    const state = read.data === undefined ? 'deleted' : 'present';
    versions.push({
      version: writtenAs || version,
      state: destroyed ? 'destroyed' : state,
      data: ownFields(read),
    });
  }
  const entries = metadata.customMetadata;
  const settings = {
    casRequired: metadata.casRequired || undefined,
    maxVersions: metadata.maxVersions || undefined,
    customMetadata: Object.keys(entries).length === 0 ? undefined : { entries },
  };
  const { permissions } = await v.call('kv.getLinks', at);
  const isRotated = (await v.codeOf('kv.getRotation', at)) === 'ok';
  return { versions, settings, linking: permissions.map(({ to }) => to), isRotated };
}
