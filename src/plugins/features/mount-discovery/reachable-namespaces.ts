import {
  defineOperation,
  longPageFields,
  moreField,
  type Operation,
  pageOf,
  revision,
} from '../../../vault/index.ts';
import { listNamespaces } from '../../../vault/namespaces/index.ts';
import { namespaceSegments } from '../../../vault/storage/index.ts';
import { mayReach } from './may-reach.ts';

/** Lists the namespaces in which the caller can work, and doesn't reveal the others. */
export function reachableNamespaces(): Operation {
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
        const page = { ...pageOf(request), isShown: (name: string) => mayReach(context, name) };
        const { namespaces, more } = await listNamespaces(context.storage, above, page);
        return { names: namespaces.map(({ path }) => path.split('/').at(-1) ?? ''), more };
      },
    },
  });
}
