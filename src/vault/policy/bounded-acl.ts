import {
  Acl,
  type AclQuestion,
  type Bound,
  type Decision,
  isWithin,
  type Judgement,
  type Side,
} from './acl.ts';
import type { Grant } from './grant.ts';
import { type Capability, type Factor, READ_FIELDS } from './policy-rule.ts';

/** Several sets of rules that must all allow a request: those of a caller, and what limits them. */
export class BoundedAcl extends Acl {
  readonly #sides: readonly Side[];

  constructor(own: Acl, bounds: readonly (Side & { readonly bound: Bound })[]) {
    super();
    this.#sides = [...own.sides, ...bounds];
  }

  override get sides(): readonly Side[] {
    return this.#sides;
  }

  override get refusesUnknown(): boolean {
    return this.#sides.some(({ acl }) => acl.refusesUnknown);
  }

  override judge(question: AclQuestion): Judgement {
    return this.decide(question).judgement;
  }

  /** Returns the first refusal of any side, or else the first decision that needs an approval. */
  override decide(question: AclQuestion): Decision {
    let waiting: Decision | undefined;
    // Rules count as used only if all sides allow the request.
    const trial = question.isUse === true ? { ...question, isUse: false } : question;
    for (const { acl } of this.#sides) {
      const decision = acl.decide(trial);
      if (decision.judgement === 'approval') waiting ??= decision;
      else if (decision.judgement !== 'allowed') return decision;
    }
    if (waiting !== undefined) return waiting;
    if (question.isUse === true) for (const { acl } of this.#sides) acl.decide(question);
    return { judgement: 'allowed', path: question.path };
  }

  override approversFor(question: AclQuestion): readonly Factor[] {
    return [...new Set(this.#sides.flatMap(({ acl }) => acl.approversFor(question)))];
  }

  override capabilities(path: string): readonly string[] {
    const own = this.#limiting.map((acl) => acl.capabilities(path));
    const isLimited = own.some((capabilities) => capabilities.includes(READ_FIELDS));
    const all = own.map((capabilities) =>
      capabilities.map((one) => (isLimited && one === 'read' ? READ_FIELDS : one)),
    );
    const [first = ['root'], ...others] = all;
    const shared = first.filter((capability) =>
      others.every((other) => other.includes(capability)),
    );
    return shared.length === 0 ? ['deny'] : shared;
  }

  override reaches(folder: string): boolean {
    return this.#sides.every(({ acl }) => acl.reaches(folder));
  }

  /** The grant of the side that allows least. Undefined if one of them has no rule. */
  override decidingGrant(path: string, capability: Capability): Grant | undefined {
    const all = this.#limiting.map((acl) => acl.decidingGrant(path, capability));
    const denied = all.find((grant) => grant?.capabilities.has('deny') === true);
    if (denied !== undefined || all.includes(undefined)) return denied;
    return all.find((grant) => grant !== undefined && !isWithin(grant, capability)) ?? all[0];
  }

  /** The paths of all sides, each with the capabilities that all sides allow there. */
  override get grants(): readonly Grant[] {
    const paths = new Set(this.#limiting.flatMap(({ grants }) => grants.map(({ path }) => path)));
    return [...paths].flatMap((path) => this.#sharedAt(path) ?? []);
  }

  /** The capabilities that all sides allow for a pattern. Looking it up as a path finds the rule that covers it. */
  #sharedAt(pattern: string): Grant | undefined {
    const all = this.#limiting.map((acl) => acl.decidingGrant(pattern, 'read'));
    const [first, ...others] = all.filter((grant) => grant !== undefined);
    if (first === undefined || others.length + 1 < all.length) return undefined;
    return { ...others.reduce(shared, first), path: pattern };
  }

  /** The sides that limit anything, which root does not. */
  get #limiting(): readonly Acl[] {
    return this.#sides.flatMap(({ acl }) => (acl.isRoot ? [] : [acl]));
  }
}

function shared(a: Grant, b: Grant): Grant {
  const isDenied = a.capabilities.has('deny') || b.capabilities.has('deny');
  const capabilities = [...a.capabilities].filter((capability) => b.capabilities.has(capability));
  const controlled = a.controlled ?? b.controlled;
  const waiting = controlled?.capabilities.filter(
    (capability) => isWithin(a, capability) && isWithin(b, capability),
  );
  return {
    path: a.path,
    policies: [...new Set([...a.policies, ...b.policies])],
    capabilities: new Set(isDenied ? ['deny'] : capabilities),
    limits: a.limits ?? b.limits,
    wrappedOnly: a.wrappedOnly || b.wrappedOnly,
    ...(isDenied || controlled === undefined || waiting === undefined || waiting.length === 0
      ? {}
      : { controlled: { ...controlled, capabilities: waiting } }),
  };
}
