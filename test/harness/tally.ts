import {
  defineOperation,
  NamedRecords,
  type Plugin,
  revision,
  storeOf,
} from '../../src/vault/index.ts';

/** On disk: never renumber. */
const COUNT = 1;
const request = {
  mount: { type: 'string', max: 512, about: 'Where the engine is mounted' },
  name: { type: 'string', max: 64, about: 'What is counted' },
} as const;
const fields = { count: { type: 'uint64', about: 'How often' } } as const;

const counts = new NamedRecords<{ readonly count: number }>({
  type: 'tally',
  what: 'Count',
  path: '{mount}/count/{name}',
  request,
  store: storeOf(COUNT),
  readableFields: fields,
});

export function tally(): Plugin {
  return {
    kind: 'secrets',
    type: 'tally',
    about: 'Counts things.',
    records: { count: { number: COUNT, inRestore: 'data' } },
    errors: { 'tally.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    actions: ['add'],
    operations: [
      counts.merge({ summary: 'Sets a count', fields, checked: (wanted) => wanted }),
      ...counts.others(),
      defineOperation({
        name: 'tally.add',
        summary: 'Counts one more',
        pathTemplate: `${counts.path}/add`,
        capability: 'update',
        engine: 'tally',
        request,
        response: { revision, ...fields },
        run: {
          kind: 'write',
          handle(c, { name }) {
            const count = (counts.read(c, name)?.count ?? 0) + 1;
            counts.write(c, name, { count });
            return { count };
          },
        },
      }),
    ],
  };
}
