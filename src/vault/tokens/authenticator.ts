import type { Uuid } from '../../barrier/index.ts';
import {
  type Cancellation,
  type Clock,
  fromHex,
  hex,
  type Random,
  StrongroomError,
} from '../../lib/index.ts';
import type { IdentitySource } from '../identity/identity-source.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import { type NamespaceRegistry, relativePath } from '../namespaces/namespace-registry.ts';
import type { AclSource } from '../policy-store/acl-source.ts';
import type { Caller, TokenHolder } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { ROOT_NAMESPACE, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { isBatchToken, openBatchToken, sealBatchToken } from './batch-token.ts';
import { isWithin } from './bound-addresses.ts';
import { foreignToken } from './foreign-token.ts';
import { GuestRights } from './guest-rights.ts';
import type { LocalTokens } from './local/local-tokens.ts';
import type { LoginReports } from './local/login-reports.ts';
import { isSignedRecord, type SignedCallers } from './oauth/signed-callers.ts';
import { isSignedToken, type SignedTokens } from './oauth/signed-tokens.ts';
import type { RemovedTokens } from './removed-tokens.ts';
import {
  isOfEarlierIncarnation,
  isOfRemovedAiAgent,
  type TokenFault,
  TokenLife,
} from './token-life.ts';
import { hashToken, namespaceOfToken, newToken, type TokenForm } from './token-name.ts';

/** Limit on cached token hashes. Only valid tokens are cached. */
const KNOWN_TOKENS_MAX = 8192;
/** Limit on refused tokens whose owners are remembered. */
const ENDED_TOKENS_MAX = 1024;

interface KnownToken {
  readonly namespace: Uuid;
  readonly hash: string;
  /** The content of a batch token, which isn't stored. */
  readonly batch?: TokenRecord;
  /** The stored record when the token was last valid. It shows who the owner was after the record is gone. */
  seen: TokenRecord | undefined;
  /** The version of the `AclSource` at which the token's rules were last found ready. */
  preparedAt?: number;
}

interface AuthenticatorDeps {
  readonly records: RecordCache;
  readonly namespaces: NamespaceRegistry;
  readonly acls: AclSource;
  readonly mounts: MountTable;
  readonly identities: IdentitySource;
  readonly clock: Clock;
  readonly form: TokenForm | undefined;
  /** Judges tokens without the leader. */
  readonly local: {
    readonly tokens: LocalTokens;
    readonly reports: LoginReports;
    readonly removed: RemovedTokens;
  };
  /** Accepts signed tokens of OAuth issuers. `tokens` is undefined if the node has no verifier. */
  readonly signed: { readonly callers: SignedCallers; readonly tokens: SignedTokens | undefined };
}

/** Details about a refused token, which its holder must not see. */
export interface RefusedToken {
  readonly fault:
    | TokenFault
    | 'none-given'
    | 'unknown'
    | 'of-another-namespace'
    | 'unregistered'
    /** A signed token of an issuer was refused, and `check` says why. */
    | 'signed';
  readonly check?: string;
  /** The current or former owner; absent if unknown. */
  readonly holder?: Pick<Caller, 'record' | 'hash' | 'namespace'>;
}

export const TOKEN_KEY_PATH = ['token-key'] as const;
export const TOKEN_KEY_LOCATION = {
  namespace: ROOT_NAMESPACE,
  mount: SYSTEM_MOUNT,
  kind: systemKind.single,
  path: TOKEN_KEY_PATH,
};

const tokenKeyKind: RecordKind<Uint8Array> = {
  prefix: 'token-key:',
  dropsAll: true,
  location: () => TOKEN_KEY_LOCATION,
  decode: (bytes) => bytes,
};

const broughtKeyKind: RecordKind<Uint8Array> = {
  prefix: 'brought-token-key:',
  rememberAbsent: true,
  location: (id) => ({ ...tokenKeyKind.location(''), namespace: fromHex(id) }),
  decode: (bytes) => bytes,
};

/** Authenticates callers. It is synchronous and works on every node, because it uses the local applied state. */
export class Authenticator {
  readonly #records: RecordCache;
  readonly #namespaces: NamespaceRegistry;
  readonly #acls: AclSource;
  readonly #identities: IdentitySource;
  readonly #life: TokenLife;
  readonly #form: TokenForm;
  readonly local: AuthenticatorDeps['local'];
  /** Callers come with the policies of their own namespace. This adds those of the namespaces below. */
  readonly guests: GuestRights;
  readonly #signed: AuthenticatorDeps['signed'];
  /** Hashes of valid tokens, so that the next request with the same token needs no HMAC. */
  #known = new Map<string, KnownToken>();
  /** Records of refused tokens that were valid before, by hash. The stored records will be deleted soon. */
  readonly #ended = new Map<string, TokenRecord>();
  #knownKey: Uint8Array | undefined;
  /** Cached, because the port of an engine needs the same mark for each request. */
  #lastMark: { readonly text: string; readonly mark: string } | undefined;

  constructor(deps: AuthenticatorDeps) {
    const { records, namespaces, acls, mounts, identities, clock } = deps;
    this.#signed = deps.signed;
    this.#form = deps.form ?? 'srt';
    this.local = deps.local;
    this.guests = new GuestRights(deps);
    this.#records = records;
    this.#namespaces = namespaces;
    this.#acls = acls;
    this.#identities = identities;
    this.#life = new TokenLife(records, namespaces, mounts, identities, clock);
  }

  /**
   * The caller to whom `token` belongs, for a request to `namespace`.
   * @throws StrongroomError `auth.permission-denied`, which is the same for every reason, so that nobody can find out
   *   whether a token ever existed.
   */
  authenticate(token: string | undefined, namespace: NamespaceRef, nowMs: number): Caller {
    if (token === undefined || token === '') throw permissionDenied('no-token');
    const caller = this.find(token, nowMs, namespace);
    // A token is valid in its own namespace and below.
    if (caller === undefined || relativePath(caller.namespace, namespace) === undefined) {
      throw permissionDenied('bad-token');
    }
    return caller;
  }

  /**
   * Does the slow work before `authenticate`: it verifies a signed token, and compiles large policies without holding up
   * other requests. Await the result if there is one.
   * @throws StrongroomError `oauth.unavailable`, `request.overloaded` for a signed token
   */
  prepare(
    token: string | undefined,
    requested: NamespaceRef,
    nowMs: number,
  ): Promise<void> | undefined {
    if (token === undefined || token === '') return undefined;
    const known = this.#known.get(token);
    if (known !== undefined && known.preparedAt === this.#acls.version) return undefined;
    if (known === undefined && isSignedToken(token))
      return this.#signed.tokens?.prepare({
        token,
        hash: this.hash(token),
        namespace: requested,
        nowMs,
      });
    const found = known ?? this.#identify(this.#tokenKey(), token);
    const namespace = found && this.#namespaces.byUuid(found.namespace);
    if (found === undefined || namespace === undefined) return undefined;
    const record = found.batch ?? this.#life.read(namespace, found.hash);
    if (record === undefined) return undefined;
    // The token is cached, so that `authenticate` needs no second HMAC. That call removes it if it is no longer valid.
    if (known === undefined) this.#remember(token, found);
    const { policies, entityId } = record;
    const identity =
      entityId === undefined ? undefined : this.#identities.find(namespace, entityId);
    const preparing = this.#acls.prepare(namespace, policies, identity, record);
    if (preparing === undefined) found.preparedAt = this.#acls.version;
    return preparing;
  }

  /** The namespace of a token that exists and has not expired. Unlike `find`, this compiles no stored token's policies. */
  namespaceOf(token: string, nowMs: number): NamespaceRef | undefined {
    if (isSignedToken(token)) return this.find(token, nowMs)?.namespace;
    const key = this.#tokenKey();
    const found = this.#known.get(token) ?? this.#identify(key, token);
    const namespace = found && this.#namespaces.byUuid(found.namespace);
    if (found === undefined || namespace === undefined) return undefined;
    const record = found.batch ?? this.#life.read(namespace, found.hash);
    return record && (record.expiresAtMs === 0 || record.expiresAtMs > nowMs)
      ? namespace
      : undefined;
  }

  /** When a token ends, by itself or with the first of its ancestors. 0: never. */
  endOf(record: TokenRecord): number {
    return this.#life.endOf(record);
  }

  /**
   * The caller of a valid token; undefined for every reason to refuse it.
   * @param requested the namespace of the request, on which a signed token depends; by default, the latest one.
   */
  find(token: string, nowMs: number, requested?: NamespaceRef): Caller | undefined {
    const key = this.#tokenKey();
    const known = this.#known.get(token);
    const found = known ?? this.#identify(key, token);
    const namespace = found === undefined ? undefined : this.#namespaces.byUuid(found.namespace);
    if (found === undefined || namespace === undefined)
      return isSignedToken(token)
        ? this.#signed.tokens?.find({ hash: hashToken(key, token), namespace: requested, nowMs })
        : undefined;
    const caller =
      found.batch === undefined
        ? this.findByHash(found.hash, namespace, nowMs)
        : this.#batchCallerOf(found.batch, found.hash, namespace, nowMs);
    if (caller === undefined) {
      this.#known.delete(token);
      if (found.seen !== undefined) this.#rememberEnded(found.hash, found.seen);
      return undefined;
    }
    found.seen = caller.record;
    if (known === undefined) this.#remember(token, found);
    return caller;
  }

  /** Like `find`, but it reads no policy, because preparing a large one takes long. */
  holderOf(token: string, nowMs: number): TokenHolder | undefined {
    const key = this.#tokenKey();
    const known = this.#known.get(token);
    const found = known ?? this.#identify(key, token);
    const namespace = found && this.#namespaces.byUuid(found.namespace);
    if (found === undefined || namespace === undefined)
      return isSignedToken(token) ? this.find(token, nowMs) : undefined;
    const { batch, hash } = found;
    if (batch !== undefined && !this.#hasCurrentKey(batch)) return undefined;
    const record = batch ?? this.#life.read(namespace, hash);
    if (record === undefined || this.#identityOf(record, namespace, nowMs) === 'invalid')
      return undefined;
    found.seen = record;
    if (known === undefined) this.#remember(token, found);
    return { record, hash, namespace };
  }

  /** The reason why `authenticate` refuses a token. Its holder must not see this. */
  explain(token: string | undefined, nowMs: number, requested?: NamespaceRef): RefusedToken {
    if (token === undefined || token === '') return { fault: 'none-given' };
    if (requested !== undefined && isSignedToken(token)) {
      const presented = { hash: this.hash(token), namespace: requested };
      const check = this.#signed.tokens?.refusalOf(presented);
      return check === undefined ? { fault: 'unknown' } : { fault: 'signed', check };
    }
    const found = this.#identify(this.#tokenKey(), token);
    const namespace = found === undefined ? undefined : this.#namespaces.byUuid(found.namespace);
    if (found === undefined || namespace === undefined) return { fault: 'unknown' };
    const { hash } = found;
    const stored = found.batch ?? this.#life.read(namespace, hash);
    const record = stored ?? this.#ended.get(hash);
    if (record === undefined) return { fault: 'unknown' };
    const holder = { record, hash, namespace };
    const fault = this.#life.faultOf(record, nowMs);
    if (fault !== undefined) return { fault, holder };
    if (isOfEarlierIncarnation(record, namespace)) return { fault: 'revoked', holder };
    // The token's record is gone, so it ended early.
    if (stored === undefined) return { fault: record.usesLeft > 0 ? 'used-up' : 'revoked', holder };
    const identity = this.#ownerOf(record, namespace);
    if (identity === undefined) return { fault: 'of-another-namespace', holder };
    if (typeof identity === 'string') return { fault: identity, holder };
    return {
      fault: isOfRemovedAiAgent(record, identity) ? 'unregistered' : 'of-another-namespace',
      holder,
    };
  }

  /** Creates the text of a new token. The caller must store its record. */
  newToken(random: Random, { uuid }: Pick<NamespaceRef, 'uuid'>): string {
    return newToken(random, uuid, this.#form);
  }

  /** The text of a batch token, which isn't stored. @throws StrongroomError `request.too-large` */
  sealBatch(random: Random, { uuid, incarnation }: NamespaceRef, record: TokenRecord): string {
    const content = incarnation === undefined ? record : { ...record, incarnation };
    return sealBatchToken(this.#records.barrier(), random, uuid, content);
  }

  /** Reads what a token says about itself, without checking whether it is valid. */
  #identify(key: Uint8Array, token: string): KnownToken | undefined {
    if (isBatchToken(token)) {
      const opened = openBatchToken(this.#records.barrier(), token);
      if (opened === undefined) return undefined;
      const { namespace, record } = opened;
      return { namespace, hash: hashToken(key, token), batch: record, seen: undefined };
    }
    const namespace = namespaceOfToken(token);
    const found =
      namespace === undefined ? foreignToken(this.#records, token) : { namespace, text: token };
    if (found === undefined) return undefined;
    const hash = hashToken(this.#broughtKey(found.namespace) ?? key, found.text);
    return { namespace: found.namespace, hash, seen: undefined };
  }

  /** Where the record of a token is stored if it exists; undefined if the text can't be a token. */
  locate(token: string): Pick<KnownToken, 'namespace' | 'hash'> | undefined {
    return this.#identify(this.#tokenKey(), token);
  }

  /** The key for token hashes that a namespace has brought from another cluster, so that its tokens stay valid. */
  #broughtKey(namespace: Uuid | undefined): Uint8Array | undefined {
    // The namespace is looked up first, because a token can name any.
    const found = namespace && this.#namespaces.byUuid(namespace);
    if (found === undefined || found.path === '') return undefined;
    return this.#records.read(broughtKeyKind, hex(found.uuid));
  }

  /** The caller of an earlier request, if their token is still valid. `batch` is the content of a batch token. */
  findAgain(
    { hash, batch }: Pick<KnownToken, 'hash' | 'batch'>,
    namespace: NamespaceRef,
    nowMs: number,
  ): Caller | undefined {
    if (batch === undefined) return this.findByHash(hash, namespace, nowMs);
    if (!isSignedRecord(batch)) return this.#batchCallerOf(batch, hash, namespace, nowMs);
    if (this.#life.faultOf(batch, nowMs) !== undefined) return undefined;
    const found = this.#signed.callers.find(batch, hash, namespace);
    return typeof found === 'string' ? undefined : found;
  }

  /** The caller of the valid token with this keyed hash. */
  findByHash(hash: string, namespace: NamespaceRef, nowMs: number): Caller | undefined {
    const record = this.#life.read(namespace, hash);
    return record === undefined ? undefined : this.#callerOf(record, hash, namespace, nowMs);
  }

  /** The record of a valid token. It reads no policy, so a damaged one doesn't matter. */
  validRecord(hash: string, namespace: NamespaceRef, nowMs: number): TokenRecord | undefined {
    const record = this.#life.read(namespace, hash);
    return record && this.#identityOf(record, namespace, nowMs) !== 'invalid' ? record : undefined;
  }

  #identityOf(record: TokenRecord, namespace: NamespaceRef, nowMs: number) {
    if (this.#life.faultOf(record, nowMs) !== undefined) return 'invalid';
    if (isOfEarlierIncarnation(record, namespace)) return 'invalid';
    const identity = this.#ownerOf(record, namespace);
    if (identity === undefined) return undefined;
    return typeof identity === 'string' || isOfRemovedAiAgent(record, identity)
      ? 'invalid'
      : identity;
  }

  /** The identity behind a token, if it has one, or why the token is refused. */
  #ownerOf(record: TokenRecord, namespace: NamespaceRef): ReturnType<LocalTokens['check']> {
    const { entityId, carried } = record;
    const outage = record.outage && this.local.tokens.stampOf(record);
    const stored = entityId === undefined ? undefined : this.#identities.find(namespace, entityId);
    const isMissing = entityId !== undefined && stored === undefined;
    if (outage === undefined && !isMissing) return stored;
    if (outage === undefined && carried === undefined) return 'entity-disabled';
    const verdict = this.local.tokens.check(record, namespace);
    if (isMissing && typeof verdict === 'object') this.local.reports.add({ record, namespace });
    return verdict;
  }

  /** Has a first-time caller's entity stored, for operations that may refer to it. Await the result if there is one. */
  whenStored(caller: Caller, signal: Cancellation): Promise<void> | undefined {
    const { carried, entityId } = caller.record;
    if (carried === undefined || entityId === undefined) return undefined;
    if (this.#identities.find(caller.namespace, entityId) !== undefined) return undefined;
    return this.local.reports.storeNow(caller, signal);
  }

  #batchCallerOf(record: TokenRecord, hash: string, namespace: NamespaceRef, nowMs: number) {
    return this.#hasCurrentKey(record) ? this.#callerOf(record, hash, namespace, nowMs) : undefined;
  }

  /** A verified batch token may be cached, or stored with a request for approval. Neither outlives its key. */
  #hasCurrentKey(batch: TokenRecord): boolean {
    return (batch.secretsVersion ?? 0) === this.#records.barrier().secretsVersion();
  }

  #callerOf(
    record: TokenRecord,
    hash: string,
    namespace: NamespaceRef,
    nowMs: number,
  ): Caller | undefined {
    const identity = this.#identityOf(record, namespace, nowMs);
    if (identity === 'invalid') return undefined;
    const { policies } = record;
    if (identity === undefined)
      return { record, hash, namespace, acl: this.#acls.aclOf(namespace, policies) };
    const acl = this.#acls.aclOf(namespace, policies, identity, record);
    return { record, hash, namespace, acl, identity };
  }

  /**
   * The keyed hash under which a token is stored.
   * @throws StrongroomError `seal.sealed`, `auth.permission-denied` before the vault was set up.
   */
  hash(token: string): string {
    const key = this.#tokenKey();
    return hashToken(this.#broughtKey(namespaceOfToken(token)) ?? key, token);
  }

  /** A keyed hash of a text. Tokens contain no spaces, so a marked text can never be mistaken for one. */
  markOf(text: string): string {
    const key = this.#tokenKey();
    if (this.#lastMark?.text !== text)
      this.#lastMark = {
        text,
        mark: Buffer.from(hashToken(key, `mark ${text}`), 'base64url').toString('hex'),
      };
    return this.#lastMark.mark;
  }

  /** Clears all data about tokens. Call it when the node is sealed. */
  forget(): void {
    this.#known.clear();
    this.#ended.clear();
    this.#signed.tokens?.forget();
    this.#knownKey = undefined;
    this.#lastMark = undefined;
  }

  /** The key for token hashes. If it has changed, for example after a restore, the caches are cleared. */
  #tokenKey(): Uint8Array {
    const key = this.#records.read(tokenKeyKind, '');
    if (key !== this.#knownKey) {
      this.forget();
      this.#knownKey = key;
    }
    if (key === undefined) throw permissionDenied('bad-token');
    return key;
  }

  #rememberEnded(hash: string, record: TokenRecord): void {
    if (this.#ended.size >= ENDED_TOKENS_MAX) this.#ended.clear();
    this.#ended.set(hash, record);
  }

  #remember(token: string, known: KnownToken): void {
    if (this.#known.size >= KNOWN_TOKENS_MAX) this.#known.clear();
    this.#known.set(token, known);
  }
}

const REFUSALS = {
  'no-token': 'Permission denied: the request has no token',
  'bad-token':
    'Permission denied: the token is unknown, has expired, was revoked, or belongs to another namespace, or its owner was stopped',
  'bad-address': 'Permission denied: the token is not accepted from this address',
  'counted-uses': 'Permission denied: a token with a limited number of uses cannot open a stream',
  'no-rule': 'Permission denied: no policy of the token allows this',
} as const;

/**
 * Checks the address of a request against the token's networks.
 * @throws StrongroomError `auth.permission-denied` if the token isn't accepted from this address.
 */
export function requireAddress({ record }: Caller, remoteAddress: string): void {
  const { boundCidrs } = record;
  if (boundCidrs !== undefined && !isWithin(boundCidrs, remoteAddress))
    throw permissionDenied('bad-address');
}

/** The error for a request that the policies don't allow. @param because sent to clients as `details.because`. */
export function permissionDenied(because: keyof typeof REFUSALS = 'no-rule'): StrongroomError {
  return new StrongroomError('auth.permission-denied', REFUSALS[because], { details: { because } });
}
