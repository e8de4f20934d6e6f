/**
 * Finds additions that go back because they may grant access, although they may also restrict it. Only the most specific
 * rule decides a path, so even a rule that allows `read` takes away the `update` of a wider one.
 */
import { equalBytes, rethrowUnless } from '../../lib/index.ts';
import { type EntityRecord, type GroupRecord, identityKind } from '../identity/identity-records.ts';
import { decodeOuterIndex, OUTER_INDEX_PATH } from '../identity/outer-members.ts';
import { type MountState, rulesOf } from '../plugin/records/in-restore.ts';
import {
  type Grant,
  namespaceOf,
  policiesIn,
  policyRules,
} from '../plugin/records/restore-rules.ts';
import { type Capability, everyCapability, type PolicyRule } from '../policy/policy-rule.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { fixedStart } from './access-rules.ts';
import type { DeclaredKind } from './declared-kinds.ts';
import { isRestricting } from './identity-rules.ts';
import { intactRecords, type StateMount } from './state-mounts.ts';

type Values = Readonly<Record<'source' | 'target', Uint8Array | undefined>>;

/** Whether the source's record may restrict somebody in a way that the target's does not. */
export type LosesRestriction = (
  source: MountState,
  kind: DeclaredKind,
  values: Values,
) => Promise<boolean>;

/** @param mounts the source's mounts that the target also has. */
export async function lostRestrictions(
  { source, target }: Readonly<Record<'source' | 'target', SoundView>>,
  mounts: readonly StateMount[],
): Promise<LosesRestriction> {
  const restrictedBelow = new Set<string>();
  // Records are checked in the order of their namespaces, so each is opened once.
  let opened: NamespaceRestrictions | undefined;
  const open = async (state: MountState) => {
    if (!opened?.isOf(state))
      opened = await NamespaceRestrictions.open(state, target, restrictedBelow);
    return opened;
  };
  // The innermost comes first, because a group also restricts through the groups below that contain it.
  const namespaces = mounts
    .filter(({ mount }) => mount.type === 'system')
    .sort((a, b) => b.namespace.path.length - a.namespace.path.length);
  for (const { mount } of namespaces)
    try {
      const index = source.get(mount.area(identityKind.member), OUTER_INDEX_PATH);
      for (const [member, groups] of index ? decodeOuterIndex(index) : [])
        if (groups.some((await open({ storage: source, mount })).groupRestricts))
          restrictedBelow.add(member);
    } catch (error) {
      rethrowUnless(error, ['barrier.tampered', 'barrier.no-namespace-key']);
    }
  return async (state, kind, values) => (await open(state)).isLost(state.mount, kind, values);
}

/** Checks the records of one namespace. Logins combine policies freely, so any policy of the namespace may be hidden. */
class NamespaceRestrictions {
  readonly #source: MountState;
  /** The ids of entities and groups that a restricting group of a namespace below their own contains. */
  readonly #restrictedBelow: ReadonlySet<string>;
  /** What the target's wildcard rules allow, by their paths up to the first wildcard. A template counts as "+". */
  readonly #allowed = new Map<string, ReadonlySet<Capability>>();
  readonly #policies = new Map<string, boolean>();

  private constructor(source: MountState, restrictedBelow: ReadonlySet<string>) {
    this.#source = source;
    this.#restrictedBelow = restrictedBelow;
  }

