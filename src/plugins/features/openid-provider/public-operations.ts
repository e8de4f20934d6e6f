import type { Cancellation } from '../../../lib/index.ts';
import {
  activePerson,
  defineOperation,
  type Operation,
  pluginError,
} from '../../../vault/index.ts';
import { requireUnlocked } from '../../../vault/namespaces/index.ts';
import { freshen } from '../identity-tokens/discovery-operations.ts';
import { keysResponse, named } from '../identity-tokens/issuer-messages.ts';
import { allKeys } from '../identity-tokens/issuer-records.ts';
import { check, publicKeysOf } from '../identity-tokens/signing-key.ts';
import { applicationOf, claimsOf, refusal } from './known-login.ts';
import { OPENID, providers } from './provider-kinds.ts';
import * as messages from './provider-messages.ts';
import { ACCESS_TOKEN, issuerOf, type ProviderDeps } from './redeem-operation.ts';

/** Operations that applications call without a token of the vault. */
export function publicOperations(deps: ProviderDeps): readonly Operation[] {
  const shared = { capability: 'read', access: 'anonymous' } as const;
  return [
    defineOperation({
      ...shared,
      name: 'provider.discovery',
      summary: 'Returns the OpenID configuration of a provider',
      pathTemplate: `${providers.path}/.well-known/openid-configuration`,
      request: named,
      response: messages.discoveryResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ namespacePath, signal }, { name }) {
          const namespace = await openNamespace(deps, namespacePath, signal);
          using view = deps.storage.view();
          const { scopesSupported } = providers.require({ storage: view, namespace }, name);
          const issuer = await issuerOf(view, namespace, name, deps.address);
          return { issuer, scopesSupported: [OPENID, ...scopesSupported] };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'provider.keys',
      summary: 'Returns the public keys of a provider',
      pathTemplate: `${providers.path}/.well-known/keys`,
      request: named,
      response: keysResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ namespacePath, nowMs, signal }, { name }) {
          const namespace = await openNamespace(deps, namespacePath, signal);
          using view = deps.storage.view();
          providers.require({ storage: view, namespace }, name);
          const keys = publicKeysOf(await allKeys(view, namespace.uuid), nowMs);
          return { keySet: JSON.stringify({ keys }) };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'provider.userInfo',
      summary: 'Returns the claims about a user that an application may read (UserInfo)',
      pathTemplate: `${providers.path}/userinfo`,
      request: messages.userInfoRequest,
      response: messages.userInfoResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ namespacePath, nowMs, signal }, { name, accessToken }) {
          const namespace = await openNamespace(deps, namespacePath, signal);
          using view = deps.storage.view();
          const provider = providers.require({ storage: view, namespace }, name);
          const issuer = await issuerOf(view, namespace, name, deps.address);
          const expected = { issuer, audience: issuer, typ: ACCESS_TOKEN, nowMs };
          const claims = await check(accessToken, await allKeys(view, namespace.uuid), expected);
          if (typeof claims === 'string') return refusal('invalid_token', claims);
          const identity = activePerson(view, namespace.uuid, String(claims['sub']));
          const clientId = String(claims['client_id']);
          if (
            identity === undefined ||
            applicationOf(view, namespace.uuid, provider, clientId) === undefined
          )
            return refusal('invalid_token', 'its user or its client is no longer allowed');
          const scopes = String(claims['scope']).split(' ');
          const scopeClaims = claimsOf(view, namespace.uuid, scopes, identity, nowMs);
          return { claims: JSON.stringify({ ...scopeClaims, sub: identity.id }) };
        },
      },
    }),
  ];
}

/** @throws StrongroomError `provider.not-found`, also for a missing namespace, to hide which ones exist. */
export async function openNamespace(deps: ProviderDeps, path: string, signal: Cancellation) {
  await freshen(deps, signal);
  const namespace = deps.namespaces.find(path);
  if (namespace.isAbsent === true)
    throw pluginError('provider.not-found', 'Cannot find the provider: no provider has this name');
  requireUnlocked(namespace);
  return namespace;
}
