import {
  Acl,
  type AclQuestion,
  allowsAnything,
  type Decision,
  isPartial,
  isWithin,
  type Judgement,
} from './acl.ts';
import { BoundedAcl } from './bounded-acl.ts';
import type { Grant } from './grant.ts';
import { type Capability, type Factor, READ_FIELDS, reportedCapabilities } from './policy-rule.ts';

/** The policies that the groups of a namespace give to somebody from a namespace above. */
export interface AddedPolicies {
  readonly namespace: { readonly uuid: Uint8Array; readonly path: string };
  /** The namespace's path in the holder's own policies, with a final "/". */
  readonly prefix: string;
  readonly policies: readonly string[];
}

/** The judgements by which rules don't allow a request, but don't restrict it either. */
const LACKING: ReadonlySet<Judgement> = new Set(['no-rule', 'capability', 'sudo']);

/** Whether the policies of a namespace below may allow a request that has this judgement. */
export function isLacking(judgement: Judgement): boolean {
  return LACKING.has(judgement);
}

/**
 * Adds the rules of a namespace below to a caller's own. Bounds, such as an agent's ceiling, limit both.
 * @param compile is called only if the own rules are not enough.
 */
export function extendAcl(acl: Acl, added: AddedPolicies, compile: () => Acl): Acl {
  const [own, ...others] = acl.sides;
  const extended = new ExtendedAcl(own?.acl ?? acl, added, compile);
  const bounds = others.flatMap(({ acl: rules, bound }) => (bound ? [{ acl: rules, bound }] : []));
  return bounds.length === 0 ? extended : new BoundedAcl(extended, bounds);
}

/** The rights that a namespace grants to a member from above. Its paths are relative to that namespace. */
export function withoutApprovals(namespace: AddedPolicies['namespace'], rules: Acl): Acl {
  const added = { namespace, prefix: '', policies: [] };
  return rules.isRoot ? rules : new ExtendedAcl(Acl.of([]), added, () => rules);
}

/**
 * A caller's own rules, and those of a namespace below. The added rules decide only where the own ones lack a right, so
 * they neither take one away nor lift a denial or limit. An added rule that needs approval allows nothing, because
 * requests for approval are stored and approved in the caller's namespace, where its groups mean other people.
 */
export class ExtendedAcl extends Acl {
  readonly #own: Acl;
  readonly #added: AddedPolicies;
  readonly #compile: () => Acl;
  #compiled: Acl | undefined;
  #grants: readonly Grant[] | undefined;

  constructor(own: Acl, added: AddedPolicies, compile: () => Acl) {
    super();
    this.#own = own;
    this.#added = added;
    this.#compile = compile;
  }

  override get refusesUnknown(): boolean {
    return this.#own.refusesUnknown || this.#rules.refusesUnknown;
  }

  override judge(question: AclQuestion): Judgement {
    return this.decide(question).judgement;
  }

  override decide(question: AclQuestion): Decision {
    const own = this.#own.decide(question);
    return this.#addedDecision(own, question) ?? own;
  }

