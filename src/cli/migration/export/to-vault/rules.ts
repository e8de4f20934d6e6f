/**
 * Decides which steps of a plan are written.
 *
 * 1. Without `--overwrite`, nothing in the target is changed or deleted.
 * 2. Nobody can do more in the target than they could before in the source or in the target.
 *
 * For the second rule, a login is *complete* if its policies, guards, second factors, entities and groups will be the
 * same on both sides. Only complete logins arrive, and only if they reach none of the target's own contents. Whoever has
 * access to the target in another way than through a complete login of the source is an *outsider*. No right arrives that
 * an outsider would get, and no secret, key or role that they could use. Leaving a step never makes another one safe, so the decision is repeated until it is stable.
 */
import { deniesMoreThanInVault, type FindMount } from '../../../../vault/index.ts';
import { joined } from '../exported-namespace.ts';
import { aliasKey, type Entry, keyOf, POLICIES, type Token } from './access.ts';
import { type Content, contentOf } from './own-contents.ts';
import { type Difference, type Plan, type Reason, type Step, text } from './plan.ts';
import { isDeny, isReadOnly, reaches } from './policy-reach.ts';
import type { Sides } from './sides.ts';

export const ALL_POLICIES = '*';

const BUILT_IN = new Set([`${POLICIES}/default`, `${POLICIES}/default-ceiling`]);

interface Outsiders {
  /** One outsider for each method, entity and group that has any. */
  readonly byKey: Map<string, string>;
  /** One outsider for each policy that has any. */
  readonly byPolicy: Map<string, string>;
}

export interface RulesInput {
  readonly plan: Plan;
  readonly sides: Sides;
  /** The policies whose holders may gain access, as the operator has decided. */
  readonly accepted: ReadonlySet<string>;
  /** Finds the exported mounts. */
  readonly findMount: FindMount;
  readonly ownContents: readonly Content[];
  /** The rules of the target's namespace above, whose policies reach into this one. */
  readonly above: Rules | undefined;
}

export class Rules {
  readonly #input: RulesInput;
  readonly #plan: Plan;
  readonly #sides: Sides;
  /** Results that hold for one round of `decide`. */
  readonly #cache = new Map<string, unknown>();

  constructor(input: RulesInput) {
    this.#input = input;
    this.#plan = input.plan;
    this.#sides = input.sides;
  }

