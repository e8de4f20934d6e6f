import { invalidRequest, type Random } from '../../lib/index.ts';
import { derivedEntityId } from '../identity/carried-identity.ts';
import { putWaiting, wantedFactors } from '../identity/factors/waiting-login.ts';
import { aliasMountOf } from '../identity/identity-records.ts';
import { entityOfLogin } from '../identity/login-entity.ts';
import { lifeTimes } from '../mounts/tuning.ts';
import type { LoginAlias, TokenGrant } from '../plugin/logins/token-grant.ts';
import { wrongCredentials } from '../plugin/logins/wrong-credentials.ts';
import type { LoginContext } from '../plugin/operations/contexts.ts';
import { DEFAULT_POLICY_NAME, ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { checkPolicyName } from '../policy/policy-name.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import { issuerOf, type MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { Authenticator } from './authenticator.ts';
import { isWithin } from './bound-addresses.ts';
import { countClient } from './client-records.ts';
import { describedToken } from './describe-token.ts';
import { checkMeta, ttlOf, withinProfile } from './new-token.ts';
import { newAccessor } from './token-name.ts';
import { typeBy } from './token-role.ts';
import { addToken } from './token-store.ts';

/** The context in which a token is issued. */
export interface Issuer {
  readonly authenticator: Authenticator;
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
  readonly random: Random;
  readonly nowMs: number;
}

export interface LoginIssuer extends Issuer {
  readonly remoteAddress: string;
  /** Whether the mount has a consistency rule, so that other nodes admit first-time callers, too. */
  readonly hasRule: boolean;
}

/** The warning for a login that still needs a second factor, for clients that would use the empty token. */
const WAITS =
  'A login request was issued that is subject to MFA validation: send the code to sys/mfa/validate to get the token';

export type IssuedToken = ReturnType<LoginContext['issueToken']>;

/**
 * The result of a login: a token, or the second factors that are still needed.
 * @throws StrongroomError `request.invalid`, `request.too-large`, `auth.wrong-credentials`
 */
export function issueToken(
  storage: StorageTransaction,
  issuer: LoginIssuer,
  grant: TokenGrant,
): IssuedToken {
  const { namespace, random, nowMs } = issuer;
  const { identity, wanted } = admitCaller(storage, issuer, grant);
  if (wanted.length === 0) return makeLoginToken(storage, issuer, grant, identity);
  // Without an identity, there can't be a second factor.
  if (identity === undefined)
    throw wrongCredentials(
      'A second factor is required, but the auth method identifies no person who could have one',
    );
  const { alias: _alias, groups: _groups, ...rest } = grant;
  const login = { entityId: identity.id, mount: aliasMountOf(issuer.mount), wanted, grant: rest };
  return {
    mfaRequestId: putWaiting(storage, namespace.uuid, random, nowMs, login),
    mfaConstraints: wanted,
    warnings: [WAITS],
  };
}

/** Finds or creates the identity of a login, and the second factors it needs. @throws `auth.wrong-credentials` */
export function admitCaller(
  storage: StorageTransaction,
  issuer: LoginIssuer,
  { alias, groups, boundCidrs = [], isIssuedAnywhere = false }: TokenGrant,
) {
  const { authenticator, random, nowMs, hasRule } = issuer;
  // If the token wouldn't be accepted from this address, the caller must not learn that the password was right.
  if (!isIssuedAnywhere && !isWithin(boundCidrs, issuer.remoteAddress))
    throw wrongCredentials('The address is not in token_bound_cidrs');
  const namespace = issuer.namespace.uuid;
  const mount = aliasMountOf(issuer.mount);
  const hash = (text: string) => authenticator.hash(text);
  const newId = (first: LoginAlias) =>
    hasRule ? derivedEntityId(storage, { namespace, mount }, first, hash) : undefined;
  const scope = { namespace, mount, random, nowMs, newId };
  const identity = alias && entityOfLogin(storage, scope, alias, groups);
  return { identity, wanted: wantedFactors(storage, namespace, mount, identity) };
}

/**
 * Creates the token of a login. It has no parent, ends with the mount of its auth method, and is never a root token.
 * @throws StrongroomError `request.invalid`, `request.too-large`
 */
export function makeLoginToken(
  storage: StorageTransaction,
  issuer: Issuer,
  grant: TokenGrant,
  identity: KnownIdentity | undefined,
): IssuedToken {
  const { authenticator, namespace, random, nowMs } = issuer;
  const { record, warnings } = loginRecord(issuer, grant, identity);
  const isBatch = record.type === 'batch';
  const token = isBatch
    ? authenticator.sealBatch(random, namespace, record)
    : authenticator.newToken(random, namespace);
  if (!isBatch)
    addToken(storage, { namespace: namespace.uuid, hash: authenticator.hash(token) }, record);
  countClient(storage, namespace.uuid, record, nowMs);
  return { ...describedToken(record, record.expiresAtMs, nowMs, identity), token, warnings };
}

/** The token that a grant leads to. @throws StrongroomError `request.invalid`, `request.too-large` */
export function loginRecord(
  { namespace, mount, random, nowMs }: Issuer,
  grant: TokenGrant,
  identity: KnownIdentity | undefined,
): { readonly record: TokenRecord; readonly warnings: readonly string[] } {
  const { meta = {}, numUses = 0, periodMs = 0, explicitMaxTtlMs = 0, ttlMs = 0 } = grant;
  const policies = new Set(
    grant.policies.map((name) => checkPolicyName(name, 'policies').toLowerCase()),
  );
  if (policies.has(ROOT_POLICY_NAME))
    throw invalidRequest('Cannot log in: a login cannot issue a root token');
  if (grant.noDefaultPolicy !== true) policies.add(DEFAULT_POLICY_NAME);
  checkMeta(meta);
  const warnings: string[] = [];
  const isBatch = typeOfGrant(grant, mount) === 'batch';
  const bounds = lifeTimes(mount.tuning ?? {});
  const maxMs = Math.min(grant.maxTtlMs || bounds.maxMs, bounds.maxMs);
  const life = withinProfile({ ttlMs, explicitMaxTtlMs, periodMs }, namespace);
  const grantedMs = ttlOf(life, false, warnings, { defaultMs: bounds.defaultMs, maxMs });
  const issuer = issuerOf(namespace.uuid, mount);
  const { userCreatedAtMs } = grant;
  const record: TokenRecord = {
    ...(isBatch ? { type: 'batch' } : {}),
    accessor: isBatch ? '' : newAccessor(random),
    depth: 0,
    policies: [...policies].sort(),
    path: `${mount.path}/login`,
    meta,
    displayName: grant.displayName,
    usesLeft: numUses,
    createdAtMs: nowMs,
    expiresAtMs: nowMs + grantedMs,
    creationTtlMs: grantedMs,
    explicitMaxTtlMs: life.explicitMaxTtlMs,
    periodMs,
    maxTtlMs: maxMs,
    renewable: !isBatch,
    lastRenewedAtMs: 0,
    ...(grant.boundCidrs === undefined || grant.boundCidrs.length === 0
      ? {}
      : { boundCidrs: grant.boundCidrs }),
    ...(identity === undefined ? {} : { entityId: identity.id }),
    ...(grant.subject === undefined || isBatch ? {} : { subject: grant.subject }),
    ...(grant.holder === undefined ? {} : { holder: grant.holder }),
    ...(grant.aliasMetadata === undefined || isBatch ? {} : { aliasMetadata: grant.aliasMetadata }),
    ...(grant.credentialMadeBy === undefined ? {} : { credentialMadeBy: grant.credentialMadeBy }),
    ...(grant.loginName === undefined ? {} : { loginName: grant.loginName }),
    ...(grant.countedRole === undefined ? {} : { countedRole: grant.countedRole }),
    issuer: userCreatedAtMs === undefined ? issuer : { ...issuer, userCreatedAtMs },
  };
  return { record, warnings };
}

/**
 * The type of a login's token. One with a limit on uses, a period or an explicit maximum lifetime is stored, unless
 * its role demands a batch token, whose TTL such a maximum limits.
 */
function typeOfGrant(grant: TokenGrant, { tuning }: MountRef): 'service' | 'batch' {
  const { numUses = 0, periodMs = 0, explicitMaxTtlMs = 0, type = '' } = grant;
  const ofMount = tuning?.tokenType ?? '';
  // A mount's "service" or "batch" overrules the role. Its "default-service" or "default-batch" doesn't.
  const chosen = [ofMount, type].find((one) => one === 'service' || one === 'batch');
  const found = typeBy(chosen ?? (ofMount || type), '');
  if (found === 'service' || numUses + periodMs + explicitMaxTtlMs === 0) return found;
  if (type !== 'batch') return 'service';
  if (numUses + periodMs === 0) return 'batch';
  throw invalidRequest('Cannot log in: batch tokens cannot have a period or a use limit');
}
