import {
  ANY_CODE,
  atOnce,
  hex,
  inSlices,
  rethrowUnless,
  type Steps,
  sha256,
} from '../../lib/index.ts';
import { Acl, type Bound, type Side } from '../policy/acl.ts';
import { BoundedAcl } from '../policy/bounded-acl.ts';
import { type CompiledPolicy, compilePolicy } from '../policy/compile-policy.ts';
import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import { fillTemplatesInSteps, type RefusedPaths } from '../policy/fill-templates.ts';
import { type FindMount, withMeantDenials } from '../policy/meant-denials.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import { isAccessorOf } from '../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../records/namespace-record.ts';
import { type PolicyRecord, storedPolicies } from '../records/policy-record.ts';
import { systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { unstoredPolicy } from './default-policy.ts';
import { type PolicyUses, RuleUses, usesOfPolicy } from './rule-uses.ts';
import { needsParsing, rulesInSteps, rulesOf } from './stored-rules.ts';

/** Limit on cached sets of policies. Many tokens share a few sets. */
const SETS_MAX = 4096;
/** How often `prepare` starts again because a policy has changed meanwhile. After that, `aclOf` does the work at once. */
const PREPARE_ATTEMPTS_MAX = 3;
/** A preview needs the most sets for one holder: its own and its ceiling, as they are, before and after the change. */
const PAUSES_MAX = 8;

/** The rules of a policy, or its record if the text has to be parsed. It stays the same object until the policy changes. */
type CachedPolicy = readonly PolicyRule[] | PolicyRecord;
type MountsOf = (namespace: NamespaceRef) => FindMount;
type Edit = (name: string, rules: readonly PolicyRule[]) => readonly PolicyRule[];

/** The hash of each policy's stored record. */
const fingerprints = new WeakMap<CachedPolicy, string>();

interface Compiled {
  readonly policy: CompiledPolicy;
  readonly uses: PolicyUses;
  /** For a policy with denials, whose meaning depends on the mounts: their version. */
  readonly mountsVersion: number | undefined;
}

interface PolicySet {
  /** The rules without templates, which are the same for everyone with these policies. */
  readonly shared: Acl;
  /** What it was built from, also the names without a policy. */
  readonly parts: readonly {
    readonly name: string;
    readonly source: CachedPolicy | undefined;
    readonly compiled: Compiled | undefined;
  }[];
  /** The rules with templates, which depend on the caller. */
  readonly templated: readonly { readonly name: string; readonly rules: readonly PolicyRule[] }[];
}

/** Whose rules are wanted. `names` includes the policies that follow from the identity. */
interface Holder {
  readonly namespace: NamespaceRef;
  readonly names: readonly string[];
  readonly identity: KnownIdentity | undefined;
  readonly login?: Login | undefined;
}

interface Built {
  readonly set: PolicySet;
  readonly acl: Acl;
}

interface Prepared {
  readonly namespace: NamespaceRef;
  readonly identity: KnownIdentity | undefined;
  readonly acl: Acl;
}

/** Prepares the rules of a token's policies for lookup, and caches them by the names of the policies. */
export class AclSource {
  readonly #records: RecordCache;
  readonly #mountsOf: MountsOf;
  readonly #edit: Edit | undefined;
  readonly #sets = new Map<string, PolicySet>();
  /** Prepared rules by the identity of a token's list of policy names, so that no text key is built. */
  #prepared = new WeakMap<readonly string[], Prepared>();
  readonly #compiled = new WeakMap<CachedPolicy, Compiled>();
  /** The sets that are being built in slices. Other requests with the same policies wait for that. */
  readonly #building = new Map<string, Promise<unknown>>();
  #generation = -1;
  /** The version of the mounts, if a cached set depends on them. */
  #mountsUsed: number | undefined;
  #restarts = 0;
  /** Records which rules have allowed requests. */
  readonly uses = new RuleUses();

  constructor(records: RecordCache, mountsOf: MountsOf, edit?: Edit) {
    this.#mountsOf = mountsOf;
    this.#records = records;
    this.#edit = edit;
  }

  /** While this number stays the same, so do tokens, identities and policies, and prepared rules stay cached. */
  get version(): number {
    if (!this.#hasMounts(this.#mountsUsed)) this.#restart();
    return this.#records.drops + this.#restarts;
  }

  get #mountsVersion(): number {
    return (
      this.#records.changesOf(systemKind.mount) + this.#records.changesOf(systemKind.namespace)
    );
  }

  #hasMounts(version: number | undefined): boolean {
    return version === undefined || version === this.#mountsVersion;
  }

  /** Returns a source in which policies have other rules, to see what a change would do. Don't use it for requests. */
  edited(edit: Edit): AclSource {
    return new AclSource(this.#records, this.#mountsOf, edit);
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
    const ready = this.#ready(namespace, policies, identity);
    if (ready !== undefined) return ready;
    if (isRoot(namespace, policies)) return this.#finish(namespace, policies, identity, Acl.root);
    const holder = { namespace, names: namesOf(policies, identity), identity, login };
    return this.#finish(namespace, policies, identity, this.#aclNow(holder));
  }

  /**
   * Does the work of `aclOf` beforehand, and lets other requests run in between if it takes long. It never fails,
   * because `aclOf` reports the same error.
   * @returns undefined if there was no need to pause.
   */
  prepare(
    namespace: NamespaceRef,
    policies: readonly string[],
    identity?: KnownIdentity,
    login?: Login,
  ): Promise<void> | undefined {
    if (this.#ready(namespace, policies, identity) !== undefined || isRoot(namespace, policies))
      return undefined;
    const holder = { namespace, names: namesOf(policies, identity), identity, login };
    const other = this.#building.get(idOf(holder));
    if (other !== undefined)
      return other.then(() => this.prepare(namespace, policies, identity, login));
    return this.#startBuilding(holder, this.#prepareInSteps(holder, policies));
  }

  #startBuilding(holder: Holder, steps: Steps<undefined>): Promise<undefined> | undefined {
    const id = idOf(holder);
    // No signal stops the work, because other requests may wait for it.
    const requester = { tenant: tenantOf(holder.namespace) };
    const building = inSlices(steps, requester)?.finally(() => this.#building.delete(id));
    if (building !== undefined) this.#building.set(id, building);
    return building;
  }

  *#prepareInSteps(holder: Holder, policies: readonly string[]): Steps<undefined> {
    const { namespace, identity } = holder;
    const ceiling = identity?.agent?.isAlwaysLimited === true ? identity.agent.ceiling : undefined;
    if (ceiling !== undefined) yield* this.#cacheInSteps({ namespace, names: ceiling, identity });
    yield* this.#cacheInSteps(holder, (acl) => this.#finish(namespace, policies, identity, acl));
    return undefined;
  }

  *#cacheInSteps(holder: Holder, onCached?: (acl: Acl) => void): Steps<undefined> {
    const { namespace } = holder;
    try {
      for (let attempt = 0; attempt < PREPARE_ATTEMPTS_MAX; attempt++) {
        const generation = this.#generation;
        const built = yield* this.#build(holder);
        this.#refresh();
        // Rules that have changed during a pause must not be cached, because nothing would remove them.
        if (generation !== this.#generation && !this.#isCurrent(namespace, built.set)) continue;
        if (!built.set.parts.every(({ compiled }) => this.#hasMounts(compiled?.mountsVersion)))
          continue;
        const acl = this.#remember(holder, built);
        onCached?.(acl);
        break;
      }
    } catch (error) {
      rethrowUnless(error, ANY_CODE);
    }
    return undefined;
  }

  #isCurrent(namespace: NamespaceRef, { parts }: PolicySet): boolean {
    const kind = policyKind(namespace);
    return parts.every(({ name, source }) => isSamePolicy(this.#read(kind, name), source));
  }

  #ready(
    namespace: NamespaceRef,
    policies: readonly string[],
    identity: KnownIdentity | undefined,
  ): Acl | undefined {
    this.#refresh();
    const ready = this.#prepared.get(policies);
    return ready?.identity === identity && ready?.namespace === namespace ? ready.acl : undefined;
  }

  /** Adds the ceiling of an agent to a token's own rules, and caches the result. */
  #finish(
    namespace: NamespaceRef,
    policies: readonly string[],
    identity: KnownIdentity | undefined,
    own: Acl,
  ): Acl {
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
      ready = { namespace, identity, acl: this.#aclNow({ namespace, names: policies, identity }) };
      this.#prepared.set(policies, ready);
    }
    return [{ acl: ready.acl, bound: { kind: 'ceiling', policies } }];
  }

  #aclNow(holder: Holder): Acl {
    if (mayPause && !this.#sets.has(idOf(holder))) {
      const ready =
        this.#building.get(idOf(holder)) ?? this.#startBuilding(holder, this.#cacheInSteps(holder));
      if (ready !== undefined) throw new Unprepared(ready);
    }
    return this.#remember(holder, atOnce(this.#build(holder)));
  }

  #remember(holder: Holder, { set, acl }: Built): Acl {
    const id = idOf(holder);
    if (this.#sets.get(id) === set) return acl;
    if (this.#sets.size >= SETS_MAX) this.#restart();
    this.#sets.set(id, set);
    for (const { compiled } of set.parts) {
      if (compiled !== undefined) this.uses.watch(compiled.uses);
      this.#mountsUsed ??= compiled?.mountsVersion;
    }
    return acl;
  }

  *#build(holder: Holder): Steps<Built> {
    const set = this.#sets.get(idOf(holder)) ?? (yield* this.#buildSet(holder));
    if (set.templated.length === 0) return { set, acl: set.shared };
    const facts = holder.identity && withLogin(holder.identity, holder.login);
    const own: CompiledPolicy[] = [];
    let refused: readonly RefusedPaths[] = [];
    for (const { name, rules } of set.templated) {
      const filled = yield* fillTemplatesInSteps(rules, facts);
      if (filled.rules.length > 0) own.push(yield* compilePolicy(filled.rules, name));
      refused = refused.concat(filled.refused);
    }
    if (own.length + refused.length === 0) return { set, acl: set.shared };
    return { set, acl: yield* Acl.build(own, { shared: set.shared, refused }) };
  }

  #refresh(): void {
    // Rebuilding is cheap, because unchanged policies are still in the cache.
    if (this.#generation !== this.#records.policies || !this.#hasMounts(this.#mountsUsed))
      this.#restart();
    // The generation is noted before the rules are read, because reading may evict a policy, whose later changes the
    // next lookup must notice.
    this.#generation = this.#records.policies;
  }

  #restart(): void {
    this.#restarts++;
    this.#sets.clear();
    this.#mountsUsed = undefined;
    this.#prepared = new WeakMap();
    this.uses.renew();
  }

  *#buildSet({ namespace, names }: Holder): Steps<PolicySet> {
    const kind = policyKind(namespace);
    const parts = [];
    for (const name of names) {
      const source = this.#read(kind, name);
      yield;
      parts.push({ name, source, compiled: yield* this.#compile(namespace, name, source) });
    }
    return {
      parts,
      shared: yield* Acl.build(parts.flatMap(({ compiled }) => compiled?.policy ?? [])),
      templated: parts.flatMap(({ name, compiled }) => {
        const rules = compiled?.policy.templated ?? [];
        return rules.length === 0 ? [] : [{ name, rules }];
      }),
    };
  }

  #read(kind: RecordKind<CachedPolicy>, name: string): CachedPolicy | undefined {
    return this.#records.read(kind, name) ?? unstoredPolicy(name)?.rules;
  }

  *#compile(
    namespace: NamespaceRef,
    name: string,
    source: CachedPolicy | undefined,
  ): Steps<Compiled | undefined> {
    if (source === undefined && this.#edit === undefined) return undefined;
    const known = source && this.#compiled.get(source);
    if (known !== undefined && this.#hasMounts(known.mountsVersion)) return known;
    const stored =
      source !== undefined && 'text' in source ? yield* rulesInSteps(source) : (source ?? []);
    const rules = this.#edit?.(name, stored) ?? stored;
    const uses = known?.uses ?? (yield* usesOfPolicy(namespace, name, rules));
    const denies = rules.some(({ capabilities }) => capabilities.includes('deny'));
    const mountsVersion = denies ? this.#mountsVersion : undefined;
    const meant = denies ? yield* withMeantDenials(rules, this.#mountsOf(namespace)) : rules;
    const compiled = { policy: yield* compilePolicy(meant, name, uses.rules), uses, mountsVersion };
    if (source !== undefined) this.#compiled.set(source, compiled);
    return compiled;
  }
}

let mayPause = false;

class Unprepared extends Error {
  readonly ready: Promise<unknown>;

  constructor(ready: Promise<unknown>) {
    super('The rules are being prepared');
    this.ready = ready;
  }
}

/**
 * Runs a function that only reads, and that needs the rules of whoever it finds. Where large policies would hold the main
 * thread, it is stopped, and runs again once they have been compiled in slices.
 */
export async function whenRulesReady<Found>(find: () => Found): Promise<Found> {
  for (let attempt = 0; attempt < PAUSES_MAX; attempt++) {
    let ready: Promise<unknown>;
    mayPause = true;
    try {
      return find();
    } catch (error) {
      if (!(error instanceof Unprepared)) throw error;
      ({ ready } = error);
    } finally {
      mayPause = false;
    }
    await ready;
  }
  return find();
}

/** No other namespace issues root tokens, but one that has arrived in a transfer can contain any record. */
function isRoot(namespace: NamespaceRef, policies: readonly string[]): boolean {
  return namespace.path === '' && policies.includes(ROOT_POLICY_NAME);
}

/** The key has the namespace's id, so that a new namespace with an old name doesn't get the previous one's rules. */
function idOf({ namespace, names }: Holder): string {
  return `${hex(namespace.uuid)}:${names.join(',')}`;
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
function namesOf(own: readonly string[], identity: KnownIdentity | undefined): readonly string[] {
  const others = identity?.policies ?? [];
  const added = others.filter((name) => name !== ROOT_POLICY_NAME && !own.includes(name));
  return added.length === 0 ? own : [...own, ...added];
}

/** Whether both were read from the same stored policy. After the cache was cleared, they are different objects. */
function isSamePolicy(one: CachedPolicy | undefined, other: CachedPolicy | undefined): boolean {
  if (one === other) return true;
  const fingerprint = one && fingerprints.get(one);
  return fingerprint !== undefined && fingerprint === (other && fingerprints.get(other));
}

function policyKind(namespace: NamespaceRef): RecordKind<CachedPolicy> {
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
    decode(bytes) {
      const record = storedPolicies.decode(bytes);
      const policy = needsParsing(record) ? record : rulesOf(record);
      fingerprints.set(policy, hex(sha256(bytes)));
      return policy;
    },
  };
}
