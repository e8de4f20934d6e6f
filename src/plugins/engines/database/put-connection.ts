import { invalidRequest, randomLetters } from '../../../lib/index.ts';
import { namesOwnMachine } from '../../../outbound/egress/index.ts';
import {
  changedFields,
  changeOf,
  isOutsideOnlyAfter,
  type MessageOf,
  type MessageSpec,
  type Operation,
  type ProcedureContext,
  type ReadsMount,
  warningsOfPolicy,
} from '../../../vault/index.ts';
import {
  AccountNames,
  beforeNewPlan,
  checkPlan,
  type Login,
  nextRotationMs,
  ownLogin,
  planOf,
  unlessOwnWorks,
  wakeOf,
  workingLogin,
} from '../../account-rotation/index.ts';
import { planFieldsOf } from '../own-key.ts';
import { connectionCredentials, heldBy } from './connection-credentials.ts';
import {
  type Details,
  detailFields,
  secretFields,
  settingName,
  writtenUrlOf,
} from './connection-fields.ts';
import { type Connection, connections, retireConnection } from './connections.ts';
import type { DatabaseKind, ReadDetails } from './database-kind.ts';
import type { Databases } from './databases.ts';
import { changedSettings } from './external-kind.ts';
import { kinds, lastServers, roots } from './records.ts';
import { withKnownPassword } from './shared-logins.ts';
import { statementsField } from './statement-fields.ts';
import { checkNames, placeholderWarnings } from './statements.ts';
import { owners } from './static-role-records.ts';

const ID_LENGTH = 16;

const settings = {
  pluginName: { type: 'string', max: 128, about: 'Such as "postgresql-database-plugin"' },
  pluginVersion: { type: 'string', max: 128, about: 'The version of an external plug-in' },
  allowedRoles: {
    type: { list: 'string' },
    max: 1024,
    about: 'Roles that may use it; "*" matches any text; none: no role',
  },
  rootRotationStatements: statementsField(
    "Statements that rotate the vault's own password; none: the default",
  ),
  passwordPolicy: { type: 'string', max: 128, about: 'A password policy of this namespace' },
  rotationPeriodMs: {
    type: 'uint64',
    about: 'How often the root password is rotated; 0: on request',
  },
  rotationSchedule: { type: 'string', max: 256, about: 'A schedule instead, in cron format' },
  rotationWindowMs: {
    type: 'uint64',
    about: 'How late a scheduled rotation may start; 0: any time',
  },
  disableAutomatedRotation: { type: 'bool', about: 'Rotate the password only on request' },
} as const satisfies MessageSpec;

const details = { ...detailFields, ...secretFields } as const;

const request = {
  ...changeOf(settings),
  ...changeOf(details),
  // `verifyConnection` defaults to true on each write, regardless of the stored value.
  verifyConnection: { type: 'bool', optional: true, about: 'Test it first; default true' },
  pluginSettings: {
    type: 'string',
    max: 262_144,
    sensitive: true,
    isJson: true,
    isSpread: true,
    about:
      'Further settings for an external plug-in, as a JSON object; over HTTP, all other fields',
  },
  username: { type: 'string', max: 512, optional: true, about: 'The account of the vault' },
  password: {
    type: 'string',
    max: 4096,
    sensitive: true,
    isTyped: true,
    optional: true,
    about: 'Its password; rotate it with `rotate-root`, so that only the vault knows it',
  },
} as const satisfies MessageSpec;

type ConnectionRequest = MessageOf<typeof request>;

/** Creates or changes a database connection. Settings that the request leaves out keep their values. */
export function putConnection(databases: Databases): Operation {
  return connections.putOutside({
    summary: "Configures a database connection, after testing the vault's credentials",
    http: {
      otherFields: {
        into: 'pluginSettings',
        // These are meant for the vault, which refuses them. A plug-in would ignore them.
        except: ['skip_static_role_import_rotation', 'self_managed'],
        when: ({ pluginName }) =>
          typeof pluginName === 'string' && !databases.isBuiltIn(pluginName),
      },
    },
    setting: { credentials: connectionCredentials(databases) },
    requestFields: request,
    defaults: { verifyConnection: true },
    put: (c, input, name) => put(databases, c, name, input),
  });
}

