/**
 * Writes the meaning of 0.2.0 into the policies and roles of a state that comes from that release. 0.2.1 changed what some
 * parameter rules and `token_bound_cidrs` mean, and neither release marked what it wrote. A record without a mark has the
 * meaning of 0.2.1, so a record that this step misses could allow more than it did.
 *
 *     for each namespace that has records: served, deleted and waiting, or still arriving
 *       mark each policy that limits parameters, and each such text in the history of a policy
 *       for each AppRole auth method: enabled, or deleted and waiting
 *         mark the history of each role without a mark, and then the role
 *         if its roles can't be read without an HSM, mark the auth method instead
 *
 * Each record means the same before and after its own transaction, so the step can be interrupted and repeated. A deleted
 * role needs no mark, because it returns as a new one.
 */
import { namespaceOfKey, SEALED_SPACE, sealedRange, type Uuid } from '../../barrier/index.ts';
import {
  type Cancellation,
  hasCode,
  inSlices,
  invariant,
  type Payload,
  type Steps,
} from '../../lib/index.ts';
import {
  DAMAGED,
  decodeRecord,
  encodeRecord,
  mountedKind,
  type RecordArea,
  type SoundView,
  type StorageAccess,
  type StorageTransaction,
  systemKind,
  type TransactionRunner,
  unlessProvedDamaged,
} from '../../vault/index.ts';
import {
  declaredRelease,
  hasLimits,
  type PolicyRule,
  parsePolicyInSteps,
} from '../../vault/policy/index.ts';
import { needsParsing, STORED_BYTES_MAX, UNSTORED_RULES } from '../../vault/policy-store/index.ts';
import {
  type DeletedItem,
  type MountRecord,
  type PolicyRecord,
  systemArea,
} from '../../vault/records/index.ts';

/** The kind of AppRole's roles on disk. */
const ROLE_KIND = 1;
const BATCH_RECORDS_MAX = 256;
const BATCH_BYTES_MAX = 256 * 1024;

/** The names that a rule of 0.2.0 had reason to list beside `data`: those of KV, and of the protocol. */
const OWN_PARAMETER =
  /^(?:\*|data|cas|options|versions?|max_versions|cas_required|custom_metadata|delete_version_after(?:_ms)?|path|mount|overwrite|(?:replace_)?links|from|to|secrets|body|type|ttl(?:_ms)?)$/;
/** A rule with such a parameter or path is also for other operations, whose parameters it must list. */
const OTHER_ENGINE_PARAMETER =
  /^(?:plaintext|ciphertext|(?:batch_)?input|common_name|csr|valid_principals|(?:token_)?policies|lease_id|increment)$/;
const WIDE_PATH = /^(?:\+\/)*(?:[^/]*\*$|(?:sys|auth)\/)/;

interface Walk {
  readonly view: SoundView;
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly signal: Cancellation;
}

/** Returns the record with its mark, or undefined if it needs none. */
type Mark<Stored> = (
  stored: Stored,
  storage: StorageTransaction,
) => Stored | undefined | Promise<Stored | undefined>;

type Releases = PolicyRecord['releases'];

interface PolicyHistory {
  readonly versions: readonly { readonly text?: string; readonly releases?: Releases }[];
}

interface Role {
  readonly bindLoginToTokenCidrs?: boolean;
}

interface RoleHistory {
  readonly kind: string;
  readonly target: Payload;
  readonly versions: readonly { readonly values?: Role }[];
}