  static async open(source: MountState, target: SoundView, restrictedBelow: ReadonlySet<string>) {
    const lost = new NamespaceRestrictions(source, restrictedBelow);
    const area = systemArea(namespaceOf(source), systemKind.policy);
    for await (const { value } of intactRecords(target, area))
      for (const rule of decodeRecord<PolicyRecord>(value).rules) {
        if (rule.capabilities.includes('deny')) continue;
        const key = rule.path.replace(/[+{].*/s, '+');
        lost.#allowed.set(
          key,
          new Set([...(lost.#allowed.get(key) ?? []), ...everyCapability(rule)]),
        );
      }
    return lost;
  }

  isOf(state: MountState): boolean {
    return equalBytes(namespaceOf(state), namespaceOf(this.#source));
  }

  isLost(mount: MountState['mount'], kind: DeclaredKind, values: Values): boolean {
    const decoded = <Stored>(side: keyof Values): Partial<Stored> =>
      (values[side] && decodeRecord<Stored>(values[side])) ?? {};
    const added = <Stored, Item>(itemsOf: (record: Partial<Stored>) => readonly Item[]) => {
      const staying = new Set(itemsOf(decoded<Stored>('target')));
      return itemsOf(decoded<Stored>('source')).filter((item) => !staying.has(item));
    };
    const losesPolicy = () => added<Grant, string>(policiesIn).some(this.#policyRestricts);
    if (mount.type !== 'system') {
      // Without their new user or role, nobody logs in at all.
      const isInUse = rulesOf(kind).revocation?.appliesTo ?? (kind.policiesOf && values.target);
      return !!isInUse && (losesPolicy() || added(({ groups = [] }: Grant) => groups).length > 0);
    }
    // A person without an entity gets their external groups again at their next login.
    const groupsOf = ({ groups = [] }: Partial<EntityRecord>) =>
      groups.filter((one) => values.target || !one.mount).map(({ group }) => group);
    if (kind.number === identityKind.entity) {
      // Without its new alias, a login gets another entity, and so loses all restrictions of this one.
      if (values.target && added(loginsOf).length > 0)
        if (this.isLost(mount, kind, { ...values, target: undefined })) return true;
      return (
        losesPolicy() ||
        added(groupsOf).some(this.groupRestricts) ||
        added(idsOf).some((id) => this.#restrictedBelow.has(id))
      );
    }
    if (kind.number === identityKind.group)
      return (
        losesPolicy() ||
        (added(membersOf).length > 0 &&
          this.groupRestricts(decoded<GroupRecord>('source').id ?? ''))
      );
    if (kind.number !== systemKind.policy) return false;
    const paths = new Set(decoded<PolicyRecord>('target').rules?.map(({ path }) => path));
    const { rules = [] } = decoded<PolicyRecord>('source');
    return rules.some((rule) => !paths.has(rule.path) && this.#ruleRestricts(rule));
  }

  readonly groupRestricts = (group: string): boolean =>
    isRestricting(
      this.#source,
      group,
      (policies, id) => this.#restrictedBelow.has(id) || policies.some(this.#policyRestricts),
    );

  readonly #policyRestricts = (name: string): boolean => {
    const restricts =
      this.#policies.get(name) ??
      policyRules(this.#source, name).some((rule) => this.#ruleRestricts(rule));
    this.#policies.set(name, restricts);
    return restricts;
  };

  #ruleRestricts(rule: PolicyRule): boolean {
    const { path, capabilities, release: _, ...conditions } = rule;
    // A template counts as a condition, because it can stand for any path.
    if (Object.keys(conditions).length > 0) return true;
    if (capabilities.length === 0 || capabilities.includes('deny')) return true;
    // A rule wins only against those whose first wildcard comes no later. Rules for the same path add up.
    const start = fixedStart(path);
    for (let length = 0; length <= start.length; length++)
      for (const key of [`${start.slice(0, length)}*`, `${start.slice(0, length)}+`])
        for (const capability of key === path ? [] : (this.#allowed.get(key) ?? []))
          if (!capabilities.includes(capability)) return true;
    return false;
  }
}

function idsOf({ id = '', mergedIds = [] }: Partial<EntityRecord>): readonly string[] {
  return [id, ...mergedIds];
}

function loginsOf({ aliases = [] }: Partial<EntityRecord>): readonly string[] {
  return aliases.map(({ mount, name }) => `${mount.uuid} ${name}`);
}

/** The members that a group's own record lists. Its alias stands for those that an auth method reports. */
function membersOf(group: Partial<GroupRecord>): readonly string[] {
  const { memberGroups = [], outerEntities = [], outerGroups = [], alias } = group;
  const reported = alias ? [`${alias.mount.uuid} ${alias.name}`] : [];
  return [...memberGroups, ...outerEntities, ...outerGroups, ...reported];
}