async function put(
  databases: Databases,
  c: ProcedureContext,
  name: string,
  request: ConnectionRequest,
) {
  const { mount } = c;
  const { result: known } = await c.transact((storage) => {
    const before = connections.read({ storage, mount }, name);
    return { before, root: before && roots.read({ storage, mount }, before.id) };
  });
  const { before } = known;
  const wanted = changedFields(
    settings,
    request,
    beforeNewPlan(before && settingsOf(before), request),
  );
  if (wanted.pluginName === '') throw invalidRequest('empty plugin name');
  const kind = databases.kindOf(wanted.pluginName);
  const external = await externalDetails(databases, c, wanted, request, before);
  const previous = before?.plugin === wanted.pluginName ? before.details : undefined;
  const read = kind.read({
    ...changedDetails(kind, wanted.pluginName, request, previous),
    ...external,
  });
  if (external === undefined) checkTemplate(c, kind, read.details.usernameTemplate);
  const requestedLogin = loginOf(
    request,
    request.connectionUrl ? read.login : {},
    known.root?.login,
  );
  // A connection without a user name has never worked, so nothing depends on what its address meant.
  const inUse = known.root?.login.username === '' ? undefined : previous;
  const toStore = detailsToStore(kind, read.details, requestedLogin.username, inUse);
  const target = { plugin: wanted.pluginName, details: toStore };
  const addresses = databases.addressesOf(target);
  if (request.connectionUrl || request.host) mount.egress.admit(addresses);
  const isLeftOut = before === undefined && requestedLogin.password === '';
  const wantedLogin = isLeftOut
    ? await withKnownPassword(databases, c, target, requestedLogin, request)
    : requestedLogin;
  const rotation = { ...planOf(wanted), isOff: wanted.disableAutomatedRotation };
  await checkPlan(rotation);
  const verifyConnection = request.verifyConnection ?? true;
  const isOutsideOnly = isOutsideOnlyAfter(c, {
    addresses: ['connectionUrl', 'host', 'port'],
    boundTo: ['plugin', 'external', 'username'],
    isLocal: () => addresses.some(namesOwnMachine),
    request,
    before: before && { ...before, ...before.details, username: known.root?.login.username },
    after: { ...target, ...toStore, username: wantedLogin.username },
  });
  const check = (one: Login) => {
    c.admitCredentials(heldBy(databases, target, { login: one }, request));
    return databases.check(mount.egress, name, { ...target, isOutsideOnly }, one);
  };
  checkNames(wanted.rootRotationStatements);
  const { login, warnings } = verifyConnection
    ? await workingLogin(check, wantedLogin, known.root)
    : await unlessOwnWorks(check, wantedLogin, known.root);
  const dueAtMs = await nextRotationMs(rotation, c.nowMs, c.nowMs);
  const isSame = before !== undefined && databases.isSameServer(before, target);
  const connection: Connection = {
    ...target,
    id: isSame ? before.id : randomLetters(c.random, ID_LENGTH),
    version: randomLetters(c.random, ID_LENGTH),
    pluginVersion: read.details.external?.version ?? wanted.pluginVersion,
    verifyConnection,
    allowedRoles: wanted.allowedRoles,
    rootRotationStatements: wanted.rootRotationStatements,
    passwordPolicy: wanted.passwordPolicy,
    rotation,
    isOutsideOnly,
  };
  const { result: policyWarnings } = await c.transact(async (storage) => {
    const at = { storage, mount };
    requireNoRole(at, name, login.username);
    const last = connections.read(at, name);
    const stored = roots.read(at, last?.id ?? connection.id);
    connections.write(at, name, connection);
    if (storage.has(mount.area(kinds.lastServer), [name])) lastServers.delete(at, name);
    // If the connection moves to another server, the previous one is retained so that its logins can be revoked there.
    if (last !== undefined && last.id !== connection.id) await retireConnection(at, name, last);
    const root = { ...ownLogin(login, known.root, stored), dueAtMs };
    roots.write(at, [connection.id], root, wakeOf(root));
    return warningsOfPolicy({ storage, namespace: c.namespace }, wanted.passwordPolicy);
  });
  databases.drop(mount, connection);
  const unfilled = placeholderWarnings('root_rotation_statements', wanted.rootRotationStatements);
  return [
    ...addressWarnings(kind, read, toStore, login),
    ...warnings,
    ...policyWarnings,
    ...unfilled,
  ];
}

/**
 * An address that is written again keeps its meaning.
 * @throws StrongroomError `request.invalid`
 */
