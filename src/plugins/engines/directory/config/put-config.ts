import { hasCode, invalidRequest, randomLetters, StrongroomError } from '../../../../lib/index.ts';
import {
  checkSettings,
  directoriesOf,
  serverTrustOf,
  warningsOfSettings,
} from '../../../../outbound/ldap/index.ts';
import {
  changedFields,
  changeOf,
  isOutsideOnlyAfter,
  isSameSecret,
  type MessageOf,
  type MessageSpec,
  newPassword,
  type Operation,
  type ProcedureContext,
} from '../../../../vault/index.ts';
import {
  beforeNewPlan,
  checkPlan,
  type Login,
  nextRotationMs,
  ownLogin,
  planOf,
  type RotatingAccount,
  unlessOwnWorks,
  wakeOf,
} from '../../../account-rotation/index.ts';
import type { Directories } from '../directories.ts';
import { requireUnmanaged } from '../owners.ts';
import { accountLeases, accounts, kinds } from '../records.ts';
import { isSameServer } from '../same-account.ts';
import {
  CONFIG_DEFAULTS,
  CONFIG_KEY,
  type ConfigFields,
  configFields,
  type DirectoryConfig,
  defaultPasswordPolicy,
  directoryConfig,
  NAME_ATTRIBUTES,
  type ReachedConfig,
  readRoot,
  rootPlanOf,
  roots,
  secretFields,
  settingsOf,
  writeRoot,
} from './config.ts';

const VERSION_LENGTH = 16;
const fields = { ...configFields, ...secretFields } as const;

const request = {
  ...changeOf(fields),
  bindpass: {
    type: 'string',
    max: 4096,
    sensitive: true,
    isTyped: true,
    optional: true,
    about: 'Its password; rotate it with `rotate-root`, so that only the vault knows it',
  },
  verifyConnection: { type: 'bool', optional: true, about: 'Test it first; default true' },
} as const satisfies MessageSpec;

type ConfigRequest = MessageOf<typeof request>;

/** The operations for the directory's configuration. Settings that a write leaves out keep their values. */
export function configOperations(directories: Directories): readonly Operation[] {
  return [
    directoryConfig.putOutside({
      name: 'configure',
      summary: "Configures the directory, after testing the vault's credentials",
      needsCreate: true,
      requestFields: request,
      defaults: ({ schema }) => ({ ...CONFIG_DEFAULTS, userattr: nameAttributeOf(schema) }),
      put: (c, input) => put(directories, c, input),
    }),
    directoryConfig.show('Shows the configuration, but never passwords or keys'),
    directoryConfig.remove(
      'Deletes the configuration, if the vault has no accounts in the directory',
      async (c) => {
        if (await accountLeases.isAny(c))
          throw invalidRequest(
            'Cannot delete the configuration: accounts that the vault created still exist. Revoke their leases first',
          );
        if (await accounts.isAny(c))
          throw invalidRequest(
            'Cannot delete the configuration: static roles or libraries need it. Delete them first',
          );
        roots.delete(c, CONFIG_KEY);
        c.afterCommit(() => directories.drop(c.mount));
      },
    ),
  ];
}

async function put(directories: Directories, c: ProcedureContext, request: ConfigRequest) {
  const { mount } = c;
  const { result: known } = await c.transact((storage) => ({
    before: directoryConfig.read({ storage, mount }),
    own: readRoot({ storage, mount }),
  }));
  const after = withNameAttribute(
    changedFields(fields, request, beforeNewPlan(known.before, request), CONFIG_DEFAULTS),
    request,
    known.before,
  );
  const isOutsideOnly = isOutsideOnlyAfter(c, {
    addresses: ['url'],
    boundTo: ['binddn'],
    request,
    before: known.before,
    after,
  });
  const wanted = { ...after, isOutsideOnly };
  const login = {
    username: wanted.binddn,
    password: request.bindpass ?? known.own?.login.password ?? '',
  };
  await check(wanted, login, directories.isLenient);
  const test = (one: Login) => {
    c.admitCredentials({ ...wanted, ...serverTrustOf(wanted), bindpass: one.password });
    return directories.check(mount.egress, wanted, one);
  };
  const stored =
    request.verifyConnection === false
      ? await unlessOwnWorks(test, login, known.own)
      : await workingLogin(test, login, known.own);
  const isOtherServer = known.before !== undefined && !isSameServer(known.before, wanted);
  if (isOtherServer && request.verifyConnection !== false)
    await requireIssuedAccounts(directories, c, wanted, stored.login);
  const dueAtMs = await nextRotationMs(rootPlanOf(wanted), c.nowMs, c.nowMs);
  await c.transact((storage) => {
    const at = { storage, mount };
    // Generates a password as a test, so that a missing password policy is reported now.
    newPassword({ ...c, storage }, wanted.passwordPolicy, defaultPasswordPolicy(wanted));
    directoryConfig.save(at, { ...wanted, version: randomLetters(c.random, VERSION_LENGTH) });
    requireUnmanaged(at, wanted.binddn);
    const root = { ...ownLogin(stored.login, known.own, readRoot(at)), dueAtMs };
    writeRoot(at, root, wakeOf(root));
  });
  directories.drop(mount);
  return [...warningsOfSettings(settingsOf(wanted, login)), ...stored.warnings];
}

