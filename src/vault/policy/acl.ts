import { atOnce, eachInSteps, type Payload, partitionPoint, type Steps } from '../../lib/index.ts';
import {
  type CompiledPolicy,
  compilePolicy,
  type GlobDenial,
  type OpenMountDenial,
} from './compile-policy.ts';
import { appliesTo } from './control-group.ts';
import type { RefusedPaths } from './fill-templates.ts';
import type { Grant } from './grant.ts';
import { isGlobDenial, meantPathAt } from './meant-denials.ts';
import type { ParameterFields } from './parameter-fields.ts';
import { mergeLimits, withinLimits } from './parameters.ts';
import type { Capability, Factor, IsApproved, PartialRights } from './policy-rule.ts';
import {
  byPriority,
  isOfFolder,
  type PolicyRule,
  pathForm,
  reportedCapabilities,
} from './policy-rule.ts';
import { SegmentTree } from './segment-tree.ts';

/** The result of a check, or the first reason to refuse the request. */
export type Judgement =
  | 'allowed'
  | 'no-rule'
  | 'deny'
  | 'wrapping'
  | 'capability'
  | 'sudo'
  | 'parameters'
  /** A rule allows only a part of the response, and the question is about all of it. */
  | 'partial'
  /** Others must approve the request first. */
  | 'approval';

export interface AclQuestion {
  readonly path: string;
  /** Other paths of the same request. A rule for one of them allows it too. */
  readonly alsoAllowedAt?: readonly string[] | undefined;
  /** More paths of the same request. Rules that restrict them apply, but none of them allows it. */
  readonly alsoLimitedAt?: readonly string[] | undefined;
  readonly capability: Capability;
  /** Whether the request also needs `sudo`. */
  readonly sudo: boolean;
  /** How long the response will be wrapped; undefined: not at all; "any": as long as the rules require. */
  readonly wrapMs?: number | 'any' | undefined;
  /** Whether this is a request, which counts as a use of the rule, and not just a query of permissions. */
  readonly isUse?: boolean;
  /**
   * Whether a right to a part of the response is enough. Only code that removes the rest may set this, so by default a
   * caller who may read some fields of a secret may not read it.
   */
  readonly isPartEnough?: boolean;
  /** Whether the required people have approved the request; absent: nobody has. */
  readonly isApproved?: IsApproved | undefined;
  /** Returns the request's parameters. It is called only if a rule limits them. */
  readonly parameters: () => Payload;
  /** The names that rules can use for the parameters. */
  readonly fields?: ParameterFields;
}

/** A judgement, and the path of the rule that decided it. */
export interface Decision {
  readonly judgement: Judgement;
  readonly path: string;
}

/** One of several sets of rules that must all allow a request. */
export interface Side {
  readonly acl: Acl;
  /** The limit that these rules come from; absent for the caller's own policies. */
  readonly bound?: Bound;
}

/** A limit on a caller's rights in addition to their own policies. */
export interface Bound {
  readonly kind: 'ceiling' | 'authorization-details';
  /** The policies of a ceiling. */
  readonly policies: readonly string[];
}

/** What an ACL has besides its own rules. */
interface Base {
  readonly shared?: Acl;
  readonly refused?: readonly RefusedPaths[];
}

/**
 * Which judgement counts if the paths of a request have different ones. Those above `allowed` restrict the request at
 * whichever path they apply.
 */
const STRENGTH: Readonly<Record<Judgement, number>> = {
  'no-rule': 0,
  capability: 1,
  sudo: 2,
  allowed: 3,
  approval: 4,
  partial: 5,
  parameters: 6,
  wrapping: 7,
  deny: 8,
};

function stronger(one: Decision, other: Decision): Decision {
  return STRENGTH[other.judgement] > STRENGTH[one.judgement] ? other : one;
}

