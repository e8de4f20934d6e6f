import { ANY_CODE, type Random, rethrowUnless } from '../../../lib/index.ts';
import type { RegionRules } from '../../../replication/regions/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { activePerson } from '../../identity/active-person.ts';
import { storeCarried } from '../../identity/carried-identity.ts';
import { readEntity } from '../../identity/entities.ts';
import { wantedFactors } from '../../identity/factors/waiting-login.ts';
import { groupIdOfLogin } from '../../identity/groups.ts';
import { aliasMountOf } from '../../identity/identity-records.ts';
import { type LoginScope, learnOfRenewal } from '../../identity/login-entity.ts';
import type { MountTable } from '../../mounts/mount-table.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { CarriedIdentity, OutageStamp, TokenRecord } from '../../records/token-record.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { UNREADABLE } from '../../storage/unreadable.ts';
import { digestOfReads } from './login-reads.ts';
import { wasCutOff } from './unnoticed-cuts.ts';

interface LocalTokenDeps {
  readonly backend: Pick<VaultBackend, 'store'>;
  readonly records: RecordCache;
  readonly storage: StorageAccess;
  readonly mounts: MountTable;
  readonly random: Random;
  readonly freshness: Pick<RegionRules, 'listsRole'>;
}

/** The identity of a valid token, if it has one, or why the token is refused. */
type Verdict = KnownIdentity | undefined | 'entity-disabled' | 'login-withdrawn';

/** Checks tokens that carry an identity or an outage stamp against this node's state. */
export class LocalTokens {
  readonly #deps: LocalTokenDeps;
  /** A verdict holds for one revision, because the record cache doesn't follow the records of auth methods. */
  readonly #verdicts = new WeakMap<TokenRecord, { revision: number; verdict: Verdict }>();

  constructor(deps: LocalTokenDeps) {
    this.#deps = deps;
  }

  /** A token's stamp, if it is known to be from an outage. */
  stampOf({ outage, createdAtMs }: TokenRecord): OutageStamp | undefined {
    if (outage?.onlyIfCutOff === undefined) return outage;
    try {
      return wasCutOff(this.#deps.records, outage.onlyIfCutOff, createdAtMs) ? outage : undefined;
    } catch (error) {
      // A damaged record rules out no cut.
      rethrowUnless(error, UNREADABLE);
      return outage;
    }
  }

  check(record: TokenRecord, namespace: NamespaceRef): Verdict {
    const { revision } = this.#deps.backend.store;
    const known = this.#verdicts.get(record);
    if (known?.revision === revision) return known.verdict;
    try {
      const verdict = this.#judge(record, namespace);
      this.#verdicts.set(record, { revision, verdict });
      return verdict;
    } catch (error) {
      // A login that cannot be repeated confirms nothing, and its holder must not learn why.
      rethrowUnless(error, ANY_CODE);
      return 'login-withdrawn';
    }
  }

  #judge(record: TokenRecord, namespace: NamespaceRef): Verdict {
    const { entityId, carried, createdAtMs: nowMs } = record;
    const outage = this.stampOf(record);
    const { storage, mounts, random, freshness } = this.#deps;
    const mount = issuingMount(mounts, namespace, record);
    if (mount === undefined) return 'login-withdrawn';
    const scope = { namespace: namespace.uuid, mount: aliasMountOf(mount), random, nowMs };
    // Never committed. It shows the identity as it would be if the leader had handled the login.
    using scratch = storage.authorising().transaction();
    if (entityId !== undefined && carried !== undefined) {
      storeCarried(scratch, scope, entityId, carried);
      if (outage?.isListed === true)
        learnOfRenewal(
          scratch,
          scope,
          entityId,
          withoutLostGroups(scratch, scope, entityId, carried),
        );
    }
    const identity =
      entityId === undefined ? undefined : activePerson(scratch, namespace.uuid, entityId);
    if (entityId !== undefined && identity === undefined) return 'entity-disabled';
    if (outage === undefined) return identity;
    const isAllowed =
      (!outage.isListed || freshness.listsRole(mount, outage)) &&
      digestOfReads(scratch, mount, outage.reads) === outage.digest &&
      wantedFactors(scratch, namespace.uuid, scope.mount, identity).length === 0;
    return isAllowed ? identity : 'login-withdrawn';
  }
}

/** A later login at the leader takes groups away from all of a caller's tokens, so also from those that carry them. */
function withoutLostGroups(
  storage: StorageView,
  { namespace, mount, nowMs: loginAtMs }: LoginScope,
  entityId: string,
  carried: CarriedIdentity,
): CarriedIdentity {
  const entity = readEntity(storage, namespace, entityId);
  if (entity === undefined || entity.updatedAtMs <= loginAtMs) return carried;
  const stored = new Set(entity.groups.map(({ group }) => group));
  const groups = carried.groups.filter((name) =>
    stored.has(groupIdOfLogin(storage, namespace, mount.uuid, name) ?? ''),
  );
  return { ...carried, groups };
}

/** The auth method that issued a token, if it is still mounted. */
export function issuingMount(
  mounts: MountTable,
  namespace: NamespaceRef,
  { issuer }: TokenRecord,
): MountRef | undefined {
  if (issuer === undefined || !mounts.isThere(namespace, issuer.path, issuer.mount))
    return undefined;
  const found = mounts.mountOf(namespace, issuer.path);
  return found && mounts.find(namespace, found.mount, found.type);
}