  /** The added policies that decide a request; undefined if the caller's own do. */
  deciderOf(question: AclQuestion): AddedPolicies | undefined {
    const own = this.#own;
    if (this.#addedDecision(own.decide(question), question) !== undefined) return this.#added;
    return own instanceof ExtendedAcl ? own.deciderOf(question) : undefined;
  }

  override approversFor(question: AclQuestion): readonly Factor[] {
    return this.#own.approversFor(question);
  }

  override capabilities(path: string): readonly string[] {
    const grant = this.#addedGrant(path, 'list');
    const added = (grant === undefined ? [] : reportedCapabilities(grant)).filter((reported) => {
      const capability = (reported === READ_FIELDS ? 'read' : reported) as Capability;
      return !decides(this.#own.decidingGrant(path, capability), capability);
    });
    const all = new Set([...this.#own.capabilities(path), ...added]);
    all.delete('deny');
    return all.size === 0 ? ['deny'] : [...all].sort();
  }

  override reaches(folder: string): boolean {
    if (this.#own.reaches(folder)) return true;
    const own = this.#own.decidingGrant(folder, 'list');
    if (own !== undefined && !allowsAnything(own)) return false;
    const { prefix } = this.#added;
    if (folder.startsWith(prefix)) return this.#rules.reaches(folder.slice(prefix.length));
    return prefix.startsWith(folder) && this.#rules.reaches('');
  }

  override decidingGrant(path: string, capability: Capability): Grant | undefined {
    const own = this.#own.decidingGrant(path, capability);
    return decides(own, capability) ? own : (this.#addedGrant(path, capability) ?? own);
  }

  override get grants(): readonly Grant[] {
    if (this.#grants !== undefined) return this.#grants;
    const byPath = new Map(this.#own.grants.map((grant) => [grant.path, grant]));
    for (const grant of this.#rules.grants) {
      const added = this.#fromAbove(grant);
      const own = byPath.get(added.path);
      byPath.set(added.path, own === undefined ? added : joined(own, added));
    }
    this.#grants = [...byPath.values()];
    return this.#grants;
  }

  get #rules(): Acl {
    this.#compiled ??= this.#compile();
    return this.#compiled;
  }

  /** The decision of the added rules; undefined if that of the own rules stands. */
  #addedDecision(own: Decision, question: AclQuestion): Decision | undefined {
    const { prefix } = this.#added;
    const { path, alsoAllowedAt, alsoLimitedAt } = question;
    if (!isLacking(own.judgement) || !path.startsWith(prefix)) return undefined;
    if (alsoLimitedAt?.some((other) => this.#isRestricted(other, question))) return undefined;
    const inside = (paths: readonly string[] | undefined) =>
      paths?.filter((one) => one.startsWith(prefix)).map((one) => one.slice(prefix.length));
    const added = this.#rules.decide({
      ...question,
      path: path.slice(prefix.length),
      alsoAllowedAt: inside(alsoAllowedAt),
      alsoLimitedAt: inside(alsoLimitedAt),
      isApproved: undefined,
    });
    if (added.judgement === 'no-rule' && own.judgement !== 'no-rule') return undefined;
    // As a lacking right, it could be replaced by another capability, or by a rule of a namespace further down.
    const judgement = added.judgement === 'approval' ? 'deny' : added.judgement;
    return { judgement, path: prefix + added.path };
  }

  /** `decide` doesn't report every restriction at the other paths of a request that no rule allows. */
  #isRestricted(path: string, question: AclQuestion): boolean {
    const alone = { path, alsoAllowedAt: undefined, alsoLimitedAt: undefined, isUse: false };
    const judgement = this.#own.judge({ ...question, ...alone });
    return judgement !== 'allowed' && !isLacking(judgement);
  }

  #addedGrant(path: string, capability: Capability): Grant | undefined {
    const { prefix } = this.#added;
    if (!path.startsWith(prefix)) return undefined;
    const grant = this.#rules.decidingGrant(path.slice(prefix.length), capability);
    return grant && this.#fromAbove(grant);
  }

  /** An added grant with the paths of the caller's own policies, and without what needs approval. */
  #fromAbove(added: Grant): Grant {
    const { controlled: _, partial, ...grant } = added;
    const { prefix } = this.#added;
    const path = prefix + grant.path;
    if (partial === undefined) return { ...grant, path };
    const filters = partial.filters.map((filter) => ({ ...filter, prefix }));
    return { ...grant, path, partial: { ...partial, filters } };
  }
}

/** Whether a grant has the last word on a capability, because it denies it, or allows it in some form. */
function decides(grant: Grant | undefined, capability: Capability): boolean {
  if (grant === undefined) return false;
  return !allowsAnything(grant) || isWithin(grant, capability) || isPartial(grant, capability);
}

function joined(own: Grant, added: Grant): Grant {
  if (!allowsAnything(own) || !allowsAnything(added)) return own;
  const more = [...added.capabilities].filter((capability) => !decides(own, capability));
  const partial = own.partial ?? added.partial;
  return {
    ...own,
    capabilities: new Set([...own.capabilities, ...more]),
    ...(partial && { partial }),
  };
}
