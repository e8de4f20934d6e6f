import { call, capabilitiesAt, may } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { CallError } from '../components/post.ts';
import type { Change } from './changes.ts';
import { locationOf, type SecretLocation } from './location.ts';
import { jsonOf, type Member, membersOf } from './members.ts';

export type Metadata = ResponseFields<'kv.getMetadata'>;
export type Version = Metadata['versions'][number];
export type Link = ResponseFields<'kv.getLinks'>['links'][number];

export type Rights = Readonly<Awaited<ReturnType<typeof rightsAt>>>;

/** A secret as the page shows it, without reading its values. */
export interface OpenSecret {
  readonly location: SecretLocation;
  readonly rights: Rights;
  /** The secret's field names; undefined if they can't be read without the values. */
  readonly names: readonly string[] | undefined;
  /** The shown version; undefined if only its path is known. */
  readonly version: Version | undefined;
  readonly metadata: Metadata | undefined;
  readonly customMetadata: Readonly<Record<string, string>>;
  /** The links of the shown version, if that is the current one. */
  readonly links: readonly Link[];
  /** The revision of this data; 0 if nothing was requested. */
  readonly revision: number;
}

/** @param version 0: the newest. @throws CallError */
export async function openSecret(path: string, version: number): Promise<OpenSecret> {
  const location = await locationOf(path);
  const rights = await rightsAt(location);
  const { mount, inside } = location;
  if (mount.type !== 'kv')
    return {
      location,
      rights,
      names: undefined,
      version: undefined,
      metadata: undefined,
      customMetadata: {},
      links: [],
      revision: 0,
    };
  const about = { mount: mount.path, path: inside };
  const [form, metadata] = await Promise.all([
    rights.names
      ? call('kv.getSubkeys', { ...about, version, depth: 1 }).catch(unlessRefused)
      : Promise.resolve(undefined),
    rights.metadata ? call('kv.getMetadata', about) : Promise.resolve(undefined),
  ]);
  const wanted = version === 0 ? metadata?.currentVersion : version;
  const isLinked =
    Boolean(form?.version?.writtenAs) && (version === 0 || version === metadata?.currentVersion);
  const linked = isLinked ? await call('kv.getLinks', about).catch(unlessRefused) : undefined;
  return {
    location,
    rights,
    names:
      form?.data === undefined ? undefined : membersOf(textOf(form.data)).map(({ name }) => name),
    version: form?.version ?? metadata?.versions.find((candidate) => candidate.version === wanted),
    metadata,
    customMetadata: form?.customMetadata ?? metadata?.customMetadata ?? {},
    links: linked?.links ?? [],
    // The two reads ran concurrently. With the lower revision, changes between them are reported again.
    revision: Math.min(form?.revision ?? metadata?.revision ?? 0, metadata?.revision ?? Infinity),
  };
}

/** Ignores a refusal, because a policy can hide the field names, or only show them after an approval. */
function unlessRefused(error: unknown): undefined {
  const codes = ['auth.permission-denied', 'auth.approval-needed'];
  if (!(error instanceof CallError && codes.includes(error.code))) throw error;
}

/** Whether the user may create a secret at this path. @throws CallError if there is no engine for them */
export async function mayCreate(path: string): Promise<boolean> {
  const at = dataPath(await locationOf(path));
  return may(await capabilitiesAt([at]), at, 'create');
}

/** The path of the values, as policies name it. */
export function dataPath({ mount, inside }: SecretLocation): string {
  return mount.type === 'kv' ? `${mount.path}/data/${inside}` : `${mount.path}/${inside}`;
}

export async function rightsAt({ mount, inside }: SecretLocation) {
  const at = (kind: string) => `${mount.path}/${kind}/${inside}`;
  const data = dataPath({ mount, inside });
  const drift = `sys/drift/${mount.path}/${inside}`;
  const copies = 'sys/sync/associations/destinations';
  const whoCan = 'sys/who-can';
  const audit = 'sys/audit/search';
  const wrap = 'sys/wrapping/wrap';
  const kinds = 'subkeys undelete destroy delete metadata rotation rotate links move promote'.split(
    ' ',
  );
  const rights = await capabilitiesAt([data, ...kinds.map(at), drift, copies, whoCan, audit, wrap]);
  const can = (path: string, capability: string) => may(rights, path, capability);
  const isVersioned = mount.type === 'kv';
  const someFields = isVersioned && can(data, 'read-fields') && !can(data, 'read');
  return {
    read: can(data, 'read'),
    /** The user may read only some fields, so they can't replace the secret without erasing the others. */
    someFields,
    // A user who may read the values may also see the field names.
    names: isVersioned && (can(at('subkeys'), 'read') || can(data, 'read')),
    write: can(data, 'update') && !someFields,
    patch: isVersioned && can(data, 'patch'),
    share: can(data, 'read') && can(wrap, 'update'),
    move:
      can(at('move'), 'update') &&
      can(at('metadata'), 'delete') &&
      (can(data, 'read') || can(at('move'), 'sudo')),
    promote: [data, at('promote')].some((path) => can(path, 'update') || can(path, 'create')),
    moveHere: can(data, 'create') && can(at('metadata'), 'create'),
    deleteVersions: isVersioned && can(at('delete'), 'update'),
    deleteNewest: isVersioned && can(data, 'delete'),
    undelete: isVersioned && can(at('undelete'), 'update'),
    destroy: isVersioned && can(at('destroy'), 'update'),
    metadata: isVersioned && can(at('metadata'), 'read'),
    writeMetadata: isVersioned && can(at('metadata'), 'update'),
    patchMetadata: isVersioned && can(at('metadata'), 'patch'),
    erase: can(isVersioned ? at('metadata') : data, 'delete'),
    whoCan: can(whoCan, 'read') && can(whoCan, 'sudo'),
    audit: can(audit, 'read') && can(audit, 'sudo'),
    programs: can(drift, 'read'),
    copies: isVersioned && can(copies, 'read'),
    rotation: isVersioned && can(at('rotation'), 'read'),
    writeRotation: can(at('rotation'), 'create') && can(data, 'read') && can(data, 'update'),
    rotate: isVersioned && can(at('rotate'), 'update'),
    linkPermissions: isVersioned && can(at('links'), 'read'),
    link: isVersioned && can(data, 'read') && can(data, 'patch'),
    allowLink: can(at('links'), 'update') && can(data, 'read') && can(data, 'update'),
    withdrawLink: can(at('links'), 'delete'),
  };
}

