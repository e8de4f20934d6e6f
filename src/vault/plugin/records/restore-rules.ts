/** The rules that most kinds of records declare in `inRestore`. */

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { PolicyRule } from '../../policy/policy-rule.ts';
import { storedPolicies } from '../../records/policy-record.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import type {
  CarryContext,
  Change,
  Described,
  KeyRule,
  Label,
  MountState,
  RecordAddress,
  RecordPair,
  RestoreRule,
  RevocationRule,
} from './in-restore.ts';

export type { Label };

/** The index entries and other records that move with a record. */
type PartsOf<Stored> = (record: Stored, path: readonly string[]) => readonly RecordAddress[];

/** A record that gives policies to logins. */
export type Grant = Partial<Record<'policies' | 'tokenPolicies' | 'groups', readonly string[]>>;

/** For a record that grants access, such as a user. It stays deleted or changed. Of added policies, only denying ones stay. */
export function grantRule<Stored extends object>(
  label: Label,
  parts?: PartsOf<Stored>,
): RestoreRule {
  return {
    compare(pair) {
      const { source, target } = decodePair<Stored>(pair);
      if (target === undefined || !pair.isSourceLater) return undefined;
      const change = copyChange(pair, label, parts);
      if (source === undefined || !hasOnlyMorePolicies(source, target)) return change;
      const narrowed = withoutNewGrants(pair.source, source, target);
      if (isDeepStrictEqual(narrowed, target)) return undefined;
      return { ...change, carry: (c) => c.write(pair.kind, pair.path, narrowed) };
    },
  };
}

/** For a record whose policies add up with those of others, and which no login needs. A new one stays with its denying policies. */
export function mappingRule(
  label: Label,
  appliesTo: NonNullable<RevocationRule['appliesTo']>,
): RevocationRule {
  return {
    appliesTo,
    compare(pair) {
      const { source = {}, target } = decodePair<Grant>(pair);
      const denying = {
        ...withoutNewGrants(pair.source, source, {}),
        ...(source.groups && { groups: [] }),
      };
      if (!denying.policies?.length) return grantRule(label).compare(pair);
      if (!pair.isSourceLater || isDeepStrictEqual(denying, target)) return undefined;
      if (target !== undefined) return grantRule(label).compare(pair);
      return { ...copyChange(pair, label), carry: (c) => c.write(pair.kind, pair.path, denying) };
    },
  };
}

/** For a restriction or a mirror. The later record counts, and one that was deleted comes back. */
export function latestRule<Stored extends object>(
  label: Label,
  parts?: PartsOf<Stored>,
): RestoreRule {
  return {
    compare(pair) {
      if (pair.source.value === undefined) return undefined;
      const isLatest = pair.target.value === undefined || pair.isSourceLater;
      return isLatest ? copyChange(pair, label, parts) : undefined;
    },
  };
}

/** For a credential that can be used up. No restore brings it back once it is spent. */
export function spendableRule(
  label: Label,
  isUnspent: NonNullable<RevocationRule['isUnspent']> = () => true,
): RevocationRule {
  return {
    isUnspent,
    compare({ kind, path, source, target, isSourceLater, nowMs }) {
      if (target.value === undefined || !isSourceLater) return undefined;
      if (source.value && isUnspent({ ...source, nowMs }, path, source.value)) return undefined;
      return {
        ...describeChange(label, path, 'used or revoked'),
        isAutomatic: true,
        carry: ({ storage, mount }) => storage.delete(mount.area(kind), path),
      };
    },
  };
}

/** For a key in one record under its name. Of two keys with one name, the later has it, and the other is renamed. */
export function namedKeyRule<Stored>(
  label: Label,
  materialOf: (record: Stored) => string | undefined,
  stored?: (c: CarryContext, name: string, record: Stored) => void,
): KeyRule {
  return {
    material: (_, value) => [materialOf(decodeRecord<Stored>(value)) ?? []].flat(),
    describe: (_, path) => describedAs(label, path),
    compare(pair) {
      const { source, target } = decodePair<Stored & object>(pair);
      const material = source && materialOf(source);
      if (source === undefined || material === undefined) return undefined;
      const wanted = pair.newName ?? pair.path.join('/');
      const holderOf = (name: string) =>
        name === pair.path[0] ? target : recordIn<Stored>(pair.target, pair.kind, [name]);
      const free = firstName(wanted, (name) => materialOf(holderOf(name) ?? source) === material);
      if (holderOf(free) !== undefined) return undefined;
      const displaced = pair.isSourceLater && pair.newName === undefined ? target : undefined;
      const put = (c: CarryContext, name: string, record: Stored & object) => {
        c.storage.put(c.mount.area(pair.kind), [name], encodeRecord(record));
        stored?.(c, name, record);
      };
      return {
        ...describeChange(
          label,
          pair.path,
          displaced ? `replaced (the previous one becomes ${free})` : 'created',
        ),
        renamedTo: displaced || free === wanted ? undefined : free,
        carry(c) {
          put(c, free, displaced ?? source);
          if (displaced) put(c, wanted, source);
        },
      };
    },
  };
}

