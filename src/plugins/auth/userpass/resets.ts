/**
 * A reset is a temporary password whose only use is to choose a new one. The present password works until then, and a
 * login with it cancels the reset. Using a reset is a login, so second factors, lock-outs, bound addresses and disabled
 * entities apply as to any other. The password changes only in the transaction that issues the token.
 */
import { fromHex, hex, invalidRequest } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  type FactorContext,
  isSameSecret,
  type Operation,
  type RecordKind,
  requesterOf,
  revision,
  spendableRule,
  wrongCredentials,
} from '../../../vault/index.ts';
import type { Passwords } from './password.ts';
import {
  grantOfUser,
  named,
  password,
  RESET,
  type Reset,
  resets,
  type User,
  users,
} from './users.ts';

const path = 'auth/{mount}/users/{user}/reset';
const RESET_MS = 3 * 86_400_000;
const temporaryField = { ...password, about: 'The temporary password' } as const;

/** It has no deadline, which earlier releases could not handle. A user has at most one, and it is deleted with them. */
export const resetKind: RecordKind = {
  number: RESET,
  afterLeak: { plural: 'password resets', path: 'users' },
  inRestore: {
    revocation: spendableRule(['password reset of the user', 'users/{name}'], () => false),
  },
};

export function resetOperations(passwords: Passwords): readonly Operation[] {
  return [startReset(passwords), getReset(), cancelReset(), finishReset(passwords)];
}

function startReset(passwords: Passwords): Operation {
  return defineOperation({
    name: 'userpass.startReset',
    summary:
      'Sets a temporary password with which the user chooses a new one, once and within three days. Policies are checked at `users/{user}/password`',
    pathTemplate: path,
    // The right and the parameter are those of setting the password, so a reset gives its issuer nothing more.
    policyPath: ({ mount, user }) => `auth/${mount}/users/${user.toLowerCase()}/password`,
    capability: 'update',
    auth: 'userpass',
    addsData: true,
    request: { ...named, password: temporaryField },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const user = users.require(c, request.user);
        if (request.password === '')
          throw invalidRequest('Cannot start the reset: missing password');
        const { identity, namespace } = c.caller;
        resets.write(c, [users.spelled(request.user)], {
          temporary: await passwords.hash(request.password, requesterOf(c)),
          replaces: user.password,
          expiresAtMs: c.nowMs + RESET_MS,
          ...(identity && {
            issuer: {
              namespace: hex(namespace.uuid),
              id: identity.id,
              policies: identity.policies,
            },
          }),
        });
        return {};
      },
    },
  });
}

function getReset(): Operation {
  return defineOperation({
    name: 'userpass.getReset',
    summary: "Shows who started a user's pending password reset, and when it expires",
    pathTemplate: path,
    capability: 'read',
    auth: 'userpass',
    request: named,
    response: {
      expiresAtMs: { type: 'uint64', about: 'When the reset expires; 0 if none is pending' },
      entityId: { type: 'string', about: 'The entity that started it, if its token had one' },
    },
    run: {
      kind: 'read',
      handle(c, { user }) {
        const reset = resets.read(c, users.spelled(user));
        if (reset === undefined || reset.expiresAtMs <= c.nowMs)
          return { expiresAtMs: 0, entityId: '' };
        return { expiresAtMs: reset.expiresAtMs, entityId: reset.issuer?.id ?? '' };
      },
    },
  });
}

function cancelReset(): Operation {
  return defineOperation({
    name: 'userpass.cancelReset',
    summary: "Cancels a user's pending password reset",
    pathTemplate: path,
    capability: 'delete',
    auth: 'userpass',
    request: named,
    response: { revision },
    run: {
      kind: 'write',
      handle(c, { user }) {
        resets.delete(c, users.spelled(user));
        return {};
      },
    },
  });
}

function finishReset(passwords: Passwords): Operation {
  return defineOperation({
    name: 'userpass.finishReset',
    summary: 'Exchanges a temporary password for a new password, and logs the user in',
    pathTemplate: 'auth/{mount}/reset/{user}',
    capability: 'update',
    auth: 'userpass',
    request: {
      ...named,
      password: temporaryField,
      newPassword: { ...password, about: 'The password from now on' },
    },
    response: authResponse,
    guessedName: ({ user }) => user.toLowerCase(),
    run: {
      kind: 'login',
      async handle(c, request) {
        const name = request.user.toLowerCase();
        const user = users.read(c, name);
        const reset = user && resets.read(c, name);
        const attempt = { ...requesterOf(c), remoteAddress: c.remoteAddress, user: name };
        const isRight = await passwords.isRight(request.password, reset?.temporary, attempt);
        if (user === undefined || reset === undefined || !isRight)
          throw wrongCredentials('The user has no reset with this temporary password');
        const fault = faultOf(c, user, reset);
        if (fault !== undefined) throw wrongCredentials(fault);
        if (request.newPassword === '') throw wrongCredentials('The new password is empty');
        const hashed = await passwords.hash(request.newPassword, attempt);
        // The hash waits with this login and not in the reset, so another holder of the link can't replace it.
        const deferred = { name, temporary: reset.temporary, hashed };
        const response = c.issueToken({ ...grantOfUser(name, user), deferred });
        if (response.mfaRequestId === undefined) useReset(c, deferred);
        return response;
      },
      afterFactor: useReset,
    },
  });
}

/** Stores the new password, unless the reset has ended or was replaced while the login waited. */
function useReset(
  c: FactorContext,
  { name = '', temporary = '', hashed = '' }: Readonly<Record<string, string>>,
): boolean {
  const user = users.read(c, name);
  const reset = resets.read(c, name);
  if (user === undefined || reset === undefined) return false;
  if (!isSameSecret(reset.temporary, temporary) || faultOf(c, user, reset)) return false;
  resets.delete(c, name);
  users.write(c, name, { ...user, password: hashed });
  return true;
}

function faultOf(c: FactorContext, user: User, reset: Reset): string | undefined {
  const { expiresAtMs, replaces, issuer } = reset;
  if (expiresAtMs <= c.nowMs) return 'The reset has expired';
  if (!isSameSecret(replaces, user.password))
    return 'The password was changed after the reset began';
  if (issuer === undefined) return undefined;
  const person = c.activePerson(fromHex(issuer.namespace), issuer.id);
  if (person === undefined) return 'The issuer of the reset is disabled or deleted';
  if (issuer.policies?.some((name) => !person.policies.includes(name)))
    return 'The issuer of the reset has lost a policy';
  return undefined;
}
