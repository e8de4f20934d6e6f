import type { Uuid } from '../../barrier/index.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { issuerKey, type OAuthProfile } from '../records/oauth-profile.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import type { RecordArea } from '../storage/storage.ts';
import { type AliasMount, identityArea, identityKind } from './identity-records.ts';
import { aliasKey } from './names.ts';

export const PROFILES_PATH = 'sys/config/oauth-resource-server';

export const profileArea = (namespace: Uuid): RecordArea =>
  identityArea(namespace, identityKind.oauthProfile);

/** The path of the index record that leads from an issuer to its profile. */
export const issuerPath = (issuer: string): readonly string[] => [aliasKey(issuerKey(issuer))];

/** Presents an OAuth profile as a mount for aliases, so that each name in its tokens belongs to one entity. */
export function mountOfProfile({
  configId,
  profileName,
}: Pick<OAuthProfile, 'configId' | 'profileName'>): AliasMount {
  const uuid = configId.replaceAll('-', '');
  return {
    uuid,
    type: 'oauth',
    path: `${PROFILES_PATH}/${profileName}`,
    accessor: `oauth_${uuid.slice(0, 8)}`,
  };
}

interface Kinds {
  readonly profile: RecordKind<OAuthProfile>;
  readonly issuer: RecordKind<{ readonly name: string }>;
  readonly alias: RecordKind<{ readonly id: string }>;
}

/** Finds profiles, and the entities that their tokens are for, in the local applied state. */
export class OAuthProfiles {
  readonly #records: RecordCache;
  readonly #kinds = new WeakMap<NamespaceRef, Kinds>();

  constructor(records: RecordCache) {
    this.#records = records;
  }

  named(namespace: NamespaceRef, name: string): OAuthProfile | undefined {
    return this.#records.read(this.#kindsOf(namespace).profile, name);
  }

  ofIssuer(namespace: NamespaceRef, issuer: string): OAuthProfile | undefined {
    const [key = ''] = issuerPath(issuer);
    const found = this.#records.read(this.#kindsOf(namespace).issuer, key);
    return found && this.named(namespace, found.name);
  }

  /** The id of the entity that has this name at the profile's issuer. */
  entityIdOf(namespace: NamespaceRef, profile: OAuthProfile, name: string): string | undefined {
    const key = `${mountOfProfile(profile).uuid} ${aliasKey(name)}`;
    return this.#records.read(this.#kindsOf(namespace).alias, key)?.id;
  }

  #kindsOf(namespace: NamespaceRef): Kinds {
    let kinds = this.#kinds.get(namespace);
    if (kinds === undefined) {
      const { path, uuid } = namespace;
      const kind = <T>(prefix: string, area: RecordArea): RecordKind<T> => ({
        prefix: `${prefix}:${path}:`,
        location: (id) => ({ ...area, path: id.split(' ') }),
        decode: (bytes) => decodeRecord<T>(bytes),
      });
      kinds = {
        profile: kind('oauth-profile', profileArea(uuid)),
        issuer: kind('oauth-issuer', identityArea(uuid, identityKind.oauthIssuer)),
        alias: kind('oauth-alias', identityArea(uuid, identityKind.aliasName)),
      };
      this.#kinds.set(namespace, kinds);
    }
    return kinds;
  }
}
