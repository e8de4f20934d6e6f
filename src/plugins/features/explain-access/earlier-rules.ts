import {
  CallerRights,
  defineOperation,
  type MessageOf,
  message,
  revision,
  throwIfAborted,
} from '../../../vault/index.ts';
import { namespacesWithin } from '../../../vault/namespaces/index.ts';
import { declaredRelease } from '../../../vault/policy/index.ts';
import { storedPolicies } from '../../../vault/records/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';

/** `why.breadth` shows the same rules. */
const RIGHT = 'sys/policies/breadth';
const POLICIES_MAX = 1_000;

const policy = message('EarlierRule', {
  namespace: { type: 'string', about: 'The full path of its namespace' },
  name: { type: 'string', about: 'The name of the policy' },
  path: { type: 'string', sensitive: true, about: 'The path of its first such rule' },
});

/** Shows the marks of policies, because their texts don't. */
export const earlierRules = defineOperation({
  name: 'why.earlierRules',
  summary:
    'Lists the policies with rules that keep the meaning of 0.2.0, also in namespaces below where the caller may',
  pathTemplate: 'sys/policies/earlier-rules',
  policyPath: () => RIGHT,
  capability: 'read',
  needsSudo: () => true,
  request: {},
  response: {
    revision,
    policies: { type: { list: { message: policy } }, about: 'Those that do not name a release' },
    more: { type: 'bool', about: `Whether there are over ${POLICIES_MAX}` },
  },
  run: {
    kind: 'read',
    async handle({ storage, caller, wrapMs, signal, namespace: outer }) {
      const policies: MessageOf<typeof policy>[] = [];
      const pauses = new SearchPauses();
      for await (const namespace of namespacesWithin(storage, outer)) {
        if (!new CallerRights({ caller, wrapMs, namespace }).may(RIGHT, 'read', true)) continue;
        for await (const [{ text, releases }, name] of storedPolicies.walk(
          storage,
          namespace.uuid,
        )) {
          throwIfAborted(signal);
          if (pauses.isOver) await pauses.next();
          const [path] = releases?.find(([, release]) => release === '0.2.0') ?? [];
          if (path === undefined || declaredRelease(text) !== undefined) continue;
          if (policies.length === POLICIES_MAX) return { policies, more: true };
          policies.push({ namespace: namespace.path, name: name.join('/'), path });
        }
      }
      return { policies, more: false };
    },
  },
});
