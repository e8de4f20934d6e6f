import { revision } from '../plugin/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/define-operation.ts';
import { message } from '../plugin/message.ts';
import type { Plugin } from '../plugin/plugin.ts';

const plugin = message('KnownPlugin', {
  kind: { type: 'string', about: '"secrets" or "auth"' },
  type: { type: 'string', about: 'The type, as in a mount' },
  about: { type: 'string', about: 'A description' },
});

/** Lists the built-in plug-ins. None can be added through the API, which would let callers run code. */
export function catalogueOperation(plugins: readonly Plugin[]): Operation {
  return defineOperation({
    name: 'namespace.listPlugins',
    summary: 'Lists the engines and auth methods that can be mounted',
    pathTemplate: 'sys/plugins/catalog',
    alsoAt: ['sys/plugins/catalog/{kind}', 'sys/plugins/catalog/{kind}/{name}'],
    capability: 'read',
    request: {},
    response: {
      revision,
      plugins: { type: { list: { message: plugin } }, about: 'By kind and type' },
    },
    run: {
      kind: 'read',
      handle: () => ({
        plugins: plugins
          .filter(({ kind }) => kind !== 'system')
          .map(({ kind, type, mountedAs = type, about }) => ({ kind, type: mountedAs, about }))
          .sort((a, b) => (`${a.kind} ${a.type}` < `${b.kind} ${b.type}` ? -1 : 1)),
      }),
    },
  });
}
