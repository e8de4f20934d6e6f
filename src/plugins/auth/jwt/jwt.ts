import {
  authResponse,
  defineOperation,
  latestRule,
  type Operation,
  type Plugin,
  wrongCredentials,
} from '../../../vault/index.ts';
import { configKind, grantKind } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import { configOperations, jwtConfig, kinds } from './config.ts';
import { grantTo, renewal } from './grant.ts';
import { KeyRing } from './keys.ts';
import { browserOperations } from './oidc.ts';
import { JwtRoles } from './roles.ts';
import { testOperation } from './test-operation.ts';

/**
 * Logins with the signed tokens of an identity provider (RFC 7519). Programs send a token, and people get one with
 * their browser (OpenID Connect). Clients know the method under both names.
 */
export function jwt(type: 'jwt' | 'oidc' = 'jwt', isLenient = false): Plugin {
  const ring = new KeyRing();
  const roles = new JwtRoles(type, isLenient);
  return {
    kind: 'auth',
    type,
    about:
      type === 'jwt'
        ? 'Logs callers in with a signed token (JWT) of an identity provider.'
        : 'The same as jwt, under its usual name for logins with a browser.',
    forms: {
      configure: {
        common: [
          'oidcDiscoveryUrl',
          'oidcClientId',
          'oidcClientSecret',
          'boundIssuer',
          'defaultRole',
        ],
      },
      putRole: {
        common: [
          {
            name: 'roleType',
            label: 'Used by',
            options: { jwt: 'Programs that bring a token', oidc: 'People with a browser' },
          },
          'userClaim',
          'boundAudiences',
          'boundClaims',
          { name: 'allowedRedirectUris', when: { roleType: ['oidc'] } },
          'tokenPolicies',
          'tokenTtlMs',
        ],
      },
    },
    actions: ['test'],
    operations: [
      login(type, ring, roles),
      ...browserOperations(type, ring, roles),
      ...configOperations(type),
      testOperation(type),
      ...roles.operations(),
    ],
    errors: {
      [`${type}.not-found`]: { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      [`${type}.unavailable`]: { grpc: 'UNAVAILABLE', http: 503, retry: 'same-node' },
    },
    records: {
      config: configKind(kinds.config),
      role: grantKind(kinds.role),
      spent: {
        number: kinds.spent,
        inRestore: { revocation: latestRule(['mark of a used login', 'config']) },
        exportedTo: 'all',
        async ended({ transact, mount }, path) {
          await transact((storage) => storage.delete(mount.area(kinds.spent), path));
        },
      },
    },
  };
}

function login(type: string, ring: KeyRing, roles: JwtRoles): Operation {
  return defineOperation({
    name: `${type}.login`,
    summary: 'Exchanges a signed token of an identity provider for a vault token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth: type,
    request: {
      mount: mountField,
      role: { ...nameField, about: 'The role; by default, the default role' },
      jwt: { type: 'string', sensitive: true, max: 65_536, about: 'The signed token' },
    },
    response: authResponse,
    roleOf: (storage, mount, { role }) => role || jwtConfig.read({ storage, mount })?.defaultRole,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole(c, name) {
        const role = roles.read(c, name);
        return role?.roleType === 'oidc'
          ? { ...role, needsLeader: 'it logs in with a browser' }
          : role;
      },
      async prove(c, request) {
        const config = jwtConfig.read(c);
        const name = (request.role || config?.defaultRole || '').toLowerCase();
        const role = roles.forLogin(c, name);
        if (config === undefined || role?.roleType !== 'jwt')
          throw wrongCredentials('There is no such role for JWT logins');
        // Imported on demand, so a node starts without the library for signed tokens.
        const { claimsOf } = await import('./verify.ts');
        const { claims } = await claimsOf(ring, c, { config, role, jwt: request.jwt.trim() });
        const grant = grantTo(c, name, role, claims);
        return (login) => login.issueToken(grant);
      },
      renew: renewal(roles),
    },
  });
}
