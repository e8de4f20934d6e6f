import { invalidRequest, type Payload, type Requester } from '../../../lib/index.ts';
import {
  defineOperation,
  foldedLogin,
  forgetGuessed,
  isSameSecret,
  type LoginUser,
  leaveUserTokens,
  MountRecords,
  NamedRecords,
  type Operation,
  requesterOf,
  revision,
  steeringFields,
  storeOf,
  USER_KIND,
  unlessDamaged,
  type WriteContext,
} from '../../../vault/index.ts';
import { assignable } from '../assignable-policies.ts';
import { mountField, nameField, roleNames } from '../names.ts';
import {
  grantOf,
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { type HashedPassword, isBcrypt, type Passwords } from './password.ts';

/** Kinds of the records. On disk: never renumber. */
export const USER = USER_KIND;
export const RESET = 2;

export interface User extends TokenSettings, LoginUser {
  readonly password: HashedPassword;
}

export interface Reset {
  readonly temporary: HashedPassword;
  /** The user's password at the start. Any change of it cancels the reset. */
  readonly replaces: HashedPassword;
  readonly expiresAtMs: number;
  /** The issuer's entity, the hex id of its namespace, and the policies of the entity and its groups at the start. */
  readonly issuer?: {
    readonly namespace: string;
    readonly id: string;
    readonly policies?: readonly string[];
  };
}

export const resets = new MountRecords<Reset>(RESET);

const path = 'auth/{mount}/users/{user}';
export const named = {
  mount: mountField,
  user: { ...nameField, about: 'The username; case-insensitive' },
} as const;
export const password = {
  type: 'string',
  sensitive: true,
  max: 1024,
  about: 'The password',
} as const;
const passwordHash = {
  type: 'string',
  sensitive: true,
  isTyped: true,
  max: 128,
  about: 'A hash of the password in the form of bcrypt, instead of the password',
} as const;

export const users = new NamedRecords<User>({
  type: 'userpass',
  what: 'User',
  setting: {
    rotated: { fields: ['password', 'passwordHash'] },
    credentials: { fields: ['password', 'passwordHash'], boundTo: {} },
    alsoChangedBy: ['userpass.putPassword', 'userpass.putPolicies'],
    undelete: {
      save: (c, { user }): Payload => ({ storedHash: users.require(c, String(user)).password }),
      adapt: () => ({ warnings: ['Its password of that time works again, so set a new one'] }),
    },
  },
  path,
  request: named,
  names: roleNames,
  store: storeOf(USER),
  readableFields: readableTokenSettings,
});

export function grantOfUser(name: string, user: User) {
  return {
    ...grantOf(user),
    meta: { username: name },
    displayName: `userpass-${name}`,
    alias: { name },
    userCreatedAtMs: user.createdAtMs ?? 0,
  };
}

export function userOperations(passwords: Passwords): readonly Operation[] {
  return [
    users.put({
      summary: 'Creates a user, or changes the given settings',
      requestFields: { password: { ...password, optional: true }, passwordHash, ...tokenSettings },
      async changed(c, request, before, name) {
        const stored = before?.password ?? c.undeleted?.['storedHash'];
        const hashed = (await hashOf(passwords, request, requesterOf(c))) ?? stored;
        if (typeof hashed !== 'string')
          throw invalidRequest('Cannot create the user: missing password');
        if (before && !isSameSecret(hashed, before.password)) resets.delete(c, name);
        const createdAtMs = before === undefined ? c.nowMs : before.createdAtMs;
        return { ...settingsFrom(request, before), password: hashed, createdAtMs };
      },
    }),
    ...changeOperations(passwords),
    ...users.others({
      get: 'Shows the settings of a user, but never the password',
      delete: 'Deletes a user, and revokes their tokens',
      dropped: dropWithUser,
      droppedDamaged: dropWithUser,
      describe(user) {
        const { password: _, createdAtMs: _created, ...rest } = user;
        return rest;
      },
    }),
  ];
}

/** A lock is deleted with its user. Creating a user must not lift it, because an import stores locks before users. */
function dropWithUser({ storage, mount, nowMs }: WriteContext, name: string): void {
  unlessDamaged(() => forgetGuessed(storage, { mount, name: foldedLogin(name) }, nowMs));
  resets.delete({ storage, mount }, name);
  leaveUserTokens(storage, mount);
}

/** Each setting has its own path, so a policy can let people change their password and nothing else. */
function changeOperations(passwords: Passwords): readonly Operation[] {
  const { tokenPolicies, policies } = tokenSettings;
  const shared = { capability: 'update', auth: 'userpass', response: { revision } } as const;
  return [
    defineOperation({
      ...shared,
      name: 'userpass.putPassword',
      summary: "Changes a user's password",
      pathTemplate: `${path}/password`,
      request: { ...named, password, passwordHash, ...steeringFields },
      run: {
        kind: 'write',
        async handle(c, request) {
          const before = users.require(c, request.user);
          const hashed = await hashOf(passwords, request, requesterOf(c));
          if (hashed === undefined)
            throw invalidRequest('Cannot change the password: missing password');
          users.write(c, request.user, { ...before, password: hashed });
          resets.delete(c, users.spelled(request.user));
          return {};
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'userpass.putPolicies',
      summary: "Sets the policies of a user's tokens",
      pathTemplate: `${path}/policies`,
      request: { ...named, tokenPolicies, policies, ...steeringFields },
      run: {
        kind: 'write',
        handle(c, request) {
          const before = users.require(c, request.user);
          const newPolicies = request.tokenPolicies?.items ?? [];
          users.write(c, request.user, { ...before, tokenPolicies: assignable(newPolicies) });
          return {};
        },
      },
    }),
  ];
}

/** The hash to store for a request; undefined if it sets no password. @throws StrongroomError `request.invalid` */
async function hashOf(
  passwords: Passwords,
  request: { readonly password?: string | undefined; readonly passwordHash: string },
  requester: Requester,
): Promise<HashedPassword | undefined> {
  const { password: plain = '', passwordHash: hashed } = request;
  if (hashed === '') return plain === '' ? undefined : await passwords.hash(plain, requester);
  if (plain !== '') throw invalidRequest('only one of password or password_hash may be provided');
  if (isBcrypt(hashed)) return hashed;
  throw invalidRequest('password_hash is not a valid bcrypt hash with a cost from 5 to 12');
}
