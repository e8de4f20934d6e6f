import { createHash } from 'node:crypto';
import { type Payload, StrongroomError } from '../../../lib/index.ts';
import { namespaceId } from '../../../vault/core-operations/index.ts';
import {
  activePerson,
  cappedTtlMs,
  defineOperation,
  halfHash,
  isSameSecret,
  type MessageOf,
  type NamespaceRef,
  type Operation,
  type VaultBackend,
} from '../../../vault/index.ts';
import { type NamespaceRegistry, requireUnlocked } from '../../../vault/namespaces/index.ts';
import type {
  StorageAccess,
  StorageTransaction,
  StorageView,
  TransactionRunner,
} from '../../../vault/storage/index.ts';
import { configuredAddress, signingKeys } from '../identity-tokens/issuer-records.ts';
import { type SigningKey, sign, signsFor } from '../identity-tokens/signing-key.ts';
import type { ClusterAddress } from '../identity-tokens/token-operations.ts';
import { applicationOf, claimsOf, mayLogIn, type Refusal, refusal } from './known-login.ts';
import { providers } from './provider-kinds.ts';
import * as messages from './provider-messages.ts';
import { type Application, type LoginCode, providerAt, takeCode } from './provider-records.ts';

export interface ProviderDeps {
  readonly storage: StorageAccess;
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly namespaces: Pick<NamespaceRegistry, 'find'>;
  readonly backend: Pick<VaultBackend, 'freshen'>;
  readonly address: ClusterAddress;
}

type RedeemRequest = MessageOf<typeof messages.redeemRequest>;

interface GrantedLogin {
  readonly application: Application;
  readonly key: SigningKey;
  readonly code: LoginCode;
  /** The requested claims about the person. */
  readonly claims: Payload;
}

/** Exchanges a code for tokens (OpenID Connect Core 1.0, 3.1.3). The application authenticates by secret or PKCE. */
export function redeemOperation(deps: ProviderDeps): Operation {
  return defineOperation({
    name: 'provider.redeem',
    summary: 'Exchanges an authorisation code for tokens',
    pathTemplate: `${providers.path}/token`,
    capability: 'update',
    access: 'anonymous',
    repeat: 'never',
    request: messages.redeemRequest,
    response: messages.redeemResponse,
    run: {
      kind: 'node',
      at: 'leader',
      async handle({ namespacePath, nowMs, signal }, request) {
        const namespace = deps.namespaces.find(namespacePath);
        if (namespace.isAbsent === true) return refusal('invalid_client', NOT_KNOWN);
        requireUnlocked(namespace);
        const outcome = await deps.runner.run(
          (storage) => exchange(storage, namespace, request, nowMs),
          { signal },
        );
        if (outcome.kind !== 'done')
          throw new StrongroomError('node.internal', 'A transaction without an id was a retry');
        const { result } = outcome;
        if ('error' in result) return result;
        using view = deps.storage.view();
        const issuer = await issuerOf(view, namespace, request.name, deps.address);
        return await tokensFor(result, { issuer, namespace, nowMs, code: request.code });
      },
    },
  });
}

const NOT_KNOWN = 'client failed to authenticate';
const NO_GRANT = 'authorization grant is invalid or expired';

/** Redeems a code. Returns errors instead of throwing, so that the transaction commits and the code is used up. */
function exchange(
  storage: StorageTransaction,
  { uuid }: NamespaceRef,
  request: RedeemRequest,
  nowMs: number,
): GrantedLogin | Refusal {
  const provider = providers.read({ storage, namespace: { uuid } }, request.name);
  const application = provider && applicationOf(storage, uuid, provider, request.clientId);
  if (application === undefined) return refusal('invalid_client', NOT_KNOWN);
  const isSecret = application.clientType === 'confidential';
  if (isSecret && !isSameSecret(application.clientSecret, request.clientSecret))
    return refusal('invalid_client', NOT_KNOWN);
  const key = signingKeys.read(storage, uuid, [application.key]);
  if (key === undefined || !signsFor(key, application.clientId))
    return refusal('invalid_client', 'client is not authorized to use the key');
  if (request.grantType !== 'authorization_code')
    return refusal('unsupported_grant_type', 'grant_type must be "authorization_code"');
  const code = takeCode(storage, uuid, request.code, nowMs);
  const isTheirs =
    code?.clientId === application.clientId &&
    code.provider === request.name &&
    code.redirectUri === request.redirectUri;
  if (code === undefined || !isTheirs) return refusal('invalid_grant', NO_GRANT);
  if (!isVerified(code, request.codeVerifier))
    return refusal('invalid_grant', 'invalid code_verifier for token exchange');
  // The person's rights may have changed since the code was issued.
  const identity = activePerson(storage, uuid, code.entityId);
  if (identity === undefined || !mayLogIn(storage, uuid, application, identity))
    return refusal('invalid_grant', 'identity entity not authorized by client assignment');
  const claims = claimsOf(storage, uuid, code.scopes, identity, nowMs);
  return { application, key, code: { ...code, entityId: identity.id }, claims };
}

/** Checks the PKCE verifier (RFC 7636 4.6). A login without a challenge must not have one (RFC 9700 2.1.1). */
function isVerified({ challenge }: LoginCode, verifier: string): boolean {
  if (challenge === '' || verifier === '') return challenge === verifier;
  return isSameSecret(challenge, createHash('sha256').update(verifier).digest('base64url'));
}

async function tokensFor(
  { application, key, code, claims }: GrantedLogin,
  of: {
    readonly issuer: string;
    readonly namespace: NamespaceRef;
    readonly nowMs: number;
    readonly code: string;
  },
) {
  const { issuer, nowMs } = of;
  const issuedAt = Math.floor(nowMs / 1000);
  const endOf = (ttlMs: number) => issuedAt + Math.floor(ttlMs / 1000);
  const common = { iss: issuer, sub: code.entityId, iat: issuedAt };
  // The token must not outlive its key's verification period, after which nobody could verify it.
  const accessTtlMs = cappedTtlMs(
    of.namespace,
    Math.min(application.accessTokenTtlMs, key.verificationTtlMs),
  );
  const accessToken = await sign(
    key,
    {
      ...common,
      aud: issuer,
      exp: endOf(accessTtlMs),
      client_id: application.clientId,
      scope: code.scopes.join(' '),
    },
    ACCESS_TOKEN,
  );
  const idToken = await sign(key, {
    ...claims,
    ...common,
    aud: application.clientId,
    exp: endOf(cappedTtlMs(of.namespace, application.idTokenTtlMs)),
    namespace: namespaceId(of.namespace),
    at_hash: halfHash(accessToken, key.algorithm),
    c_hash: halfHash(of.code, key.algorithm),
    ...(code.nonce === '' ? {} : { nonce: code.nonce }),
    ...(code.authenticatedAtMs === 0
      ? {}
      : { auth_time: Math.floor(code.authenticatedAtMs / 1000) }),
  });
  return { idToken, accessToken, expiresInMs: accessTtlMs };
}

/** This type prevents programs from accepting an access token as an id token (RFC 9068 2.1). */
export const ACCESS_TOKEN = 'at+jwt';

export async function issuerOf(
  storage: StorageView,
  namespace: NamespaceRef,
  name: string,
  address: ClusterAddress,
): Promise<string> {
  const own = providers.read({ storage, namespace }, name)?.issuer ?? '';
  const input = own || configuredAddress(storage, namespace.uuid);
  return providerAt(input || (await address()), namespace, name);
}