export async function markMeanings(
  { storage, runner }: { readonly storage: StorageAccess; readonly runner: Walk['runner'] },
  signal: Cancellation,
): Promise<void> {
  using view = storage.aside().view();
  const walk = { view, runner, signal };
  for await (const namespace of namespacesWithRecords(view)) {
    await markEach<PolicyRecord>(walk, systemArea(namespace, systemKind.policy), (policy) =>
      inSlices(markedPolicy(policy), { signal }),
    );
    await markEach<PolicyHistory>(
      walk,
      systemArea(namespace, systemKind.policyHistory),
      (history) => inSlices(markedPolicyHistory(history), { signal }),
    );
    for await (const { type, uuid } of mountsIn(view, namespace))
      if (type === 'approle')
        await markRoles(walk, namespace, Buffer.from(uuid, 'hex')).catch((error: unknown) => {
          if (!hasCode(error, 'seal.wrap-unavailable')) throw error;
          return markMount(walk, namespace, uuid);
        });
  }
}

function* markedPolicy(policy: PolicyRecord): Steps<PolicyRecord | undefined> {
  if (policy.releases !== undefined) return undefined;
  const rules = needsParsing(policy) ? yield* rulesIn(policy.text) : policy.rules;
  const releases = releasesOf(policy.text, rules);
  if (releases === undefined) return undefined;
  const marked = { ...policy, releases };
  // The marks are shorter than the rules, so the record fits into a log entry again without them.
  const fits = encodeRecord(marked).length <= STORED_BYTES_MAX;
  return fits ? marked : { ...marked, rules: UNSTORED_RULES };
}

/** A text from the history means what it meant then, so a rollback needs its marks. */
function* markedPolicyHistory({ versions }: PolicyHistory): Steps<PolicyHistory | undefined> {
  const marked = [];
  for (const version of versions) {
    const { text } = version;
    const isUnmarked = text !== undefined && version.releases === undefined;
    const releases = isUnmarked ? releasesOf(text, yield* rulesIn(text)) : undefined;
    marked.push(releases === undefined ? version : { ...version, releases });
  }
  return marked.some((version, at) => version !== versions[at]) ? { versions: marked } : undefined;
}

/** A text that can't be parsed allows nothing, and can't be written again. */
function* rulesIn(text: string): Steps<readonly PolicyRule[]> {
  try {
    return yield* parsePolicyInSteps(text);
  } catch (error) {
    if (hasCode(error, 'policy.invalid')) return [];
    throw error;
  }
}

/** Returns undefined for a policy whose meaning doesn't depend on marks. */
function releasesOf(text: string, rules: readonly PolicyRule[]): Releases {
  const limited = rules.filter(hasLimits);
  if (limited.length === 0 || declaredRelease(text) !== undefined) return undefined;
  const of021 = new Set(limited.filter(listsSecretFields).map(({ path }) => path));
  return limited.map(({ path }) => [path, of021.has(path) ? '0.2.1' : '0.2.0']);
}

/** Whether a rule allows a secret's own field beside `data`. Then 0.2.1 has written it, before its upgrade was finished. */
function listsSecretFields({ path, allowedParameters = {} }: PolicyRule): boolean {
  if (!('data' in allowedParameters) || WIDE_PATH.test(path)) return false;
  const others = Object.keys(allowedParameters).filter((name) => !OWN_PARAMETER.test(name));
  return others.length > 0 && !others.some((name) => OTHER_ENGINE_PARAMETER.test(name));
}

/**
 * 0.2.0 refused a login from outside `token_bound_cidrs`. A rollback switches off what its version lacks, so the versions
 * get the setting, too. They come first, because only the role shows that they need it.
 */
async function markRoles(walk: Walk, namespace: Uuid, mount: Uuid): Promise<void> {
  const roles = { namespace, mount, kind: ROLE_KIND };
  const histories = { namespace, mount, kind: mountedKind.settingHistory };
  const bound = (role: Role) =>
    role.bindLoginToTokenCidrs === undefined ? { ...role, bindLoginToTokenCidrs: true } : undefined;
  await markEach<RoleHistory>(walk, histories, (history, storage) => {
    if (history.kind !== 'approle.putRole') return undefined;
    const role = readIntact<Role>(storage, roles, [String(history.target['role']).toLowerCase()]);
    if (role === undefined || role.bindLoginToTokenCidrs !== undefined) return undefined;
    const versions = history.versions.map(({ values, ...version }) =>
      values === undefined ? version : { ...version, values: bound(values) ?? values },
    );
    return { ...history, versions };
  });
  await markEach<Role>(walk, roles, bound);
}

