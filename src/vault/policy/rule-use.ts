import { type Capability, everyCapability, type PolicyRule, type UseNote } from './policy-rule.ts';

/** Records which capabilities of a rule were used. All tokens with the policy share it. */
export class RuleUse implements UseNote {
  /** The rule's path as written in the policy. */
  readonly path: string;
  readonly #own: number;
  #seen = 0;

  constructor(rule: PolicyRule) {
    this.path = rule.path;
    this.#own = maskOf(everyCapability(rule));
  }

  /** Records one use. It runs for each allowed request, so it only updates one number. */
  note(capability: Capability, withSudo: boolean): void {
    this.#seen |= (bits[capability] | (withSudo ? bits.sudo : 0)) & this.#own;
  }

  /** Returns the capabilities used since the last call. */
  take(): readonly Capability[] {
    const seen = this.#seen;
    if (seen === 0) return [];
    this.#seen = 0;
    return inOrder.filter((capability) => (seen & bits[capability]) !== 0);
  }
}

const bits: Readonly<Record<Capability, number>> = {
  create: 1,
  read: 2,
  update: 4,
  delete: 8,
  list: 16,
  patch: 32,
  sudo: 64,
  deny: 0,
  scan: 128,
  use: 256,
};
const inOrder = Object.keys(bits) as readonly Capability[];

function maskOf(capabilities: readonly Capability[]): number {
  return capabilities.reduce((mask, capability) => mask | bits[capability], 0);
}
