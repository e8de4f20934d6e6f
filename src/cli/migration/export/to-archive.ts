import { PassThrough, Readable } from 'node:stream';
import { requireResponse } from '../../../client/vault-http/index.ts';
import { invalidRequest, type Payload, stringifyExactly } from '../../../lib/index.ts';
import type { http } from '../../../lib/wire/index.ts';
import { historyOf, isReadable } from '../secrets/history.ts';
import { type Collection, identityCollections, quotaCollections } from '../settings/collections.ts';
import { writableDetails } from '../settings/connection-details.ts';
import type { Mounted } from '../settings/mounts.ts';
import { dataOf } from '../source-vault.ts';
import {
  builtIn,
  collectionsOf,
  isProtected,
  itemOf,
  kindOf,
  listed,
  type Mount,
  mayHaveSecret,
  TOKENS,
} from './exported-collections.ts';
import {
  type Became,
  ExportedNamespace,
  type ExportOptions,
  mountPath,
  NEEDS_CONSENT,
} from './exported-namespace.ts';
import { reportLeft } from './left-behind.ts';

/** The version of the format in docs/reference/export.md. Fields may be added without changing it. */
const ARCHIVE_FORMAT = 1;

/** What an archive has in addition to the settings that another vault accepts. */
const READABLE: Readonly<Record<string, readonly Collection[]>> = {
  transit: [listed('keys')],
  totp: [listed('keys')],
  pki: [
    listed('keys', 'key'),
    listed('issuers', 'issuer'),
    { item: 'config/issuers' },
    listed('certs', 'cert'),
  ],
  ssh: [listed('issuers', 'issuer'), { item: 'config/issuers' }],
  database: [listed('static-roles'), listed('static-roles', 'static-creds')],
  aws: [listed('static-roles'), listed('static-roles', 'static-creds')],
  ldap: [listed('static-role'), listed('static-role', 'static-cred'), listed('library')],
  kmip: [{ item: 'config' }, { item: 'ca' }, listed('ca'), listed('listener')],
  'auth/cert': [listed('crls')],
  identity: [listed('entity/name'), listed('group/name'), ...identityCollections],
  sys: [listed('policies/acl'), listed('policies/password')],
};

/** Writes a line, and waits while the output is full. */
type Write = (line: Payload) => Promise<void>;

/** Checks the recipients, before anything is asked or read. @returns a function that encrypts a stream for them. */
export async function encrypterFor(recipients: readonly string[]) {
  const encrypter = new (await import('age-encryption')).Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      // The text isn't repeated, because it may be a private key.
      throw invalidRequest('Invalid recipient: use a public key of age, which begins with "age1"');
    }
  }
  return (plain: Readable) =>
    encrypter.encrypt(Readable.toWeb(plain) as ReadableStream<Uint8Array>);
}

/** The bytes of an archive: lines of JSON, encrypted with age. After a failure, the stream lacks its last chunk. */
export async function* archiveOf(
  options: ExportOptions,
  encrypt: Awaited<ReturnType<typeof encrypterFor>>,
): AsyncGenerator<Uint8Array> {
  const lines = new PassThrough();
  const write: Write = (line) =>
    new Promise((resolve, reject) => {
      lines.write(`${stringifyExactly(line)}\n`, (error) => (error ? reject(error) : resolve()));
    });
  const fill = async () => {
    const { namespace, mount, folder } = options.scope;
    const created = new Date().toISOString();
    await write({ kind: 'begin', format: ARCHIVE_FORMAT, created, namespace, mount, folder });
    await addNamespace(ExportedNamespace.top(options), write);
    const { remarks, untold, faults } = options.findings;
    await write({ kind: 'end', faults, remarks, untold });
    lines.end();
  };
  const encrypted = await encrypt(lines);
  fill().catch((error: Error) => lines.destroy(error));
  try {
    yield* encrypted;
  } finally {
    lines.destroy();
  }
}

async function addNamespace(namespace: ExportedNamespace, writeLine: Write): Promise<void> {
  const write: Write = (line) => writeLine({ namespace: namespace.below, ...line });
  for (const mount of await namespace.mounts()) await addMount(namespace, mount, write);
  if (!namespace.isWhole) return;
  for (const mount of [TOKENS, builtIn('identity'), builtIn('sys')])
    await addSettings(namespace, mount, write);
  if (namespace.source.namespace === '')
    for (const quotas of quotaCollections)
      await addCollection(namespace, builtIn('sys/quotas'), quotas, write);
  await reportLeft(namespace, 'archive');
  for (const name of await namespace.innerNames()) {
    const path = `sys/namespaces/${name}`;
    await write({ kind: 'item', path, data: await namespace.listed(path) });
    await addNamespace(namespace.inside(name), writeLine);
  }
}

