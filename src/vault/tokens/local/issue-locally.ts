import { aliasEpoch } from '../../identity/alias-epoch.ts';
import { entityIdOfAlias } from '../../identity/entities.ts';
import { groupIdOfLogin } from '../../identity/groups.ts';
import { aliasMountOf } from '../../identity/identity-records.ts';
import type { TokenGrant } from '../../plugin/logins/token-grant.ts';
import { type OutageStamp, type TokenRecord, unstored } from '../../records/token-record.ts';
import type { OpenTransaction } from '../../storage/storage-transaction.ts';
import { countClient } from '../client-records.ts';
import { describedToken } from '../describe-token.ts';
import { admitCaller, type IssuedToken, type LoginIssuer, loginRecord } from '../issue-token.ts';

/** Thrown if only the leader can complete a login. The message says why, for operators. */
export class NeedsLeader extends Error {}

/** Thrown if that is so for all logins of the role. */
export class StoresTokens extends NeedsLeader {}

export interface OutageTerms {
  readonly stamp: OutageStamp;
  /** The longest lifetime of a listed role's token. */
  readonly ttlMsMax: number;
}

/**
 * Issues a batch token without the leader.
 * @param scratch a transaction that is never committed. Its writes show what the leader would have stored.
 * @returns also the token's record, if the leader has yet to store or count the caller.
 * @throws NeedsLeader, and what `issueToken` throws.
 */
export function issueLocally(
  scratch: OpenTransaction,
  issuer: LoginIssuer,
  grant: TokenGrant,
  outage: OutageTerms | undefined,
): { readonly issued: IssuedToken; readonly unreported: TokenRecord | undefined } {
  const { authenticator, namespace, random, nowMs } = issuer;
  const writes = () => scratch.toTransaction().writes.length;
  const mount = aliasMountOf(issuer.mount);
  const { alias, groups = [] } = grant;
  const isNew =
    alias !== undefined &&
    entityIdOfAlias(scratch, namespace.uuid, mount, alias.name, alias) === undefined;
  const { identity, wanted } = admitCaller(scratch, issuer, grant);
  if (wanted.length > 0) throw new NeedsLeader('The login needs a second factor');
  const { record: usual, warnings } = loginRecord(issuer, grant, identity);
  let record = outage === undefined ? usual : inOutage(usual, outage);
  if (record.type !== 'batch')
    throw new StoresTokens('The role issues service tokens, and is not among the outage roles');
  const identityWrites = writes();
  if (alias !== undefined && identityWrites > 0) {
    if (!(isNew ? issuer.hasRule : outage?.stamp.isListed))
      throw new NeedsLeader('The login creates or changes an entity');
    const known = groups.filter((name) =>
      groupIdOfLogin(scratch, namespace.uuid, mount.uuid, name),
    );
    const epoch = aliasEpoch(scratch, namespace.uuid, { mount, name: alias.name });
    record = { ...record, carried: { alias, groups: known, ...(isNew ? { epoch } : {}) } };
  }
  countClient(scratch, namespace.uuid, record, nowMs);
  const token = authenticator.sealBatch(random, namespace, record);
  return {
    issued: { ...describedToken(record, record.expiresAtMs, nowMs, identity), token, warnings },
    unreported: isNew || writes() > identityWrites ? record : undefined,
  };
}

/** Stamps a token. That of a listed role becomes a short batch token, with the same permissions as usual. */
function inOutage(usual: TokenRecord, { stamp, ttlMsMax }: OutageTerms): TokenRecord {
  if (!stamp.isListed) return { ...usual, outage: stamp };
  if (usual.usesLeft > 0) throw new NeedsLeader('The uses of the token are counted');
  const ttlMs = Math.min(usual.creationTtlMs, ttlMsMax);
  const expiresAtMs = usual.createdAtMs + ttlMs;
  // The subject is only for renewals, and may contain a credential.
  const { subject: _, ...carried } = usual;
  return { ...carried, ...unstored, creationTtlMs: ttlMs, expiresAtMs, outage: stamp };
}
