import {
  authResponse,
  defineOperation,
  type Operation,
  type Plugin,
  requesterOf,
  wrongCredentials,
} from '../../../vault/index.ts';
import { grantKind } from '../login-records.ts';
import { requireSamePolicies } from '../renewal.ts';
import { grantOf } from '../token-settings.ts';
import { isBcrypt, Passwords } from './password.ts';
import { resetKind, resetOperations } from './resets.ts';
import { grantOfUser, named, password, resets, USER, userOperations, users } from './users.ts';

const auth = 'userpass';

/** Logs people in with a name and a password. */
export function userpass(): Plugin {
  const passwords = new Passwords();
  return {
    kind: 'auth',
    type: auth,
    about: 'Logs users in with a username and a password.',
    forms: { putUser: { common: ['password', 'tokenPolicies', 'tokenTtlMs'] } },
    actions: ['startReset', 'cancelReset'],
    operations: [login(passwords), ...userOperations(passwords), ...resetOperations(passwords)],
    errors: { 'userpass.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    records: {
      user: grantKind(USER, ['user', 'users/{name}']),
      reset: resetKind,
    },
  };
}

function login(passwords: Passwords): Operation {
  return defineOperation({
    name: 'userpass.login',
    summary: 'Exchanges a name and a password for a token',
    pathTemplate: 'auth/{mount}/login/{user}',
    capability: 'update',
    auth,
    request: { ...named, password },
    response: authResponse,
    guessedName: ({ user }) => user.toLowerCase(),
    run: {
      kind: 'login',
      onAnyNode: 'in-outage',
      findRole: (c, name) => users.read(c, name),
      async handle(c, request) {
        const name = request.user.toLowerCase();
        const known = users.read(c, name);
        // An empty password is never accepted, even if its hash was stored.
        const attempt = { ...requesterOf(c), remoteAddress: c.remoteAddress, user: name };
        const isRight = await passwords.isRight(request.password, known?.password, attempt);
        if (known === undefined) throw wrongCredentials('There is no user of this name');
        if (!isRight || request.password === '') throw wrongCredentials('The password is wrong');
        // bcrypt runs on the event loop, and its time reveals that the user exists, so it is only used until now.
        if (isBcrypt(known.password) && !c.isReadOnly) {
          const hashed = await passwords.hash(request.password, attempt);
          users.write(c, name, { ...known, password: hashed });
        }
        // A user who knows their password needs no reset, and may not have asked for it.
        if (!c.isReadOnly && resets.read(c, name) !== undefined) resets.delete(c, name);
        return c.issueToken(grantOfUser(name, known));
      },
      renew(c, { meta, policies }) {
        const known = users.read(c, meta['username'] ?? '');
        if (known === undefined) throw wrongCredentials('The user no longer exists');
        requireSamePolicies(known, policies);
        return grantOf(known);
      },
    },
  });
}
