import type { Payload } from '../../lib/index.ts';
import {
  defaultHttpName,
  type Exported,
  MountRecords,
  type ReadProtected,
} from '../../vault/index.ts';
import { kinds as awsKinds } from './aws/client-config.ts';
import { kinds as azureKinds } from './azure/config.ts';
import { kinds as gcpKinds } from './gcp/config.ts';
import { kinds as jwtKinds } from './jwt/config.ts';
import { kinds as kubernetesKinds } from './kubernetes/config.ts';
import { kinds as ldapKinds } from './ldap/config.ts';
import { isBcrypt } from './userpass/password.ts';
import { users } from './userpass/users.ts';

const jwt = { protectedItems: { config: ofConfig(jwtKinds.config, 'oidcClientSecret') } };

/** How each auth method is exported, by its type. */
export const exportedMethods: Readonly<Record<string, Exported>> = {
  userpass: {
    otherNames: (_storage, _mount, name) => [name.toLowerCase()],
    protectedItems: {
      'users/{name}'(c, name) {
        const hash = users.read(c, name)?.password;
        if (hash === undefined) return undefined;
        return isBcrypt(hash)
          ? { password_hash: hash }
          : 'its password is stored as a scrypt hash, which other vaults cannot check';
      },
    },
  },
  jwt,
  oidc: jwt,
  ldap: { protectedItems: { config: ofConfig(ldapKinds.config, 'bindpass', 'clientTlsKey') } },
  kubernetes: { protectedItems: { config: ofConfig(kubernetesKinds.config, 'tokenReviewerJwt') } },
  aws: { protectedItems: { 'config/client': ofConfig(awsKinds.client, 'accessKey', 'secretKey') } },
  gcp: { protectedItems: { config: ofConfig(gcpKinds.config, 'credentials') } },
  azure: { protectedItems: { config: ofConfig(azureKinds.config, 'clientSecret') } },
};

/** Reads the write-only fields of a method's configuration. */
function ofConfig(kind: number, ...fields: readonly string[]): ReadProtected {
  return (c) => {
    const stored = new MountRecords<Payload>(kind).read(c, 'config') ?? {};
    const set = fields.filter((name) => Boolean(stored[name]));
    if (set.length === 0) return undefined;
    return Object.fromEntries(set.map((name) => [defaultHttpName(name), stored[name]]));
  };
}
