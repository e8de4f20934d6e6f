import { isOpenToOthers } from '../../../outbound/ldap/index.ts';
import {
  authResponse,
  changedFields,
  changeOf,
  decodePair,
  defineOperation,
  describedAs,
  grantRule,
  IMPORTED_LOGIN,
  type InRestore,
  isSameSecret,
  type Label,
  latestRule,
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  type Plugin,
  type ProofContext,
  storeOf,
  type TokenGrant,
  wrongCredentials,
} from '../../../vault/index.ts';
import { assignable } from '../assignable-policies.ts';
import { mappingKind } from '../login-records.ts';
import { mountField, nameField, namesLike } from '../names.ts';
import { requireSamePolicies } from '../renewal.ts';
import { grantOf } from '../token-settings.ts';
import {
  configOperations,
  type DirectoryRules,
  kinds,
  type LdapConfig,
  ldapConfig,
  type ReachedLdap,
  reached,
} from './config.ts';
import type * as directory from './directory.ts';
import { testOperation } from './test-operation.ts';

const auth = 'ldap';

/** The LDAP library is only loaded when somebody logs in. */
const directoryParts = (): Promise<typeof directory> => import('./directory.ts');

const rights = {
  policies: { type: { list: 'string' }, about: 'Policies' },
  groups: {
    type: { list: 'string' },
    // Go clients fail unless this is a single string. Vault sorts the names.
    toHttp: (names: readonly string[]) => [...new Set(names)].sort().join(),
    about: 'Additional groups besides those in the directory',
  },
} as const satisfies MessageSpec;

/** The policies that a user or group of the directory gets in the vault. */
type Rights = MessageOf<typeof rights>;

const records = (what: 'User' | 'Group', folder: string, responseFields: MessageSpec) =>
  new NamedRecords<Rights>({
    type: auth,
    what,
    path: `auth/{mount}/${folder}/{name}`,
    request: { mount: mountField, name: nameField },
    isCreatedByEither: true,
    names: namesLike(
      /^(?!\/)\P{Cc}{1,128}(?<!\/)$/u,
      '1 to 128 characters, and no "/" at either end',
    ),
    store: storeOf(what === 'User' ? kinds.user : kinds.group),
    readableFields: responseFields,
    setting: { transient: what === 'Group' ? ['groups'] : [] },
  });
const users = records('User', 'users', rights);
const groups = records('Group', 'groups', { policies: rights.policies });

/**
 * Logins of people who are in a directory (RFC 4511).
 * @param isLenient accepts a directory without verified TLS.
 */
