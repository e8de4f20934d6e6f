/**
 * Finds additions that go back because they may grant access, although they may also restrict it. Only the most specific
 * rule decides a path, so even a rule that allows `read` takes away the `update` of a wider one.
 */
import { type EntityRecord, type GroupRecord, identityKind } from '../identity/identity-records.ts';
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
import { intactRecords } from './state-mounts.ts';

type Values = Readonly<Record<'source' | 'target', Uint8Array | undefined>>;

/** Checks the records of one namespace. Logins combine policies freely, so any policy of the namespace may be hidden. */
export class LostRestrictions {
  readonly #source: MountState;
  /** What the target's wildcard rules allow, by their paths up to the first wildcard. A template counts as "+". */
  readonly #allowed = new Map<string, ReadonlySet<Capability>>();
  readonly #policies = new Map<string, boolean>();

  private constructor(source: MountState) {
    this.#source = source;
  }

  static async open(source: MountState, target: SoundView): Promise<LostRestrictions> {
    const lost = new LostRestrictions(source);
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

  /** Whether the source's record may restrict somebody in a way that the target's does not. */
  isIn(mount: MountState['mount'], kind: DeclaredKind, values: Values): boolean {
    const decoded = <Stored>(side: keyof Values): Partial<Stored> =>
      (values[side] && decodeRecord<Stored>(values[side])) ?? {};
    const added = <Stored, Item>(itemsOf: (record: Partial<Stored>) => readonly Item[]) => {
      const staying = new Set(itemsOf(decoded<Stored>('target')));
      return itemsOf(decoded<Stored>('source')).filter((item) => !staying.has(item));
    };
    const losesPolicy = () => added<Grant, string>(policiesIn).some(this.#policyRestricts);
    const groupRestricts = (id: string) => isRestricting(this.#source, id, this.#policyRestricts);
    if (mount.type !== 'system') {
      // Without their new user or role, nobody logs in at all.
      const isInUse = rulesOf(kind).revocation?.appliesTo ?? (kind.policiesOf && values.target);
      return !!isInUse && (losesPolicy() || added(({ groups = [] }: Grant) => groups).length > 0);
    }
    // A person without an entity gets their external groups again at their next login.
    const groupsOf = ({ groups = [] }: Partial<EntityRecord>) =>
      groups.filter((one) => values.target || !one.mount).map(({ group }) => group);
    if (kind.number === identityKind.entity)
      return losesPolicy() || added(groupsOf).some(groupRestricts);
    if (kind.number === identityKind.group)
      return (
        losesPolicy() ||
        (added(membersOf).length > 0 && groupRestricts(decoded<GroupRecord>('source').id ?? ''))
      );
    if (kind.number !== systemKind.policy) return false;
    const paths = new Set(decoded<PolicyRecord>('target').rules?.map(({ path }) => path));
    const { rules = [] } = decoded<PolicyRecord>('source');
    return rules.some((rule) => !paths.has(rule.path) && this.#ruleRestricts(rule));
  }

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

/** The members that a group's own record lists. Its alias stands for those that an auth method reports. */
function membersOf(group: Partial<GroupRecord>): readonly string[] {
  const { memberGroups = [], outerEntities = [], outerGroups = [], alias } = group;
  const reported = alias ? [`${alias.mount.uuid} ${alias.name}`] : [];
  return [...memberGroups, ...outerEntities, ...outerGroups, ...reported];
}
