import {
  CallerRights,
  decodeRecord,
  defineOperation,
  type MessageOf,
  message,
  mountsOf,
  type NamespaceRef,
  type Operation,
  type Plugin,
  type ReadContext,
  revision,
  systemKind,
  throwIfAborted,
} from '../../../vault/index.ts';
import { namespacesWithin } from '../../../vault/namespaces/index.ts';
import { declaredRelease } from '../../../vault/policy/index.ts';
import { policyScope, ReleaseDifferences, rulesOf } from '../../../vault/policy-store/index.ts';
import { type PolicyRecord, systemArea } from '../../../vault/records/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';

/** `why.breadth` shows the same objects, and the policy for `doctor` has always allowed it. */
const RIGHT = 'sys/policies/breadth';
const OBJECTS_MAX = 1_000;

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
  for await (const stored of storage.walk(systemArea(namespace.uuid, systemKind.policy), [])) {
    const record = decodeRecord<PolicyRecord>(stored.value);
    yield undefined;
    if (declaredRelease(record.text) !== undefined) continue;
    for (const rule of rulesOf(record, earlierReleases)) {
      const { path, release } = rule;
      if (release === undefined) continue;
      differences ??= new ReleaseDifferences(
        await policyScope(
          plugins.flatMap(({ operations }) => operations),
          storage,
          namespace,
        ),
      );
      const isOf020 = release === '0.2.0';
      const ignored = isOf020 ? differences.unknownTo020(rule) : undefined;
      const parameter = ignored ?? differences.contradiction(rule, isOf020 ? '0.2.1' : '0.2.0');
      const found = { mount: '', name: stored.path.join('/'), path, release };
      yield parameter ? { ...found, parameter, wasIgnored: ignored !== undefined } : undefined;
      if (parameter !== undefined) break;
    }
  }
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
        yield parameter
          ? { mount: mount.path, name, path: '', parameter, release, wasIgnored: false }
          : undefined;
      }
    }
  }
}
