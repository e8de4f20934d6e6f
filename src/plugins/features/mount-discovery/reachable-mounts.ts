import { StrongroomError } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  type MessageSpec,
  message,
  type NamespaceRef,
  type Operation,
  type Plugin,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import {
  describedMounts,
  describedOwnMounts,
  mountPath,
  mountResponse,
  placeRequest,
} from '../../../vault/mounts/index.ts';
import { namespaceInside, requireUnlocked } from '../../../vault/namespaces/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { isListed, type ListedDeps, listedMounts } from './listed-mounts.ts';
import { mayReach } from './may-reach.ts';
import { reachableNamespaces } from './reachable-namespaces.ts';

const rule = message('GrantedRule', {
  path: { type: 'string', sensitive: true, about: 'The path, as in policies' },
  capabilities: { type: { list: 'string' }, about: 'The capabilities at this path' },
});
/** Clients send the whole path of a secret, because they don't know where its mount ends. */
const pathInMount = message('MountPlaceRequest', {
  path: { ...placeRequest.path, sensitive: true },
});
const nothing = {} as const satisfies MessageSpec;

/** Lets programs find the mounts that they can use. A caller with any right in a mount may know that it exists. */
export function mountDiscoveryPlugin(listed: ListedDeps): Plugin {
  return {
    kind: 'system',
    type: 'namespace',
    about: 'Shows callers the namespaces and mounts that they may use.',
    operations: reachOperations(listed),
  };
}

function reachOperations(listed: ListedDeps): readonly Operation[] {
  return [
    reachableNamespaces(listed),
    listedMounts(listed),
    defineOperation({
      name: 'namespace.findMount',
      summary: 'Shows the engine at a path, if the caller may use it',
      pathTemplate: 'sys/internal/ui/mounts/{path}',
      local: { by: 'caller' },
      capability: 'none',
      request: pathInMount,
      response: mountResponse,
      run: {
        kind: 'read',
        async handle(context, { path }) {
          const wanted = `${path}/`;
          const found = await mountOn(context, listed, wanted);
          const { guests } = listed.authenticator;
          const caller = guests.callerIn(context.caller, found?.namespace ?? context.namespace);
          const { namespace, wrapMs } = context;
          if (found !== undefined && mayReach({ caller, namespace }, found.mount.path)) {
            requireUnlocked(found.namespace);
            return found.mount;
          }
          // If policies deny access, this throws an error with an id that can be looked up for an explanation.
          new CallerRights({ caller, namespace, wrapMs }).demand(wanted, 'read');
          throw new StrongroomError(
            'auth.permission-denied',
            `There is no engine at "${wanted}", or none that the token may use`,
          );
        },
      },
    }),
    defineOperation({
      name: 'namespace.reachableMounts',
      summary: 'Lists the engines and auth methods that the caller may use',
      pathTemplate: 'sys/internal/ui/mounts',
      capability: 'none',
      request: nothing,
      response: {
        revision,
        secrets: { type: { list: { message: mountResponse } }, about: 'Engines' },
        auth: { type: { list: { message: mountResponse } }, about: 'Auth methods' },
      },
      run: {
        kind: 'read',
        async handle(context) {
          const { secrets, auth } = await describedMounts(context.storage, context.namespace.uuid);
          return {
            secrets: secrets.filter((secret) => isListed(secret) || mayReach(context, secret.path)),
            auth: auth.filter(
              (mount) => isListed(mount) || mayReach(context, mountPath('auth', mount.path)),
            ),
          };
        },
      },
    }),
    defineOperation({
      name: 'namespace.ownRules',
      summary: 'Shows all policy rules that apply to the caller, combined',
      pathTemplate: 'sys/internal/ui/resultant-acl',
      capability: 'read',
      request: nothing,
      response: {
        revision,
        root: { type: 'bool', about: 'Whether it may do everything' },
        rules: { type: { list: { message: rule } }, about: 'The rules, one for each path' },
      },
      run: {
        kind: 'read',
        handle({ caller, namespace }) {
          const { acl } = listed.authenticator.guests.callerIn(caller, namespace);
          const rules = acl.grants.map(({ path, capabilities }) => ({
            path,
            capabilities: [...capabilities].sort(),
          }));
          return { root: acl.isRoot, rules };
        },
      },
    }),
  ];
}

/** Finds the mount on a path, which may begin with namespaces below the requested one. */
async function mountOn(
  { storage, namespace: requested }: ReadContext,
  { namespaces }: ListedDeps,
  wanted: string,
) {
  let [namespace, before] = [requested, ''];
  for (;;) {
    const all = await everyMount(storage, namespace);
    const inside = wanted.slice(before.length);
    const mount = all.find((candidate) => inside.startsWith(`${candidate.path}/`));
    if (mount !== undefined)
      return { namespace, mount: { ...mount, path: `${before}${mount.path}` } };
    const first = inside.slice(0, inside.indexOf('/'));
    const inner = first === '' ? undefined : namespaceInside(namespaces, namespace, first);
    if (inner === undefined) return undefined;
    [namespace, before] = [inner, `${before}${first}/`];
  }
}

async function everyMount(storage: StorageView, { uuid }: NamespaceRef) {
  const { secrets, auth } = await describedMounts(storage, uuid);
  const own = describedOwnMounts(storage, uuid);
  return [
    ...secrets,
    ...auth.map((mount) => ({ ...mount, path: mountPath('auth', mount.path) })),
    ...own.map(({ kind, mount }) => ({ ...mount, path: mountPath(kind, mount.path) })),
  ];
}
