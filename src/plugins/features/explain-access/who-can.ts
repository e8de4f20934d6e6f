import { invalidRequest } from '../../../lib/index.ts';
import {
  type Capability,
  defineOperation,
  message,
  mountAt,
  type Operation,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import type { OperationPaths } from '../../../vault/mounts/index.ts';
import {
  type Acl,
  allowable,
  couldAllow,
  folderPath,
  needsApproval,
  readableFields,
} from '../../../vault/policy/index.ts';
import { whenRulesReady } from '../../../vault/policy-store/index.ts';
import { SEGMENT_BYTES_MAX } from '../../../vault/storage/index.ts';
import type { Authenticator } from '../../../vault/tokens/index.ts';
import { type HolderDeps, rightsHolders, scanHolders, tokenHolders } from './holders.ts';
import { linkingPaths } from './linking-paths.ts';

/** Paths below a mount with versioned secrets that aren't names of secrets. */
const NOT_A_SECRET =
  /^(?:data|metadata|delete|undelete|destroy|config|subkeys|move|copy|links|link-permissions)(?:\/|$)/;

const holder = message('WhoCanHolder', {
  kind: { type: 'string', about: 'policy, entity, group, role or token' },
  id: {
    type: 'string',
    about: 'The id of an entity or group, the accessor of a token, or the auth method of a role',
  },
  name: { type: 'string', about: 'The name' },
  policies: { type: { list: 'string' }, about: 'All policies that apply to it' },
  needsApproval: { type: 'bool', about: 'Whether others have to approve its requests' },
  readableFields: {
    type: { list: 'string' },
    sensitive: true,
    about: 'If it may read only some fields: their names',
  },
  through: {
    type: { list: 'string' },
    sensitive: true,
    about:
      'Unless it may read everything itself, without approval: the linking secrets that it may read',
  },
});

interface Holder {
  readonly kind: string;
  readonly id: string;
  readonly name: string;
  readonly policies: readonly string[];
  readonly needsApproval?: boolean;
  readonly readableFields?: readonly string[];
  readonly through?: readonly string[];
}

type Access = Pick<Holder, 'readableFields' | 'needsApproval' | 'through'>;

export interface WhoCanDeps extends HolderDeps {
  readonly paths: OperationPaths;
  readonly authenticator: Pick<Authenticator, 'findByHash' | 'guests'>;
}

/** Finds who may do something at a path, by the same rules that decide about requests. */
export function whoCan(deps: WhoCanDeps): Operation {
  return defineOperation({
    name: 'why.whoCan',
    summary: 'Lists the policies, users, groups, roles and tokens that may do something at a path',
    pathTemplate: 'sys/who-can',
    capability: 'read',
    needsSudo: () => true,
    request: {
      path: { type: 'string', sensitive: true, max: 4096, about: 'As in policies or commands' },
      capability: { type: 'string', max: 16, about: 'The capability; empty: read' },
      after: {
        type: 'string',
        max: SEGMENT_BYTES_MAX + 64,
        about: 'The `next` of the previous response',
      },
    },
    response: {
      revision,
      holders: { type: { list: { message: holder } }, about: 'Who may do it' },
      next: { type: 'string', about: 'Pass it as `after` to get more; empty: there are no more' },
      path: { type: 'string', sensitive: true, about: 'The path for policies' },
    },
    run: {
      kind: 'read',
      async handle(context, { path, capability, after }) {
        const wanted = capabilityOf(capability || 'read');
        const policyPath = pathInPolicies(context, path.replace(/^\/+/, ''), wanted);
        // `read` includes `use`, because a caller who can read a secret can send it anywhere.
        const enough: readonly Capability[] = wanted === 'use' ? ['use', 'read'] : [wanted];
        const part = { isPartEnough: wanted !== 'use' };
        const accessAt = (at: string) => {
          const uses = deps.paths.at(context, at);
          return (acl: Acl): Access | undefined => {
            const holds = acl.sides.every((side) =>
              enough.some((one) => couldAllow(side.acl, at, one, uses, part)),
            );
            if (!holds) return undefined;
            const fields = wanted === 'read' ? readableFields(acl, { path: at }) : undefined;
            // An agent and its person may have no field in common.
            if (fields?.length === 0) return undefined;
            const isControlled = acl.sides.some((side) =>
              enough
                .filter((one) => couldAllow(side.acl, at, one, uses, part))
                .every((one) => needsApproval(side.acl, at, one, uses)),
            );
            return {
              ...(fields && { readableFields: fields }),
              ...(isControlled && { needsApproval: true }),
            };
          };
        };
        const direct = accessAt(policyPath);
        const linking = (
          enough.includes('read') ? linkingPaths(deps.engines, context, policyPath) : []
        ).map((at) => ({ at, access: accessAt(at) }));
        const accessOf = (acl: Acl): Access | undefined => {
          const own = direct(acl);
          if (own !== undefined && !own.readableFields && !own.needsApproval) return own;
          const through = linking.flatMap(({ at, access }) => (access(acl) ? [at] : []));
          return through.length === 0 ? own : { ...own, through };
        };
        const found = await holdersOf(deps, context, policyPath, accessOf, after);
        return { ...found, path: policyPath };
      },
    },
  });
}

function capabilityOf(text: string): Capability {
  const found = allowable.find((capability) => capability === text);
  // `sudo` counts only together with another capability.
  if (found !== undefined && found !== 'sudo') return found;
  throw invalidRequest(`Cannot search for ${JSON.stringify(text)}: it is not a capability`);
}

async function holdersOf(
  deps: WhoCanDeps,
  context: ReadContext,
  path: string,
  accessOf: (acl: Acl) => Access | undefined,
  after: string,
) {
  const holders: Holder[] = [];
  const kinds = [...(await rightsHolders(deps, context)), tokenHolders(deps, context, 'all')];
  const { guests } = deps.authenticator;
  const { namespace } = context;
  const target = guests.namespaceOf(namespace, path);
  const isBelow = target.path !== namespace.path;
  const next = await scanHolders(context, kinds, after, async (kind, { acl, member, ...of }) => {
    const access = accessOf(
      isBelow && member
        ? await whenRulesReady(() => guests.aclIn(acl, namespace, member(), target))
        : acl,
    );
    if (access !== undefined) holders.push({ kind, ...of, ...access });
    return true;
  });
  return { holders, next };
}

/** Returns the path in policies for a secret as people write it ("secret/app/db"). A path to list ends with "/". */
function pathInPolicies(
  { storage, namespace }: Pick<ReadContext, 'storage' | 'namespace'>,
  path: string,
  capability: Capability,
): string {
  const isListed = capability === 'list' || capability === 'scan';
  const found = mountAt(storage, namespace.uuid, path);
  const isNamed = found?.mount.type === 'kv' && found.path !== '' && !NOT_A_SECRET.test(found.path);
  const policyPath = isNamed
    ? `${found.mount.path}/${isListed ? 'metadata' : 'data'}/${found.path}`
    : path;
  return isListed ? folderPath(policyPath) : policyPath;
}
