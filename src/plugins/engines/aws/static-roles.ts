import { invalidRequest } from '../../../lib/index.ts';
import {
  asDuty,
  changedFields,
  changeOf,
  defineOperation,
  type Importer,
  type MessageOf,
  type MessageSpec,
  NamedRecords,
  type Operation,
  type Plugin,
  revision,
  storeOf,
  type WritesMount,
} from '../../../vault/index.ts';
import { isRefusal, type KeyRotator, rotationContinues } from '../../account-rotation/index.ts';
import { mountField, roleField } from '../common-fields.ts';
import { knownRoot } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { roleNames } from './names.ts';
import { kinds } from './records.ts';
import {
  dropKeys,
  type StaticKey,
  staticKeys,
  staticRotation,
  wakeOfStatic,
} from './static-keys.ts';

const PERIOD_MS_MIN = 60_000;
const fields = {
  username: { type: 'string', max: 64, about: 'An existing IAM user' },
  rotationPeriodMs: { type: 'uint64', about: 'How often its key is rotated; at least a minute' },
} as const satisfies MessageSpec;

const staticRoles = new NamedRecords<MessageOf<typeof fields>>({
  type: 'awscredentials',
  what: 'StaticRole',
  noun: 'static role',
  path: '{mount}/static-roles/{name}',
  request: { mount: mountField, name: roleField },
  names: roleNames,
  store: storeOf(kinds.staticRole),
  readableFields: fields,
});

/** Events about changed keys of static roles, for callers who may read those keys. */
export const watchedKeys: NonNullable<Plugin['watching']> = {
  kind: kinds.staticKey,
  pathTemplate: '{mount}/static-creds/{path}',
  policyPath: (mount, name) => `${mount.path}/static-creds/${name}`,
  recordPath: (c, name) => staticRoles.read(c, name)?.username,
  events({ path, value, revision }) {
    const event = { path: path.join('/'), revision };
    const stored = value && staticKeys.decode(value);
    if (stored === undefined || stored.isLeaving === true)
      return [{ ...event, kind: 'purge', version: 0 }];
    const { key, before, next, failures, createdAtMs } = stored;
    // Readers get the previous key until a rotation has succeeded.
    const isPublished = key !== undefined && (before ?? next ?? failures) === undefined;
    return isPublished ? [{ ...event, kind: 'put', version: Math.floor(createdAtMs / 1000) }] : [];
  },
};

/** A static role of another vault, with its present key. AWS is not contacted, also when the role is removed. */
export const staticRoleImporter: Importer<
  MessageOf<typeof fields> & Required<Pick<StaticKey, 'key' | 'dueAtMs'>>
> = {
  async put(c, name, { key, dueAtMs, ...role }) {
    const { username, rotationPeriodMs: periodMs } = role;
    await staticRoleImporter.remove(c, name);
    if (staticKeys.read(c, username) !== undefined)
      throw invalidRequest(`Another static role manages the keys of ${username}`);
    const stored = {
      key,
      periodMs,
      dueAtMs: dueAtMs || c.nowMs + periodMs,
      createdAtMs: dueAtMs ? dueAtMs - periodMs : c.nowMs,
    };
    staticRoles.write(c, staticRoles.spelled(name), role);
    staticKeys.write(c, [username], stored, stored.dueAtMs > c.nowMs ? wakeOfStatic(stored) : 1);
  },
  remove(c, name) {
    const role = staticRoles.read(c, name);
    if (role === undefined) return;
    c.storage.delete(c.mount.area(kinds.staticRole), [staticRoles.spelled(name)]);
    staticKeys.delete(c, role.username);
  },
};

/** The operations for AWS static roles: existing IAM users whose access keys the vault rotates. */
export function staticRoleOperations(deps: AwsDeps, rotator: KeyRotator): readonly Operation[] {
  return [
    putStaticRole(deps, rotator),
    ...staticRoles.others({
      delete: 'Deletes a static role and the keys that the vault has created; the user stays',
      dropped: (c, _, { username }) => dropKeys(c, username),
    }),
    staticCredentials(),
  ];
}