  /** Leaves every planned step that would break a rule. */
  decide(): void {
    this.#leave((step) => step.item.obstacle ?? this.#whyDestructive(step));
    while (this.#leave((step) => this.#whyWidening(step)));
  }

  /** Checks a step against what the target has just before the write. */
  whyOutdated({ item, difference }: Step, current: Difference | undefined): Reason | undefined {
    if (current?.kind !== 'different' || difference?.kind === 'different' || item.isBuiltIn)
      return undefined;
    return { why: `${current.why} since the export began`, next: 'export again' };
  }

  #leave(whyNot: (step: Step) => Reason | undefined): boolean {
    const planned = [...this.#plan.steps.values()].filter(({ state }) => state === 'planned');
    this.#cache.clear();
    const reasons = planned.map(whyNot);
    for (const [at, step] of planned.entries()) {
      const reason = reasons[at];
      if (reason !== undefined) this.#plan.leave(step, reason);
    }
    return reasons.some((reason) => reason !== undefined);
  }

  #whyDestructive({ difference }: Step): Reason | undefined {
    if (difference?.kind !== 'different' || this.#plan.overwrites) return undefined;
    return { why: difference.why, next: '--overwrite replaces it' };
  }

  #whyWidening(step: Step): Reason | undefined {
    const { path, needs = [], usedAt = [] } = step.item;
    const entry = this.#sides.source.get(path);
    const reason =
      this.#lacking(needs) ??
      (entry ? this.#whyGaining(entry) : this.#whyCovered(usedAt)) ??
      (entry?.kind === 'login' ? this.#whyExposed(path, usedAt) : undefined);
    return reason && { ...reason, why: `it is held back, because ${reason.why}` };
  }

  #whyGaining(entry: Entry): Reason | undefined {
    const { kind, path, name, at, policies, settings } = entry;
    if (kind === 'policy') return this.#whyPolicyGains(name);
    const isCrl = 'serials' in settings;
    const reason = this.#lackingPolicy(policies);
    if (reason !== undefined || (isCrl && this.#plan.isNew(path))) return reason;
    const key = keyOf(path);
    if (kind === 'login')
      return this.#whyIncomplete(entry) ?? this.#whyIntruding(this.#policiesOfLogin(entry));
    if (this.#sides.isBlank(key)) return undefined;
    const granted = this.#policiesOf(this.#sides.withGroups([key]));
    const outsider = this.#outsiders().byKey.get(kind === 'guard' ? at : key);
    if (outsider === undefined) return this.#whyIntruding(granted);
    const why = `it would apply to ${outsider} of the target`;
    if (granted.length === 0 || this.#sides.target.get(key)?.settings['disabled']) return { why };
    return first(granted, (policy) => this.#unlessAccepted(policy, why));
  }

  #whyPolicyGains(name: string): Reason | undefined {
    const outsider = this.#outsiders().byPolicy.get(name);
    if (outsider !== undefined)
      return this.#unlessAccepted(
        name,
        `${outsider} of the target names it, and would get its rights`,
      );
    const held = this.#cached('held', () => {
      const entries = [...this.#sides.target.entries.values()];
      return new Set(this.#sides.expanded(entries.flatMap(({ policies }) => policies)));
    });
    return this.#whyWeaker(name) ?? (held.has(name) ? this.#whyIntruding([name]) : undefined);
  }

  /** Checks a policy for restrictions that the target accepts but doesn't enforce. */
  #whyWeaker(name: string): Reason | undefined {
    const { product, isCommunity } = this.#plan.target.server;
    const rules = this.#sides.source.rules.get(name) ?? [];
    if (isCommunity && rules.some(({ settings }) => settings.includes('control_group')))
      return this.#unlessAccepted(
        name,
        `the target ignores the control_group in the policy "${name}"`,
      );
    if (product !== 'strongroom' && rules.some((rule) => isDeny(rule) && rule.path.includes('{{')))
      return this.#unlessAccepted(
        name,
        `the target ignores a deny rule of "${name}" if its template has no value`,
      );
    const { findMount } = this.#input;
    const lost = rules.find((rule) => isDeny(rule) && deniesMoreThanInVault(rule.path, findMount));
    if (product !== 'strongroom' && lost !== undefined)
      return this.#unlessAccepted(
        name,
        `the target takes the deny rule for "${lost.path}" in "${name}" literally`,
      );
    return undefined;
  }

