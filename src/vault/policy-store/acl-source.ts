import { setImmediate as nextTurn } from 'node:timers/promises';
import { hex } from '../../lib/index.ts';
import { Acl, type Bound, type Side } from '../policy/acl.ts';
import { BoundedAcl } from '../policy/bounded-acl.ts';
import { type CompiledPolicy, compilePolicy } from '../policy/compile-policy.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { fillTemplates } from '../policy/fill-templates.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import { isAccessorOf } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { storedPolicies } from '../records/policy-record.ts';
import { systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { unstoredPolicy } from './default-policy.ts';
import { type PolicyUses, RuleUses, usesOfPolicy } from './rule-uses.ts';
import { rulesOf } from './stored-rules.ts';

/** Limit on cached sets of policies. Many tokens share a few sets. */
const SETS_MAX = 4096;
/** A token with more policies is prepared in several turns of the event loop. The largest policy takes about 2 ms. */
const FEW = 8;
const TIME_SLICE_MS = 5;

interface PolicyRecords extends Pick<RecordCache, 'policies' | 'earlierReleases'> {
  read(kind: RecordKind<readonly PolicyRule[]>, name: string): readonly PolicyRule[] | undefined;
}

interface PolicyOf {
  readonly name: string;
  readonly rules: readonly PolicyRule[];
}

interface PolicySet {
  /** The rules without templates, which are the same for everyone with these policies. */
  readonly shared: Acl;
  /** The rules with templates, which depend on the caller. */
  readonly templated: readonly PolicyOf[];
}

interface Prepared {
  readonly namespace: NamespaceRef;
  readonly identity: KnownIdentity | undefined;
  readonly acl: Acl;
}

/** Prepares the rules of a token's policies for lookup, and caches them by the names of the policies. */
export class AclSource {
  readonly #records: PolicyRecords;
  readonly #sets = new Map<string, PolicySet>();
  /** Prepared rules by the identity of a token's list of policy names, so that no text key is built. */
  #prepared = new WeakMap<readonly string[], Prepared>();
  /** Compiled policies by their rules, which stay the same object until the policy changes. */
  readonly #compiled = new WeakMap<
    readonly PolicyRule[],
    { readonly policy: CompiledPolicy; readonly uses: PolicyUses }
  >();
  #generation = -1;
  /** Records which rules have allowed requests. */
  readonly uses = new RuleUses();

  constructor(records: PolicyRecords) {
    this.#records = records;
  }

  /** Returns a source in which policies have other rules, to see what a change would do. Don't use it for requests. */
  edited(edit: (name: string, rules: readonly PolicyRule[]) => readonly PolicyRule[]): AclSource {
    const records = this.#records;
    return new AclSource({
      earlierReleases: records.earlierReleases,
      get policies() {
        return records.policies;
      },
      read: (kind, name) =>
        edit(name, records.read(kind, name) ?? unstoredPolicy(name)?.rules ?? []),
    });
  }

  /**
   * The current rules of the named policies in a namespace, and of those that follow from the caller's identity. Names
   * without a policy are ignored.
   * @param login the token, if a login issued it. Templates use the metadata of this login, and not of the latest one.
   */
  aclOf(
    namespace: NamespaceRef,
    policies: readonly string[],
    identity?: KnownIdentity,
    login?: Login,
  ): Acl {
    this.#refresh();
    const ready = this.#prepared.get(policies);
    if (ready?.identity === identity && ready?.namespace === namespace) return ready.acl;
    // No other namespace issues root tokens, but one that has arrived in a transfer can contain any record.
    const own =
      namespace.path === '' && policies.includes(ROOT_POLICY_NAME)
        ? Acl.root
        : this.#aclFor(
            namespace,
            withIdentityPolicies(policies, identity?.policies ?? []),
            identity,
            login,
          );
    const acl =
      identity?.agent?.isAlwaysLimited === true
        ? new BoundedAcl(own, this.ceilingOf(namespace, identity))
        : own;
    this.#prepared.set(policies, { namespace, identity, acl });
    return acl;
  }

  /** Returns the ceiling that limits an agent's rights. Other callers have none. */
  ceilingOf(
    namespace: NamespaceRef,
    identity: KnownIdentity,
  ): readonly (Side & { readonly bound: Bound })[] {
    this.#refresh();
    const policies = identity.agent?.ceiling;
    if (policies === undefined) return [];
    let ready = this.#prepared.get(policies);
    if (ready?.identity !== identity || ready.namespace !== namespace) {
      ready = { namespace, identity, acl: this.#aclFor(namespace, policies, identity) };
      this.#prepared.set(policies, ready);
    }
    return [{ acl: ready.acl, bound: { kind: 'ceiling', policies } }];
  }

  /**
   * Compiles many policies before `aclOf` needs them, and lets other requests run in between.
   *
   * @returns undefined if there are few, which take less time than a pause.
   */
  prepare(namespace: NamespaceRef, policies: readonly string[]): Promise<void> | undefined {
    return policies.length <= FEW ? undefined : this.#compileAll(namespace, policies);
  }

  async #compileAll(namespace: NamespaceRef, policies: readonly string[]): Promise<void> {
    const kind = policyKind(namespace, this.#records);
    let sinceMs = performance.now();
    for (const name of policies) {
      if (performance.now() - sinceMs > TIME_SLICE_MS) {
        await nextTurn();
        sinceMs = performance.now();
      }
      const rules = this.#records.read(kind, name);
      if (rules !== undefined) this.#compile(namespace, name, rules);
    }
  }

  #aclFor(
    namespace: NamespaceRef,
    policies: readonly string[],
    identity: KnownIdentity | undefined,
    login?: Login,
  ): Acl {
    // The cache key has the namespace's id, so that a new namespace with an old name doesn't get the previous one's
    // rules.
    const id = `${hex(namespace.uuid)}:${policies.join(',')}`;
    let set = this.#sets.get(id);
    if (set === undefined) {
      if (this.#sets.size >= SETS_MAX) this.#restart();
      set = this.#build(namespace, policies);
      this.#sets.set(id, set);
    }
    if (set.templated.length === 0) return set.shared;
    const facts = identity && withLogin(identity, login);
    const filled = set.templated.map(({ rules }) => fillTemplates(rules, facts));
    if (filled.every(({ rules, refused }) => rules.length + refused.length === 0))
      return set.shared;
    return Acl.over(set.shared, {
      policies: filled.map(({ rules }) => rules),
      names: set.templated.map(({ name }) => name),
      refused: filled.flatMap(({ refused }) => refused),
    });
  }

  #refresh(): void {
    // Rebuilding is cheap, because unchanged policies are still in the cache.
    if (this.#generation !== this.#records.policies) this.#restart();
    // The generation is noted before the rules are read, because reading may evict a policy, whose later changes the
    // next lookup must notice.
    this.#generation = this.#records.policies;
  }

  #restart(): void {
    this.#sets.clear();
    this.#prepared = new WeakMap();
    this.uses.renew();
  }

  #build(namespace: NamespaceRef, policies: readonly string[]): PolicySet {
    const kind = policyKind(namespace, this.#records);
    const found: (readonly [name: string, policy: CompiledPolicy])[] = [];
    for (const name of policies) {
      const rules = this.#records.read(kind, name) ?? unstoredPolicy(name)?.rules;
      if (rules !== undefined) found.push([name, this.#compile(namespace, name, rules)]);
    }
    return {
      shared: Acl.ofCompiled(found.map(([, policy]) => policy)),
      templated: found.flatMap(([name, { templated }]) =>
        templated.length === 0 ? [] : [{ name, rules: templated }],
      ),
    };
  }

  #compile(namespace: NamespaceRef, name: string, rules: readonly PolicyRule[]): CompiledPolicy {
    let known = this.#compiled.get(rules);
    if (known === undefined) {
      const uses = usesOfPolicy(namespace, name, rules);
      known = { policy: compilePolicy(rules, name, uses.rules), uses };
      this.#compiled.set(rules, known);
    }
    this.uses.watch(known.uses);
    return known.policy;
  }
}

type Login = Pick<TokenRecord, 'issuer' | 'aliasMetadata'>;

/** Adds this login's metadata to an identity, because each secret id of an AppRole role can have its own. */
function withLogin(identity: KnownIdentity, login: Login | undefined): KnownIdentity {
  const { issuer, aliasMetadata } = login ?? {};
  if (issuer === undefined || aliasMetadata === undefined) return identity;
  const aliases = identity.aliases.map((alias) =>
    isAccessorOf(alias.accessor, issuer.mount)
      ? { ...alias, metadata: { ...alias.metadata, ...aliasMetadata } }
      : alias,
  );
  return { ...identity, aliases };
}

/** Adds an identity's policies to a token's own, except `root`, in case that was stored despite the checks. */
function withIdentityPolicies(
  own: readonly string[],
  others: readonly string[],
): readonly string[] {
  const added = others.filter((name) => name !== ROOT_POLICY_NAME && !own.includes(name));
  return added.length === 0 ? own : [...own, ...added];
}

function policyKind(
  namespace: NamespaceRef,
  { earlierReleases }: PolicyRecords,
): RecordKind<readonly PolicyRule[]> {
  return {
    prefix: `policy:${hex(namespace.uuid)}:`,
    // Tokens can name policies that don't exist yet. Caching their absence is safe, because only callers who may create
    // tokens can invent names.
    rememberAbsent: true,
    startsGeneration: 'policies',
    location: (name) => ({
      namespace: namespace.uuid,
      mount: SYSTEM_MOUNT,
      kind: systemKind.policy,
      path: [name],
    }),
    decode: (bytes) => rulesOf(storedPolicies.decode(bytes), earlierReleases),
  };
}