async function addMount(namespace: ExportedNamespace, mount: Mounted, write: Write) {
  const { at, type, isVersioned } = mount;
  await write({ kind: 'item', path: mountPath(mount), data: mount.inSource });
  if (collectionsOf(mount) === undefined && READABLE[kindOf(mount)] === undefined)
    return void namespace.fault(at, `an archive cannot contain mounts of the type "${type}"`);
  if (type === 'kv')
    await namespace.each(
      `${at}/ (secrets)`,
      namespace.secrets(at, isVersioned),
      (path) => `${at}/${path}`,
      async (path) => {
        if (isVersioned) return await addVersions(namespace, at, path, write);
        const data = await namespace.listed(`${at}/${path}`);
        await write({ kind: 'secret', path: `${at}/${path}`, data });
        return 'brought';
      },
    );
  if (namespace.options.scope.folder !== '') return;
  await addSettings(namespace, mount, write);
  if (type === 'kmip') await addScopes(namespace, mount, write);
  await reportLeft(namespace, 'archive', mount);
}

function addScopes(namespace: ExportedNamespace, mount: Mount, write: Write): Promise<void> {
  const pathOf = (scope: string) => `${mount.at}/scope/${scope}`;
  return namespace.each(pathOf('*'), namespace.names(mount.at, 'scope'), pathOf, async (scope) => {
    const path = pathOf(scope);
    await write({ kind: 'item', path, data: await scopeSettings(namespace, path) });
    for (const folder of ['role', 'object'])
      await addCollection(namespace, mount, listed(`scope/${scope}/${folder}`), write);
    return 'brought';
  });
}

/** A policy may not allow reading a scope. Its keys are exported anyway. */
async function scopeSettings(namespace: ExportedNamespace, path: string): Promise<Payload> {
  const response = await namespace.source.get(path);
  if (response.status === 403)
    namespace.remark(path, 'not exported: unique_names, which needs "read" on the scope');
  if ([403, 404].includes(response.status)) return {};
  return dataOf<Payload>(requireResponse(response, `Cannot read ${path}`)) ?? {};
}

async function addVersions(namespace: ExportedNamespace, at: string, name: string, write: Write) {
  const path = `${at}/${name}`;
  const metadata = await namespace.listed<http.KvMetadata>(`${at}/metadata/${name}`);
  await write({ kind: 'metadata', path, data: metadata });
  const { versions } = historyOf(metadata);
  for (const one of versions) {
    const { version, destroyed } = one;
    if (isReadable(one, Date.now())) {
      const kind = one === versions.at(-1) ? 'secret' : 'version';
      await write({ kind, path, version, data: await namespace.version(at, name, version) });
    } else if (!destroyed) namespace.remark(path, `not exported: the deleted version ${version}`);
  }
  return 'brought' as const;
}

async function addSettings(namespace: ExportedNamespace, mount: Mount, write: Write) {
  for (const collection of [...(collectionsOf(mount) ?? []), ...(READABLE[kindOf(mount)] ?? [])])
    await addCollection(namespace, mount, collection, write);
}

function addCollection(
  namespace: ExportedNamespace,
  mount: Mount,
  collection: Collection,
  write: Write,
): Promise<void> {
  const { at, type } = mount;
  const pathOf = (name: string) => `${at}/${itemOf(collection, name)}`;
  const add = async (name: string): Promise<Became | undefined> => {
    const path = pathOf(name);
    const data = await (name === '' ? namespace.source.read(path) : namespace.listed(path));
    if (data === undefined) return undefined;
    let part: Payload | string | undefined;
    if (isProtected(mount, collection))
      part = await (type === 'transit'
        ? namespace.transitKey(at, name, data)
        : namespace.protectedPart(at, itemOf(collection, name)));
    if (part === NEEDS_CONSENT && !mayHaveSecret(collection, data)) part = undefined;
    if (typeof part === 'string') namespace.remark(path, part);
    const more = typeof part === 'string' ? { withheld: part } : part && { protected: part };
    const unmasked = 'connection_details' in data && { connection_details: writableDetails(data) };
    await write({ kind: 'item', path, data: { ...data, ...unmasked }, ...more });
    return typeof part === 'string' ? 'left' : 'brought';
  };
  return namespace.each(pathOf('*'), namespace.names(at, collection.list), pathOf, add);
}