const DENY: ReadonlySet<Capability> = new Set(['deny']);
/** The result if a rule denies a path, but its template has no value, so that the path is unknown. */
const REFUSED: Grant = {
  path: 'a deny whose template has no value',
  policies: [],
  capabilities: DENY,
  limits: undefined,
  wrappedOnly: false,
};
const LIMITED: ReadonlySet<Capability> = new Set(['read', 'create', 'update', 'patch']);

/** Whether limits on parameters apply to this capability. */
export function isLimited(capability: Capability): boolean {
  return LIMITED.has(capability);
}

/**
 * The rules of a set of policies, prepared for lookup. One rule decides each path: an exact one, or else the wildcard
 * rule with the highest priority. A lookup takes one map access, one for each different length of prefix, and, if there
 * are rules with "+", a few for each part of the path.
 */
export class Acl {
  /** The ACL of a root token, which allows everything. */
  static readonly root = new Acl({ isRoot: true });

  readonly isRoot: boolean;
  readonly #exact = new Map<string, Combined>();
  /** Rules that end in "*", grouped by the length of their prefix, longest first. */
  #prefixes: readonly PrefixGroup[] = [];
  /** Grants with "+". The tree finds their paths. */
  readonly #segments = new Map<string, Combined>();
  readonly #tree = new SegmentTree<string>();
  /** The rules that many identities share, so that only the differences are stored for each. */
  readonly #shared: Acl | undefined;
  readonly #refused: readonly RefusedPaths[];
  /** They take precedence over all other wildcards. Those of the shared rules are included. */
  #globs: readonly GlobDenial[] = [];
  /** Those of the shared rules are included. */
  #openMounts: readonly OpenMountDenial[] = [];
  /** The sorted paths of the grants that allow anything, once `reaches` has needed them. */
  #allowing: readonly string[] | undefined;

  protected constructor({
    isRoot = false,
    shared,
    refused = [],
  }: Base & { readonly isRoot?: boolean } = {}) {
    this.isRoot = isRoot;
    this.#shared = shared;
    this.#refused = refused;
  }

  /** Combines the rules of several policies. @param names their names in the same order, for explanations. */
  static of(policies: readonly (readonly PolicyRule[])[], names: readonly string[] = []): Acl {
    return atOnce(Acl.build(compileAll(policies, names)));
  }

  /** Like `of`, for one policy and in steps. */
  static *ofOne(rules: readonly PolicyRule[], name?: string): Steps<Acl> {
    return yield* Acl.build([yield* compilePolicy(rules, name)]);
  }

  /** Combines shared rules with more rules as one set. Paths that match `refused` are always denied. */
  static over(
    shared: Acl,
    own: {
      readonly policies: readonly (readonly PolicyRule[])[];
      readonly names: readonly string[];
      readonly refused: readonly RefusedPaths[];
    },
  ): Acl {
    return atOnce(Acl.build(compileAll(own.policies, own.names), { shared, refused: own.refused }));
  }

