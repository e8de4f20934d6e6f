import { identityArea, identityKind } from '../../../vault/identity/index.ts';
import { eachAlone, NamedRecords } from '../../../vault/index.ts';
import { named } from '../identity-tokens/issuer-messages.ts';
import * as messages from './provider-messages.ts';
import type { Application, Assignment, Provider, Scope } from './provider-records.ts';

const shared = {
  type: 'provider',
  request: named,
  answers: { put: messages.change },
  isCreatedByEither: true,
} as const;

/** OpenID providers, which log people in to applications. */
export const providers = new NamedRecords<Provider, 'namespace'>({
  ...shared,
  what: 'Provider',
  path: 'identity/oidc/provider/{name}',
  store: eachAlone(({ namespace }) => identityArea(namespace.uuid, identityKind.provider)),
  readableFields: messages.readableProvider,
  listed: messages.listedProvider,
  setting: {
    refersTo: { allowedClientIds: 'provider.putClient', scopesSupported: 'provider.putScope' },
    defaults: ({ name }) => (name === 'default' ? { allowedClientIds: ['*'] } : {}),
  },
  http: { warnsInBody: true },
  builtIn: { default: { issuer: '', allowedClientIds: ['*'], scopesSupported: [] } },
});

/** The scope that makes a request an OpenID Connect login. Every request has it. */
export const OPENID = 'openid';
export const scopes = new NamedRecords<Scope, 'namespace'>({
  ...shared,
  what: 'Scope',
  path: 'identity/oidc/scope/{name}',
  store: eachAlone(({ namespace }) => identityArea(namespace.uuid, identityKind.scope)),
  readableFields: messages.scope,
});

/** The name of the built-in assignment that includes all entities. */
export const ALL = 'allow_all';
const EVERYBODY = { entityIds: ['*'], groupIds: ['*'] };
export const assignments = new NamedRecords<Assignment, 'namespace'>({
  ...shared,
  what: 'Assignment',
  path: 'identity/oidc/assignment/{name}',
  store: eachAlone(({ namespace }) => identityArea(namespace.uuid, identityKind.assignment)),
  readableFields: messages.assignment,
  setting: {
    refersTo: { entityIds: 'identity.putEntityByName', groupIds: 'identity.putGroupByName' },
    defaults: ({ name }) => (name === ALL ? EVERYBODY : {}),
  },
  builtIn: { [ALL]: EVERYBODY },
});

export const CLIENT_DEFAULTS = { key: 'default', clientType: 'confidential' } as const;
export const applications = new NamedRecords<Application, 'namespace'>({
  ...shared,
  what: 'Client',
  path: 'identity/oidc/client/{name}',
  store: eachAlone(({ namespace }) => identityArea(namespace.uuid, identityKind.application)),
  readableFields: messages.client,
  listed: messages.listedClient,
  setting: {
    referredBy: 'clientId',
    refersTo: { key: 'issuer.putKey', assignments: 'provider.putAssignment' },
    // The default TTLs depend on the key.
    defaults: (_, { idTokenTtlMs, accessTokenTtlMs }) => ({
      ...CLIENT_DEFAULTS,
      idTokenTtlMs,
      accessTokenTtlMs,
    }),
  },
});
