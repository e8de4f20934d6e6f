import { inSlices } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MessageOf,
  message,
  mountsOf,
  type NamespaceRef,
  type Operation,
  type Plugin,
  type ReadContext,
  requesterOf,
  revision,
  throwIfAborted,
} from '../../../vault/index.ts';
import { namespacesWithin } from '../../../vault/namespaces/index.ts';
import { declaredRelease, type PolicyRule } from '../../../vault/policy/index.ts';
import {
  policyScope,
  ReleaseDifferences,
  rulesInSteps,
} from '../../../vault/policy-store/index.ts';
import { storedPolicies } from '../../../vault/records/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';

/** `why.breadth` shows the same objects, and the policy for `doctor` has always allowed it. */
const RIGHT = 'sys/policies/breadth';
const OBJECTS_MAX = 1_000;
const NO_POLICY = {
  path: '',
  wasIgnored: false,
  isJson: false,
  isMixed: false,
  casRequired: false,
};

const object = message('EarlierMeaning', {
  namespace: { type: 'string', about: 'The full path of its namespace' },
  mount: { type: 'string', about: 'The auth method of a role; empty for a policy' },
  name: { type: 'string', about: 'The name of the policy or role' },
  path: { type: 'string', sensitive: true, about: 'The first such rule of a policy' },
  parameter: {
    type: 'string',
    sensitive: true,
    about: 'The parameter or setting that the releases disagree about',
  },
  release: { type: 'string', about: 'The release whose meaning is in force' },
  wasIgnored: {
    type: 'bool',
    about: 'The parameter matched nothing in 0.2.0, and now takes effect',
  },
  isJson: { type: 'bool', about: 'The policy is written in JSON' },
  isMixed: { type: 'bool', about: 'Naming this release would change other rules of the policy' },
  casRequired: { type: 'bool', about: 'Writes of the policy must have `cas`' },
});

type Found = Omit<MessageOf<typeof object>, 'namespace'>;
type Search = Pick<ReadContext, 'storage' | 'earlierReleases'> & {
  readonly namespace: NamespaceRef;
  readonly plugins: readonly Plugin[];
};

export function earlierMeanings(plugins: () => readonly Plugin[]): Operation {
  return defineOperation({
    name: 'why.earlierMeanings',
    summary:
      'Lists stored policies and roles that 0.2.0 and 0.2.1 read differently, also in namespaces below where the caller may',
    pathTemplate: 'sys/policies/earlier-meanings',
    policyPath: () => RIGHT,
    capability: 'read',
    needsSudo: () => true,
    request: {},
    response: {
      revision,
      objects: { type: { list: { message: object } }, about: 'Those that do not name a release' },
      more: { type: 'bool', about: `Whether there are over ${OBJECTS_MAX}` },
    },
    run: {
      kind: 'read',
      async handle({ storage, earlierReleases, caller, wrapMs, signal, namespace: outer }) {
        const objects: MessageOf<typeof object>[] = [];
        const pauses = new SearchPauses();
        for await (const namespace of namespacesWithin(storage, outer)) {
          if (!new CallerRights({ caller, wrapMs, namespace }).may(RIGHT, 'read', true)) continue;
          const search = { storage, earlierReleases, namespace, plugins: plugins() };
          for (const kind of [policiesIn, rolesIn])
            for await (const found of kind(search)) {
              throwIfAborted(signal);
              if (pauses.isOver) await pauses.next();
              if (found === undefined) continue;
              if (objects.length === OBJECTS_MAX) return { objects, more: true };
              objects.push({ ...found, namespace: namespace.path });
            }
        }
        return { objects, more: false };
      },
    },
  });
}

/** Yields undefined for each rule that is not affected, so that the caller can pause. */
async function* policiesIn(search: Search): AsyncIterable<Found | undefined> {
  const { storage, namespace, earlierReleases, plugins } = search;
  let differences: ReleaseDifferences | undefined;
  for await (const [record, segments] of storedPolicies.walk(storage, namespace.uuid)) {
    yield undefined;
    if (declaredRelease(record.text) !== undefined) continue;
    const rules = await inSlices(rulesInSteps(record, earlierReleases), requesterOf(search));
    if (rules.every(({ release }) => release === undefined)) continue;
    const operations = plugins.flatMap((plugin) => plugin.operations);
    differences ??= new ReleaseDifferences(await policyScope(operations, storage, namespace));
    const policy = {
      mount: '',
      name: segments.join('/'),
      isJson: record.text.trimStart().startsWith('{'),
      casRequired: record.casRequired === true,
    };
    for (const release of ['0.2.0', '0.2.1'] as const) {
      const wasIn020 = [release, earlierReleases.ofUnmarked].includes('0.2.0');
      for (const found of findingsIn(rules, release, wasIn020, differences))
        yield found && { ...policy, ...found };
    }
  }
}

/** Among the rules of one release, finds the first that 0.2.0 ignored, and the first that the other one reads differently. */
function* findingsIn(
  rules: readonly PolicyRule[],
  release: '0.2.0' | '0.2.1',
  wasIn020: boolean,
  differences: ReleaseDifferences,
) {
  const own = rules.filter((rule) => rule.release === release);
  if (own.length === 0) return;
  const other = release === '0.2.0' ? '0.2.1' : '0.2.0';
  const changed = yield* firstOf(rules, (rule) => differences.contradiction(rule, release));
  const facts = { release, isMixed: changed !== undefined };
  const ignored = wasIn020 && (yield* firstOf(own, (rule) => differences.unknownTo020(rule)));
  if (ignored) yield { ...facts, ...ignored, wasIgnored: true };
  const disputed = yield* firstOf(own, (rule) => differences.contradiction(rule, other));
  if (disputed) yield { ...facts, ...disputed, wasIgnored: false };
}

function* firstOf(
  rules: readonly PolicyRule[],
  parameterOf: (rule: PolicyRule) => string | undefined,
) {
  for (const rule of rules) {
    const parameter = parameterOf(rule);
    if (parameter !== undefined) return { path: rule.path, parameter };
    yield undefined;
  }
  return undefined;
}

async function* rolesIn(search: Search): AsyncIterable<Found | undefined> {
  const { storage, namespace, earlierReleases, plugins } = search;
  const release = earlierReleases.ofUnmarked;
  for await (const mount of mountsOf(storage, namespace.uuid)) {
    const kinds = plugins.find(({ type }) => type === mount.type)?.records ?? {};
    for (const { number, unmarked } of Object.values(kinds)) {
      if (unmarked === undefined) continue;
      for await (const { path, value } of storage.walk(mount.area(number), [])) {
        const name = path.join('/');
        const parameter = await unmarked.affectedSetting({ storage, mount }, name, value);
        yield parameter ? { ...NO_POLICY, mount: mount.path, name, parameter, release } : undefined;
      }
    }
  }
}
