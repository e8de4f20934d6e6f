import type { Uuid } from '../../../barrier/index.ts';
import { identityArea, identityKind } from '../../../vault/identity/index.ts';
import {
  defineOperation,
  type MessageSpec,
  type Operation,
  type Plugin,
  revision,
  systemKind,
} from '../../../vault/index.ts';
import { namespacesWithin, rootNamespace } from '../../../vault/namespaces/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import type { RecordArea } from '../../../vault/storage/index.ts';
import { activityOperations, clientKind } from './activity-operations.ts';

const total = { type: 'uint64', about: 'In the whole cluster' } as const;
const nothing = {} as const satisfies MessageSpec;

/** `counter.*`: totals for capacity planning. */
export function counterPlugin(): Plugin {
  return {
    kind: 'system',
    type: 'counter',
    about: 'Counts tokens, entities and clients.',
    forms: { putSettings: { title: 'Client counts' } },
    operations: [
      counter('counter.tokens', 'Counts the tokens, except batch tokens, which are not stored', {
        httpName: 'service_tokens',
        pathTemplate: 'sys/internal/counters/tokens',
        areaIn: (namespace) => systemArea(namespace, systemKind.token),
      }),
      counter('counter.entities', 'Counts the entities', {
        httpName: 'entities',
        pathTemplate: 'sys/internal/counters/entities',
        // Counts names, because entities that were merged into others have left a record but no name.
        areaIn: (namespace) => identityArea(namespace, identityKind.entityName),
      }),
      ...activityOperations(),
    ],
    records: { client: clientKind },
  };
}

function counter(
  name: string,
  summary: string,
  of: {
    readonly httpName: string;
    readonly pathTemplate: string;
    areaIn(namespace: Uuid): RecordArea;
  },
): Operation {
  return defineOperation({
    name,
    summary,
    pathTemplate: of.pathTemplate,
    capability: 'read',
    rootNamespaceOnly: true,
    request: nothing,
    response: {
      revision,
      total: {
        ...total,
        httpName: 'counters',
        toHttp: (total: number) => ({ [of.httpName]: { total: total } }),
      },
    },
    run: {
      kind: 'read',
      async handle({ storage }) {
        let found = 0;
        for await (const { uuid } of namespacesWithin(storage, rootNamespace))
          found += await storage.count(of.areaIn(uuid), []);
        return { total: found };
      },
    },
  });
}
