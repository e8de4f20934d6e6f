/**
 * A reset is a temporary password whose only use is to choose a new one. The present password works until then. Using
 * it is a login, so second factors, lock-outs, bound addresses and disabled entities apply as to any other.
 */
import { fromHex, hex, invalidRequest } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  isSameSecret,
  type Operation,
  type RecordKind,
  requesterOf,
  revision,
  spendableRule,
  wrongCredentials,
} from '../../../vault/index.ts';
import type { Passwords } from './password.ts';
import { grantOfUser, named, password, RESET, resets, users } from './users.ts';

const RESET_MS = 3 * 86_400_000;
const temporary = { ...password, since: '0.4.0', about: 'The temporary password' } as const;

/** It has no deadline, which earlier releases could not handle. A user has at most one, and it is deleted with them. */
export const resetKind: RecordKind = {
  number: RESET,
  afterLeak: { plural: 'password resets', path: 'users' },
  inRestore: {
    revocation: spendableRule(['password reset of the user', 'users/{name}'], () => false),
  },
};

export function resetOperations(passwords: Passwords): readonly Operation[] {
  return [startReset(passwords), finishReset(passwords)];
}

function startReset(passwords: Passwords): Operation {
  return defineOperation({
    name: 'userpass.startReset',
    summary:
      'Sets a temporary password with which the user chooses a new one, once and within three days. Policies are checked at `users/{user}/password`',
    pathTemplate: 'auth/{mount}/users/{user}/reset',
    // The right and the parameter are those of setting the password, so a reset gives its issuer nothing more.
    policyPath: ({ mount, user }) => `auth/${mount}/users/${user.toLowerCase()}/password`,
    capability: 'update',
    auth: 'userpass',
    addsData: true,
    request: { ...named, password: temporary },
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
          ...(identity && { issuer: { namespace: hex(namespace.uuid), id: identity.id } }),
        });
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
      password: temporary,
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
        if (reset.expiresAtMs <= c.nowMs) throw wrongCredentials('The reset has expired');
        if (!isSameSecret(reset.replaces, user.password))
          throw wrongCredentials('The password was changed after the reset began');
        const { issuer } = reset;
        if (issuer && c.activePerson(fromHex(issuer.namespace), issuer.id) === undefined)
          throw wrongCredentials('The issuer of the reset is disabled or deleted');
        if (request.newPassword === '') throw wrongCredentials('The new password is empty');
        resets.delete(c, name);
        users.write(c, name, {
          ...user,
          password: await passwords.hash(request.newPassword, attempt),
        });
        return c.issueToken(grantOfUser(name, user));
      },
    },
  });
}
