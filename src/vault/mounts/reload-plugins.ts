import { invalidRequest } from '../../lib/index.ts';
import { revision } from '../plugin/common-fields.ts';
import { defineOperation, type Operation } from '../plugin/define-operation.ts';

/** Accepts a request to reload plug-ins and does nothing, because ours are part of the node. */
export function reloadOperation(): Operation {
  return defineOperation({
    name: 'namespace.reloadPlugins',
    summary: 'Has no effect, because engines are part of the node; kept for existing programs',
    pathTemplate: 'sys/plugins/reload/backend',
    capability: 'update',
    needsSudo: () => true,
    http: { responseForm: 'nothing' },
    request: {
      plugin: { type: 'string', max: 128, about: 'A type of engine or auth method' },
      mounts: { type: { list: 'string' }, max: 1000, about: 'Paths of mounts, instead of a type' },
      scope: { type: 'string', max: 16, about: '"global" for the whole cluster; no effect' },
    },
    response: { revision },
    run: {
      kind: 'read',
      handle(_, { plugin, mounts }) {
        if ((plugin === '') === (mounts.length === 0))
          throw invalidRequest('exactly one of "plugin" or "mounts" must be provided');
        return {};
      },
    },
  });
}
