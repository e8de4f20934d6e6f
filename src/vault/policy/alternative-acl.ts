import { Acl, type AclQuestion, type Decision, isWithin, type Judgement } from './acl.ts';
import type { Grant } from './grant.ts';
import { type Capability, everyCapability, type Factor } from './policy-rule.ts';

/** Which judgement counts if the alternatives have different ones; the first wins. */
const ORDER: readonly Judgement[] = [
  'deny',
  'allowed',
  'approval',
  'partial',
  'wrapping',
  'parameters',
  'sudo',
  'capability',
  'no-rule',
];

/**
 * Several sets of rules, each of which can allow a request alone. So a limit on parameters belongs to the capabilities
 * beside it, and not to those of another set. A path that one of them denies is denied.
 */
export class AlternativeAcl extends Acl {
  readonly #alternatives: readonly Acl[];

  constructor(alternatives: readonly Acl[]) {
    super();
    this.#alternatives = alternatives;
  }

  override get refusesUnknown(): boolean {
    return this.#alternatives.some((alternative) => alternative.refusesUnknown);
  }

  override judge(question: AclQuestion): Judgement {
    return this.decide(question).judgement;
  }

  override decide(question: AclQuestion): Decision {
    const none: Decision = { judgement: 'no-rule', path: question.path };
    return this.#alternatives
      .map((alternative) => alternative.decide(question))
      .reduce((a, b) => (rank(b) < rank(a) ? b : a), none);
  }

  override approversFor(question: AclQuestion): readonly Factor[] {
    return this.#alternatives.flatMap((alternative) => alternative.approversFor(question));
  }

  override capabilities(path: string): readonly string[] {
    const found = this.#alternatives.flatMap(
      (alternative) => alternative.decidingGrant(path, 'list') ?? [],
    );
    const all = new Set(found.flatMap((grant) => everyCapability(grant)));
    return all.size === 0 || all.has('deny') ? ['deny'] : [...all].sort();
  }

  override decidingGrant(path: string, capability: Capability): Grant | undefined {
    const found = this.#alternatives.flatMap(
      (alternative) => alternative.decidingGrant(path, capability) ?? [],
    );
    return (
      found.find(({ capabilities }) => capabilities.has('deny')) ??
      found.find((grant) => isWithin(grant, capability)) ??
      found[0]
    );
  }

  override get grants(): readonly Grant[] {
    return this.#alternatives.flatMap(({ grants }) => grants);
  }
}

function rank({ judgement }: Decision): number {
  return ORDER.indexOf(judgement);
}
