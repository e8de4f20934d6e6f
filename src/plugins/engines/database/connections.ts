import { invalidRequest, isLike, type Payload, type StrongroomError } from '../../../lib/index.ts';
import {
  changedFields,
  MountRecords,
  NamedRecords,
  type OutsideOnly,
  type ReadContext,
  type ReadsMount,
  type StorageTransaction,
  type StorageView,
  storeOf,
  type WritesMount,
} from '../../../vault/index.ts';
import type { RotationPlan } from '../../account-rotation/index.ts';
import { mountField, recordNames } from '../common-fields.ts';
import { planFieldsOf } from '../own-key.ts';
import {
  type Details,
  detailFields,
  NO_IDLE,
  settingName,
  writtenUrlOf,
} from './connection-fields.ts';
import type { DatabaseKind } from './database-kind.ts';
import { connectionField } from './names.ts';
import { kinds, roots } from './records.ts';

/** A configured database. */
export interface Connection {
  /** The connection's id, which leases refer to. Unlike the name, it never changes or gets reused. */
  readonly id: string;
  /** A random text that changes with every write, so that open connections are replaced. */
  readonly version: string;
  readonly plugin: string;
  readonly pluginVersion: string;
  readonly details: Details;
  readonly verifyConnection: boolean;
  readonly allowedRoles: readonly string[];
  readonly rootRotationStatements: readonly string[];
  readonly passwordPolicy: string;
  /** The schedule for rotating the password of the vault's own login. */
  readonly rotation: Required<RotationPlan>;
  readonly isOutsideOnly?: OutsideOnly;
}

const text = (about: string) => ({ type: 'string', about }) as const;

export const connections = new NamedRecords<Connection>({
  type: 'database',
  what: 'Connection',
  path: '{mount}/config/{name}',
  request: { mount: mountField, name: connectionField },
  names: recordNames,
  store: storeOf(kinds.connection),
  setting: {
    rotated: { fields: ['password'], account: 'username' },
    refersTo: { passwordPolicy: 'policy.putPassword' },
    writtenAs: writtenDetails,
    stored(c, { name }): object | undefined {
      const found = connections.read(c, String(name));
      return found && { ...found, version: '', ...roots.read(c, found.id)?.login };
    },
  },
  readableFields: {
    pluginName: text('Type of the database'),
    pluginVersion: text('The version of an external plug-in'),
    connectionDetails: {
      ...text('The settings of the connection, without passwords'),
      isJson: true,
    },
    allowedRoles: { type: { list: 'string' }, about: 'Roles that may use it; "*": any text' },
    rootRotationStatements: {
      type: { list: 'string' },
      httpName: 'root_credentials_rotate_statements',
      about: "Statements that rotate the vault's own password; none: the default",
    },
    passwordPolicy: text('Password policy; "": 20 letters, digits and "-"'),
    verifyConnection: { type: 'bool', about: 'The connection was tested before it was stored' },
    rotationPeriodMs: { type: 'uint64', about: 'How often the root password is rotated; 0: never' },
    rotationSchedule: text('Rotation schedule in cron format, instead of a period'),
    rotationWindowMs: { type: 'uint64', about: 'How late a scheduled rotation may start' },
    disableAutomatedRotation: { type: 'bool', about: 'Rotate the password only on request' },
    lastRotationAtMs: {
      type: 'uint64',
      httpName: 'last_vault_rotation',
      httpUnset: 'left-out',
      about: 'When the vault last rotated its own password',
    },
  },
});

/** The connection as the API returns it, without the login's password. */
export function describeConnection(
  kind: DatabaseKind,
  connection: Connection,
  c: ReadContext,
): object {
  const { details, plugin, rotation, ...rest } = connection;
  const root = roots.read(c, connection.id);
  const username = root?.login.username ?? '';
  const connectionUrl = kind.urlToShow?.(details, username) ?? writtenUrlOf(details);
  return {
    ...rest,
    pluginName: plugin,
    connectionDetails: JSON.stringify(describeDetails({ ...details, connectionUrl }, username)),
    ...planFieldsOf(rotation),
    lastRotationAtMs: root?.rotatedAtMs ?? 0,
  };
}