/** The values of a secret. In the audit log, this counts as reading it. */
export interface Content {
  readonly members: readonly Member[];
  /** The declarations of all links, by field. */
  readonly declarations?: ReadonlyMap<string, string>;
  /** The declarations of links that don't work. Their fields are not among the members. */
  readonly brokenLinks?: Readonly<Record<string, string>>;
  readonly version: number;
  readonly revision: number;
}

/** @param version 0: the newest. @throws CallError */
export async function readSecret(
  { mount, inside }: SecretLocation,
  version: number,
): Promise<Content> {
  const about = { mount: mount.path, path: inside };
  if (mount.type !== 'kv') {
    const { data } = await call('kv1.get', about);
    return { members: membersOf(textOf(data)), version: 0, revision: 0 };
  }
  const { data, revision, ...rest } = await call('kv.get', {
    ...about,
    version,
    skipBrokenLinks: true,
  });
  const read = rest.version?.version ?? 0;
  if (data === undefined)
    throw new CallError({
      code: 'kv.version-deleted',
      message: `Version ${read} is deleted and cannot be read`,
    });
  const broken = Object.entries(rest.links).filter(([field]) =>
    Object.hasOwn(rest.brokenLinks, field),
  );
  const brokenLinks = Object.fromEntries(broken);
  const declarations = new Map(Object.entries(rest.links));
  return { members: membersOf(textOf(data)), declarations, brokenLinks, version: read, revision };
}

/**
 * @param cas the version that is replaced; 0: the secret must not exist; undefined: any version.
 * @param links links to keep although `json` lacks their fields. Others stay if their values are unchanged.
 * @param isOutdated replaces `cas` for KV 1, which has none.
 * @throws CallError `kv.check-and-set-mismatch` if somebody else has changed it in the meantime
 */
export async function writeSecret(
  location: SecretLocation,
  json: string,
  cas: number | undefined,
  links: Readonly<Record<string, string>> = {},
  isOutdated = async () => cas === 0 && (await isTaken(location)),
): Promise<void> {
  const { mount, inside } = location;
  const about = { mount: mount.path, path: inside, data: base64Of(json) };
  if (mount.type === 'kv') {
    await call('kv.put', { ...about, links, ...(cas === undefined ? {} : { cas }) });
    return;
  }
  const recheck = async () => {
    const message = cas === 0 ? 'The secret already exists' : 'The secret has changed meanwhile';
    if (await isOutdated()) throw new CallError({ code: 'kv.check-and-set-mismatch', message });
  };
  await recheck();
  await call('kv1.put', about, { recheck });
}

/** Changes single fields, for users who may not replace the secret. @throws CallError */
export async function patchSecret(
  { mount, inside }: SecretLocation,
  changes: readonly Change[],
  cas: number | undefined,
  links: Readonly<Record<string, string>>,
): Promise<void> {
  // A merge patch merges objects, and reads null as a removal (RFC 7396), so it would store something else.
  if (changes.some(({ to }) => /^(?:\{|null)/.test(to?.raw ?? '')))
    throw new CallError({
      code: 'console.refused',
      message: 'You may only patch this secret, so a changed value cannot be an object or null',
    });
  const data = base64Of(jsonOf(changes.map(({ name, to }) => to ?? { name, raw: 'null' })));
  await call('kv.patch', { mount: mount.path, path: inside, data, links, cas });
}

/** Deletes a version so that it can be restored. With only `delete` on its data, that must be the newest. */
export async function deleteVersion(
  { location, rights }: Pick<OpenSecret, 'location' | 'rights'>,
  version: number | undefined,
) {
  const about = { mount: location.mount.path, path: location.inside };
  if (rights.deleteVersions && version !== undefined)
    return await call('kv.deleteVersions', { ...about, versions: [version] });
  // This operation names no version, so it would delete a newer one unseen.
  if (rights.metadata && (await call('kv.getMetadata', about)).currentVersion !== version)
    throw new CallError({
      code: 'kv.changed-since-preview',
      message: `${about.path} has a newer version, so it was not deleted`,
    });
  return await call('kv.delete', about);
}

/** Whether a secret exists that an unversioned engine would overwrite. Users who may not read it can't know. */
async function isTaken(location: SecretLocation): Promise<boolean> {
  try {
    await readSecret(location, 0);
    return true;
  } catch {
    return false;
  }
}

export function isGone({ destroyed, deletedAtMs }: Version): boolean {
  return destroyed || (deletedAtMs !== 0 && deletedAtMs <= Date.now());
}

export function textOf(base64: string): string {
  return new TextDecoder().decode(bytesOf(base64));
}

export function bytesOf(base64: string) {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

export function base64Of(content: string | Uint8Array): string {
  const bytes = typeof content === 'string' ? new TextEncoder().encode(content) : content;
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}
