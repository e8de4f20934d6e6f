import {
  defineOperation,
  type MessageSpec,
  type Plugin,
  pluginError,
  type RecordKind,
  revision,
} from '../../src/vault/index.ts';

const mount = { type: 'string', max: 512, about: 'Where the engine is mounted' } as const;
const path = { type: 'string', max: 512, sensitive: true, about: 'What it is for' } as const;
const setRequest = {
  mount,
  path,
  text: { type: 'string', sensitive: true, about: 'What to be reminded of' },
  atMs: { type: 'uint64', about: 'When' },
} as const satisfies MessageSpec;
const getRequest = { mount, path } as const satisfies MessageSpec;
const getResponse = {
  revision,
  text: { type: 'string', sensitive: true, about: 'What to be reminded of' },
  mark: { type: 'bytes', optional: true, about: 'Whatever its engine adds' },
} as const satisfies MessageSpec;
const PATH = '{mount}/reminders/{path}';
const REMINDER = 7;

/**
 * A small secrets engine like those of others. It stores texts until they expire.
 *
 * @param ended handles expired texts; by default, they are deleted.
 */
export function reminders(ended?: RecordKind['ended'], type = 'reminders'): Plugin {
  return {
    kind: 'secrets',
    type,
    about: 'Texts that come back at their time.',
    operations: [
      defineOperation({
        name: `${type}.set`,
        summary: 'Keeps a text until its time',
        pathTemplate: PATH,
        capability: 'create-or-update',
        engine: type,
        exists: (storage, at, request) => storage.has(at.area(REMINDER), [request.path]),
        request: setRequest,
        response: { revision },
        run: {
          kind: 'write',
          handle({ storage, mount: at }, request) {
            if (request.text === '') throw pluginError(`${type}.empty`, 'Cannot remind of nothing');
            const text = Buffer.from(request.text);
            storage.put(at.area(REMINDER), [request.path], text, { expiresAtMs: request.atMs });
            return {};
          },
        },
      }),
      defineOperation({
        name: `${type}.get`,
        summary: 'A text that is kept',
        pathTemplate: PATH,
        capability: 'read',
        engine: type,
        request: getRequest,
        response: getResponse,
        run: {
          kind: 'read',
          handle({ storage, mount: at }, request) {
            const text = storage.get(at.area(REMINDER), [request.path]);
            return { text: Buffer.from(text ?? []).toString() };
          },
        },
      }),
    ],
    errors: { [`${type}.empty`]: { grpc: 'INVALID_ARGUMENT', http: 400, retry: 'never' } },
    records: {
      reminder: {
        number: REMINDER,
        inRestore: 'data',
        ended:
          ended ?? ((c, at) => c.transact((storage) => storage.delete(c.mount.area(REMINDER), at))),
      },
    },
  };
}
