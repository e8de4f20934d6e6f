/**
 * Finds the parts of consistency rules that cannot take effect. Everything follows from what operations and kinds of
 * leases declare, so a new plug-in needs no entry here. A rule is stored anyway, because its roles may be created later.
 */
import { hex, StrongroomError } from '../../../lib/index.ts';
import {
  type ConsistencyRecord,
  type ConsistencyRule,
  effectiveRule,
  OUTAGE_BEGINS_MS,
} from '../../../replication/regions/index.ts';
import { wantedFactors } from '../../identity/factors/waiting-login.ts';
import { aliasMountOf } from '../../identity/identity-records.ts';
import { mountsOf } from '../../mounts/mount-at.ts';
import { hasLockoutRule } from '../../mounts/tuning.ts';
import { namespacesWithin } from '../../namespaces/namespaces-within.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { ROOT_NAMESPACE } from '../../records/record-areas.ts';
import type { StorageView } from '../../storage/storage.ts';

/** The most namespaces and mounts that are compared with the cluster's rule. */
const SCANNED_MAX = 1_000;
const WARNINGS_MAX = 20;

export interface LocatedMount {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
}

interface Scope {
  readonly storage: StorageView;
  readonly engines: readonly Plugin[];
  readonly record: ConsistencyRecord;
}

type RuledMount = ReturnType<typeof withRule>;

/** @param mounts those whose own rules are checked. */
export async function ruleWarnings(
  scope: Scope,
  mounts: Iterable<LocatedMount>,
  { includesCluster }: { readonly includesCluster: boolean },
): Promise<readonly string[]> {
  const found: string[] = [];
  const collect = async (subject: string, warnings: Iterable<string> | AsyncIterable<string>) => {
    try {
      for await (const warning of warnings) found.push(`${subject}: ${warning}`);
    } catch (error) {
      // A damaged record or a missing HSM must not keep an operator from changing a rule.
      if (!(error instanceof StrongroomError)) throw error;
      found.push(`${subject}: the rule could not be checked (${error.code})`);
    }
  };
  if (includesCluster) await collect('Cluster', aboutCluster(scope));
  for (const located of mounts)
    await collect(`Mount ${fullPathOf(located)}`, aboutMount(withRule(scope, located)));
  const more = found.splice(WARNINGS_MAX).length;
  return more === 0 ? found : [...found, `Further warnings: ${more}`];
}

export function fullPathOf({ namespace, mount }: LocatedMount): string {
  return namespace.path === '' ? mount.path : `${namespace.path}/${mount.path}`;
}

function withRule({ storage, engines, record }: Scope, located: LocatedMount) {
  const { uuid, type } = located.mount;
  const plugin = engines.find((engine) => engine.type === type);
  const local = plugin?.operations.filter((operation) => operation.local !== undefined) ?? [];
  const own: ConsistencyRule = record.mounts[hex(uuid)] ?? {};
  return {
    ...located,
    storage,
    own,
    rule: effectiveRule(record, hex(uuid)),
    isGraceChosen: (own.outageLeaseGraceMs ?? record.cluster.outageLeaseGraceMs) !== undefined,
    uses: local.flatMap((operation) => operation.local ?? []),
    login: local.find(({ run }) => run.kind === 'login'),
    leases: Object.values(plugin?.leases ?? {}),
  };
}

function* aboutMount(m: RuledMount): Iterable<string> {
  const { own, rule, uses, leases } = m;
  const hasRoles = (own.outageRoles?.length ?? 0) > 0;
  const allowsAny = hasRoles || Boolean(own.stalenessMs || own.outageMs || own.outageLeaseGraceMs);
  if (uses.length === 0 && !(hasDeferrableLeases(m) && rule.outageLeaseGraceMs > 0)) {
    if (allowsAny) yield 'the rule has no effect, because all its requests need the leader';
    yield* aboutOptIns(m);
    return;
  }
  yield* aboutLimits(own, rule);
  if (
    own.stalenessMs &&
    uses.every(({ by, needsOwnRoles }) => by === 'own-outage' || needsOwnRoles)
  )
    yield 'the staleness has no effect, because a connected node always asks the leader';
  if (m.login !== undefined) yield* aboutLogins(m);
  else if (hasRoles || own.outageTokenTtlMs)
    yield 'outage roles and their TTL have no effect, because they belong in the rule of an auth method';
  yield* aboutOptIns(m);
  if (!own.outageLeaseGraceMs) return;
  if (leases.length === 0) yield 'the lease grace has no effect, because it issues no leases';
  else if (rule.outageMs === 0) yield 'the lease grace has no effect without an outage limit';
  for (const { expiresByItself } of leases)
    if (expiresByItself)
      yield `the lease grace does not prolong ${expiresByItself}, because their expiry is fixed`;
}

function* aboutLimits(
  { outageMs = 0 }: ConsistencyRule,
  { stalenessMs }: RuledMount['rule'],
): Iterable<string> {
  if (outageMs === 0) return;
  if (outageMs < stalenessMs)
    yield 'the outage limit is below the staleness, which also applies in an outage';
  else if (outageMs <= OUTAGE_BEGINS_MS)
    yield 'the outage limit has passed before a node notices an outage';
}

