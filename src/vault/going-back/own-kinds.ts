/** The declarations of the vault's own kinds of records. A kind that is missing here does not compile. */

import { identityKind } from '../identity/identity-records.ts';
import { issuerPath } from '../identity/oauth-profiles.ts';
import type { InRestore, Item } from '../plugin/records/in-restore.ts';
import { grantRule, latestRule } from '../plugin/records/restore-rules.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { OAuthProfile } from '../records/oauth-profile.ts';
import { decodeRecord, systemKind } from '../records/record-areas.ts';
import { holdRule, mountRule, namespaceRule, policyRule, singleItems } from './access-rules.ts';
import type { DeclaredKind } from './declared-kinds.ts';
import {
  aliasEpochRule,
  ENTITY,
  entityRule,
  factorRulesRule,
  factorSecretRule,
  GROUP,
  groupRule,
} from './identity-rules.ts';
import { tuningRule } from './limit-rules.ts';
import { managedKeyById, managedKeyByName } from './managed-key-rules.ts';

/** The kind is among the `records` of one of the vault's own plug-ins, where it has its declaration. */
const BY_PLUGIN = 'by plug-in';

const FACTOR_METHOD = ['MFA method', 'identity/mfa/method/totp/{name}'] as const;
const ofToken = { partOf: systemKind.token };
const ofEntity = { partOf: identityKind.entity };
const ofGroup = { partOf: identityKind.group };
const ofLease = { partOf: mountedKind.lease };

const nameOf: Item['nameOf'] = (_, value) => {
  const { name } = decodeRecord<{ readonly name?: string }>(value);
  return name === undefined ? undefined : [name];
};

/** The settings that are no `NamedRecords`. Aliases, memberships and agents are parts of an entity or group. */
const items: Readonly<Record<number, readonly Item[]>> = {
  [systemKind.namespace]: [{ label: ['namespace', 'sys/namespaces/{name}'] }],
  [systemKind.mount]: [
    { only: 'auth', label: ['auth method', 'sys/auth/{name}'], nameOf: (path) => path.slice(1) },
    { label: ['mount', 'sys/mounts/{name}'] },
  ],
  [systemKind.ownMount]: [{ label: ['tuning of', 'sys/mounts/{name}/tune'] }],
  [systemKind.single]: singleItems,
  [identityKind.entity]: [{ label: ENTITY, nameOf }],
  [identityKind.group]: [{ label: GROUP, nameOf }],
  [identityKind.factorMethod]: [{ label: FACTOR_METHOD }],
  [identityKind.factorRules]: [
    { label: ['list of MFA enforcements', 'identity/mfa/login-enforcement'] },
  ],
  [identityKind.issuer]: [{ label: ['issuer of identity tokens', 'identity/oidc/config'] }],
};

export const ownKinds: readonly DeclaredKind[] = [
  ...declared(systemKind, {
    namespace: { revocation: namespaceRule },
    namespaceId: { partOf: systemKind.namespace },
    deletion: { partOf: systemKind.namespace },
    foreignNamespace: { partOf: systemKind.namespace },
    mount: { revocation: mountRule },
    ownMount: { revocation: tuningRule },
    token: BY_PLUGIN,
    accessor: ofToken,
    child: ofToken,
    tokenAtPath: ofToken,
    ofToken,
    tokenOfRole: ofToken,
    tokenRole: { revocation: grantRule(['token role', 'auth/token/roles/{name}']) },
    policy: { revocation: policyRule },
    policyHistory: BY_PLUGIN,
    single: 'data',
    managedKey: managedKeyByName,
    managedKeyId: managedKeyById,
    leak: { revocation: latestRule(['report of a leak', 'sys/leaks/found']) },
    exportConsent: { revocation: grantRule(['consent to an export', 'sys/export']) },
    wrapped: BY_PLUGIN,
    openedAnswer: BY_PLUGIN,
    leftTokens: BY_PLUGIN,
    deletedItem: BY_PLUGIN,
    deletedSetting: BY_PLUGIN,
    deletedGroupAlias: { partOf: systemKind.deletedItem },
    stagedRestore: BY_PLUGIN,
    leftMount: BY_PLUGIN,
    lostLease: BY_PLUGIN,
    askedRequest: BY_PLUGIN,
    approvalStep: BY_PLUGIN,
    approvalNotice: BY_PLUGIN,
    brokeredService: BY_PLUGIN,
    receipt: 'data',
    clusterAuthority: 'data',
    movedNamespace: 'data',
    arrival: 'data',
    importNote: 'data',
    ruleUses: 'data',
    deliveries: 'data',
    inventory: 'data',
  }),
  ...declared(identityKind, {
    entity: { revocation: entityRule },
    entityName: ofEntity,
    alias: ofEntity,
    aliasName: { revocation: aliasEpochRule },
    member: ofEntity,
    agent: ofEntity,
    agentName: ofEntity,
    group: { revocation: groupRule },
    groupName: ofGroup,
    groupAlias: ofGroup,
    groupAliasName: ofGroup,
    factorMethod: { revocation: latestRule(FACTOR_METHOD) },
    factorRules: { revocation: factorRulesRule },
    factorSecret: { revocation: factorSecretRule },
    waitingLogin: BY_PLUGIN,
    offeredFactor: BY_PLUGIN,
    signingKey: BY_PLUGIN,
    tokenRole: { revocation: grantRule(['role for identity tokens', 'identity/oidc/role/{name}']) },
    issuer: 'data',
    provider: { revocation: grantRule(['OIDC provider', 'identity/oidc/provider/{name}']) },
    scope: 'data',
    assignment: { revocation: grantRule(['OIDC assignment', 'identity/oidc/assignment/{name}']) },
    application: BY_PLUGIN,
    applicationId: { partOf: identityKind.application },
    loginCode: BY_PLUGIN,
    oauthProfile: {
      revocation: grantRule<OAuthProfile>(
        ['OAuth profile', 'sys/config/oauth-resource-server/{name}'],
        ({ issuerId }) => [{ kind: identityKind.oauthIssuer, path: issuerPath(issuerId) }],
      ),
    },
    oauthIssuer: { partOf: identityKind.oauthProfile },
    client: BY_PLUGIN,
    bookmarks: BY_PLUGIN,
  }),
  ...declared(mountedKind, {
    deletedKey: BY_PLUGIN,
    removal: 'data',
    savedSetting: 'data',
    settingHistory: BY_PLUGIN,
    lease: BY_PLUGIN,
    stuckLease: ofLease,
    waitingLease: ofLease,
    awayServer: BY_PLUGIN,
    guessedNames: BY_PLUGIN,
    leakedValue: { revocation: latestRule(['mark of a leaked value', '']) },
    hold: { revocation: holdRule },
    receipt: 'data',
    importNote: 'data',
  }),
];

function declared<Name extends string>(
  numbers: Readonly<Record<Name, number>>,
  meanings: Readonly<Record<NoInfer<Name>, InRestore | typeof BY_PLUGIN>>,
): DeclaredKind[] {
  return (Object.keys(numbers) as Name[]).flatMap((name) => {
    const inRestore: InRestore | typeof BY_PLUGIN = meanings[name];
    const number = numbers[name];
    return inRestore === BY_PLUGIN ? [] : [{ number, inRestore, items: items[number] ?? [] }];
  });
}
