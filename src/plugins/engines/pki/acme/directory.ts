import { StrongroomError } from '../../../../lib/index.ts';
import { changedFields } from '../../../../vault/index.ts';
import { failure } from '../errors.ts';
import { findIssuer, type Issuer, requireIssuer } from '../issuers.ts';
import type { ReadIn } from '../mount-records.ts';
import { type Role, roleDefaults, roleFields } from '../role-fields.ts';
import { requireRole } from '../roles.ts';
import { clusterConfig } from '../urls.ts';
import { type AcmeConfig, acmeConfig, allowsAll, defaultRoleOf } from './acme-config.ts';
import { AcmeProblem, malformed } from './problem.ts';

/** Selects one of a mount's directories. Each issuer and role has its own, and so has the mount. */
export interface DirectoryRef {
  /** The directory's issuer; "" for the issuer of the role or the mount. */
  readonly issuerRef: string;
  /** The directory's role; "" for the default rules of the mount. */
  readonly role: string;
}

/** The entry point for ACME clients. Its rules apply to all orders that they place there. */
export interface Directory {
  /** Identifies the directory in records. */
  readonly id: string;
  /** The prefix of all URLs of the directory, such as "https://vault.example:8200/v1/pki/acme/". */
  readonly base: string;
  readonly config: AcmeConfig;
  readonly nonceKey: Uint8Array;
  readonly role: Role & { readonly name: string };
  readonly issuer: Issuer;
}

/** Returns an ACME directory's path below the mount, such as "roles/web/acme". */
export function directoryPath({ issuerRef, role }: DirectoryRef): string {
  const parts = [
    issuerRef === '' ? '' : `issuer/${issuerRef}/`,
    role === '' ? '' : `roles/${role}/`,
  ];
  return `${parts.join('')}acme`;
}

/** Joins issuer and role to an ACME directory's id, which is unambiguous because issuer names have no ":". */
export const directoryId = ({ issuerRef, role }: DirectoryRef): string => `${issuerRef}:${role}`;

/**
 * Loads an ACME directory with its rules.
 * @throws AcmeProblem if the directory is closed or cannot issue anything.
 * @throws StrongroomError `pki.not-found` while ACME is disabled.
 */
export function openDirectory(at: ReadIn, ref: DirectoryRef): Directory {
  const config = acmeConfig(at);
  // Disabled ACME answers "not found" as in Vault, without a body that an ACME client could take for a response.
  if (!config.enabled)
    throw failure('pki.not-found', 'ACME is not enabled for this mount: see config/acme');
  const role = asServed(config, rulesOf(at, config, ref.role));
  const issuer = found('issuer', () => requireIssuer(at, ref.issuerRef || role.issuerRef));
  const mayIssue =
    issuer.record.usages.includes('issuing-certificates') && issuer.record.keyId !== undefined;
  const isAllowed =
    allowsAll(config.allowedIssuers) ||
    config.allowedIssuers.some((reference) => findIssuer(at, reference)?.id === issuer.id);
  if (!mayIssue || !isAllowed)
    throw new AcmeProblem('serverInternal', 'The issuer of this directory issues nothing by ACME');
  return {
    id: directoryId(ref),
    base: `${clusterConfig.current(at).path.replace(/\/+$/, '')}/${encodeURI(directoryPath(ref))}/`,
    config,
    nonceKey: Buffer.from(config.nonceKey, 'base64'),
    role,
    issuer,
  };
}

function rulesOf(at: ReadIn, config: AcmeConfig, name: string): Role & { readonly name: string } {
  const { allowedRoles, defaultDirectoryPolicy } = config;
  if (name === '' && defaultDirectoryPolicy === 'forbid')
    throw new AcmeProblem('serverInternal', 'This directory is closed: use that of a role');
  const used = name || defaultRoleOf(config);
  if (used === undefined) return { ...anyName, name: '' };
  if (name !== '' && !allowsAll(allowedRoles) && !allowedRoles.includes(name))
    throw new AcmeProblem('serverInternal', 'The role of this directory issues nothing by ACME');
  const role = found('role', () => requireRole(at, used));
  if (role.noStore)
    throw new AcmeProblem(
      'serverInternal',
      'The role stores no certificates: nobody could fetch one',
    );
  return role;
}

/** The default rules: a client gets a certificate for any name that it has proven control of. */
const anyName: Role = {
  ...changedFields(roleFields, {}, undefined, roleDefaults),
  allowAnyName: true,
  keyType: 'any',
  keyBits: 0,
  requireCn: false,
};

/** Limits a role to server certificates for ACME, because a challenge only proves control of a server. */
function asServed<Rules extends Role>({ allowRoleExtKeyUsage }: AcmeConfig, role: Rules): Rules {
  if (allowRoleExtKeyUsage) return role;
  return {
    ...role,
    extKeyUsage: [],
    extKeyUsageOids: [],
    serverFlag: true,
    clientFlag: false,
    codeSigningFlag: false,
    emailProtectionFlag: false,
  };
}

function found<T>(what: string, find: () => T): T {
  try {
    return find();
  } catch (error) {
    if (error instanceof StrongroomError)
      throw malformed(`The ${what} of this directory does not exist`);
    throw error;
  }
}
