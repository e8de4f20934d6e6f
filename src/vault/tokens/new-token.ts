import { hex, invalidRequest, type Random, StrongroomError } from '../../lib/index.ts';
import type { LifeTimes } from '../mounts/life-times.ts';
import { inSeconds } from '../mounts/tuning.ts';
import type { MessageOf } from '../plugin/messages/message.ts';
import { DEFAULT_POLICY_NAME, ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { checkPolicyName } from '../policy/policy-name.ts';
import type { Caller } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import {
  TOKEN_DEPTH_MAX,
  TOKEN_LIFE_MAX_MS,
  TOKEN_TTL_MAX_MS,
  type TokenRecord,
} from '../records/token-record.ts';
import type { createRequest } from './token-messages.ts';
import { isChosenToken, newAccessor } from './token-name.ts';
import { policiesByRole, type TokenRole, typeBy } from './token-role.ts';

/**
 * Limit on the metadata of a token, both keys and values. Both audit records of its creation contain them, the second
 * one twice. If the audit log couldn't store that, the response would be refused after the token was created.
 */
const META_BYTES_MAX = 16 * 1024;

export interface NewToken {
  readonly record: TokenRecord;
  readonly warnings: readonly string[];
}

interface TokenDecision {
  readonly request: MessageOf<typeof createRequest>;
  /** The role that `request.role` names. */
  readonly role: TokenRole | undefined;
  readonly caller: Caller;
  readonly namespace: NamespaceRef;
  /** Whether the caller may do what needs `sudo`. */
  readonly hasSudo: boolean;
  /** The default and maximum lifetime of tokens. */
  readonly lifeTimes: LifeTimes;
  readonly nowMs: number;
  readonly random: Random;
}

/** Decides the properties of a requested token. @throws StrongroomError `request.invalid`, `request.too-large` */
export function decideToken(options: TokenDecision): NewToken {
  const { request, caller, nowMs, role } = options;
  const parent = caller.record;
  checkParent(parent);
  if (outlivesCreator(request, role) && !options.hasSudo) {
    throw refused(
      'root or sudo privileges required to create orphan token: noParent and periodMs need the capability sudo on auth/token/create',
    );
  }
  checkMeta(request.meta);
  const isOrphan = request.noParent || request.asOrphan || role?.orphan === true;
  const isInOtherNamespace = caller.namespace.path !== options.namespace.path;
  if (isInOtherNamespace && caller.identity?.agent?.isAlwaysLimited === true)
    throw refused(
      'an AI agent with a ceiling cannot create tokens in other namespaces, where its ceiling does not apply',
    );
  const depth = isOrphan ? 0 : parent.depth + 1;
  if (depth > TOKEN_DEPTH_MAX) throw refused(`it would have over ${TOKEN_DEPTH_MAX} ancestors`);
  const policies = policiesOf(options);
  const isRoot = policies.includes(ROOT_POLICY_NAME);
  const warnings: string[] = [];
  const usesLeft = lesser(request.numUses, role?.tokenNumUses ?? 0);
  const isBatch = isBatchRequested(request, role, isRoot, usesLeft, warnings);
  const bounds = withinProfile(bothBounds(request, role), options.namespace);
  // Batch tokens can't be renewed, so they live for one period.
  const life = isBatch
    ? { ...bounds, periodMs: 0, ttlMs: bounds.periodMs || request.ttlMs }
    : { ...bounds, ttlMs: request.ttlMs };
  if (Math.max(bounds.periodMs, bounds.explicitMaxTtlMs) > TOKEN_LIFE_MAX_MS) {
    throw refused(
      `periodMs and explicitMaxTtlMs must be at most ${TOKEN_LIFE_MAX_MS}, a hundred years`,
    );
  }
  const { maxMs } = options.lifeTimes;
  const ttlMs = ttlOf(life, isRoot, warnings, options.lifeTimes);
  if (isRoot && ttlMs === 0 && parent.expiresAtMs !== 0) {
    throw refused('expiring root tokens cannot create non-expiring root tokens: set ttlMs');
  }
  const boundCidrs = role === undefined && !isOrphan ? parent.boundCidrs : role?.tokenBoundCidrs;
  return {
    warnings,
    record: {
      ...(isBatch ? { type: 'batch' } : {}),
      accessor: isBatch ? '' : newAccessor(options.random),
      ...(isOrphan ? {} : { parent: { namespace: hex(caller.namespace.uuid), hash: caller.hash } }),
      depth,
      policies,
      path: pathOf(request, role),
      meta: request.meta,
      displayName: request.displayName === '' ? 'token' : `token-${request.displayName}`,
      usesLeft,
      createdAtMs: nowMs,
      expiresAtMs: ttlMs === 0 ? 0 : nowMs + ttlMs,
      creationTtlMs: ttlMs,
      explicitMaxTtlMs: life.explicitMaxTtlMs,
      periodMs: life.periodMs,
      renewable:
        !isBatch &&
        (request.type !== 'batch' || role?.tokenType === 'service') &&
        ttlMs !== 0 &&
        (request.renewable ?? true) &&
        role?.renewable !== false,
      lastRenewedAtMs: 0,
      ...(maxMs === TOKEN_TTL_MAX_MS ? {} : { maxTtlMs: maxMs }),
      ...(boundCidrs === undefined || boundCidrs.length === 0 ? {} : { boundCidrs }),
      ...(role === undefined ? {} : { role: request.role.toLowerCase() }),
      ...(role === undefined || isBatch ? {} : { askedPeriodMs: request.periodMs }),
      // Other namespaces have other identities, and root tokens have none.
      ...(parent.entityId === undefined || isRoot || isInOtherNamespace
        ? {}
        : { entityId: parent.entityId }),
    },
  };
}

/** Checks that a token may have children. @throws StrongroomError `request.invalid` */
function checkParent(parent: TokenRecord): void {
  if (parent.type === 'batch') throw refused('batch tokens cannot create more tokens');
  if (parent.usesLeft !== 0) throw refused('restricted use token cannot generate child tokens');
}

/** Whether the new token is a batch token. @throws StrongroomError `request.invalid` if it can't be one. */
function isBatchRequested(
  request: MessageOf<typeof createRequest>,
  role: TokenRole | undefined,
  isRoot: boolean,
  usesLeft: number,
  warnings: string[],
): boolean {
  if (!['', 'service', 'batch'].includes(request.type))
    throw refused(`invalid 'token_type' value: it must be "service" or "batch"`);
  if (typeBy(role?.tokenType ?? '', request.type) === 'service') return false;
  if (request.id !== '') throw refused('the id of a batch token cannot be chosen');
  if (isRoot) throw refused('batch tokens cannot be root tokens');
  if (usesLeft === 0) return true;
  if (role?.tokenType === 'batch')
    throw refused('the role creates batch tokens, which cannot have a use limit');
  warnings.push('Batch tokens cannot have a use limit, so this is a service token');
  return false;
}

type Bounds = Pick<TokenRecord, 'explicitMaxTtlMs' | 'periodMs'>;

/** Combines the limits of a request and its role. If both set one, the lower one applies. */
export function bothBounds(request: Bounds, role: TokenRole | undefined): Bounds {
  return {
    explicitMaxTtlMs: lesser(request.explicitMaxTtlMs, role?.tokenExplicitMaxTtlMs ?? 0),
    periodMs: lesser(request.periodMs, role?.tokenPeriodMs ?? 0),
  };
}

/** Applies the lifetime of a tenant's profile as an explicit maximum, because only that ends a periodic token. */
export function withinProfile<Life extends Bounds>(life: Life, { profile }: NamespaceRef): Life {
  if (!profile?.maxTtlMs) return life;
  return { ...life, explicitMaxTtlMs: lesser(life.explicitMaxTtlMs, profile.maxTtlMs) };
}

/** The lower of two limits; 0 means no limit. */
export function lesser(a: number, b: number): number {
  return a === 0 || b === 0 ? a + b : Math.min(a, b);
}

/** The path by which tokens can be revoked together: those of one role, or of one version of it. */
function pathOf(request: MessageOf<typeof createRequest>, role: TokenRole | undefined): string {
  const path = createPath(request);
  return role === undefined || role.pathSuffix === '' ? path : `${path}/${role.pathSuffix}`;
}

/** The policy path for creating a token. As in Vault, each role has its own. */
export function createPath(request: { readonly role: string; readonly asOrphan: boolean }): string {
  if (request.role !== '') return `auth/token/create/${request.role.toLowerCase()}`;
  return request.asOrphan ? 'auth/token/create-orphan' : 'auth/token/create';
}

/** Whether a token would outlive its creator. That needs `sudo`, unless all tokens of its role are orphans. */
export function outlivesCreator(
  request: Pick<MessageOf<typeof createRequest>, 'noParent' | 'asOrphan' | 'role' | 'periodMs'>,
  role?: TokenRole,
): boolean {
  // With a role, policies are checked for the role's path and not for the one for orphans.
  const isOrphanRequested = request.noParent || (request.asOrphan && request.role !== '');
  return request.periodMs > 0 || (isOrphanRequested && role?.orphan !== true);
}

/** A new token's text: random, unless a caller with `sudo` chose it. @throws StrongroomError `request.invalid` */
export function tokenText(
  id: string,
  by: {
    readonly hasSudo: boolean;
    readonly namespace: NamespaceRef;
    readonly newToken: () => string;
  },
): string {
  if (id === '') return by.newToken();
  if (!by.hasSudo)
    throw refused(
      'root or sudo privileges required to specify token id: the capability sudo on auth/token/create',
    );
  if (by.namespace.path !== '') throw refused('an id can be chosen only in the root namespace');
  if (!isChosenToken(id))
    throw refused(
      'its id has a space, a "." or another character that is not allowed in a chosen id',
    );
  return id;
}

function policiesOf(options: TokenDecision): readonly string[] {
  const { request, caller, role } = options;
  // Policies of another namespace are different policies, even if they have the same names.
  const isInOtherNamespace = caller.namespace.path !== options.namespace.path;
  const own = isInOtherNamespace ? [] : caller.record.policies;
  const mayGrantAny = caller.acl.isRoot || options.hasSudo;
  const requested = request.policies.map((name) => checkPolicyName(name, 'policies').toLowerCase());
  const byRole = role && policiesByRole(role, requested, own, request.noDefaultPolicy);
  const wanted = new Set(byRole ?? (requested.length === 0 ? own : requested));
  if (wanted.has(ROOT_POLICY_NAME) && !caller.acl.isRoot) {
    throw refused('root tokens may not be created without parent token being root');
  }
  if (wanted.has(ROOT_POLICY_NAME)) {
    if (wanted.size > 1) throw refused('a root token cannot have other policies');
    if (options.namespace.path !== '')
      throw refused('a root token can only be created in the root namespace');
    return [ROOT_POLICY_NAME];
  }
  if (byRole !== undefined) return byRole;
  // A caller without this policy can't get it back through a child, unless they have `sudo` and choose its policies.
  const isChosen = requested.length > 0 || isInOtherNamespace;
  const mayHaveDefault = (mayGrantAny && isChosen) || own.includes(DEFAULT_POLICY_NAME);
  if (!request.noDefaultPolicy && mayHaveDefault) wanted.add(DEFAULT_POLICY_NAME);
  // The default policy isn't inherited from the parent either, but a request can name it explicitly.
  if (request.noDefaultPolicy && !requested.includes(DEFAULT_POLICY_NAME)) {
    wanted.delete(DEFAULT_POLICY_NAME);
  }
  if (!mayGrantAny && (isInOtherNamespace || [...wanted].some((name) => !own.includes(name)))) {
    throw refused(
      'child policies must be subset of parent, and of the same namespace, unless that has sudo',
    );
  }
  return [...wanted].sort();
}

export function ttlOf(
  request: Pick<MessageOf<typeof createRequest>, 'ttlMs' | 'explicitMaxTtlMs' | 'periodMs'>,
  isRoot: boolean,
  warnings: string[],
  /** The lifetimes of the auth method's mount and role. */
  { defaultMs, maxMs }: LifeTimes,
): number {
  if (isRoot && request.ttlMs === 0 && request.periodMs === 0 && request.explicitMaxTtlMs === 0) {
    return 0;
  }
  const wanted = request.periodMs || request.ttlMs || defaultMs;
  const bound = lesser(maxMs, request.explicitMaxTtlMs);
  if (wanted <= bound) return wanted;
  if (request.periodMs + request.ttlMs > 0) warnings.push(cutWarning(wanted, bound));
  return bound;
}

export function checkMeta(meta: Readonly<Record<string, string>>): void {
  let bytes = 0;
  for (const [name, text] of Object.entries(meta))
    bytes += Buffer.byteLength(name) + Buffer.byteLength(text);
  if (bytes <= META_BYTES_MAX) return;
  throw new StrongroomError(
    'request.too-large',
    `Cannot create the token: its metadata has more than ${META_BYTES_MAX} bytes`,
    { details: { max: META_BYTES_MAX } },
  );
}

export function cutWarning(wanted: number, granted: number): string {
  return `The TTL was cut from ${inSeconds(wanted)} to the most allowed, ${inSeconds(granted)}`;
}

/** The new end of a token that is renewed at `nowMs`. @throws StrongroomError `token.not-renewable` */
export function renewedUntil(record: TokenRecord, incrementMs: number, nowMs: number): number {
  if (record.type === 'batch')
    throw new StrongroomError('token.not-renewable', 'Cannot renew the token: it is a batch token');
  if (!record.renewable || record.expiresAtMs === 0) {
    throw new StrongroomError('token.not-renewable', 'Cannot renew the token: it is not renewable');
  }
  // The maximum TTL doesn't end a periodic token, but limits each of its periods.
  const periodMs = Math.min(record.periodMs, record.maxTtlMs ?? TOKEN_TTL_MAX_MS);
  const wanted = periodMs || incrementMs || record.creationTtlMs;
  const until = Math.min(nowMs + wanted, latestExpiryOf(record));
  if (until > nowMs) return until;
  throw new StrongroomError(
    'token.not-renewable',
    'Cannot renew the token: it has reached its max TTL',
  );
}

/** The time beyond which no renewal extends a token; Infinity if there is none. */
export function latestExpiryOf(record: TokenRecord): number {
  if (!record.renewable || record.expiresAtMs === 0) return record.expiresAtMs || Infinity;
  const maxTtlMs = record.periodMs === 0 ? (record.maxTtlMs ?? TOKEN_TTL_MAX_MS) : Infinity;
  return record.createdAtMs + Math.min(maxTtlMs, record.explicitMaxTtlMs || Infinity);
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot create the token: ${why}`);
}
