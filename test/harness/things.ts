import { utf8Bytes } from '../../src/lib/index.ts';
import { directoryThings } from './directory-things.ts';
import { engineRequests, engineThings } from './engine-things.ts';
import type { Given, Owner, Thing } from './thing.ts';

export type { Given, Owner, Thing };

/** This text is in all of the neighbour's objects, and nowhere else. */
export const CANARY = 'canary-of-theirs';

/** The text in an owner's objects. */
export const textOf = (owner: Owner) => (owner === 'theirs' ? CANARY : 'nothing');

const ROLE_ID = 'role-id-of-';
const NETWORK = ['192.0.2.0/24'];
const HOUR = 3_600_000;
/** The number of an AWS account. */
const accountOf = (owner: Owner) => (owner === 'mine' ? '1' : '2').repeat(12);
const items = (...names: string[]) => ({ items: names });

/**
 * One object of each kind that a user can have, in an order in which they can be created. Add new operations
 * here, or below if they need more than a name.
 */
export function thingsOf(owner: Owner, certificate: string): readonly Thing[] {
  const text = textOf(owner);
  const name = owner;
  const role = owner;
  const secret = { path: owner, data: utf8Bytes(JSON.stringify({ text })) };
  const metadata = { entries: { text } };
  const tokenPolicies = items(text);
  const jwt = { name, roleType: 'jwt', userClaim: 'sub', boundAudiences: items(text) };
  const strict = { tokenBoundCidrs: items(...NETWORK), tokenNumUses: 5 };
  const alias = (of: string) => (given: Given) => ({
    name: text,
    mountAccessor: given.get('accessor'),
    canonicalId: given.get(of),
  });
  return [
    ['policy.put', { name, policy: `path "x/${text}" { capabilities = ["read"] }` }],
    [
      'policy.putPassword',
      { name, policy: `length = 20\nrule "charset" { charset = "ab" } # ${text}` },
    ],
    ['namespace.create', { path: owner, customMetadata: { text } }],
    ['namespace.mount', { path: `of-${owner}`, type: 'kv', description: text }],
    ['namespace.enableAuth', { path: `of-${owner}`, type: 'userpass', description: text }],
    ['kv.put', { mount: 'secret', ...secret }],
    // A program gets the first version.
    ['kv.get', { mount: 'secret', path: secret.path }],
    ['kv.put', { mount: 'secret', ...secret }],
    ['kv.putRotation', { mount: 'secret', path: secret.path }],
    ['kv1.put', { mount: 'kv1', ...secret }],
    ['identity.putEntityByName', { name, metadata }],
    ['identity.putGroup', { name: `external-${owner}`, metadata, type: 'external' }],
    ['identity.putGroupByName', { name, metadata }],
    ['identity.putEntityAlias', alias('identity.putEntityByName.id')],
    ['identity.putGroupAlias', alias('identity.putGroup.id')],
    [
      'registry.putAgentByName',
      (given) => ({
        displayName: owner,
        entityId: given.get('identity.putEntityByName.id'),
        description: text,
      }),
    ],
    [
      'oauth.putProfile',
      {
        name,
        issuerId: `https://${text}`,
        audiences: items(text),
        useJwks: false,
        publicKeys: [{ keyId: owner, pem: certificate }],
      },
    ],
    [
      'token.putRole',
      { role, ...strict, allowedPolicies: items('nothing', 'less'), tokenExplicitMaxTtlMs: HOUR },
    ],
    [
      'approle.putRole',
      {
        mount: 'approle',
        role,
        roleId: ROLE_ID + owner,
        tokenPolicies,
        ...strict,
        secretIdNumUses: 5,
        secretIdTtlMs: HOUR,
        secretIdBoundCidrs: items(...NETWORK),
      },
    ],
    ['approle.createSecretId', { mount: 'approle', role, metadata: JSON.stringify({ text }) }],
    ['userpass.putUser', { mount: 'userpass', user: owner, password: 'right', tokenPolicies }],
    ['cert.putRole', { mount: 'cert', name, displayName: text, tokenPolicies, certificate }],
    ['jwt.putRole', { mount: 'jwt', ...jwt }],
    ['oidc.putRole', { mount: 'oidc', ...jwt }],
    [
      'kubernetes.putRole',
      {
        mount: 'kubernetes',
        name,
        audience: text,
        boundServiceAccountNames: items('a'),
        boundServiceAccountNamespaces: items('a'),
      },
    ],
    [
      'aws.putRole',
      {
        mount: 'aws',
        name,
        boundIamPrincipalArn: items(`arn:aws:iam::123456789012:role/${text}`),
        // Otherwise IAM would be asked.
        resolveAwsUniqueIds: false,
      },
    ],
    [
      'aws.putAccount',
      {
        mount: 'aws',
        accountId: accountOf(owner),
        stsRole: `arn:aws:iam::${accountOf(owner)}:role/${text}`,
      },
    ],
    ['gcp.putRole', { mount: 'gcp', name, type: 'gce', boundServiceAccounts: items(text) }],
    ['azure.putRole', { mount: 'azure', name, boundServicePrincipalIds: items(text) }],
    [
      'scep.putRole',
      {
        mount: 'scep',
        name,
        authType: 'static-challenge',
        challenge: `the-challenge-of-${owner}`,
        displayName: text,
      },
    ],
    ['github.putTeam', { mount: 'github', key: name, policies: items(text) }],
    ['github.putUser', { mount: 'github', key: name, policies: items(text) }],
    ['ldap.putUser', { mount: 'ldap', name, policies: items(text) }],
    ['ldap.putGroup', { mount: 'ldap', name, policies: items(text) }],
    [
      'emergency.putRole',
      { mount: 'emergency', role, policies: [text], approvals: 1, ttlMs: HOUR },
    ],
    ['emergency.ask', { mount: 'emergency', role, reason: text }],
    ['mfa.putMethod', { name, issuer: text }],
    [
      'mfa.putRule',
      (given) => ({ name, methodIds: [given.get('mfa.putMethod.id')], types: ['ldap'] }),
    ],
    // Another method, because the first one can't be deleted while the rule uses it.
    ['mfa.putMethod', { name: `other-${owner}`, issuer: text }],
    ['issuer.putKey', { name, algorithm: 'ES256' }],
    ['issuer.putRole', { name, key: 'default', template: JSON.stringify({ text }) }],
    ['provider.putScope', { name, description: text }],
    ['provider.putAssignment', { name, entityIds: items(text) }],
    ['provider.putClient', { name, clientType: 'public', redirectUris: items(`https://${text}`) }],
    ['provider.putProvider', { name, issuer: `https://${text}` }],
    ['broker.putService', { name, secret: `secret/${owner}#text`, hosts: [`${text}.example`] }],
    [
      'sync.putDestination',
      // Nothing listens there, and no address of this machine is contacted in these tests.
      { type: 'gitlab', name, endpoint: 'http://127.0.0.1:9', accessToken: text, projectId: text },
    ],
    ['consistency.putMountRule', { path: `of-${owner}`, stalenessMs: 0 }],
    ['kv.allowLink', { mount: 'secret', path: owner, to: [text] }],
    ['cluster.putRateQuota', { name, rate: '1000000', path: owner }],
    ['cluster.putLeaseQuota', { name, max: 1_000_000, path: owner }],
    ['token.create', { displayName: text, policies: ['default'] }],
    ...engineThings(owner, text),
    ...directoryThings(owner, text),
  ];
}

