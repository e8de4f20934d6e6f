/**
 * Adds the token of a restore's caller to a staged state that is older than their login. The token keeps its expiry, but
 * loses the policies that the restore takes from its user, role, groups or mount. No user, policy or membership comes with it. If the caller
 * would need one of those, nobody may be left to manage the restored cluster, so the restore is refused.
 */

import type { Barrier } from '../../barrier/index.ts';
import { type Clock, equalBytes } from '../../lib/index.ts';
import type { Store } from '../../store/index.ts';
import {
  entityIdOfAlias,
  entityIdOfName,
  putAliasIndex,
  putEntity,
  readEntity,
} from '../identity/entities.ts';
import { IdentitySource } from '../identity/identity-source.ts';
import { MountTable } from '../mounts/mount-table.ts';
import { mountsForPolicies } from '../namespaces/namespace-in-path.ts';
import { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import { rulesOf } from '../plugin/records/in-restore.ts';
import { type Grant, policiesIn, recordIn } from '../plugin/records/restore-rules.ts';
import type { Acl } from '../policy/acl.ts';
import { AclSource } from '../policy-store/acl-source.ts';
import type { MountRef } from '../records/mount-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import { RecordCache } from '../storage/record-cache.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { TOKEN_KEY_LOCATION, TOKEN_KEY_PATH } from '../tokens/authenticator.ts';
import { TokenLife } from '../tokens/token-life.ts';
import { addToken, readToken } from '../tokens/token-store.ts';
import type { CarryTarget } from './difference.ts';
import type { GoingBack } from './going-back.ts';
import { intactRecords } from './state-mounts.ts';

/** The token's key in the store, or why it cannot stay. */
export type KeptToken =
  | { readonly key: Uint8Array; readonly whyNot?: undefined }
  | { readonly key?: undefined; readonly whyNot: string };

const NEWER_USER = { whyNot: 'its user or role is newer than the snapshot' };

/** Call it after all revocations are carried. */
export async function keepToken(
  { goingBack, clock }: { readonly goingBack: GoingBack; readonly clock: Clock },
  hash: string,
  source: SoundView,
  staged: CarryTarget & { readonly store: Store; readonly barrier: Barrier },
): Promise<KeptToken> {
  const location = { namespace: ROOT_NAMESPACE, hash };
  const token = readToken(source, location);
  if (token === undefined) return { whyNot: 'it was revoked' };
  const { entityId, issuer } = token;
  if (entityId !== undefined)
    await staged.transact((target) => addEntity(source, target, entityId));
  using records = new RecordCache(staged.store, () => staged.barrier);
  const namespaces = new NamespaceRegistry(records);
  const mounts = new MountTable(records);
  const identities = new IdentitySource(records);
  const root = namespaces.resolve('');
  const life = new TokenLife(records, namespaces, mounts, identities, clock);
  const fault = life.faultOf(token, clock.wallMs());
  if (fault === 'user-deleted') return NEWER_USER;
  if (fault !== undefined)
    return {
      whyNot: 'it has expired, or its auth method or parent token is newer than the snapshot',
    };
  const identity = entityId === undefined ? undefined : identities.find(root, entityId);
  if (entityId !== undefined && identity === undefined)
    return { whyNot: 'the snapshot has a disabled or different entity for you' };
  const mount = issuer && mounts.withId(root, issuer.path, issuer.mount);
  return await staged.transact(async (target): Promise<KeptToken> => {
    if (!equalBytes(tokenKeyOf(source), tokenKeyOf(target)))
      return { whyNot: 'the snapshot has another key for tokens' };
    const policies = mount
      ? await policiesOfNextLogin(goingBack, token, mount, { source, target })
      : token.policies;
    if (policies === undefined) return NEWER_USER;
    const acls = new AclSource(records, mountsForPolicies({ namespaces, mounts }));
    if (!mayTakeBack(acls.aclOf(root, policies, identity, token)))
      return { whyNot: 'the policy or group that lets you restore is newer than the snapshot' };
    addToken(target, location, { ...token, policies });
    const area = systemArea(ROOT_NAMESPACE, systemKind.token);
    return { key: staged.barrier.sealLocation({ ...area, path: [hash] }).slice() };
  });
}

/** This right already allows restoring a snapshot with any rights, so a kept token is no gain. Custodians are told of it. */
export function mayTakeBack(acl: Acl): boolean {
  const path = 'sys/storage/raft/snapshot';
  return acl.allows({ path, capability: 'update', sudo: true, parameters: () => ({}) });
}

/** A first login creates an entity. It comes without rights, and one with restrictions has been carried already. */
function addEntity(source: StorageView, target: StorageTransaction, id: string): void {
  const entity = readEntity(source, ROOT_NAMESPACE, id);
  if (entity?.id !== id || readEntity(target, ROOT_NAMESPACE, id) !== undefined) return;
  const { name, aliases } = entity;
  const isTaken = aliases.some(
    (one) => entityIdOfAlias(target, ROOT_NAMESPACE, one.mount, one.name) !== undefined,
  );
  if (isTaken || entityIdOfName(target, ROOT_NAMESPACE, name) !== undefined) return;
  for (const alias of aliases) putAliasIndex(target, ROOT_NAMESPACE, alias, id);
  putEntity(target, ROOT_NAMESPACE, { ...entity, policies: [], groups: [], mergedIds: [] });
}

/**
 * The token's policies without those that it may owe to a change that goes back. A token does not record its groups, so a
 * policy that any group loses stays only if the user or the mount still has it.
 * @returns undefined if the target lacks the user or role that the token's metadata names.
 */
async function policiesOfNextLogin(
  goingBack: GoingBack,
  { meta, loginName, policies }: TokenRecord,
  mount: MountRef,
  { source, target }: { readonly source: SoundView; readonly target: StorageView },
): Promise<readonly string[] | undefined> {
  // Claims and secret ids can set any metadata, except the key under which their own method names the role.
  const role = meta[mount.type === 'approle' ? 'role_name' : 'role'];
  const user = role ?? meta['cert_name'] ?? meta['username'];
  const ownRecord = (name: string) => (user === undefined ? 'maybe' : name === user ? 'yes' : 'no');
  const lost = new Set<string>();
  const certain = new Set<string>();
  const leftGroups = new Set<string>();
  for (const kind of goingBack.kindsOf(mount)) {
    const { appliesTo } = rulesOf(kind).revocation ?? {};
    if (!appliesTo && !kind.policiesOf) continue;
    for await (const { path, value } of intactRecords(source, mount.area(kind.number))) {
      const name = path.join('/');
      const applies = appliesTo?.(name, loginName ?? user ?? '') ?? ownRecord(name);
      if (applies === 'no') continue;
      const present = decodeRecord<Grant>(value);
      const restored = recordIn<Grant>({ storage: target, mount }, kind.number, path);
      if (applies === 'yes' && !appliesTo && restored === undefined) return undefined;
      const staying = applies === 'maybe' && leftGroups.has(name) ? [] : policiesIn(restored);
      for (const policy of policiesIn(present)) if (!staying.includes(policy)) lost.add(policy);
      for (const policy of applies === 'yes' ? staying : []) certain.add(policy);
      for (const group of present.groups ?? [])
        if (!restored?.groups?.includes(group)) leftGroups.add(group.toLowerCase());
    }
  }
  return policies.filter((policy) => certain.has(policy) || !lost.has(policy));
}

function tokenKeyOf(storage: StorageView): Uint8Array {
  return storage.get(TOKEN_KEY_LOCATION, TOKEN_KEY_PATH) ?? new Uint8Array();
}
