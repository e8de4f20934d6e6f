import {
  defineOperation,
  longPageFields,
  moreField,
  type Operation,
  pageOf,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { listNamespaces } from '../../../vault/namespaces/index.ts';
import { namespaceSegments } from '../../../vault/storage/index.ts';
import { guestNamespaces } from '../../../vault/tokens/index.ts';
import type { ListedDeps } from './listed-mounts.ts';
import { mayReach } from './may-reach.ts';

/** Lists the namespaces in which the caller can work, and doesn't reveal the others. */
export function reachableNamespaces(deps: ListedDeps): Operation {
  return defineOperation({
    name: 'namespace.listReachable',
    summary: 'Lists the namespaces directly below this one in which the caller has permissions',
    pathTemplate: 'sys/internal/ui/namespaces',
    capability: 'none',
    request: longPageFields,
    response: { revision, names: { type: { list: 'string' }, about: 'Sorted' }, more: moreField },
    run: {
      kind: 'read',
      async handle(context, request) {
        const above = namespaceSegments(context.namespace.path);
        const asGuest = await reachedAsGuest(deps, context);
        const isShown = (name: string) => asGuest.has(name) || mayReach(context, name);
        const page = { ...pageOf(request), isShown };
        const { namespaces, more } = await listNamespaces(context.storage, above, page);
        return { names: namespaces.map(({ path }) => path.split('/').at(-1) ?? ''), more };
      },
    },
  });
}

/** The names of the namespaces directly below in which, or further inside which, a group gives the caller a right. */
async function reachedAsGuest(
  { authenticator: { guests } }: ListedDeps,
  { caller, namespace, storage }: ReadContext,
): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  if (caller.identity === undefined) return names;
  const depth = namespaceSegments(namespace.path).length;
  const who = { home: caller.namespace, member: caller.identity };
  for await (const { namespace: inner } of guestNamespaces(guests, storage, who, namespace)) {
    const below = namespaceSegments(inner.path).slice(depth);
    const [name] = below;
    if (name === undefined || names.has(name)) continue;
    if (mayReach({ caller: guests.callerIn(caller, inner), namespace }, below.join('/')))
      names.add(name);
  }
  return names;
}
