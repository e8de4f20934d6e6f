/** Where kinds of settings differ from the rest, by the name of their write. Each entry needs a reason. */
import type { Payload } from '../../../../src/lib/index.ts';

type FieldsByKind = Readonly<Record<string, readonly string[]>>;

/** Fields that the sample's read lacks, although they are no credentials. */
export const NEVER_SHOWN: FieldsByKind = {
  // It is half of a login, and has a path of its own.
  'approle.putRole': ['roleId'],
  // Like its key, it can only be written.
  'ldap.configure': ['clientTlsCert'],
  'directory.configure': ['clientTlsCert'],
};

/** A zone is replaced whole, so a write without `cas` needs its credential. */
export const ALWAYS_SENT: FieldsByKind = { 'acme.putZone': ['tsigSecret'] };

/** The same credential changes the record again: a password gets a new salt, and a binding registers a new account. */
export const CREDENTIAL_NOT_STORED = ['userpass.putUser', 'acme.configure'];

/** Operations that change no value. `history.test.ts` checks their versions. */
export const ONLY_CREDENTIALS = ['userpass.putPassword'];

/** A new cluster has stored it already, so `cas=0` fails. */
export const WRITTEN_AT_FOUNDING = ['config.putVaultVersion'];

/** The sample has only defaults and no record of its own, so `cas=0` still succeeds. */
export const STILL_NEW = ['tenant.putConfig'];

/** Fields whose change cannot be undone. */
export const PERMANENT: FieldsByKind = {
  // A key that may have left the vault must not look as if it never could.
  'transit.configureKey': ['exportable', 'allowPlaintextBackup'],
};

/** Fields that Vault's API shows in another form with the same effect, which writing back then stores. */
export const RESPELLED_OVER_HTTP: FieldsByKind = {
  // It shows the values in force instead of unset ones.
  'namespace.mount': ['options', 'defaultTtlMs', 'maxTtlMs'],
  'namespace.enableAuth': [
    'tokenType',
    'defaultTtlMs',
    'maxTtlMs',
    'lockoutFailures',
    'lockoutMs',
    'lockoutForgottenMs',
  ],
  'registry.putAgentByName': ['ceilingPolicies'],
  // It sorts these.
  'pki.putIssuer': ['usage'],
  'ldap.putUser': ['groups'],
  // It shows these texts as JSON objects, or as a number.
  'jwt.putRole': ['boundClaims', 'claimMappings'],
  'oidc.putRole': ['boundClaims', 'claimMappings'],
  'hsm.putKey': ['mechanism'],
  // It omits the fields for one-time passwords from a role for certificates.
  'ssh.putRole': ['cidrList', 'excludeCidrList'],
};

/** Why a rollback is refused after a deletion. */
export const NOT_ROLLED_BACK: Readonly<Record<string, string>> = {
  'namespace.create': 'new id',
  'namespace.mount': 'new id',
  'namespace.enableAuth': 'new id',
  'identity.putEntityByName': 'new id',
  'identity.putGroupByName': 'new id',
  'awscredentials.putStaticRole': 'would rotate',
  'database.putStaticRole': 'would rotate',
  'directory.putStaticRole': 'would rotate',
  'directory.putLibrary': 'would rotate',
};

/** A destination can be read until a background job has removed its copies. */
export const DELETED_LATER = ['sync.putDestination'];

export const WITHOUT_VARIATIONS = [
  // These have only addresses, and the certificates that belong to them.
  'issuer.configure',
  'pki.putCluster',
  'serviceaccount.configure',
  'cert.putCrl',
  // It accepts only one value.
  'config.putVaultVersion',
  // It has no fields.
  'sync.putAssociation',
];

/** Changes that cannot be generated from the type of a field. */
export const MORE_VARIATIONS: Readonly<Record<string, readonly Payload[]>> = {
  'tenant.putAssignment': [{ profile: 'sample' }],
  'tenant.putConfig': [{ defaultProfile: 'sample' }],
  'mfa.putRule': [{ types: ['jwt', 'cert'] }],
  'cluster.putRateQuota': [{ rate: '2000.5' }],
  'broker.putService': [{ rules: [{ methods: ['GET'], paths: ['/a'], effect: 'allow' }] }],
  'kv.putLinkPermissions': [
    { permissions: [{ to: 'kv/b', fields: ['password'] }, { to: 'kv/a' }] },
  ],
  'pki.putIssuer': [
    { leafNotAfterBehavior: 'truncate' },
    { issuerName: 'renamed' },
    { usage: ['read-only'] },
  ],
  'pki.putKeysConfig': [{ default: 'spare' }],
  'ssh.setDefaultIssuer': [{ default: 'spare' }],
  'ssh.putZeroAddress': [{ roles: ['spare'] }],
  'ssh.putRole': [{ allowedUserKeyLengths: { rsa: '2048,4096' } }],
  'rabbitmq.putRole': [{ vhosts: '{"/": {"read": ".*"}}' }],
  'awscredentials.putRole': [{ policyDocument: '{"Version": "2012-10-17", "Statement": []}' }],
  'gcpcredentials.putRoleset': [{ tokenScopes: ['https://localhost/scope'] }],
  'github.putRole': [{ permissions: { contents: 'read' } }],
  'identity.putGroupAlias': [{ name: 'other' }],
};

/** Changes for the operations that take other fields than the setting's own write. */
export const OTHER_WRITES: Readonly<Record<string, Payload>> = {
  'namespace.enableAuth namespace.tuneMount': { path: 'auth/sam', description: 'tuned' },
  'consistency.putClusterRule consistency.set': { outageMs: 60_000 },
  'consistency.putClusterRule consistency.delete': {},
  'consistency.putMountRule consistency.set': { mount: 'outage-sam', outageMs: 60_000 },
  'consistency.putMountRule consistency.delete': { mount: 'outage-sam' },
  'identity.putGroupAlias identity.putGroupAliasById': { name: 'renamed' },
  'kv.putLinkPermissions kv.allowLink': { to: ['kv/other'] },
  'kv.putLinkPermissions kv.withdrawLink': { to: ['kv/linking'] },
  'sync.putAssociation sync.removeAssociation': { mount: 'kv', secretName: 'sam' },
  'sync.putAssociation sync.setAssociation': { mount: 'kv/', secretName: 'sam' },
  'approle.putRole approle.putRoleField': { field: 'secret-id-ttl', secretIdTtlMs: 60_000 },
  'approle.putRole approle.deleteRoleField': { field: 'secret-id-ttl' },
  'gcp.putRole gcp.editServiceAccounts': { add: ['another'] },
  'gcp.putRole gcp.editLabels': { add: ['team:shop'] },
};
