import {
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../../client/vault-http/index.ts';
import { invalidRequest, type Payload, sleep, waitingClock } from '../../../lib/index.ts';
import type { http } from '../../../lib/wire/index.ts';
import { isItemFailure } from '../item-failure.ts';
import { Accessors } from '../settings/accessors.ts';
import { quotaCollections } from '../settings/collections.ts';
import { identitySets } from '../settings/identities.ts';
import { isSameHere, type Mounted, mountSet } from '../settings/mounts.ts';
import { NamesOfIds } from '../settings/names-of-ids.ts';
import { policySet } from '../settings/policies.ts';
import { dataOf } from '../source-vault.ts';
import { TargetVault } from '../target-vault.ts';
import { builtIn, collectionsOf, listed, TOKENS } from './exported-collections.ts';
import { ExportedNamespace, type ExportOptions, joined } from './exported-namespace.ts';
import { Issuers, totpKey, transitKey } from './key-items.ts';
import { reportLeft } from './left-behind.ts';
import { type ExportItem, putSet, type VaultExport } from './put-item.ts';
import { putPlain, putVersioned } from './put-secret.ts';
import { defaultPolicy, putCollection, setOf, tokenLifetimes } from './put-settings.ts';

/** Vault prepares a new versioned engine in the background, and refuses requests until then. */
const PREPARING = { attempts: 100, pauseMs: 100 };
const [IDENTITY, QUOTAS] = [builtIn('identity'), builtIn('sys/quotas')];

export interface VaultOptions extends ExportOptions {
  readonly target: VaultHttp;
  /** The namespace of the other vault that receives the export. It must exist. */
  readonly targetNamespace: string;
  readonly isVerifying: boolean;
  readonly overwrites: boolean;
}

/** Copies into a running Vault or OpenBao, or compares with it. It can be repeated, and skips what is the same. */
export async function exportToVault(options: VaultOptions): Promise<void> {
  const top = runIn(options, ExportedNamespace.top(options));
  const id = await top.source.clusterId();
  const isSameCluster = id !== undefined && id === (await top.settings.clusterId());
  if (isSameCluster && options.targetNamespace === top.source.namespace)
    throw invalidRequest('Cannot export a vault into itself: both addresses belong to one cluster');
  await putNamespace(options, top);
}

function runIn(options: VaultOptions, namespace: ExportedNamespace): VaultExport {
  const { target, signal, isVerifying, overwrites } = options;
  const there = joined(options.targetNamespace, namespace.below);
  const send = async (request: Pick<VaultHttpRequest, 'method' | 'path' | 'query'>) => {
    const response = await target.send({ ...request, namespace: there, signal });
    if (response.status === 404) return undefined;
    return dataOf(requireResponse(response, `Cannot use ${request.path} there`));
  };
  return {
    namespace,
    source: namespace.source,
    settings: new TargetVault(target, there, signal, 'there'),
    isVerifying,
    overwrites,
    created: new Set(),
    remove: async (path) => void (await send({ method: 'DELETE', path })),
    readTargetVersion: async (path, version) =>
      (await send({ method: 'GET', path, query: { version: `${version}` } }))?.['data'],
    listTarget: async (path) =>
      ((await send({ method: 'GET', path, query: { list: 'true' } })) as http.List | undefined)
        ?.keys ?? [],
  };
}

async function putNamespace(options: VaultOptions, run: VaultExport): Promise<void> {
  const { namespace, source, settings } = run;
  const mounts = await putMounts(run);
  const guarded = await guardedMethods(run, mounts);
  if (namespace.isWhole) await putIdentitiesAndPolicies(run);
  for (const mount of mounts) if (!guarded.has(mount)) await putContent(run, mount);
  if (!namespace.isWhole) return;
  if (source.namespace === '' && options.targetNamespace === '')
    for (const quotas of quotaCollections) await putCollection(run, QUOTAS, quotas);
  await reportLeft(namespace, 'vault');
  for (const name of await namespace.innerNames()) {
    const path = `sys/namespaces/${name}`;
    const item: ExportItem = {
      path,
      readSource: async () => ({
        custom_metadata: (await namespace.listed(path))['custom_metadata'],
      }),
      readTarget: () => settings.read(path),
      write: async (metadata) => void (await settings.write(path, metadata)),
    };
    await putSet(run, { name: path, items: () => [item] });
    if ((await settings.read(path).catch(unlessItemFailure)) !== undefined)
      await putNamespace(options, runIn(options, namespace.inside(name)));
  }
}

/** Creates the mounts. @returns those that the other vault now has with the same type. */
async function putMounts(run: VaultExport): Promise<readonly Mounted[]> {
  const all = await run.namespace.mounts();
  const present: Mounted[] = [];
  for (const base of ['sys/mounts', 'sys/auth'] as const) {
    const mounts = all.filter(({ at }) => at.startsWith('auth/') === (base === 'sys/auth'));
    const known = mounts.filter((mount) => collectionsOf(mount) !== undefined);
    for (const { at, type } of mounts.filter((mount) => !known.includes(mount)))
      run.namespace.fault(at, `mounts of the type "${type}" cannot be exported to another vault`);
    const missing: Mounted[] = [];
    for (const mount of known) if (!(await isSameHere(run, base, mount))) missing.push(mount);
    // A folder doesn't change the settings of a mount that it shares with others.
    await putSet(run, mountSet(run, base, run.namespace.options.scope.folder ? missing : known));
    for (const mount of known) if (await isSameHere(run, base, mount)) present.push(mount);
  }
  return present;
}

/**
 * The auth methods whose logins need a second factor here, but wouldn't in the other vault. Their users and roles are
 * held back, so that an export never opens a weaker login.
 */
async function guardedMethods(run: VaultExport, mounts: readonly Mounted[]) {
  const { namespace, settings } = run;
  const guarded = new Set<Mounted>();
  const methods = mounts.filter(({ at }) => at.startsWith('auth/'));
  if (methods.length === 0) return guarded;
  for await (const name of namespace.names('identity', 'mfa/login-enforcement')) {
    const path = `identity/mfa/login-enforcement/${name}`;
    if ((await settings.read(path)) !== undefined) continue;
    const rule = await namespace.listed<Record<string, readonly string[] | null>>(path);
    const isForPeople = rule['identity_entity_ids']?.length || rule['identity_group_ids']?.length;
    for (const method of methods) {
      const isNamed =
        rule['auth_method_accessors']?.includes(method.accessor) ||
        rule['auth_method_types']?.includes(method.type);
      if (!isForPeople && !isNamed) continue;
      guarded.add(method);
      namespace.fault(
        method.at,
        'its users and roles are held back, because they would log in without their second factor',
        `set up ${path} there, and export again`,
      );
    }
  }
  return guarded;
}

async function putIdentitiesAndPolicies(run: VaultExport): Promise<void> {
  const { source, settings } = run;
  const accessors = await Accessors.read(source, settings);
  const sides = { source, settings, accessors, names: new NamesOfIds(source, settings) };
  for (const set of identitySets(sides)) await putSet(run, set);
  for (const kind of ['password', 'acl'] as const) await putSet(run, policySet(sides, kind));
  const changed = [defaultPolicy(run, accessors), tokenLifetimes(run)];
  await putSet(run, { name: 'sys/* (defaults)', items: () => changed });
  const written = ({ template, ...rest }: Payload) => ({
    ...rest,
    template: accessors.translated(typeof template === 'string' ? template : ''),
  });
  await putCollection(run, IDENTITY, listed('oidc/key'));
  for (const list of ['oidc/role', 'oidc/scope'])
    await putCollection(run, IDENTITY, { ...listed(list), written });
  for (const roles of collectionsOf(TOKENS) ?? []) await putCollection(run, TOKENS, roles);
}

async function putContent(run: VaultExport, mount: Mounted): Promise<void> {
  const { namespace } = run;
  const { at, type, isVersioned } = mount;
  const isWhole = namespace.options.scope.folder === '';
  if (isVersioned && run.created.has(`sys/mounts/${at}`)) await untilPrepared(run, at);
  const issuers = new Issuers(run, at, type);
  const putListed = (list: string, item: (name: string) => ExportItem) =>
    putSet(run, setOf(run, at, listed(list), item));
  if (type === 'pki' || type === 'ssh') {
    await putListed('issuers', (id) => issuers.item(id));
    await putSet(run, { name: `${at}/config/issuers`, items: () => [issuers.defaultItem()] });
  }
  if (isWhole || run.created.has(`sys/mounts/${at}`))
    for (const collection of collectionsOf(mount) ?? [])
      await putCollection(run, mount, collection, issuers.ids);
  if (type === 'pki') await putListed('certs/revoked', (serial) => issuers.revocation(serial));
  if (type === 'transit') await putListed('keys', (name) => transitKey(run, at, name));
  if (type === 'totp') await putListed('keys', (name) => totpKey(run, at, name));
  if (type === 'kv')
    await namespace.each(
      `${at}/ (secrets)`,
      namespace.secrets(at, isVersioned),
      (path) => `${at}/${path}`,
      (path) => (isVersioned ? putVersioned(run, at, path) : putPlain(run, `${at}/${path}`)),
    );
  if (isWhole) await reportLeft(namespace, 'vault', mount);
}

async function untilPrepared({ settings, namespace }: VaultExport, at: string): Promise<void> {
  for (let attempt = 0; attempt < PREPARING.attempts; attempt++) {
    if ((await settings.read(`${at}/config`).catch(unlessItemFailure)) !== undefined) return;
    await sleep(waitingClock, PREPARING.pauseMs, namespace.options.signal);
  }
}

function unlessItemFailure(error: unknown): undefined {
  if (isItemFailure(error)) return undefined;
  throw error;
}
