import { invalidRequest, isLike } from '../../../lib/index.ts';
import {
  authResponse,
  changedFields,
  changeOf,
  defineOperation,
  IMPORTED_LOGIN,
  type MessageOf,
  type MessageSpec,
  type Operation,
  type Plugin,
  type ProofContext,
  wrongCredentials,
} from '../../../vault/index.ts';
import { configKind, grantKind, loginRoles } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import {
  grantOf,
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { configOperations, kinds, kubernetesConfig } from './config.ts';
import { labelsOfSelector } from './namespace-selector.ts';
import type { ServiceAccount } from './service-account.ts';
import { testOperation } from './test-operation.ts';

const auth = 'kubernetes';

const SOURCES = ['serviceaccount_uid', 'serviceaccount_name'];
const text = (about: string) => ({ type: 'string', max: 1024, about }) as const;
const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const fields = {
  audience: text('Required audience of the tokens; "": the API server'),
  aliasNameSource: text(
    'What is used as the alias name: "serviceaccount_uid" or "serviceaccount_name"',
  ),
  boundServiceAccountNames: texts('Accepted service accounts; "*" matches any text'),
  boundServiceAccountNamespaces: texts('Accepted namespaces; "*" matches any text'),
  boundServiceAccountNamespaceSelector: text(
    'Also accepts the namespaces with these labels: a LabelSelector with matchLabels, in JSON or YAML',
  ),
} as const satisfies MessageSpec;

type Selector = 'boundServiceAccountNamespaceSelector';
/** Older records have no selector. */
type Role = TokenSettings &
  Omit<MessageOf<typeof fields>, Selector> &
  Partial<Record<Selector, string>>;

interface LoginRules {
  readonly isLenient: boolean;
}

const roles = loginRoles<Role>(auth, kinds.role, {
  readableFields: { ...fields, ...readableTokenSettings },
});

/**
 * Logs pods in with the token of their service account.
 * @param isLenient accepts tokens for any audience if a role names none, as in the profile `vault-compat`.
 */
export function kubernetes(isLenient = false): Plugin {
  return {
    kind: 'auth',
    type: auth,
    about: 'Logs pods in with the token of their service account.',
    forms: {
      putRole: {
        common: [
          { name: 'boundServiceAccountNames', label: 'Service accounts' },
          { name: 'boundServiceAccountNamespaces', label: 'Kubernetes namespaces' },
          'audience',
          'tokenPolicies',
          'tokenTtlMs',
        ],
      },
      configure: { common: ['kubernetesHost', 'kubernetesCaCert', 'tokenReviewerJwt'] },
    },
    actions: ['test'],
    operations: [
      login({ isLenient }),
      putRole(isLenient),
      ...roles.others({
        describe: (role) => ({ boundServiceAccountNamespaceSelector: '', ...role }),
      }),
      ...configOperations,
      testOperation(),
    ],
    errors: {
      'kubernetes.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'kubernetes.unavailable': { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
      // Vault's clients expect this status.
      'kubernetes.bad-reviewer': { grpc: 'INVALID_ARGUMENT', http: 500, retry: 'never' },
    },
    records: {
      config: configKind(kinds.config),
      role: grantKind(kinds.role),
    },
  };
}

/** @throws StrongroomError `auth.wrong-credentials` */
async function admit(
  c: ProofContext,
  name: string,
  token: string,
  { isLenient }: LoginRules,
): Promise<{ readonly role: Role; readonly account: ServiceAccount }> {
  const role = roles.read(c, name);
  const config = kubernetesConfig.read(c);
  if (role === undefined || config === undefined || token === '')
    throw wrongCredentials('There is no such role, or no token was sent');
  if (isOpenToAll(role))
    throw wrongCredentials('The role is open to all service accounts, which is not allowed');
  // Imported on demand, so a node starts without the library for signed tokens.
  const { accountOf, audiencesOf, hasLabels } = await import('./service-account.ts');
  const isForAny = role.audience === '' && isLenient;
  const audiences = isForAny ? audiencesOf(token) : role.audience === '' ? [] : [role.audience];
  const account = await accountOf(c, config, token, audiences);
  const { boundServiceAccountNamespaceSelector: selector = '' } = role;
  const isSelected = async () =>
    selector !== '' &&
    (await hasLabels(c, config, token, account.namespace, await labelsOfSelector(selector)));
  const isBound =
    role.boundServiceAccountNames.some((pattern) => isLike(pattern, account.name)) &&
    (role.boundServiceAccountNamespaces.some((namespace) => isLike(namespace, account.namespace)) ||
      (await isSelected()));
  if (!isBound) throw wrongCredentials('The role does not allow this service account');
  return { role, account };
}

/** Checks a token of another vault. Without the pod's token, only the names of its account can be compared. */
function roleOfImported(c: ProofContext, meta: Readonly<Record<string, string>>): Role {
  const role = roles.read(c, meta['role'] ?? '');
  const isAmong = (patterns: readonly string[], key: string) =>
    patterns.some((pattern) => isLike(pattern, meta[key] ?? ''));
  if (
    role !== undefined &&
    isAmong(role.boundServiceAccountNames, 'service_account_name') &&
    (role.boundServiceAccountNamespaceSelector ||
      isAmong(role.boundServiceAccountNamespaces, 'service_account_namespace'))
  )
    return role;
  throw wrongCredentials('The role was deleted, or does not allow this service account');
}

function login(rules: LoginRules): Operation {
  return defineOperation({
    name: 'kubernetes.login',
    summary: "Exchanges a service account's token for a vault token",
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth,
    request: {
      mount: mountField,
      role: { ...nameField, about: 'The role' },
      jwt: { type: 'string', sensitive: true, max: 16_384, about: "The service account's token" },
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole: (c, name) => roles.read(c, name),
      async prove(c, request) {
        const token = request.jwt.trim();
        const { role, account } = await admit(c, request.role, token, rules);
        const { namespace, name, uid } = account;
        const meta = {
          role: request.role.toLowerCase(),
          service_account_uid: uid,
          service_account_name: name,
          service_account_namespace: namespace,
        };
        const alias = role.aliasNameSource === 'serviceaccount_name' ? `${namespace}/${name}` : uid;
        return (login) =>
          login.issueToken({
            ...grantOf(role),
            meta,
            displayName: `kubernetes-${namespace}-${name}`,
            // The pod's token is sent to the cluster at each renewal, to check that the account and the pod still
            // exist.
            subject: token,
            alias: { name: alias, metadata: meta },
          });
      },
      async renew(c, { meta, subject }) {
        if (subject === IMPORTED_LOGIN) return grantOf(roleOfImported(c, meta));
        const { role, account } = await admit(c, meta['role'] ?? '', subject, rules);
        if (account.uid !== meta['service_account_uid'])
          throw wrongCredentials('The service account was deleted and created again');
        return grantOf(role);
      },
    },
  });
}

function putRole(isLenient: boolean): Operation {
  const defaults = { aliasNameSource: 'serviceaccount_uid' };
  return roles.put({
    summary: 'Creates a role for service accounts, or changes the given settings',
    requestFields: { ...changeOf(fields), ...tokenSettings },
    defaults,
    async changed(_, request, before) {
      // Clients send "" for a field that they don't set.
      const input = { ...request, aliasNameSource: request.aliasNameSource || undefined };
      const own = changedFields(fields, input, before, defaults);
      const role = { ...settingsFrom(request, before), ...own };
      await check(role);
      return role;
    },
    warnings: (_, role) => [
      ...(isOpenToAll(role) ? [OPEN_TO_ALL] : []),
      ...(isLenient && role.audience === '' ? [ANY_AUDIENCE] : []),
    ],
  });
}

const ANY_AUDIENCE =
  'audience is empty: tokens that pods send to other services can be used to log in here too';

const OPEN_TO_ALL =
  'Nobody can log in with this role: "*" for both accounts and namespaces means every pod of the cluster. Name the accounts or the namespaces';

/**
 * Whether a role accepts every service account. Anybody who can start a pod could log in, so no login with it succeeds.
 */
function isOpenToAll(role: Role): boolean {
  const isAny = (patterns: readonly string[]) => patterns.some((pattern) => /^\*+$/.test(pattern));
  return isAny(role.boundServiceAccountNames) && isAny(role.boundServiceAccountNamespaces);
}

/** @throws StrongroomError `request.invalid` for a role that would let the wrong pods in. */
async function check(role: Role): Promise<void> {
  const { boundServiceAccountNames: names, boundServiceAccountNamespaces: namespaces } = role;
  if (names.length === 0) throw invalidRequest('"bound_service_account_names" can not be empty');
  const { boundServiceAccountNamespaceSelector: selector = '' } = role;
  if (selector !== '') await labelsOfSelector(selector);
  else if (namespaces.length === 0)
    throw invalidRequest(
      '"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set',
    );
  if (!SOURCES.includes(role.aliasNameSource))
    throw invalidRequest(`invalid alias_name_source: it must be one of ${SOURCES.join(', ')}`);
}
