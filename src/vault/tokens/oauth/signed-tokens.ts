import { claimsIn } from '../../../formats/claims/index.ts';
import { type Clock, RecentCache, SharedLimit, StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { SignedClaims, SignedTokenVerifier } from '../../contract/signed-token-verifier.ts';
import type { EgressSource } from '../../egress/egress.ts';
import type { OAuthProfiles } from '../../identity/oauth-profiles.ts';
import { failedCheck, wrongCredentials } from '../../plugin/logins/wrong-credentials.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { DEFAULT_POLICY_NAME } from '../../policy/default-policies.ts';
import type { Caller } from '../../records/caller.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { type OAuthProfile, trustedIssuer } from '../../records/oauth-profile.ts';
import { unstored } from '../../records/token-record.ts';
import { detailsIn } from './authorization-details.ts';
import { claimedIdentity } from './claimed-identity.ts';
import type { SignedCallers, SignedRecord } from './signed-callers.ts';

/** Limits on cached tokens, and on refused ones whose reasons are remembered. */
const KNOWN_MAX = 8192;
const REFUSED_MAX = 1024;
/** The header of every signed token is a JSON object, which begins like this in base64. */
const SIGNED = /^eyJ[\w-]+\.[\w-]+\.[\w-]+$/;
const ISSUER_CHARS_MAX = 1024;
const TOO_MANY =
  'Cannot verify the signed token: too many others are being verified, retry with backoff';

export function isSignedToken(token: string): boolean {
  return token.startsWith('eyJ') && SIGNED.test(token);
}

interface Parts {
  readonly profiles: OAuthProfiles;
  readonly callers: SignedCallers;
  readonly verifier: SignedTokenVerifier;
  readonly egress: EgressSource;
  readonly clock: Clock;
  readonly log: Logger;
}

/** A token that somebody presents in a namespace. */
interface Presented {
  readonly token: string;
  /** The token's keyed hash. */
  readonly hash: string;
  readonly namespace: NamespaceRef;
  readonly nowMs: number;
}

/**
 * Signed tokens of OAuth issuers, which work without a login (RFC 9068). Their signatures are verified once. The rest
 * is checked for each request. Nothing is stored, not even the token.
 */
export class SignedTokens {
  readonly #parts: Parts;
  /** Verified tokens by hash and namespace, because profiles of several namespaces may trust one issuer. */
  readonly #known = new RecentCache<string, SignedRecord>({ sizeMax: KNOWN_MAX });
  /** The namespace in which each token was last verified, by hash, for look-ups without a request. */
  readonly #latest = new RecentCache<string, NamespaceRef>({ sizeMax: KNOWN_MAX });
  readonly #refused = new RecentCache<string, string>({ sizeMax: REFUSED_MAX });
  readonly #underWay = new Map<string, Promise<void>>();
  readonly #limit: SharedLimit;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#limit = new SharedLimit(
      parts.clock,
      () => new StrongroomError('request.overloaded', TOO_MANY),
    );
  }

  /**
   * The caller of a token that was verified, if it is still accepted.
   * @param presented without a namespace: the one in which it was verified last.
   */
  find(
    presented: Pick<Presented, 'hash' | 'nowMs'> & {
      readonly namespace: NamespaceRef | undefined;
    },
  ): Caller | undefined {
    const { hash, nowMs } = presented;
    const namespace = presented.namespace ?? this.#latest.get(hash);
    if (namespace === undefined) return undefined;
    const record = this.#known.get(keyOf({ hash, namespace }));
    if (record === undefined || record.expiresAtMs <= nowMs) return undefined;
    const found = this.#parts.callers.find(record, hash, namespace);
    return typeof found === 'string' ? undefined : found;
  }

  /**
   * Verifies a token that isn't known yet. `find` then returns its caller, and `refusalOf` the reason if there is none.
   * @returns undefined if that isn't necessary.
   * @throws StrongroomError `oauth.unavailable`, `request.overloaded`
   */
  prepare(presented: Presented): Promise<void> | undefined {
    if (this.find(presented) !== undefined) return undefined;
    const key = keyOf(presented);
    let work = this.#underWay.get(key);
    if (work === undefined) {
      work = this.#verify(presented).finally(() => this.#underWay.delete(key));
      this.#underWay.set(key, work);
    }
    return work;
  }

  /** Why a token was refused, for operators. It contains nothing of the token. */
  refusalOf(presented: Pick<Presented, 'hash' | 'namespace'>): string | undefined {
    return this.#refused.get(keyOf(presented));
  }

  forget(): void {
    this.#known.clear();
    this.#latest.clear();
    this.#refused.clear();
  }

  async #verify(presented: Presented): Promise<void> {
    const { token, hash, namespace, nowMs } = presented;
    try {
      const profile = this.#profileOf(namespace, token);
      const claims = await this.#limit.run(profile.configId, () =>
        this.#claimsOf(profile, presented),
      );
      const record = this.#recordOf(namespace, profile, claims, nowMs);
      const found = this.#parts.callers.find(record, hash, namespace);
      if (typeof found === 'string') throw wrongCredentials(found);
      this.#known.set(keyOf(presented), record);
      this.#latest.set(hash, namespace);
    } catch (error) {
      const reason = failedCheck(error);
      if (reason === '') throw error;
      this.#refused.set(keyOf(presented), reason);
    }
  }

  /** Finds the profile of a token's issuer. Nothing in the token is verified yet, so this only selects the keys. */
  #profileOf(namespace: NamespaceRef, token: string): OAuthProfile {
    const issuer = issuerIn(token);
    const profile = issuer && this.#parts.profiles.ofIssuer(namespace, issuer);
    if (!profile || !profile.enabled)
      throw wrongCredentials('No enabled profile of the namespace is for the issuer of the token');
    return profile;
  }

  async #claimsOf(
    profile: OAuthProfile,
    { token, namespace, nowMs }: Presented,
  ): Promise<SignedClaims> {
    const egress = this.#parts.egress.of(namespace.uuid);
    try {
      return await this.#parts.verifier.verify(token, trustedIssuer(profile), nowMs, egress);
    } catch (error) {
      if (failedCheck(error) !== '') throw error;
      this.#parts.log.warn(
        { profile: profile.profileName, error: String(error) },
        'The keys of an OAuth issuer cannot be fetched',
      );
      throw pluginError(
        'oauth.unavailable',
        'Cannot verify the signed token: the keys of its issuer cannot be fetched, retry later',
      );
    }
  }

  #recordOf(
    namespace: NamespaceRef,
    profile: OAuthProfile,
    claims: SignedClaims,
    nowMs: number,
  ): SignedRecord {
    const { profiles } = this.#parts;
    const { subject, actor } = claimedIdentity(profile, claims);
    const entityId = profiles.entityIdOf(namespace, profile, subject);
    if (entityId === undefined) throw wrongCredentials('No entity has an alias for its subject');
    const actorId = actor && profiles.entityIdOf(namespace, profile, actor);
    if (actor !== undefined && !actorId)
      throw wrongCredentials('No entity has an alias for its actor');
    const details = detailsIn(claims);
    const { exp, iat } = claims;
    const expiresAtMs = Number(exp) * 1000 + profile.clockSkewLeewayMs;
    const createdAtMs = typeof iat === 'number' ? iat * 1000 : nowMs;
    return {
      ...unstored,
      policies: profile.noDefaultPolicy ? [] : [DEFAULT_POLICY_NAME],
      path: '',
      meta: metaOf(profile, claims),
      displayName: subject,
      createdAtMs,
      expiresAtMs,
      creationTtlMs: expiresAtMs - createdAtMs,
      entityId,
      signed: {
        profile: profile.profileName,
        configId: profile.configId,
        changes: profile.changes,
        subject,
        ...(actor === undefined || !actorId ? {} : { actor: { name: actor, entityId: actorId } }),
        ...(details === undefined ? {} : { details }),
      },
    };
  }
}

function keyOf({ hash, namespace }: Pick<Presented, 'hash' | 'namespace'>): string {
  return `${namespace.path}:${hash}`;
}

/** The metadata of a signed token, under Vault's names, for programs that look up their token. */
function metaOf({ issuerId, uniqueIdClaim }: OAuthProfile, claims: SignedClaims) {
  const id = claims[uniqueIdClaim];
  return {
    jwt_issuer: issuerId,
    ...(typeof id === 'string' ? { jwt_unique_id: id.slice(0, ISSUER_CHARS_MAX) } : {}),
  };
}

function issuerIn(token: string): string | undefined {
  const iss = claimsIn(token)?.['iss'];
  return typeof iss === 'string' && iss.length <= ISSUER_CHARS_MAX ? iss : undefined;
}