/** How many temporary accounts are looked up at a new address, because some may have been removed by hand. */
const LOOKUPS_MAX = 20;

/**
 * Rejects a change to a directory that does not have the temporary accounts. There they would count as removed when
 * their leases end, but stay usable in the previous directory.
 * @throws StrongroomError `request.invalid`
 */
async function requireIssuedAccounts(
  directories: Directories,
  context: ProcedureContext,
  wanted: ReachedConfig,
  login: Login,
): Promise<void> {
  const { mount } = context;
  const { result: dns } = await context.transact(async (storage) => {
    const { names } = await storage.list(mount.area(kinds.made), [], { limit: LOOKUPS_MAX });
    return names.flatMap((name) => accountLeases.read({ storage, mount }, name)?.dn ?? []);
  });
  if (dns.length === 0) return;
  const found = await directories.taken(mount.egress, wanted, login, dns).catch(() => undefined);
  if (found === undefined)
    throw invalidRequest(
      `The accounts that the vault created cannot be found at the new address: first revoke their leases below ${mount.path}/creds`,
    );
}

/** Sets the default attribute for names, which depends on the schema. */
function withNameAttribute(
  wanted: ConfigFields,
  request: ConfigRequest,
  before: DirectoryConfig | undefined,
): ConfigFields {
  const isUnchanged = Boolean(request.userattr) || before?.schema === wanted.schema;
  if (isUnchanged && wanted.userattr !== '') return wanted;
  return { ...wanted, userattr: nameAttributeOf(wanted.schema) };
}

const nameAttributeOf = (schema: unknown = CONFIG_DEFAULTS.schema) =>
  Object.entries(NAME_ATTRIBUTES).find(([name]) => name === schema)?.[1] ?? '';

/** @throws StrongroomError `request.invalid` */
async function check(wanted: ConfigFields, login: Login, isLenient: boolean): Promise<void> {
  const { schema, credentialType, url, starttls } = wanted;
  if (!Object.hasOwn(NAME_ATTRIBUTES, schema))
    throw invalidRequest(
      `the configured schema ${JSON.stringify(schema)} is not valid: use one of ${Object.keys(NAME_ATTRIBUTES).join(', ')}`,
    );
  if (credentialType !== 'password' && credentialType !== 'phrase')
    throw invalidRequest('credential_type must be "password" or "phrase"');
  if (login.username === '')
    throw invalidRequest('binddn is missing: the account that manages the others');
  // An empty password is rejected, because directories treat it as an anonymous login (RFC 4513 5.1.2).
  if (login.password === '') throw invalidRequest('bindpass is missing: the password of binddn');
  if (wanted.passwordPolicy !== '' && wanted.length !== 0)
    throw invalidRequest("cannot set both 'password_policy' and 'length'");
  checkSettings(settingsOf(wanted, login), isLenient);
  if (schema === 'ad' && !starttls && directoriesOf({ url }).some(({ isSecure }) => !isSecure))
    throw invalidRequest(
      'Active Directory accepts passwords only over TLS: use ldaps://, or set starttls',
    );
  await checkPlan(planOf(wanted));
}

/**
 * Returns the requested login if it works, or else the one that the vault has rotated to. Tools such as Terraform write
 * the initial password again.
 * @throws StrongroomError `request.invalid` if neither works, `account.server-unreachable` if the directory does not
 * answer.
 */
async function workingLogin(
  testLogin: (login: Login) => Promise<void>,
  wanted: Login,
  stored: RotatingAccount | undefined,
): Promise<{ readonly login: Login; readonly warnings: readonly string[] }> {
  const own = stored?.login;
  const isChanged =
    stored !== undefined &&
    stored.rotatedAtMs > 0 &&
    own?.username === wanted.username &&
    !isSameSecret(own.password, wanted.password);
  try {
    await testLogin(wanted);
    return { login: wanted, warnings: [] };
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const isRefused = hasCode(error, 'account.refused');
    if (!isRefused && !isChanged)
      return {
        login: wanted,
        warnings: [`${error.message}: the configuration was stored anyway`],
      };
    if (!isRefused) throw error;
    const works = isChanged && (await testLogin(stored.login).then(yes, no));
    if (!works) throw invalidRequest(`the directory rejects the vault's login: ${error.message}`);
    return {
      login: stored.login,
      warnings: ['bindpass is no longer valid, so the vault keeps the rotated password'],
    };
  }
}

const yes = () => true;
const no = () => false;
