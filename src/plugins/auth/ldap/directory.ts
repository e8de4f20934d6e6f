import {
  AndFilter,
  type Client,
  type Entry,
  EqualityFilter,
  type Filter,
  FilterParser,
} from 'ldapts';
import { dnKey, inName } from '../../../formats/ldap-names/index.ts';
import { hasCode, StrongroomError } from '../../../lib/index.ts';
import {
  causeCodeOf,
  closedAccountCodes,
  connectDirectory,
  inFilter,
  noteSilent,
  resultCodeOf,
  resultCodes,
} from '../../../outbound/ldap/index.ts';
import {
  type ProofContext,
  pluginError,
  withCheck,
  wrongCredentials,
} from '../../../vault/index.ts';
import { closingAttributes, isClosed } from './closed-accounts.ts';
import { type LdapConfig, type ReachedLdap } from './config.ts';
import { filled } from './filter.ts';
import { groupsOf } from './groups.ts';
import { comparisons, nameTyped, PRINCIPAL, textsOf } from './typed-name.ts';

/** A person as stored in the directory, however their name was typed. */
export interface DirectoryUser {
  readonly dn: string;
  readonly name: string;
  readonly groups: readonly string[];
}

/** There is nobody with that name, or several people, or the password is wrong. */
const REFUSALS: ReadonlySet<number | undefined> = new Set([
  resultCodes.invalidCredentials,
  resultCodes.noSuchObject,
  resultCodes.sizeLimitExceeded,
]);
const HIDDEN: ReadonlySet<number | undefined> = new Set([
  resultCodes.noSuchObject,
  resultCodes.insufficientAccessRights,
]);
const NAME_ADVICE =
  ', which would name their entity: choose a unique userattr, or set username_as_alias';
const CLOSED_ACCOUNT = 'The account is locked, disabled or expired, or needs a new password';

interface LookupContext extends Pick<ProofContext, 'log' | 'nowMs'> {
  readonly signal: Pick<ProofContext['signal'], 'throwIfAborted'>;
  readonly mount: Pick<ProofContext['mount'], 'path'>;
}

/**
 * Looks up a person in the directory, and checks the password.
 *
 * @param password undefined: only check that the person still exists. This needs an account that may search.
 * @throws StrongroomError `auth.wrong-credentials`, `ldap.unavailable`
 */
export async function userOf(
  c: LookupContext,
  config: ReachedLdap,
  username: string,
  password: string | undefined,
): Promise<DirectoryUser> {
  // A directory accepts an empty password as an anonymous login (RFC 4513 5.1.2).
  if (username === '' || password === '')
    throw wrongCredentials('The name or the password is empty');
  let client: Client | undefined;
  try {
    const holding = { ...config };
    client = await connectDirectory(config, c.signal).catch((error: unknown) => {
      const isChanging = config.nextBindpass !== '' && isOwnRefused(error);
      if (!isChanging) throw error;
      holding.bindpass = config.nextBindpass;
      return connectDirectory(holding, c.signal);
    });
    return await found(client, holding, username, password, c.nowMs);
  } catch (error) {
    if (hasCode(error, 'auth.wrong-credentials')) throw error;
    // This error's message already says what the directory did wrong.
    if (error instanceof StrongroomError && error.code.startsWith('ldap.')) throw error;
    if (REFUSALS.has(resultCodeOf(error)))
      throw wrongCredentials('The directory rejects the name or the password');
    // The error text may contain what was sent, so only its kind is logged.
    const kind = error instanceof Error ? error.constructor.name : 'unknown';
    const result = causeCodeOf(error);
    if (client !== undefined && result === undefined) noteSilent(client);
    c.log.warn(
      { mount: c.mount.path, kind, result },
      'The directory is unavailable or its response is invalid',
    );
    const failure = pluginError(
      'ldap.unavailable',
      'Cannot verify the login: the directory is unavailable or its response is invalid',
    );
    throw withCheck(failure, faultOf(error));
  } finally {
    await client?.unbind().catch(() => {});
  }
}

/** Tries `binddn` and `bindpass`. @throws StrongroomError `ldap.unavailable` */
export async function acceptsOwnLogin(
  config: ReachedLdap,
  signal: LookupContext['signal'],
): Promise<boolean> {
  try {
    await (await connectDirectory(config, signal)).unbind();
    return true;
  } catch (error) {
    if (isOwnRefused(error)) return false;
    throw pluginError('ldap.unavailable', 'Cannot try the password: no trusted directory responds');
  }
}

/** Whether the directory has refused the vault's own account. */
function isOwnRefused(error: unknown): boolean {
  return error instanceof Error && resultCodeOf(error.cause) === resultCodes.invalidCredentials;
}

/** Describes a failure without the directory's own text, which may contain what was sent. */
function faultOf(error: unknown): string {
  return isOwnRefused(error)
    ? 'The directory rejects binddn and bindpass of the configuration'
    : 'No directory responds correctly, or none is trusted: see the log of the node';
}