/** The details that are set, by their names in Vault's API. */
function describeDetails(details: Details, username: string): object {
  const visible: Record<string, unknown> = {};
  for (const field of Object.keys(detailFields) as (keyof typeof detailFields)[]) {
    const value = details[field];
    if (value === '' || value === 0 || value === false) continue;
    // Only the plug-in could tell where its address has a password.
    const isUnread = field === 'connectionUrl' && details.external !== undefined;
    if (isUnread && !details.connectionUrl.includes('{{password}}')) continue;
    const isTime = field.endsWith('Ms');
    const name = settingName(field);
    if (value === NO_IDLE) visible[name] = -1;
    else visible[name] = isTime ? `${Number(value) / 1000}s` : value;
  }
  return username === '' ? visible : { ...visible, username };
}

/** Reverses `describeDetails`. An address that it hides stays absent. */
function writtenDetails({ connectionDetails }: Payload): Payload {
  const shown: Payload = JSON.parse(String(connectionDetails));
  const written = Object.keys(detailFields).map((field) => {
    const value = shown[settingName(field)];
    const isTime = field.endsWith('Ms') && typeof value === 'string';
    if (isTime) return [field, Math.round(Number.parseFloat(value) * 1000)];
    return [field, value === -1 ? NO_IDLE : value];
  });
  const details = changedFields(detailFields, Object.fromEntries(written), undefined);
  return { ...details, connectionUrl: shown['connection_url'], username: shown['username'] ?? '' };
}

/** @throws StrongroomError `request.invalid` */
export function requireConnection(c: ReadsMount, name: string): Connection {
  const found = connections.read(c, name);
  if (found === undefined) throw noConnection(name);
  return found;
}

function noConnection(name: string): StrongroomError {
  return invalidRequest(`failed to find entry for connection with name: ${JSON.stringify(name)}`);
}

const retired = new MountRecords<Connection & { readonly name: string }>(kinds.retired);

/** Lists the connections that were deleted or moved to another server while they still had logins. */
export async function* retiredConnections(
  c: ReadsMount & { readonly storage: StorageView },
): AsyncIterable<Connection> {
  for await (const [connection] of retired.walk(c)) yield connection;
}

/** The connection that made a login, even if it has been deleted since. */
export function connectionOfLogin(c: ReadsMount, name: string, id: string): Connection | undefined {
  const found = connections.read(c, name);
  return found?.id === id ? found : retired.read(c, id);
}

/** Keeps a deleted connection for its remaining logins, if it has any. */
export async function retireConnection(
  c: WritesMount,
  name: string,
  connection: Connection,
): Promise<void> {
  if (await hasLogins(c, connection.id)) retired.write(c, [connection.id], { ...connection, name });
  else roots.delete(c, connection.id);
}

/** Deletes a retired connection after its last login has ended. */
export async function forgetRetired(c: WritesMount, id: string): Promise<void> {
  const found = retired.read(c, id);
  if (found === undefined || (await hasLogins(c, id))) return;
  retired.delete(c, id);
  // A restore may have brought the connection back.
  if (connections.read(c, found.name)?.id !== id) roots.delete(c, id);
}

async function hasLogins(
  { storage, mount }: { readonly storage: StorageTransaction } & WritesMount,
  id: string,
): Promise<boolean> {
  const { names: found } = await storage.list(mount.area(kinds.login), [id], { limit: 1 });
  return found.length > 0;
}

/** Whether a connection's `allowed_roles` include a role. An empty list allows none. */
export function isAllowed(allowed: readonly string[], role: string): boolean {
  return allowed.some((pattern) => isLike(pattern, role));
}

export function notAllowed(role: string): StrongroomError {
  return invalidRequest(`${JSON.stringify(role)} is not an allowed role`);
}