/** Leaves room for the suffix within the 128 characters of a name. */
const STEM_LENGTH_MAX = 110;

/** The first that fits of "cards", "cards-restored", "cards-restored-2" and so on. */
export function firstName(wanted: string, fits: (name: string) => boolean): string {
  let name = wanted;
  for (let count = 1; !fits(name); count++)
    name = `${wanted.slice(0, STEM_LENGTH_MAX)}-restored${count === 1 ? '' : `-${count}`}`;
  return name;
}

/** Digests of the material in a record. Never show them, because that of a password could be guessed. */
export function fingerprintsOf(
  rule: Pick<KeyRule, 'material'>,
  path: readonly string[],
  value: Uint8Array,
): string[] {
  return rule.material(path, value).map((one) => hash('sha256', one, 'base64url'));
}

export function describedAs([noun, template]: Label, path: readonly string[]): Described {
  const parts = { '{name}': path, '{first}': path.slice(0, 1), '{last}': path.slice(-1) };
  const [, shown = []] = Object.entries(parts).find(([part]) => template.includes(part)) ?? [];
  const name = shown.join('/');
  return { noun, name, policyPath: template.replace(/\{\w+\}/, () => name) };
}

/** The description of a change. @param event such as "deleted". */
export function describeChange(label: Label, path: readonly string[], event: string): Change {
  const { noun, name, policyPath } = describedAs(label, path);
  return { what: `${`${noun} ${name}`.trim()}, ${event}`, policyPath };
}

/** The change that makes a record what it is in the source. */
export function copyChange<Stored>(
  pair: RecordPair,
  label: Label,
  parts?: PartsOf<Stored>,
): Change {
  const { source, target, path } = pair;
  const event = target.value === undefined ? 'created' : 'changed';
  return {
    ...describeChange(label, path, source.value === undefined ? 'deleted' : event),
    async carry(c) {
      await c.copy(pair.kind, path);
      for (const { value } of [source, target])
        for (const part of (value && parts?.(decodeRecord<Stored>(value), path)) ?? [])
          await c.copy(part.kind, part.path);
    },
  };
}

export function decodePair<Stored>({ source, target }: RecordPair) {
  return {
    source: source.value && decodeRecord<Stored>(source.value),
    target: target.value && decodeRecord<Stored>(target.value),
  };
}

export function recordIn<Stored>(
  { storage, mount }: MountState,
  kind: number,
  path: readonly string[],
): Stored | undefined {
  const bytes = storage.get(mount.area(kind), path);
  return bytes && decodeRecord<Stored>(bytes);
}

export function namespaceOf({ mount }: Pick<MountState, 'mount'>): Uint8Array {
  return mount.area(0).namespace;
}

export function policyRules(c: MountState, policy: string): readonly PolicyRule[] {
  return storedPolicies.read(c.storage, namespaceOf(c), [policy])?.rules ?? [];
}

/** Whether a policy denies anything, so that its holder has more rights without it. */
export function isDenying(c: MountState, policy: string): boolean {
  return policyRules(c, policy).some(({ capabilities }) => capabilities.includes('deny'));
}

export function policiesIn({ policies = [], tokenPolicies = [] }: Grant = {}): readonly string[] {
  return [...policies, ...tokenPolicies];
}

function withoutNewGrants(c: MountState, source: Grant, target: Grant): Grant {
  const narrowed = { ...source };
  for (const field of ['policies', 'tokenPolicies'] as const) {
    const names = source[field];
    const before = target[field] ?? [];
    const added = names?.filter((name) => !before.includes(name) && isDenying(c, name));
    if (added) narrowed[field] = [...before, ...added];
  }
  return narrowed;
}

function hasOnlyMorePolicies(source: object, target: object): boolean {
  const later = new Map<string, unknown>(Object.entries(source));
  const earlier = new Map<string, unknown>(Object.entries(target));
  return [...later.keys(), ...earlier.keys()].every((field) => {
    const after = later.get(field);
    const before = earlier.get(field);
    const isPolicies = field === 'policies' || field === 'tokenPolicies';
    if (!isPolicies || !Array.isArray(after) || !Array.isArray(before))
      return isDeepStrictEqual(after, before);
    return before.every((policy) => after.includes(policy));
  });
}