function detailsToStore(
  kind: DatabaseKind,
  wanted: Details,
  username: string,
  previous?: Details,
): Details {
  const writtenUrl = wanted.connectionUrl;
  const isUnchanged =
    previous?.disableEscaping === wanted.disableEscaping && writtenUrlOf(previous) === writtenUrl;
  const connectionUrl = isUnchanged
    ? previous.connectionUrl
    : (kind.urlToStore?.(wanted, username, previous) ?? writtenUrl);
  const stored = connectionUrl === writtenUrl ? wanted : { ...wanted, connectionUrl, writtenUrl };
  const unsupported = kind.unsupported?.(stored);
  if (unsupported !== undefined) throw invalidRequest(unsupported);
  return stored;
}

function addressWarnings(
  kind: DatabaseKind,
  read: ReadDetails,
  stored: Details,
  { username }: Login,
): readonly string[] {
  const warnings = [...read.warnings];
  if ((read.login.username ?? username) !== username)
    warnings.push(
      'The user in connection_url has no effect, because username is set: write {{username}} there',
    );
  const shown = kind.urlToShow?.(stored, username) ?? writtenUrlOf(stored);
  if (shown !== writtenUrlOf(stored))
    warnings.push(
      'connection_url keeps its earlier meaning, such as its database: write it as a read shows it',
    );
  return warnings;
}

/**
 * Rejects an account of a static role as the vault's own login, because the role's next rotation would lock the vault
 * out.
 * @throws StrongroomError `request.invalid`
 */
function requireNoRole(c: ReadsMount, name: string, username: string): void {
  const owner = username === '' ? undefined : owners.read(c, name, username)?.role;
  if (owner !== undefined)
    throw invalidRequest(
      `the password of ${JSON.stringify(username)} is rotated by static role ${JSON.stringify(owner)}: give the vault its own account`,
    );
}

/**
 * Checks that a `username_template` generates unique names. Otherwise the vault would later remove an account that it
 * has not created.
 * @throws StrongroomError `request.invalid`
 */
function checkTemplate(c: ProcedureContext, { usernames }: DatabaseKind, template: string): void {
  if (template === '') return;
  const names = new AccountNames(template, c.random, usernames.lengthMax, () => c.nowMs);
  const make = () => names.make({ displayName: 'token', roleName: 'role' });
  if (make() === make())
    throw invalidRequest(
      `Cannot use username_template: two logins may get the same name; add a random part to its first ${usernames.lengthMax} characters, such as {{ random 10 }}`,
    );
}

function settingsOf(connection: Connection): MessageOf<typeof settings> {
  return { ...connection, pluginName: connection.plugin, ...planFieldsOf(connection.rotation) };
}

/**
 * Merges a request's connection details with the stored ones.
 * @throws StrongroomError `request.invalid` for a field that this kind of database does not support.
 */
function changedDetails(
  kind: DatabaseKind,
  plugin: string,
  request: ConnectionRequest,
  previous: Details | undefined,
): Details {
  for (const field of Object.keys(details) as (keyof typeof details)[])
    if (Boolean(request[field]) && !kind.takes.includes(field))
      throw invalidRequest(`${plugin} does not support ${settingName(field)}`);
  const written = previous && { ...previous, connectionUrl: writtenUrlOf(previous) };
  return changedFields(details, request, written);
}

/** The details that only the connections of external plug-ins have. @throws StrongroomError `request.invalid` */
async function externalDetails(
  databases: Databases,
  c: ProcedureContext,
  { pluginName, pluginVersion }: MessageOf<typeof settings>,
  request: ConnectionRequest,
  before: Connection | undefined,
): Promise<Pick<Details, 'external'> | undefined> {
  if (databases.isBuiltIn(pluginName)) {
    if (request.pluginSettings === '') return undefined;
    throw invalidRequest(`${pluginName} is built in, so it has no pluginSettings`);
  }
  const { result: version } = await c.transact((storage) =>
    databases.externalVersion(storage, c.namespace.uuid, pluginName, pluginVersion),
  );
  const stored = before?.plugin === pluginName ? before.details.external : undefined;
  return { external: { version, settings: changedSettings(request, stored) } };
}

/**
 * Takes the login from the request, else from the address, else from the stored connection. Tools send "" for unset
 * fields.
 */
function loginOf(
  request: ConnectionRequest,
  inAddress: Partial<Login>,
  before: Login | undefined,
): Login {
  const choose = (field: keyof Login) =>
    request[field] || (inAddress[field] ?? request[field] ?? before?.[field] ?? '');
  return { username: choose('username'), password: choose('password') };
}