export function ldap(isLenient = false): Plugin {
  const rules = { isLenient };
  return {
    kind: 'auth',
    type: auth,
    about: 'Logs users in with their username and password in a directory (LDAP).',
    forms: {
      configure: { common: ['url', 'binddn', 'bindpass', 'userdn', 'userattr', 'groupdn'] },
    },
    actions: ['test'],
    operations: [
      login(rules),
      ...configOperations(rules),
      testOperation(rules),
      put('User', users),
      ...users.others({ delete: 'Deletes the mapping of a user to policies and groups' }),
      put('Group', groups),
      ...groups.others({ delete: 'Deletes the mapping of a group to policies' }),
    ],
    errors: {
      'ldap.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'ldap.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
    records: {
      config: {
        number: kinds.config,
        inRestore: configInRestore(rules),
        exportedTo: 'all',
      },
      user: mappingKind(kinds.user, ['user', 'users/{name}'], (name, user) =>
        name === user.toLowerCase() ? 'yes' : 'no',
      ),
      group: mappingKind(kinds.group, ['group', 'groups/{name}'], () => 'maybe'),
    },
  };
}

/** The directory engine rotates `bindpass` if it uses the same account. */
function configInRestore(rules: DirectoryRules): InRestore {
  const label: Label = ['bind password', 'config'];
  return {
    revocation: { ...grantRule(['login configuration', 'config']), appliesTo: () => 'yes' },
    mirror: {
      compare(pair) {
        const { source, target } = decodePair<LdapConfig>(pair);
        const isChanged = source && target && !isSameSecret(source.bindpass, target.bindpass);
        return isChanged ? latestRule(label).compare(pair) : undefined;
      },
      password: {
        material: (_, value) => [ldapConfig.decode(value).bindpass].filter(Boolean),
        describe: () => describedAs(label, []),
        repair: (mount) => `strongroom write ${mount}/config bindpass=-`,
        async works({ mount, signal, transact }) {
          const config = await transact((storage) => configForLogin({ storage, mount }, rules));
          return await (await directoryParts()).acceptsOwnLogin(config, signal);
        },
      },
    },
  };
}

function login(rules: DirectoryRules): Operation {
  return defineOperation({
    name: 'ldap.login',
    summary: 'Exchanges a name and password in the directory for a token',
    pathTemplate: 'auth/{mount}/login/{user}',
    capability: 'update',
    auth,
    request: {
      mount: mountField,
      user: { type: 'string', max: 256, about: "The user's name in the directory" },
      password: { type: 'string', sensitive: true, max: 1024, about: "The user's password" },
    },
    response: authResponse,
    keepsCase: (storage, mount) => ldapConfig.read({ storage, mount })?.caseSensitiveNames === true,
    guessedName: ({ user }) => user.trim().toLowerCase(),
    run: {
      kind: 'login',
      onAnyNode: 'in-outage',
      async prove(c, request) {
        const config = configForLogin(c, rules);
        const username = request.user.trim();
        const person = await (await directoryParts()).userOf(c, config, username, request.password);
        const grant = grantTo(c, config, username, person);
        return (login) => login.issueToken(grant);
      },
      async renew(c, { meta, subject, policies }) {
        const config = configForLogin(c, rules);
        const username = meta['username'] ?? '';
        const person = await (await directoryParts()).userOf(c, config, username, undefined);
        // The name may belong to another person by now.
        if (person.dn !== subject && subject !== IMPORTED_LOGIN)
          throw wrongCredentials('The name now belongs to another user');
        const grant = grantTo(c, config, username, person);
        requireSamePolicies({ tokenPolicies: grant.policies }, policies);
        return { ...grant, nextSubject: person.dn };
      },
    },
  });
}

/** @throws StrongroomError `auth.wrong-credentials` before anything is sent to a directory. */
function configForLogin(
  { storage, mount }: Pick<ProofContext, 'storage' | 'mount'>,
  { isLenient }: DirectoryRules,
): ReachedLdap {
  const config = ldapConfig.read({ storage, mount });
  if (config === undefined) throw wrongCredentials('The auth method is not configured');
  // The setting may have been accepted by another node, or by this one with another configuration.
  if (isOpenToOthers(config) && !isLenient)
    throw wrongCredentials(
      'The directory is contacted without TLS, or with insecure_tls: that requires the profile vault-compat',
    );
  return reached(mount.egress, config);
}

/** Combines the policies of the mount, the person and the person's groups. */
function grantTo(
  c: Pick<ProofContext, 'storage' | 'mount'>,
  config: LdapConfig,
  username: string,
  person: directory.DirectoryUser,
) {
  const own = users.read(c, person.name);
  const names = [...new Set([...person.groups, ...(own?.groups ?? [])])];
  const shared = names.flatMap((name) => groups.read(c, name)?.policies ?? []);
  const policies = [...new Set([...config.tokenPolicies, ...(own?.policies ?? []), ...shared])];
  return {
    ...grantOf(config),
    policies,
    meta: { username },
    displayName: `ldap-${person.name}`,
    subject: person.dn,
    alias: { name: person.name, metadata: { name: person.name } },
    groups: names,
  } satisfies TokenGrant;
}

function put(what: 'User' | 'Group', records: NamedRecords<Rights>): Operation {
  const { policies, groups } = changeOf(rights);
  return records.put({
    summary: `Sets the policies of a ${what.toLowerCase()} in the directory`,
    requestFields: {
      policies,
      groups: what === 'User' ? groups : { ...groups, about: 'No effect' },
    },
    changed(_, request, before) {
      const { policies: policyList } = request;
      const wanted = {
        ...request,
        policies: policyList && { items: assignable(policyList.items) },
      };
      return changedFields(rights, wanted, before);
    },
  });
}