async function found(
  client: Client,
  config: LdapConfig,
  username: string,
  password: string | undefined,
  nowMs: number,
): Promise<DirectoryUser> {
  const looksUp = config.binddn !== '' || config.discoverdn;
  if (password === undefined && !looksUp)
    throw wrongCredentials('Cannot look up the user for a renewal without binddn or discoverdn');
  const { userattr, userdn, upndomain } = config;
  const filter = filled(config.userfilter, { UserAttr: userattr, Username: username });
  const named = comparisons(config).map((comparison) => comparison.attribute);
  const attributes = [...new Set([userattr, ...named, ...closingAttributes])];
  const search = () => entries(client, userdn, { scope: 'sub', filter, attributes });
  let entry: Entry;
  if (looksUp) {
    entry = one(await search());
    if (password !== undefined) await bindAs(client, entry.dn, password);
    else if (isClosed(entry, nowMs)) throw wrongCredentials(CLOSED_ACCOUNT);
  } else if (upndomain === '') {
    const dn = `${userattr}=${inName(username)},${userdn}`;
    await bindAs(client, dn, password);
    entry = one(await entries(client, dn, { scope: 'base', attributes }));
  } else {
    const principal = `${username}@${upndomain}`;
    await bindAs(client, principal, password);
    // People with a different principal name are found with the configured filter.
    const principals = await entries(client, userdn, {
      scope: 'sub',
      filter: `(${PRINCIPAL}=${inFilter(principal)})`,
      attributes,
    });
    entry = one(principals.length === 0 ? await search() : principals);
  }
  if (config.binddn !== '' && password !== undefined)
    await client.bind(config.binddn, config.bindpass);
  const [known] = textsOf(entry, userattr);
  const spelled = config.usernameAsAlias ? nameTyped(config, entry, username) : known;
  if (spelled === undefined)
    throw wrongCredentials(`The user has no readable ${userattr}${NAME_ADVICE}`);
  const name = config.caseSensitiveNames ? spelled : spelled.toLowerCase();
  // The directory has just found only one person by the typed name.
  if (!config.usernameAsAlias && name !== username)
    await requireUnique(client, config, entry, name);
  // Without a name and a password, the connection becomes anonymous (RFC 4513 5.1.1), and may no longer see people.
  if (config.anonymousGroupSearch) await client.bind('', '');
  return {
    dn: entry.dn,
    name,
    groups: await groupsOf(client, config, entry.dn, known ?? username),
  };
}

/**
 * The name identifies an entity, so nobody else who can log in may have it. Directories don't ensure that: two people
 * in different folders can have the same `cn`.
 * @throws StrongroomError `auth.wrong-credentials`
 */
async function requireUnique(
  client: Client,
  config: LdapConfig,
  own: Entry,
  name: string,
): Promise<void> {
  const { userattr, userdn, userfilter, binddn, discoverdn, upndomain } = config;
  const looksUp = binddn !== '' || discoverdn;
  const anybody =
    looksUp || upndomain === ''
      ? filled(userfilter.replace(/(?:\*|\{\{\s*\.Username\s*\}\})+/g, '*'), { UserAttr: userattr })
      : `(${PRINCIPAL}=*)`;
  const filter = new AndFilter({
    filters: [
      new EqualityFilter({ attribute: userattr, value: name }),
      FilterParser.parseString(anybody),
    ],
  });
  const scope = looksUp || upndomain !== '' ? 'sub' : 'one';
  const found = await entries(client, userdn, { scope, filter, attributes: ['1.1'] }).catch(
    (error: unknown) => {
      // Some directories show a person only their own entry.
      if (HIDDEN.has(resultCodeOf(error))) return [];
      throw error;
    },
  );
  if (found.length > 1 || found.some(({ dn }) => dnKey(dn) !== dnKey(own.dn)))
    throw wrongCredentials(`Another user has the same ${userattr}${NAME_ADVICE}`);
}

/** Checks the password. A closed account is reported as a refused login, not as a fault of the directory. */
async function bindAs(client: Client, name: string, password = ''): Promise<void> {
  try {
    await client.bind(name, password);
  } catch (error) {
    if (closedAccountCodes.has(resultCodeOf(error))) throw wrongCredentials(CLOSED_ACCOUNT);
    throw error;
  }
}

async function entries(
  client: Client,
  base: string,
  how: {
    readonly scope: 'base' | 'one' | 'sub';
    readonly filter?: string | Filter;
    readonly attributes: readonly string[];
  },
): Promise<readonly Entry[]> {
  const options = {
    ...how,
    attributes: [...how.attributes],
    sizeLimit: 2,
    derefAliases: 'never' as const,
  };
  return (await client.search(base, options)).searchEntries;
}

/** Returns the only matching entry. Several are an error, because it is unclear who is meant. */
function one([entry, ...others]: readonly Entry[]): Entry {
  if (entry === undefined) throw wrongCredentials('The directory has no user with this name');
  if (others.length > 0) throw wrongCredentials('The directory has several users with this name');
  return entry;
}