/** Request fields that aren't in the path. */
export function moreFor(owner: Owner): readonly Thing[] {
  const to = (mount: string) => ({ to: `${mount}/copy-of-${owner}` });
  const path = `of-${owner}`;
  const field = 'secret-id-ttl';
  const token = (given: Given) => ({ token: given.get('token.create.token') });
  const secretId = (given: Given) => ({ secretId: given.get('approle.createSecretId.secretId') });
  const secretIdAccessor = (given: Given) => ({
    secretIdAccessor: given.get('approle.createSecretId.secretIdAccessor'),
  });
  const request = (given: Given) => ({ id: given.get('emergency.ask.id') });
  return [
    ['registry.register', (given) => ({ id: given.get('registry.putAgentByName.id') })],
    ['token.create', { role: owner }],
    // With an id, GitHub is not asked. Nothing listens at that address.
    [
      'github.configureLogin',
      { organization: owner, organizationId: 1, baseUrl: 'http://127.0.0.1:9' },
    ],
    ['token.lookup', token],
    ['token.renew', token],
    ['token.revoke', token],
    ['token.revokeOrphan', token],
    ['namespace.create', { path: `fresh-${owner}` }],
    ['namespace.mount', { path: `fresh-${owner}`, type: 'kv' }],
    ['namespace.enableAuth', { path: `fresh-${owner}`, type: 'userpass' }],
    ['namespace.unmount', { path }],
    ['namespace.disableAuth', { path }],
    ['namespace.getMount', { path }],
    ['namespace.getAuth', { path }],
    ['namespace.getMountTuning', { path }],
    ['namespace.getAuthTuning', { path }],
    ['namespace.tuneMount', { path }],
    ['namespace.tuneAuth', { path }],
    ['consistency.putMountRule', { path, stalenessMs: 0 }],
    ['consistency.getMountRule', { path }],
    ['consistency.deleteMountRule', { path }],
    ['cluster.setPageHeader', { name: `X-${owner}`, values: ['a'] }],
    ['config.history', { path: `sys/policies/acl/${owner}` }],
    ['config.planRollback', { path: `sys/policies/acl/${owner}`, version: 1 }],
    ['drift.get', { path: `secret/${owner}` }],
    ['drift.forget', { path: `secret/${owner}`, consumer: textOf(owner) }],
    ['sync.getDestination', { type: 'gitlab' }],
    ['sync.testDestination', { type: 'gitlab' }],
    ['sync.patchDestination', { type: 'gitlab' }],
    ['sync.deleteDestination', { type: 'gitlab' }],
    ['sync.listAssociations', { type: 'gitlab' }],
    ['sync.setAssociation', { type: 'gitlab', mount: 'secret', secretName: owner }],
    ['sync.removeAssociation', { type: 'gitlab', mount: 'secret', secretName: owner }],
    ['sync.putAssociation', { type: 'gitlab', path: `secret/${owner}` }],
    ['sync.getAssociation', { type: 'gitlab', path: `secret/${owner}` }],
    ['sync.deleteAssociation', { type: 'gitlab', path: `secret/${owner}` }],
    ['sync.listAssociated', { type: 'gitlab' }],
    ['sync.getSecret', { mount: 'secret', secretName: owner }],
    ['kv.patch', { data: utf8Bytes('{"a":"b"}') }],
    ['kv.rollback', { version: 1 }],
    ['kv.allowLink', { to: [`linking-${owner}`] }],
    ['kv.withdrawLink', { to: [`linking-${owner}`] }],
    ['kv.putLinkPermissions', { permissions: [{ to: `linking-${owner}` }] }],
    ['kv.move', to('secret')],
    ['kv.copy', to('secret')],
    ['kv.promote', { from: `secret/source-of-${owner}` }],
    ['kv.undoPromotion', { secrets: [] }],
    ['kv1.move', to('kv1')],
    ['kv1.copy', to('kv1')],
    ['kv.import', { overwrite: true }],
    ['kv1.import', { data: utf8Bytes('{"a":"b"}'), overwrite: true }],
    ['approle.putRoleId', { roleId: `another-${ROLE_ID}${owner}` }],
    ['approle.getRoleField', { field }],
    ['approle.putRoleField', { field, secretIdTtlMs: 1000 }],
    ['approle.deleteRoleField', { field }],
    ['approle.createCustomSecretId', { secretId: 'chosen' }],
    ['approle.lookupSecretId', secretId],
    ['approle.destroySecretId', secretId],
    ['approle.lookupSecretIdAccessor', secretIdAccessor],
    ['approle.destroySecretIdAccessor', secretIdAccessor],
    ['aws.getAccount', { accountId: accountOf(owner) }],
    ['aws.deleteAccount', { accountId: accountOf(owner) }],
    ['gcp.editServiceAccounts', { add: ['another'] }],
    ['gcp.editLabels', { add: ['team:shop'] }],
    ['userpass.putPassword', { password: 'another' }],
    ['userpass.startReset', { password: 'temporary' }],
    ['emergency.approve', request],
    ['emergency.refuse', request],
    ['emergency.review', request],
    ...engineRequests(),
  ];
}

/** The operation that returned the id in a path. */
export function idIn(template: string): string {
  return IDS.find(([start]) => template.startsWith(start))?.[1] ?? '';
}

const IDS: readonly (readonly [start: string, made: string])[] = [
  ['identity/entity/', 'identity.putEntityByName.id'],
  ['identity/group/', 'identity.putGroupByName.id'],
  ['identity/entity-alias/', 'identity.putEntityAlias.id'],
  ['identity/group-alias/', 'identity.putGroupAlias.id'],
  ['identity/mfa/method/', 'mfa.putMethod.id'],
  ['agent-registry/', 'registry.putAgentByName.id'],
  ['auth/{mount}/', 'emergency.ask.id'],
];