  /** Like `of` and `over`, for compiled policies and in steps. */
  static *build(policies: readonly CompiledPolicy[], base: Base = {}): Steps<Acl> {
    const acl = new Acl(base);
    const { shared } = base;
    const byLength = new Map<number, PrefixGroup>();
    for (const { exact, prefixes, segments } of policies) {
      yield* eachInSteps(exact, (grant) =>
        combine(acl.#exact, grant.path, grant, shared && (() => shared.#exactAt(grant.path))),
      );
      yield* eachInSteps(prefixes, ({ prefix, grant }) => {
        const { length } = prefix;
        const group = byLength.get(length) ?? { length, grants: new Map() };
        byLength.set(length, group);
        combine(group.grants, prefix, grant, shared && (() => shared.#prefixAt(prefix)));
      });
      yield* eachInSteps(segments, (grant) =>
        combine(acl.#segments, grant.path, grant, shared && (() => shared.#segmentAt(grant.path))),
      );
    }
    acl.#globs = [...(shared ? shared.#globs : []), ...policies.flatMap(({ globs }) => globs)];
    acl.#openMounts = [
      ...(shared ? shared.#openMounts : []),
      ...policies.flatMap(({ openMounts }) => openMounts),
    ];
    acl.#prefixes = [...byLength.values()].sort((a, b) => b.length - a.length);
    yield* eachInSteps(acl.#segments.keys(), (path) => acl.#tree.add(path, path));
    return acl;
  }

  /** The sets of rules that must all allow a request. Only an agent has more than one (`BoundedAcl`). */
  get sides(): readonly Side[] {
    return [{ acl: this }];
  }

  /** Whether paths may be denied that no rule names. Then the result for one path can't be used for others. */
  get refusesUnknown(): boolean {
    return this.#refused.length + this.#globs.length + this.#openMounts.length > 0;
  }

  allows(question: AclQuestion): boolean {
    return this.judge(question) === 'allowed';
  }

  judge(question: AclQuestion): Judgement {
    if (this.isRoot) return 'allowed';
    // Nearly all requests have only one path.
    return question.alsoAllowedAt === undefined && question.alsoLimitedAt === undefined
      ? this.#judgeAt(question.path, question, question.isUse)
      : this.decide(question).judgement;
  }

  /** Decides a request with several paths: it is allowed if a rule allows one of them and no rule restricts any. */
  decide(question: AclQuestion): Decision {
    const { path: own, alsoAllowedAt = [], alsoLimitedAt = [], isUse } = question;
    if (this.isRoot) return { judgement: 'allowed', path: own };
    let decision: Decision = { judgement: this.#judgeAt(own, question, isUse), path: own };
    for (const path of alsoAllowedAt)
      decision = stronger(decision, { judgement: this.#judgeAt(path, question, isUse), path });
    // If no rule allows the request, approval would be useless.
    const isPossible = STRENGTH[decision.judgement] >= STRENGTH.allowed;
    const least = isPossible ? STRENGTH.approval : STRENGTH.parameters;
    for (const path of alsoLimitedAt) {
      const judgement = this.#judgeAt(path, question, false);
      if (STRENGTH[judgement] >= least) decision = stronger(decision, { judgement, path });
    }
    return decision;
  }

  /** The approvals that a request needs at all of its paths. */
  approversFor(question: AclQuestion): readonly Factor[] {
    const { path: own, alsoAllowedAt = [], alsoLimitedAt = [], capability } = question;
    const grants = new Set(
      [own, ...alsoAllowedAt, ...alsoLimitedAt].map((path) => this.decidingGrant(path, capability)),
    );
    return [...grants].flatMap((grant) => (grant === undefined ? [] : factorsFor(grant, question)));
  }

  #judgeAt(path: string, question: AclQuestion, isUse: boolean | undefined): Judgement {
    const grant = this.#find(path, isOfFolder(question.capability));
    if (grant === undefined) return 'no-rule';
    if (grant.capabilities.has('deny') || isEmpty(grant)) return 'deny';
    if (grant.wrappedOnly && !isWrappedLong(grant, question.wrapMs)) return 'wrapping';
    let isControlled = !has(grant.capabilities, question);
    if (grant.partial !== undefined && isPartial(grant, question.capability)) {
      if (question.isPartEnough !== true) return 'partial';
      if (question.sudo && !isWithin(grant, 'sudo')) return 'sudo';
      isControlled = factorsFor(grant, question).length > 0;
    } else if (isControlled && !mayWithApproval(grant, question))
      return isWithin(grant, question.capability) ? 'sudo' : 'capability';
    if (
      grant.limits !== undefined &&
      isLimited(question.capability) &&
      !withinLimits(grant.limits, question.parameters(), question.fields)
    )
      return 'parameters';
    if (
      isControlled &&
      question.isApproved?.(factorsFor(grant, question), grant.controlled) !== true
    )
      return 'approval';
    if (isUse === true && grant.uses !== undefined)
      for (const use of grant.uses) use.note(question.capability, question.sudo);
    return 'allowed';
  }

  /** The sorted capabilities at a path, also those that need approval; `["root"]` for root, `["deny"]` for none. */
  capabilities(path: string): readonly string[] {
    if (this.isRoot) return ['root'];
    const grant = this.#find(path, true);
    if (grant === undefined || grant.capabilities.has('deny')) return ['deny'];
    const all = reportedCapabilities(grant);
    return all.length === 0 ? ['deny'] : all;
  }

  /** Whether anything is allowed in a folder, such as "team/kv/", or somewhere below it. */
  reaches(folder: string): boolean {
    if (this.isRoot || !this.capabilities(folder).includes('deny')) return true;
    this.#allowing ??= this.grants
      .filter(allowsAnything)
      .map(({ path }) => path)
      .sort();
    return matchesBelow(this.#allowing, '', folder.split('/').slice(0, -1));
  }

  /** The grant that decides about a path. Root has none. */
  decidingGrant(path: string, capability: Capability): Grant | undefined {
    return this.#find(path, isOfFolder(capability));
  }

  /** All grants. Root has none. */
  get grants(): readonly Grant[] {
    const own = [
      this.#exact,
      ...this.#prefixes.map(({ grants }) => grants),
      this.#segments,
    ].flatMap((grants) => [...grants.keys()].flatMap((key) => grantAt(grants, key) ?? []));
    if (this.#shared === undefined) return own;
    const paths = new Set(own.map(({ path }) => path));
    return [...own, ...this.#shared.grants.filter(({ path }) => !paths.has(path))];
  }

  #exactAt(path: string): Grant | undefined {
    return grantAt(this.#exact, path);
  }

  #prefixAt(prefix: string): Grant | undefined {
    const group = this.#prefixes.find(({ length }) => length === prefix.length);
    return group && grantAt(group.grants, prefix);
  }

  #segmentAt(path: string): Grant | undefined {
    return grantAt(this.#segments, path);
  }

  /** Finds the grant that decides a path. Rules for "a" also apply to a listing of "a/". */
  #find(path: string, isListing: boolean): Grant | undefined {
    const bare = isListing && path.endsWith('/') ? path.slice(0, -1) : undefined;
    for (const paths of this.#refused)
      if (paths.test(path) || (bare !== undefined && paths.test(bare))) return REFUSED;
    const written =
      this.#findExact(path) ??
      (bare === undefined ? undefined : this.#findExact(bare)) ??
      (this.#globs.length === 0 ? undefined : this.#findGlob(path, bare)) ??
      (bare === undefined ? this.#findBest(path) : this.#findForFolder(path, bare));
    if (this.#openMounts.length === 0) return written;
    const meant = this.#findMeant(path, written);
    return meant ?? (bare === undefined ? undefined : this.#findMeant(bare, written)) ?? written;
  }

  /** The rule that matches "a/" decides about its listing, unless a more specific one denies "a". */
  #findForFolder(folder: string, bare: string): Grant | undefined {
    const own = this.#findBest(folder);
    const ofName = this.#findBest(bare);
    if (own === undefined || ofName === undefined) return own ?? ofName;
    return ofName.capabilities.has('deny') && byPriority(ofName.path, own.path) < 0 ? ofName : own;
  }

  /** Finds a denial that would take precedence over `written` if it had the form that the path's mount needs. */
  #findMeant(path: string, written: Grant | undefined): Grant | undefined {
    return this.#openMounts.find(({ rule, pattern }) => {
      const meant = meantPathAt(rule, pattern, path);
      if (meant === undefined || written === undefined) return meant !== undefined;
      return isGlobDenial(rule)
        ? pathForm(written.path) !== 'exact'
        : byPriority(meant, written.path) <= 0;
    })?.grant;
  }

  #findGlob(path: string, bare = path): Grant | undefined {
    return this.#globs.find(({ pattern }) => pattern.test(path) || pattern.test(bare))?.grant;
  }

  #findExact(path: string): Grant | undefined {
    const own = grantAt(this.#exact, path);
    return own !== undefined || this.#shared === undefined ? own : this.#shared.#findExact(path);
  }

  #findBest(path: string): Grant | undefined {
    const own = this.#findWildcard(path);
    if (this.#shared === undefined) return own;
    const other = this.#shared.#findBest(path);
    if (own === undefined || other === undefined) return own ?? other;
    // If both have the same path, the own grant already includes the shared one.
    return byPriority(own.path, other.path) <= 0 ? own : other;
  }

  #findWildcard(path: string): Grant | undefined {
    const prefix = this.#findPrefix(path);
    if (this.#tree.isEmpty) return prefix;
    const found = this.#tree.find(path);
    if (found === undefined) return prefix;
    return prefix === undefined || byPriority(found, prefix.path) < 0
      ? this.#segmentAt(found)
      : prefix;
  }

  #findPrefix(path: string): Grant | undefined {
    for (const group of this.#prefixes) {
      if (group.length > path.length) continue;
      const grant = grantAt(group.grants, path.slice(0, group.length));
      if (grant !== undefined) return grant;
    }
    return undefined;
  }
}

function compileAll(policies: readonly (readonly PolicyRule[])[], names: readonly string[]) {
  return policies.map((rules, at) => atOnce(compilePolicy(rules, names[at])));
}

/** Whether a grant has no capabilities. It then denies what wider rules allow, as in Vault. */
function isEmpty({ capabilities, controlled, partial }: Grant): boolean {
  return capabilities.size === 0 && controlled === undefined && partial === undefined;
}

/** Whether a grant allows any request, at least in part or with approval. */
export function allowsAnything(grant: Grant): boolean {
  return !isEmpty(grant) && !grant.capabilities.has('deny');
}

/** Whether a capability shows only a part. It doesn't if another policy allows all of it for the same path. */
export function isPartial(grant: Grant, capability: Capability): boolean {
  return grant.partial?.capabilities.includes(capability) === true && !isWithin(grant, capability);
}

type NeededRight = Pick<AclQuestion, 'capability' | 'sudo'>;

function has(capabilities: Grant['capabilities'], { capability, sudo }: NeededRight): boolean {
  return capabilities.has(capability) && (!sudo || capabilities.has('sudo'));
}

/** Whether a rule allows the capability, at least with approval. */
export function isWithin({ capabilities, controlled }: Grant, capability: Capability): boolean {
  return capabilities.has(capability) || controlled?.capabilities.includes(capability) === true;
}

function mayWithApproval(grant: Grant, { capability, sudo }: NeededRight): boolean {
  return isWithin(grant, capability) && (!sudo || isWithin(grant, 'sudo'));
}

/** The approvals that a request needs. */
function factorsFor({ controlled }: Grant, { capability, sudo }: NeededRight): readonly Factor[] {
  return (controlled?.factors ?? []).filter(
    (factor) => appliesTo(factor, capability) || (sudo && appliesTo(factor, 'sudo')),
  );
}

function isWrappedLong({ wrapping }: Grant, wrapMs: AclQuestion['wrapMs']): boolean {
  if (wrapMs === 'any') return true;
  if (wrapMs === undefined || wrapping === undefined) return false;
  return wrapMs >= wrapping.minMs && (wrapping.maxMs === 0 || wrapMs <= wrapping.maxMs);
}

/**
 * Whether one of some paths can match something below a folder.
 * @param beginning has matched the folder's first segments, and `rest` are the others.
 */
function matchesBelow(
  sorted: readonly string[],
  beginning: string,
  rest: readonly string[],
): boolean {
  const at = partitionPoint(0, sorted.length, (index) => (sorted[index] ?? '') < beginning);
  if (sorted[at]?.startsWith(beginning) !== true) return false;
  const [segment, ...deeper] = rest;
  if (segment === undefined) return true;
  return [...new Set([segment, '+'])].some((one) =>
    matchesBelow(sorted, `${beginning}${one}/`, deeper),
  );
}

/** The grants of all policies for one path. They are merged when a request needs them, which is rare for most paths. */
type Combined = Grant | Grant[];

/** More grants for one path are merged while the ACL is built, because that can pause and a lookup can't. */
const UNMERGED_MAX = 16;

interface PrefixGroup {
  readonly length: number;
  readonly grants: Map<string, Combined>;
}

/** Adds a grant to those for its path. @param other finds the grant of shared rules for the same path. */
function combine(
  grants: Map<string, Combined>,
  key: string,
  grant: Grant,
  other: (() => Grant | undefined) | undefined,
): void {
  const previous = grants.get(key) ?? other?.();
  if (previous === undefined) grants.set(key, grant);
  else if (!Array.isArray(previous)) grants.set(key, [previous, grant]);
  else if (previous.push(grant) >= UNMERGED_MAX) grantAt(grants, key);
}

function grantAt(grants: Map<string, Combined>, key: string): Grant | undefined {
  const found = grants.get(key);
  if (!Array.isArray(found)) return found;
  const grant = found.reduce(merged);
  grants.set(key, grant);
  return grant;
}

function merged(a: Grant, b: Grant): Grant {
  const policies = [...new Set([...a.policies, ...b.policies])];
  if (a.capabilities.has('deny') || b.capabilities.has('deny')) {
    return { path: a.path, policies, capabilities: DENY, limits: undefined, wrappedOnly: false };
  }
  return {
    path: a.path,
    policies,
    ...mergedControl(a, b),
    ...mergedPartial(a.partial, b.partial),
    limits:
      a.limits === undefined || b.limits === undefined
        ? (a.limits ?? b.limits)
        : mergeLimits(a.limits, b.limits),
    wrappedOnly: a.wrappedOnly || b.wrappedOnly,
    ...(a.uses === undefined && b.uses === undefined
      ? {}
      : { uses: [...(a.uses ?? []), ...(b.uses ?? [])] }),
    ...(a.wrapping === undefined && b.wrapping === undefined
      ? {}
      : {
          wrapping: {
            minMs: lesser(a.wrapping?.minMs, b.wrapping?.minMs),
            maxMs: lesser(a.wrapping?.maxMs, b.wrapping?.maxMs),
          },
        }),
  };
}

/**
 * Merges the capabilities of two grants. An approval that one policy requires is still required if the other allows the
 * capability without it.
 */
function mergedControl(a: Grant, b: Grant): Pick<Grant, 'capabilities' | 'controlled'> {
  const free = new Set([...a.capabilities, ...b.capabilities]);
  if (a.controlled === undefined && b.controlled === undefined) return { capabilities: free };
  const groups = [a, b].flatMap(({ controlled }) => controlled ?? []);
  const factors = groups.flatMap((group) => group.factors);
  const all = new Set([...free, ...groups.flatMap(({ capabilities }) => capabilities)]);
  const capabilities = [...all].filter((capability) =>
    factors.some((factor) => appliesTo(factor, capability)),
  );
  for (const capability of capabilities) free.delete(capability);
  return {
    capabilities: free,
    controlled: {
      capabilities,
      ttlMs: lesser(a.controlled?.ttlMs, b.controlled?.ttlMs),
      ...(groups.some(({ needsReason }) => needsReason === true) ? { needsReason: true } : {}),
      factors,
    },
  };
}

function mergedPartial(
  a: PartialRights | undefined,
  b: PartialRights | undefined,
): Pick<Grant, 'partial'> {
  if (a === undefined || b === undefined) {
    const partial = a ?? b;
    return partial === undefined ? {} : { partial };
  }
  const union = <Item extends string>(one: readonly Item[], other: readonly Item[]) =>
    [...new Set([...one, ...other])].sort((x, y) => (x < y ? -1 : 1));
  return {
    partial: {
      capabilities: union(a.capabilities, b.capabilities),
      fields: union(a.fields, b.fields),
      filters: [...new Map([...a.filters, ...b.filters].map((one) => [one.text, one])).values()],
    },
  };
}

/** The lower of two limits; 0 means no limit. */
function lesser(a = 0, b = 0): number {
  return a === 0 || b === 0 ? Math.max(a, b) : Math.min(a, b);
}