  /** Checks that a login of the source will give the same rights in the target. */
  #whyIncomplete(login: Entry): Reason | undefined {
    const sides = this.#sides;
    const aliases = sides.aliasesOf(login);
    // AWS and Google name aliases after the id of the role, which the target chooses again.
    const roleId = 'role_id' in login.settings ? '' : text(login.response['role_id']);
    const [lost] =
      sides.source.owners.get(aliasKey('entity', { at: login.at, name: roleId })) ?? [];
    if (lost !== undefined && !sides.isBlank(lost))
      return { why: `it gets a new id, so ${lost} would no longer apply to it` };
    return (
      this.#lackingPolicy(login.policies) ??
      this.#cached(`incomplete ${aliases}`, () => {
        const guards = sides.guardsOf(login.at);
        const identities = sides.identitiesOf(aliases).filter((key) => !sides.isBlank(key));
        const keys = [...guards.map(({ path }) => path), ...identities];
        const expired = guards.find(
          ({ settings }) => Number(settings['nextUpdateMs']) < Date.now(),
        );
        if (expired) return { why: `${expired.path} has expired, which not every vault checks` };
        return (
          whyWithoutFactor(sides, login) ??
          this.#lacking(keys) ??
          this.#lackingPolicy(this.#policiesOf(keys))
        );
      })
    );
  }

  /** Checks that the source's policies reach nothing that only the target has. */
  #whyIntruding(policies: readonly string[]): Reason | undefined {
    return first(policies, (name) =>
      this.#cached(`intruding ${name}`, () => {
        const rules = this.#sides.source.rules.get(name) ?? [];
        const found = this.#ownContents().find(({ usedAt = [] }) => reaches(rules, usedAt));
        return (
          found &&
          this.#unlessAccepted(
            name,
            `the policy "${name}" would reach the target's own ${found.path}`,
          )
        );
      }),
    );
  }

  /** Checks that no outsider can get credentials for a login, except an administrator who could have created it. */
  #whyExposed(path: string, usedAt: readonly string[]): Reason | undefined {
    return first(this.#levels(), ({ level, prefixed }) =>
      first(level.#outsiders().byPolicy, ([name, outsider]) => {
        const rules =
          level.#sides.target.rules.get(name)?.filter((rule) => !isReadOnly(rule)) ?? [];
        if (!reaches(rules, prefixed(usedAt)) || reaches(rules, prefixed([path]))) return undefined;
        return this.#unlessAccepted(
          name,
          `${outsider} of the target could use it with the policy "${name}"`,
        );
      }),
    );
  }

  /** Checks that no outsider can use a secret, key or role of an engine. */
  #whyCovered(usedAt: readonly string[]): Reason | undefined {
    return first(this.#levels(), ({ level, prefixed }) =>
      first(level.#outsiders().byPolicy, ([name, outsider]) =>
        reaches(level.#sides.target.rules.get(name) ?? [], prefixed(usedAt))
          ? this.#unlessAccepted(
              name,
              `${outsider} of the target could use it with the policy "${name}"`,
            )
          : undefined,
      ),
    );
  }

  /** This namespace and those above, with a function that returns paths as their policies name them. */
  *#levels(
    inner: string = this.#plan.target.namespace,
  ): Generator<{ level: Rules; prefixed: (paths: readonly string[]) => readonly string[] }> {
    const { above } = this.#input;
    const below = inner.slice(this.#plan.target.namespace.length).replace(/^\//, '');
    yield { level: this, prefixed: (paths) => paths.map((path) => joined(below, path)) };
    if (above !== undefined) yield* above.#levels(inner);
  }

  #ownContents(): readonly Content[] {
    return this.#cached('own', () => {
      const entries = this.#sides.target
        .ofKind('login', 'policy', 'entity', 'group')
        .filter(({ path }) => !BUILT_IN.has(path) && !this.#sides.isBlank(keyOf(path)))
        .filter(({ path }) => !this.#willMatch(keyOf(path)));
      return [...this.#input.ownContents, ...this.#plan.conflicts(), ...entries.map(contentOf)];
    });
  }

  #outsiders(): Outsiders {
    return this.#cached('outsiders', () => {
      const sides = this.#sides;
      const { target } = sides;
      const found: Outsiders = { byKey: new Map(), byPolicy: new Map() };
      if (!target.knowsClients)
        for (const name of target.rules.keys()) found.byPolicy.set(name, 'a client');
      const note = (who: string, policies: readonly string[], keys: readonly string[]) => {
        for (const key of keys) found.byKey.set(key, who);
        const inherited = keys.flatMap((key) => target.get(key)?.policies ?? []);
        for (const name of sides.expanded([...policies, ...inherited]))
          found.byPolicy.set(name, who);
      };
      for (const { path, policies } of target.ofKind('entity', 'group', 'guard'))
        if (!this.#willMatch(keyOf(path)) && !sides.isBlank(keyOf(path)))
          note(path, policies, sides.withGroups([keyOf(path)], [target]));
      const insiders = new Set(target.ofKind('login').filter((login) => this.#isInsider(login)));
      for (const token of target.tokens) {
        if (this.#isIssuedBy(insiders, token)) continue;
        const entity = target.paths.get(token.entity_id);
        note(
          `a token from ${token.path}`,
          token.policies ?? [],
          sides.withGroups(entity ? [entity] : []),
        );
      }
      for (const login of target.ofKind('login')) {
        if (insiders.has(login)) continue;
        const guards = sides.guardsOf(login.at).map(({ path }) => path);
        note(login.path, login.policies, [
          login.at,
          ...guards,
          ...sides.identitiesOf(sides.aliasesOf(login)),
        ]);
      }
      return found;
    });
  }

  #isInsider(login: Entry): boolean {
    const sides = this.#sides;
    const twin = sides.source.get(login.path);
    return (
      twin !== undefined &&
      sides.hasSameClients(login) &&
      this.#willMatch(login.path) &&
      !this.#whyIncomplete(twin)
    );
  }

  /** Whether one of these logins has issued a token, with the policies that it gives in the source. */
  #isIssuedBy(logins: ReadonlySet<Entry>, { path, meta, policies }: Token): boolean {
    const names = [
      '',
      path.split('/').at(-1),
      meta?.['role_name'],
      meta?.['role'],
      meta?.['cert_name'],
    ];

    return names
      .flatMap((name) => this.#sides.logins.get(name?.toLowerCase() ?? '') ?? [])
      .filter((login) => logins.has(login) && path.startsWith(`${login.at}/`))
      .some((login) => {
        const own = this.#policiesOf([login.path]);
        const mapped = this.#policiesOf(this.#sides.guardsOf(login.at).map((guard) => guard.path));
        // A token that lacks a policy lacks its restrictions, too. Token roles let the caller choose.
        const hasAll = login.at === 'auth/token' || own.every((name) => policies?.includes(name));
        return (
          hasAll && (policies ?? []).every((name) => own.includes(name) || mapped.includes(name))
        );
      });
  }

  #policiesOfLogin(login: Entry): readonly string[] {
    const sides = this.#sides;
    const guards = sides.guardsOf(login.at).map(({ path }) => path);
    return this.#policiesOf([login.path, ...guards, ...sides.identitiesOf(sides.aliasesOf(login))]);
  }

  /** The policies that these entries grant in the source. */
  #policiesOf(keys: readonly string[]): readonly string[] {
    const names = keys.flatMap((key) => this.#sides.source.get(key)?.policies ?? []);
    return this.#sides.expanded([...new Set(names)]);
  }

  #lackingPolicy(names: readonly string[]): Reason | undefined {
    return first(this.#sides.expanded(names), (name) => {
      if (this.#willMatch(`${POLICIES}/${name}`)) return this.#whyWeaker(name);
      if (!this.#sides.target.rules.has(name))
        return { why: `the policy "${name}" did not arrive` };
      return this.#unlessAccepted(name, `the target has another policy "${name}"`);
    });
  }

  #lacking(keys: readonly string[]): Reason | undefined {
    const key = keys.find((one) => !this.#willMatch(one));
    return key === undefined ? undefined : { why: `${key} is missing or different in the target` };
  }

  /** Whether an item will be the same on both sides, if the planned steps succeed. */
  #willMatch(key: string): boolean {
    const step = this.#plan.steps.get(key);
    if (step !== undefined) return step.state !== 'left' || step.difference === undefined;
    return !this.#plan.unknown.has(key) && this.#sides.isEqual(key);
  }

  #unlessAccepted(policy: string, why: string): Reason | undefined {
    if (this.#input.accepted.has(policy) || this.#input.accepted.has(ALL_POLICIES))
      return undefined;
    return { why, next: `--accept-policy ${policy} allows that` };
  }

  #cached<Value>(key: string, compute: () => Value): Value {
    if (!this.#cache.has(key)) this.#cache.set(key, compute());
    return this.#cache.get(key) as Value;
  }
}

export function whyWithoutFactor(sides: Sides, login: Entry): Reason | undefined {
  const enforcement = sides.missingFactor(login);
  if (enforcement === undefined) return undefined;
  return {
    why: 'the target would not ask for its second factor',
    next: `set up ${enforcement} there, and export again`,
  };
}

function first<Value>(
  values: Iterable<Value>,
  check: (value: Value) => Reason | undefined,
): Reason | undefined {
  for (const value of values) {
    const reason = check(value);
    if (reason !== undefined) return reason;
  }
  return undefined;
}
