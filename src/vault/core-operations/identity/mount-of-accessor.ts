import {
  type AliasMount,
  identityArea,
  identityKind,
  TOKEN_MOUNT,
} from '../../identity/identity-records.ts';
import { foldedName } from '../../identity/names.ts';
import { issuerPath, mountOfProfile, profileArea } from '../../identity/oauth-profiles.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { accessorOf, mountRef, storedMounts } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { OAuthProfile } from '../../records/oauth-profile.ts';
import { decodeRecord } from '../../records/record-areas.ts';
import type { StorageView } from '../../storage/storage.ts';
import { invalid } from './identity-settings.ts';

/** Finds the auth method with an accessor in this namespace. @throws StrongroomError `request.invalid` */
export async function mountOfAccessor(
  storage: StorageView,
  namespace: NamespaceRef,
  accessor: string,
): Promise<AliasMount> {
  const found = await findMountOfAccessor(storage, namespace, accessor);
  if (found !== undefined) return found;
  throw invalid(`invalid mount accessor ${JSON.stringify(accessor)}`);
}

export async function findMountOfAccessor(
  storage: StorageView,
  namespace: NamespaceRef,
  accessor: string,
): Promise<AliasMount | undefined> {
  if (accessor === TOKEN_MOUNT.accessor) return TOKEN_MOUNT;
  for await (const [record, path] of storedMounts.walk(storage, namespace.uuid)) {
    const at = path.join('/');
    if (accessorOf(at, record) === accessor)
      return { uuid: record.uuid, type: record.type, path: at, accessor };
  }
  for await (const { value } of storage.walk(profileArea(namespace.uuid), [])) {
    const mount = mountOfProfile(decodeRecord<OAuthProfile>(value));
    if (mount.accessor === accessor) return mount;
  }
  return undefined;
}

/** Auth methods that accept names in any case and store them in lower case. */
const FOLDING: ReadonlySet<string> = new Set(['userpass', 'ldap', 'scep', 'token']);

/** Converts a name to the spelling of its auth method's logins, so that nobody is stored twice. */
export function aliasName(
  c: Pick<ReadContext, 'storage' | 'namespace' | 'keepsCase'>,
  { type, path }: AliasMount,
  input: string,
): string {
  if (!FOLDING.has(type)) return input;
  const record = storedMounts.read(c.storage, c.namespace.uuid, path.split('/'));
  const isKept =
    record !== undefined && c.keepsCase(c.storage, mountRef(c.namespace.uuid, path, record));
  return isKept ? input : foldedName(input);
}

/**
 * The stand-in mount for aliases of a trusted OAuth issuer, which can be named by itself or by its profile.
 * @throws StrongroomError `request.invalid` if there is none
 */
export function mountOfIssuer(
  storage: StorageView,
  namespace: NamespaceRef,
  { profileName, issuer }: { readonly profileName: string; readonly issuer: string },
): AliasMount {
  const index = identityArea(namespace.uuid, identityKind.oauthIssuer);
  const found = issuer === '' ? undefined : storage.get(index, issuerPath(issuer));
  const ofIssuer = found && decodeRecord<{ readonly name: string }>(found).name;
  const name = profileName || ofIssuer;
  const profile = name && storage.get(profileArea(namespace.uuid), [name]);
  if (!profile || (issuer !== '' && name !== ofIssuer))
    throw invalid('there is no OAuth profile with this profile_name or issuer');
  return mountOfProfile(decodeRecord<OAuthProfile>(profile));
}
