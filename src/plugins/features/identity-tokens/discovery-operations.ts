import { type Cancellation, invalidRequest } from '../../../lib/index.ts';
import {
  SIGNING_ALGORITHMS as ALGORITHMS,
  defineOperation,
  type Operation,
  type VaultBackend,
} from '../../../vault/index.ts';
import type { NamespaceRegistry } from '../../../vault/namespaces/index.ts';
import type { StorageAccess } from '../../../vault/storage/index.ts';
import * as messages from './issuer-messages.ts';
import { allKeys, configuredAddress, issuerAt, putAddress } from './issuer-records.ts';
import { publicKeysOf } from './signing-key.ts';
import type { ClusterAddress } from './token-operations.ts';

export interface DiscoveryDeps {
  readonly storage: StorageAccess;
  readonly namespaces: Pick<NamespaceRegistry, 'find'>;
  readonly backend: Pick<VaultBackend, 'freshen'>;
  readonly address: ClusterAddress;
}

const PATH = 'identity/oidc';
const shared = { capability: 'read', access: 'anonymous', request: {} } as const;

/** Operations for programs that verify tokens, so they need no token themselves (OpenID Connect Discovery 1.0, 4). */
export function discoveryOperations(deps: DiscoveryDeps): readonly Operation[] {
  return [
    defineOperation({
      ...shared,
      name: 'issuer.discovery',
      summary: 'Returns the OpenID configuration of the issuer of identity tokens',
      pathTemplate: `${PATH}/.well-known/openid-configuration`,
      http: { responseForm: 'bare' },
      response: messages.discoveryResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ namespacePath, signal }) {
          await freshen(deps, signal);
          const namespace = deps.namespaces.find(namespacePath);
          const isAbsent = namespace.isAbsent === true;
          // A missing namespace looks like one without keys.
          const input = isAbsent ? '' : addressOf(deps, namespace.uuid);
          const issuer = issuerAt(input || (await deps.address()), namespace);
          return {
            issuer,
            jwksUri: `${issuer}/.well-known/keys`,
            responseTypesSupported: ['id_token'],
            subjectTypesSupported: ['public'],
            idTokenSigningAlgValuesSupported: ALGORITHMS,
          };
        },
      },
    }),
    defineOperation({
      ...shared,
      name: 'issuer.keys',
      summary: 'Returns the public keys for identity tokens',
      pathTemplate: `${PATH}/.well-known/keys`,
      response: messages.keysResponse,
      run: {
        kind: 'node',
        at: 'here',
        async handle({ namespacePath, nowMs, signal }) {
          await freshen(deps, signal);
          const namespace = deps.namespaces.find(namespacePath);
          if (namespace.isAbsent === true) return { keySet: JSON.stringify({ keys: [] }) };
          using view = deps.storage.view();
          const keys = publicKeysOf(await allKeys(view, namespace.uuid), nowMs);
          return { keySet: JSON.stringify({ keys }) };
        },
      },
    }),
    ...configOperations(),
  ];
}

function configOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'issuer.configure',
      summary: 'Sets the issuer of identity tokens',
      pathTemplate: `${PATH}/config`,
      capability: 'update',
      setting: {},
      request: messages.configureRequest,
      response: messages.change,
      http: { warnsInBody: true },
      run: {
        kind: 'write',
        handle({ storage, namespace }, { issuer }) {
          putAddress(storage, namespace.uuid, checkAddress(issuer));
          return { warnings: warningsOfIssuer(issuer) };
        },
      },
    }),
    defineOperation({
      name: 'issuer.getConfig',
      summary: 'Shows the issuer of identity tokens',
      pathTemplate: `${PATH}/config`,
      capability: 'read',
      request: {},
      response: messages.configResponse,
      run: {
        kind: 'read',
        handle: ({ storage, namespace }) => ({
          issuer: configuredAddress(storage, namespace.uuid),
        }),
      },
    }),
  ];
}

/** Warns if the issuer is set explicitly, because the cluster may not be reachable at that address. */
export function warningsOfIssuer(issuer: string | undefined): readonly string[] {
  return (issuer ?? '') === ''
    ? []
    : [
        'If "issuer" is set explicitly, all tokens must be validated against that address; with "" it is the one at which this cluster is reached',
      ];
}

/** @throws StrongroomError `request.invalid` for more than a scheme, a host and a port. */
export function checkAddress(input: string): string {
  const text = input.trim().replace(/\/$/, '');
  if (text === '') return '';
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol) && /^https?:\/\/[^/?#@\s]+$/i.test(text))
    return text;
  throw invalidRequest(
    'invalid issuer, which must include only a scheme, host, and optional port (e.g. https://example.com:8200)',
  );
}

function addressOf({ storage }: DiscoveryDeps, namespace: Uint8Array): string {
  using view = storage.view();
  return configuredAddress(view, namespace);
}

/**
 * A token that one node has issued may be verified with the keys of another, so this node catches up first. If it
 * can't, its present keys will do, because keys are published long before they sign.
 */
export async function freshen(
  { backend }: Pick<DiscoveryDeps, 'backend'>,
  signal: Cancellation,
): Promise<void> {
  await backend.freshen({ kind: 'linearizable' }, signal).catch(() => {});
}