/** Creates or changes an AWS static role. A new role gets a working key before the request succeeds. */
function putStaticRole(deps: AwsDeps, rotator: KeyRotator): Operation {
  return defineOperation({
    ...staticRoles.putFace({
      setting: { rotatesNow: (_, current) => (current ? undefined : "the user's access key") },
      summary:
        "Creates or updates a static role, whose IAM user's key the vault rotates now and periodically",
    }),
    request: { mount: mountField, name: roleField, ...changeOf(fields) },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const { mount } = c;
        const name = staticRoles.spelled(request.name);
        const { result } = await c.transact((storage) => {
          const at = { storage, mount };
          const before = staticRoles.read(at, name);
          const role = changedFields(fields, request, before);
          const { username, rotationPeriodMs: periodMs } = role;
          if (!/^[\w+=,.@-]{1,64}$/.test(username))
            throw invalidRequest('username is not an IAM user');
          if (periodMs < PERIOD_MS_MIN)
            throw invalidRequest('rotation_period must be at least one minute');
          if (before !== undefined && before.username !== username)
            throw invalidRequest('cannot change the username of a static role');
          const stored = staticKeys.read(at, username);
          if (before === undefined && stored !== undefined)
            throw invalidRequest(
              stored.isLeaving === true
                ? `The vault is still deleting the previous keys of ${username}: retry in a moment`
                : `Another static role manages the keys of ${username}`,
            );
          const dueAtMs = (stored?.createdAtMs || c.nowMs) + periodMs;
          const key = { ...(stored ?? { createdAtMs: 0 }), periodMs, dueAtMs };
          staticRoles.write(at, name, role);
          staticKeys.write(at, [username], key, wakeOfStatic(key));
          return { username, isNew: stored?.key === undefined, known: knownRoot(at) };
        });
        const { username, isNew, known } = result;
        if (!isNew) return {};
        try {
          await rotator.rotate(asDuty(c, mount), staticRotation(deps, mount, known, username));
        } catch (error) {
          const isDropped =
            isRefusal(error) &&
            (await c.transact((storage) => dropUnused({ storage, mount }, name, username))).result;
          throw isDropped ? error : rotationContinues(`Static role ${JSON.stringify(name)}`, error);
        }
        return {};
      },
    },
  });
}

/** Deletes a static role whose first key could not be created. Returns false instead if a key may exist. */
function dropUnused(c: WritesMount, name: string, username: string): boolean {
  const { key, next, before } = staticKeys.read(c, username) ?? {};
  if (key !== undefined || next !== undefined || before !== undefined) return false;
  c.storage.delete(c.mount.area(kinds.staticRole), [name]);
  staticKeys.delete(c, username);
  return true;
}

function staticCredentials(): Operation {
  return defineOperation({
    name: 'awscredentials.staticCredentials',
    summary: 'Returns the key of a static role',
    pathTemplate: '{mount}/static-creds/{name}',
    local: { by: 'mount' },
    capability: 'read',
    engine: 'awscredentials',
    request: { mount: mountField, name: roleField },
    response: {
      revision,
      accessKey: { type: 'string', sensitive: true, about: 'The access key id' },
      secretKey: { type: 'string', sensitive: true, about: 'The secret access key' },
      expirationAtMs: {
        type: 'uint64',
        httpName: 'expiration',
        about: 'When the next key replaces it; it stays valid for another period',
      },
    },
    run: {
      kind: 'read',
      handle(c, { name }) {
        const role = staticRoles.require(c, name);
        const { key, dueAtMs = 0 } = staticKeys.read(c, role.username) ?? {};
        if (key === undefined)
          throw invalidRequest(`AWS has not accepted the first key of ${role.username} yet: retry`);
        return { accessKey: key.id, secretKey: key.secret, expirationAtMs: dueAtMs };
      },
    },
  });
}