/** The HSM may be lost for good, which must hold up neither the cluster nor a restore. It may also return. */
async function markMount(walk: Walk, namespace: Uuid, uuid: string): Promise<void> {
  const marked = (mount: MountRecord): MountRecord | undefined =>
    mount.uuid === uuid && mount.hasRolesOf020 !== true
      ? { ...mount, hasRolesOf020: true }
      : undefined;
  await markEach<MountRecord>(walk, systemArea(namespace, systemKind.mount), marked);
  await markEach<DeletedItem>(walk, systemArea(namespace, systemKind.deletedItem), (item) => {
    const mount = item.type === 'mount' ? marked(item.mount) : undefined;
    return mount && { ...item, mount };
  });
}

/** Rewrites the records of an area in batches. Each keeps its deadline. */
async function markEach<Stored extends object>(
  { view, runner, signal }: Walk,
  area: RecordArea,
  mark: Mark<Stored>,
): Promise<void> {
  for await (const paths of batchesIn(view, area))
    await runner.run(
      async (storage) => {
        for (const path of paths) {
          const stored = readIntact<Stored>(storage, area, path);
          const marked = stored && (await mark(stored, storage));
          if (marked === undefined) continue;
          const expiresAtMs = (await view.stampOf(area, path))?.expiresAtMs;
          const options = expiresAtMs === undefined ? {} : { expiresAtMs };
          storage.put(area, path, encodeRecord(marked), options);
        }
      },
      { signal },
    );
}

/** The paths of an area's records. A large record is a batch by itself. */
async function* batchesIn(view: SoundView, area: RecordArea) {
  let paths: (readonly string[])[] = [];
  let bytes = 0;
  for await (const { path, value } of view.walkPast(area, [])) {
    const size = value?.length ?? 0;
    if (
      paths.length === BATCH_RECORDS_MAX ||
      (paths.length > 0 && bytes + size > BATCH_BYTES_MAX)
    ) {
      yield paths;
      paths = [];
      bytes = 0;
    }
    paths.push(path);
    bytes += size;
  }
  if (paths.length > 0) yield paths;
}

/** A record that no node can read allows nothing, so it counts as absent. */
function readIntact<Stored>(
  storage: StorageTransaction,
  area: RecordArea,
  path: readonly string[],
): Stored | undefined {
  const bytes = unlessProvedDamaged(() => storage.get(area, path));
  return bytes === undefined || bytes === DAMAGED ? undefined : decodeRecord<Stored>(bytes);
}

/** Finds namespaces by the keys of the store, because no index has all of them. Nothing can be read without an intact key. */
async function* namespacesWithRecords({ sealed }: SoundView): AsyncIterable<Uuid> {
  invariant(sealed !== undefined, 'A migration needs a view of a store');
  const end = Uint8Array.of(SEALED_SPACE + 1);
  for (let start: Uint8Array = Uint8Array.of(SEALED_SPACE); ; ) {
    const [first] = await sealed.view.range({ start, end, limit: 1 });
    const namespace = first && namespaceOfKey(first.key)?.slice();
    if (namespace === undefined) return;
    if (unlessProvedDamaged(() => sealed.barrier.hasNamespace(namespace)) === true) yield namespace;
    start = sealedRange(namespace).end;
  }
}

async function* mountsIn(view: SoundView, namespace: Uuid): AsyncIterable<MountRecord> {
  for await (const { value } of view.walkPast(systemArea(namespace, systemKind.mount), []))
    if (value !== undefined) yield decodeRecord<MountRecord>(value);
  const deleted = systemArea(namespace, systemKind.deletedItem);
  for await (const { value } of view.walkPast(deleted, ['mount']))
    if (value !== undefined) yield decodeRecord<DeletedItem<'mount'>>(value).mount;
}
