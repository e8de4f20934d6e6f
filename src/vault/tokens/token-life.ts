import { type Clock, fromHex, latestMs } from '../../lib/index.ts';
import type { IdentitySource } from '../identity/identity-source.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, systemKind } from '../records/record-areas.ts';
import { SPENT, TOKEN_DEPTH_MAX, type TokenRecord } from '../records/token-record.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { cachedUsers, isOfDeletedUser, type ReadUser, USERS_METHOD } from './login-users.ts';

/** How far in the future a token may have been issued. It covers a clock that was set to a wrong time zone. */
const AHEAD_MS_MAX = 86_400_000;

/** The reason why a token has ended or is refused. */
export type TokenFault =
  | 'revoked'
  | 'ended'
  /** The token's last use was taken. */
  | 'used-up'
  /** The auth method that issued the token is no longer mounted. */
  | 'method-gone'
  /** The user of `userpass` who logged in was deleted. */
  | 'user-deleted'
  /** The token is from an outage, and what allowed its login has changed. */
  | 'login-withdrawn'
  /** The token's owner is disabled or was deleted. */
  | 'entity-disabled'
  /** One of these reasons applies to the token's parent, or to the parent's owner. */
  | 'ended-with-parent';

/** Checks whether tokens are valid, based on their records and everything that they depend on. */
export class TokenLife {
  readonly #records: RecordCache;
  readonly #namespaces: NamespaceRegistry;
  readonly #mounts: MountTable;
  readonly #identities: IdentitySource;
  readonly #clock: Clock;
  readonly #kinds = new WeakMap<NamespaceRef, RecordKind<TokenRecord>>();
  readonly #users = new WeakMap<MountRef, ReadUser>();

  constructor(
    records: RecordCache,
    namespaces: NamespaceRegistry,
    mounts: MountTable,
    identities: IdentitySource,
    clock: Clock,
  ) {
    this.#clock = clock;
    this.#records = records;
    this.#namespaces = namespaces;
    this.#mounts = mounts;
    this.#identities = identities;
  }

  /** The stored record of a token, whether it is valid or not. */
  read(namespace: NamespaceRef, hash: string): TokenRecord | undefined {
    let kind = this.#kinds.get(namespace);
    if (kind === undefined) {
      kind = tokenKind(namespace);
      this.#kinds.set(namespace, kind);
    }
    return this.#records.read(kind, hash);
  }

  /** When a token ends, by itself or with the first of its ancestors. 0: never. */
  endOf(record: TokenRecord): number {
    let end = record.expiresAtMs;
    let parent = this.#parentOf(record);
    while (parent !== undefined && parent.revoked !== 'leaving-orphans') {
      if (parent.expiresAtMs !== 0) end = Math.min(end || parent.expiresAtMs, parent.expiresAtMs);
      parent = this.#parentOf(parent);
    }
    return end;
  }

  /**
   * Why a token is invalid; undefined if it is valid. It ends as soon as one of its ancestors is revoked or expires, so
   * a whole tree ends at once, long before its records are deleted.
   */
  faultOf(record: TokenRecord, nowMs: number): TokenFault | undefined {
    const own = this.#ownFaultOf(record, nowMs);
    if (own !== undefined) return own;
    if (record.usesLeft === SPENT) return 'used-up';
    let child = record;
    for (let depth = 0; child.parent !== undefined; depth++) {
      if (depth > TOKEN_DEPTH_MAX) return 'ended-with-parent';
      const parent = this.#parentOf(child);
      if (parent === undefined) return 'ended-with-parent';
      // The children of this parent are already orphans, although not all their records say so yet.
      if (parent.revoked === 'leaving-orphans') return undefined;
      // A parent without remaining uses still counts for its children until it expires.
      if (this.#ownFaultOf(parent, nowMs) !== undefined) return 'ended-with-parent';
      // A token from another namespace has no identity there, so it depends on that of its creator.
      const { entityId } = parent;
      if (entityId !== undefined && entityId !== child.entityId)
        if (!this.#isActive(child.parent.namespace, entityId, parent)) return 'ended-with-parent';
      child = parent;
    }
    return undefined;
  }

  /** The record of a token's parent; undefined for an orphan, and if the parent is gone. */
  #parentOf({ parent }: TokenRecord): TokenRecord | undefined {
    if (parent === undefined) return undefined;
    const namespace = this.#namespaces.byUuid(fromHex(parent.namespace));
    return namespace === undefined ? undefined : this.read(namespace, parent.hash);
  }

  #ownFaultOf(record: TokenRecord, nowMs: number): TokenFault | undefined {
    if (record.revoked !== undefined) return 'revoked';
    if (record.expiresAtMs !== 0 && record.expiresAtMs <= nowMs) return 'ended';
    if (record.createdAtMs > nowMs + AHEAD_MS_MAX && this.#isOfWrongClock(record)) return 'ended';
    if (record.issuer === undefined) return undefined;
    const mount = this.#mountOf(record.issuer);
    if (mount === undefined) return 'method-gone';
    if (mount.type === USERS_METHOD && isOfDeletedUser(record, this.#usersOf(mount)))
      return 'user-deleted';
    const { holder } = record;
    if (holder === undefined || this.#isActive(holder.namespace, holder.entityId)) return undefined;
    return 'entity-disabled';
  }

  /** Whether a token was issued by a clock that was far ahead, so that it would outlive its lifetime by as much. */
  #isOfWrongClock({ createdAtMs, expiresAtMs }: TokenRecord): boolean {
    return expiresAtMs !== 0 && createdAtMs > latestMs(this.#clock) + AHEAD_MS_MAX;
  }

  /** Whether an entity exists and is enabled. @param token the entity's own token, if there is one. */
  #isActive(namespace: string, entityId: string, token?: TokenRecord): boolean {
    const found = this.#namespaces.byUuid(fromHex(namespace));
    const identity = found && this.#identities.find(found, entityId);
    return identity !== undefined && (token === undefined || !isOfRemovedAiAgent(token, identity));
  }

  #mountOf({ namespace, path, mount, incarnation }: NonNullable<TokenRecord['issuer']>) {
    const found = this.#namespaces.byUuid(fromHex(namespace));
    const mounted = found && this.#mounts.withId(found, path, mount);
    return mounted?.incarnation === incarnation ? mounted : undefined;
  }

  #usersOf(mount: MountRef): ReadUser {
    let read = this.#users.get(mount);
    if (read === undefined) {
      const kind = cachedUsers(mount);
      read = (name) => this.#records.read(kind, name);
      this.#users.set(mount, read);
    }
    return read;
  }
}

/** Whether a batch token was issued before its namespace was deleted. Stored tokens are erased at the deletion. */
export function isOfEarlierIncarnation(record: TokenRecord, namespace: NamespaceRef): boolean {
  return record.incarnation !== namespace.incarnation && record.type === 'batch';
}

/** Whether a token's owner was an agent when it was created, and isn't any more, so that its ceiling is gone. */
export function isOfRemovedAiAgent(
  { createdAtMs }: TokenRecord,
  { agentUntilMs }: KnownIdentity,
): boolean {
  return agentUntilMs !== undefined && createdAtMs <= agentUntilMs;
}

function tokenKind(namespace: NamespaceRef): RecordKind<TokenRecord> {
  return {
    prefix: `token:${namespace.path}:`,
    location: (hash) => ({
      namespace: namespace.uuid,
      mount: SYSTEM_MOUNT,
      kind: systemKind.token,
      path: [hash],
    }),
    decode: (bytes) => decodeRecord<TokenRecord>(bytes),
  };
}
