/**
 * Reports the stored records that an export into an archive or a vault doesn't contain. The server counts all kinds, so
 * a kind that nobody has listed here is reported by its name, and nothing is left out silently.
 */
import { isItemFailure } from '../item-failure.ts';
import { kindOf, type Mount } from './exported-collections.ts';
import type { ExportedNamespace } from './exported-namespace.ts';

export type Destination = 'archive' | 'vault';

const OWN = 'namespace';
/** The kinds that are exported, and indexes and bookkeeping that follow from them, by the type of the mount. */
const COVERED: Readonly<Record<string, string>> = {
  [OWN]: `namespace namespaceId deletion accessor child policy mount ownMount single tokenRole tokenAtPath tokenOfRole
    ofToken leftTokens openedAnswer exportConsent arrival movedNamespace entity entityName alias aliasName group groupName
    groupAlias groupAliasName member factorRules identityTokenRole scope applicationId client inventory ruleUses
    managedKeyId agentName oauthIssuer waitingLogin loginCode dueWork foreignNamespace`,
  kv: 'config metadata data loose origin linkRefresh rotationState rotationFollowers secret closing',
  transit: 'key version setting',
  totp: 'key',
  pki: 'config key issuer role name latest revocation crl crlPart crlNews crlDue tidy',
  ssh: 'role issuer config',
  database: 'connection root role account accountOwner login statements order trial',
  rabbitmq: 'broker root role times login',
  ldap: 'config root role account owner made deletion order trial',
  kubernetes: 'config role made',
  aws: 'root rootKey times role user staticKey',
  'auth/approle': 'role roleId accessor importedKey',
  'auth/aws': 'client role identity account',
  auth: 'config role user group team spent',
  any: 'deliveries receipt guessedNames awayServer importNote',
};
const IN_ARCHIVE = 'staticRole set certificate application assignment provider';

const ROTATED = 'static roles and shared accounts, because two vaults must not rotate one password';
const WHAT: Readonly<Record<string, string>> = {
  token: 'tokens and their cubbyholes; clients log in again',
  secretId: 'secret ids, which are stored as hashes; create new ones',
  lease: 'leases; revoke them here, or keep this cluster until they have expired',
  staticRole: ROTATED,
  set: ROTATED,
  certificate: 'issued certificates, which stay valid; only revoked ones are stored there',
  factorMethod: 'methods for a second factor; set them up again',
  factorSecret: 'second factors; people enrol again',
  signingKey: 'private keys of identity tokens; earlier tokens cannot be checked without them',
  application: 'OpenID clients; they get a new id and secret when they are created again',
  assignment: 'assignments of OpenID clients',
  provider: 'OpenID providers',
  policyHistory: 'earlier versions of policies',
  linkPermissions: 'permissions for links; linked fields are exported as ordinary values',
  rotation: 'rotations of secrets',
  hold: 'the hold of an import: the old vault still manages its accounts, so rotate none of them elsewhere',
  managedKey: 'registrations of keys in an HSM',
};

/** What changes in another vault although its records count as exported, by the type of the mount. */
const CHANGES: Readonly<Record<string, string>> = {
  [OWN]: 'entities, groups and auth methods have new ids there',
  pki: 'issuers have new ids there, and CRL numbers begin again; keys without an issuer, and settings for tidying, EST and SCEP stay behind',
  ssh: 'issuers have new ids there, and config/zeroaddress stays behind',
  'auth/aws':
    'its roles accept an AWS role that was created again, until you set resolve_aws_unique_ids there',
};

/** @param mount undefined for the namespace's own records. */
export async function reportLeft(
  namespace: ExportedNamespace,
  to: Destination,
  mount?: Mount,
): Promise<void> {
  const at = mount?.at ?? '';
  const type = mount === undefined ? OWN : kindOf(mount);
  const lists = [COVERED[type] ?? COVERED['auth'], COVERED['any'], to === 'archive' && IN_ARCHIVE];
  const covered = lists.join(' ').split(/\s+/);
  const change = to === 'vault' ? CHANGES[type] : undefined;
  if (change !== undefined) namespace.remark(at, change);
  try {
    const { kinds } = await namespace.calls.call('export.contents', { at });
    for (const { kind, count, isMore } of kinds) {
      if (covered.includes(kind)) continue;
      const what = WHAT[kind] ?? `records of the kind "${kind}"`;
      namespace.remark(at, `not exported (${isMore ? 'over ' : ''}${count}): ${what}`);
    }
  } catch (error) {
    if (!isItemFailure(error)) throw error;
    namespace.remark(at, `cannot list what else it contains: ${error.message}`);
  }
}
