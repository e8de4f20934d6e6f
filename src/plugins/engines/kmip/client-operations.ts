import {
  defaultHttpName,
  defineOperation,
  type Operation,
  pluginError,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import { identifyClient } from './clients.ts';
import { type ItemRequest, type ItemResult, itemRequest, itemResult } from './item-messages.ts';
import { ROLE_PATH } from './role-operations.ts';
import {
  capitalized,
  impliedBy,
  type ServedName,
  servedNames,
  servedOperations,
} from './served-operations.ts';

type RunItem = typeof import('./objects/run-item.ts');
let handlers: RunItem | undefined;

/** Connected nodes stay linearizable, because a client that misses a new key creates a second one. */
const local = { by: 'own-outage' } as const;

/** One operation of the vault for each of KMIP. Only a node's KMIP port can send them. */
export function clientOperations(): readonly Operation[] {
  const served = servedNames.map((name) => {
    const { code: _, target, ...declared } = servedOperations[name];
    const { capability } = declared;
    const handle = async (c: ReadContext, item: ItemRequest): Promise<ItemResult> => {
      handlers ??= await import('./objects/run-item.ts');
      return await handlers.runItem(c, name, item);
    };
    return defineOperation({
      name: `kmip.${name}`,
      summary: `Runs ${capitalized(name)} for a client of the KMIP port, and refuses all other callers`,
      engine: 'kmip',
      pathTemplate: `${ROLE_PATH}/${pathBelowRole(name, '{id}')}`,
      ...declared,
      makesNew: target === 'new',
      ...(capability === 'read' ? { local } : {}),
      portClient: (c, item) => {
        const client = identifyClient(c, item, name);
        const implied = impliedBy(name, item.replaces).map((other) => ({
          path: `scope/${item.scope}/role/${item.role}/${pathBelowRole(other, item.id)}`,
          capability: servedOperations[other].capability,
        }));
        return client === undefined || implied.length === 0 ? client : { ...client, implied };
      },
      http: { hasOwnRoute: true },
      request: itemRequest,
      response: itemResult,
      run: capability === 'read' ? { kind: 'read', handle } : { kind: 'write', handle },
    });
  });
  return [...served, reject()];
}

function pathBelowRole(name: ServedName, id: string): string {
  const { target } = servedOperations[name];
  return `operation/${defaultHttpName(name)}${target === 'existing' || target === 'chosen' ? `/${id}` : ''}`;
}

function reject(): Operation {
  const { mount, scope, role, listener } = itemRequest;
  return defineOperation({
    name: 'kmip.reject',
    summary:
      'Records that the KMIP port has refused a malformed or unsupported request of a client',
    engine: 'kmip',
    pathTemplate: `${ROLE_PATH}/operation/rejected`,
    capability: 'read',
    portClient: identifyClient,
    local,
    http: { hasOwnRoute: true },
    request: { mount, scope, role, listener, reason: { type: 'string', about: 'What was wrong' } },
    response: { revision },
    run: {
      kind: 'read',
      handle(_, { reason }): Record<never, never> {
        throw pluginError('kmip.refused', reason);
      },
    },
  });
}
