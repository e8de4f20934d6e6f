import { DAY_MS, inSlices, mapInSteps, type Steps } from '../../../lib/index.ts';
import {
  defineOperation,
  type MessageOf,
  message,
  type Operation,
  type ReadContext,
  requesterOf,
  revision,
} from '../../../vault/index.ts';
import { everyCapability, isBuiltIn } from '../../../vault/policy/index.ts';
import {
  needsParsing,
  rulesInSteps,
  usesOf,
  usesRecordedSince,
} from '../../../vault/policy-store/index.ts';
import { storedPolicies } from '../../../vault/records/index.ts';
import { SEGMENT_BYTES_MAX } from '../../../vault/storage/index.ts';
import {
  type HolderDeps,
  type HolderKind,
  type RightsHolder,
  rightsHolders,
  scanHolders,
  tokenHolders,
} from './holders.ts';

const UNUSED_DAYS = 90;
/** Approximate maximum number of grants in one response, and maximum number for one holder. */
const GRANTS_MAX = 2_000;
/** The comment of a policy whose rights are kept for rare occasions, such as an administrator's. */
const STANDBY = /^\s*(?:#|\/\/) *standby\s*$|"comment" *: *"standby"/im;

const grant = message('BreadthGrant', {
  path: { type: 'string', sensitive: true, about: 'The path, as in policies' },
  capabilities: { type: { list: 'string' }, about: 'The capabilities at this path' },
  lastUsedAtMs: { type: 'uint64', about: 'For a policy: when it was last used; 0: unknown' },
  unused: {
    type: { list: 'string' },
    about: 'For a policy: the capabilities that nobody has used in this time',
  },
  isStandby: {
    type: 'bool',
    about: 'For a policy: whether the rule is built in, or the policy has the comment "standby"',
  },
});

const holder = message('BreadthHolder', {
  kind: { type: 'string', about: 'policy, entity, group, role or token' },
  id: {
    type: 'string',
    about: 'The id of an entity or group, the accessor of a token, or the auth method of a role',
  },
  name: { type: 'string', about: 'The name' },
  policies: { type: { list: 'string' }, about: 'All policies that apply to it' },
  isRoot: { type: 'bool', about: 'Whether it may do everything' },
  grants: { type: { list: { message: grant } }, about: 'The grants, path by path' },
  more: { type: 'bool', about: 'Whether it has more grants' },
});

/** Shows what each identity can access, and which of these grants nobody has used. */
export function breadth(deps: HolderDeps): Operation {
  return defineOperation({
    name: 'why.breadth',
    summary:
      'Shows what each policy, entity, group, role and token can access, and which grants nobody has used',
    pathTemplate: 'sys/policies/breadth',
    capability: 'read',
    needsSudo: () => true,
    request: {
      unusedDays: { type: 'uint32', about: `Number of days; 0: ${UNUSED_DAYS}` },
      who: { type: 'string', max: SEGMENT_BYTES_MAX, about: 'Only this name or id; empty: all' },
      brief: {
        type: 'bool',
        about: 'Show paths only for policies; for all others, only the names of their policies',
      },
      after: {
        type: 'string',
        max: SEGMENT_BYTES_MAX + 64,
        about: 'The `next` of the previous response',
      },
    },
    response: {
      revision,
      holders: {
        type: { list: { message: holder } },
        about: 'The policies, entities, groups, roles and tokens',
      },
      next: { type: 'string', about: 'Pass it as `after` to get more; empty: no more' },
      countedSinceMs: { type: 'uint64', about: 'Since when uses are recorded; 0: not yet' },
    },
    run: {
      kind: 'read',
      async handle(context, { unusedDays, who, brief, after }) {
        const since = usesRecordedSince(context.storage);
        const today = Math.floor(context.nowMs / DAY_MS);
        const before = today - (unusedDays || UNUSED_DAYS);
        const holders: HolderBreadth[] = [];
        let count = 0;
        const kinds = await kindsIn(deps, context);
        const next = await scanHolders(context, kinds, after, async (kind, found) => {
          if (who !== '' && found.name !== who && found.id !== who) return true;
          const ofOther = () => (brief ? [] : grantsOf(found));
          const grants =
            kind === 'policy'
              ? await inSlices(usedRules(context, found.name, since, before), requesterOf(context))
              : ofOther();
          holders.push(describeHolder(kind, found, grants));
          count += grants.length + 1;
          return count < GRANTS_MAX;
        });
        return { holders, next, countedSinceMs: (since ?? 0) * DAY_MS };
      },
    },
  });
}

type GrantDescription = MessageOf<typeof grant>;

type HolderBreadth = ReturnType<typeof describeHolder>;

function describeHolder(
  kind: string,
  { acl, id, name, policies }: RightsHolder,
  grants: readonly GrantDescription[],
) {
  return {
    kind,
    id,
    name,
    policies,
    isRoot: acl.isRoot,
    grants: grants.slice(0, GRANTS_MAX),
    more: grants.length > GRANTS_MAX,
  };
}

function grantsOf({ acl }: RightsHolder): readonly GrantDescription[] {
  return acl.grants
    .map((grant) => ({
      path: grant.path,
      capabilities: everyCapability(grant),
      lastUsedAtMs: 0,
      unused: [],
      isStandby: false,
    }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** Returns the rules of a policy as they are written, and when each was last used. */
function* usedRules(
  { storage, namespace }: ReadContext,
  policy: string,
  countedSince: number | undefined,
  before: number,
): Steps<readonly GrantDescription[]> {
  const record = storedPolicies.read(storage, namespace.uuid, [policy]);
  if (record === undefined) return [];
  // Uses are only recorded for stored rules.
  const isCounted = countedSince !== undefined && !needsParsing(record);
  const uses = new Map(Object.entries(usesOf(storage, namespace.uuid, policy)));
  const sinceByPolicy = new Map(Object.entries(record.since ?? {}));
  const isStandby = STANDBY.test(record.text);
  const rules = yield* rulesInSteps(record);
  return yield* mapInSteps(rules, (rule) => {
    const { path } = rule;
    const capabilities = everyCapability(rule);
    const used = uses.get(path) ?? {};
    // It is too early to know whether a recent rule is unused.
    const isOld = isCounted && Math.max(countedSince, sinceByPolicy.get(path) ?? 0) <= before;
    return {
      path,
      capabilities,
      lastUsedAtMs: Math.max(0, ...Object.values(used)) * DAY_MS,
      unused: isOld
        ? capabilities.filter(
            (capability) => capability !== 'deny' && (used[capability] ?? 0) <= before,
          )
        : [],
      isStandby: isStandby || isBuiltIn(policy, rule),
    };
  });
}

async function kindsIn(deps: HolderDeps, context: ReadContext): Promise<readonly HolderKind[]> {
  return [...(await rightsHolders(deps, context)), tokenHolders(deps, context, 'nobodys')];
}