/** What an outage limit seems to cover, but needs a choice of its own. Setting that to 0 ends the warning. */
function* aboutOptIns(m: RuledMount): Iterable<string> {
  if (m.rule.outageMs === 0) return;
  if (m.own.outageMs === undefined && m.uses.some(({ by }) => by === 'own-outage'))
    yield 'it serves nothing in an outage until it has an outage limit of its own';
  if (!m.isGraceChosen && hasDeferrableLeases(m))
    yield 'a cut-off region loses its leased credentials when they or their tokens expire. Set outage_lease_grace to keep them, or to 0 to accept that';
}

function hasDeferrableLeases({ leases }: RuledMount): boolean {
  return leases.some(({ expiresByItself }) => expiresByItself === undefined);
}

function* aboutLogins(m: RuledMount): Iterable<string> {
  const { own, rule, login } = m;
  const { outageRoles: listed = [] } = own;
  const roles = login?.local?.needsOwnRoles ? listed : rule.outageRoles;
  const obstacle = obstacleOfMethod(m);
  if (obstacle !== undefined && (own.stalenessMs || own.outageMs || listed.length > 0))
    yield `all its logins need the leader, because ${obstacle}`;
  if (roles.length === 0 && (own.outageMs || own.outageTokenTtlMs))
    yield 'nobody can log in during an outage until its rule lists outage roles';
  if (listed.length > 0 && rule.outageMs === 0) yield 'its outage roles need an outage limit';
  for (const name of listed) {
    const role = roleOf(m, name);
    if (role === undefined) yield `the outage role "${name}" does not exist`;
    else if (role.obstacle !== undefined)
      yield `"${name}" cannot log in during an outage, because ${role.obstacle}`;
  }
}

function obstacleOfMethod({ storage, namespace, mount, login }: RuledMount): string | undefined {
  const { tuning = {} } = mount;
  if (login?.locksOut === 'if-tuned' && tuning.lockoutOff !== true && hasLockoutRule(tuning))
    return 'the auth method has a lockout rule';
  const factors = wantedFactors(storage, namespace.uuid, aliasMountOf(mount), undefined);
  return factors.length > 0 ? 'a second factor is required' : undefined;
}

/** Undefined if the role is known not to exist. */
function roleOf(
  m: RuledMount,
  name: string,
): { readonly obstacle?: string | undefined } | undefined {
  const run = m.login?.run;
  if (name === '*' || run?.kind !== 'login' || run.findRole === undefined) return {};
  const role = run.findRole(m, name);
  return (
    role && { obstacle: role.tokenNumUses > 0 ? 'its tokens have limited uses' : role.needsLeader }
  );
}

async function* aboutCluster(scope: Scope): AsyncIterable<string> {
  const { record } = scope;
  const rule = effectiveRule(record);
  const rules = [record.cluster, ...Object.values(record.mounts)];
  const hasLimit = rules.some(({ outageMs = 0 }) => outageMs > 0);
  yield* aboutLimits(record.cluster, rule);
  if (
    record.cluster.outageTokenTtlMs &&
    rules.every(({ outageRoles = [] }) => outageRoles.length === 0)
  )
    yield 'the TTL of outage tokens has no effect without outage roles';
  if (!hasLimit && rule.outageRoles.length > 0) yield 'its outage roles need an outage limit';
  if (!hasLimit && rule.outageLeaseGraceMs > 0)
    yield 'the lease grace has no effect without an outage limit';
  if (!hasLimit || (rule.outageMs === 0 && rule.outageRoles.length === 0)) return;
  const mounts = await allMounts(scope);
  if (mounts === undefined) {
    yield `its mounts and roles were not checked, because there are over ${SCANNED_MAX} mounts and namespaces`;
    return;
  }
  for (const name of rule.outageRoles) yield* aboutInheritedRole(mounts, name);
  for (const m of mounts.filter(({ mount }) => !(hex(mount.uuid) in record.mounts)))
    for (const warning of aboutOptIns(m)) yield `mount ${fullPathOf(m)}: ${warning}`;
}

function* aboutInheritedRole(mounts: readonly RuledMount[], name: string): Iterable<string> {
  let isFound = false;
  for (const m of mounts) {
    const inherits =
      m.login !== undefined && !m.login.local?.needsOwnRoles && m.own.outageRoles === undefined;
    const role = inherits && m.rule.outageMs > 0 ? roleOf(m, name) : undefined;
    if (role === undefined) continue;
    isFound = true;
    const obstacle = obstacleOfMethod(m) ?? role.obstacle;
    if (obstacle !== undefined)
      yield `"${name}" cannot log in at ${fullPathOf(m)} during an outage, because ${obstacle}`;
  }
  if (!isFound)
    yield `the outage role "${name}" matches no role of an auth method that follows this list and has an outage limit. List people in the rule of their own auth method`;
}

/** Undefined if there are too many. */
async function allMounts(scope: Scope): Promise<readonly RuledMount[] | undefined> {
  const mounts: RuledMount[] = [];
  let scanned = 0;
  for await (const namespace of namespacesWithin(scope.storage, {
    uuid: ROOT_NAMESPACE,
    path: '',
  })) {
    if (++scanned > SCANNED_MAX) return undefined;
    for await (const mount of mountsOf(scope.storage, namespace.uuid)) {
      if (++scanned > SCANNED_MAX) return undefined;
      mounts.push(withRule(scope, { namespace, mount }));
    }
  }
  return mounts;
}
