import { defineOperation, type Plugin, pluginError } from '../../src/vault/index.ts';

/** On disk: never renumber. */
const NOTICE = 1;
const mount = { type: 'string', max: 512, about: 'Where the engine is mounted' } as const;
const name = { type: 'string', max: 64, about: 'What the notice is called' } as const;
const picture = { type: 'bytes', max: 1024, about: 'What it shows' } as const;

/** Notices that everybody may read and write. They are pictures, which HTTP transfers unchanged. */
export function board(): Plugin {
  const shared = { engine: 'board', access: 'anonymous' } as const;
  return {
    kind: 'secrets',
    type: 'board',
    about: 'Keeps pictures for everybody.',
    records: { notice: { number: NOTICE, inRestore: 'data' } },
    errors: { 'board.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    operations: [
      defineOperation({
        ...shared,
        name: 'board.look',
        summary: 'Looks at a notice',
        pathTemplate: '{mount}/notice/{name}',
        capability: 'read',
        request: { mount, name },
        response: { picture },
        http: {
          rawAnswer: ({ picture: body }, { method }) => ({
            type: 'image/x-notice',
            headers: { 'cache-control': 'max-age=60', 'x-asked-by': method },
            body: body as Uint8Array,
          }),
        },
        run: {
          kind: 'read',
          handle(c, asked) {
            const found = c.storage.get(c.mount.area(NOTICE), [asked.name]);
            if (found === undefined) throw pluginError('board.not-found', 'No such notice');
            return { picture: found };
          },
        },
      }),
      defineOperation({
        ...shared,
        name: 'board.show',
        summary: 'Shows a picture that stands in the path, in base 64',
        pathTemplate: '{mount}/show/{picture}',
        policyPath: (asked) => `${asked.mount}/show`,
        capability: 'read',
        request: { mount, picture },
        response: { picture },
        http: { rawAnswer: ({ picture: body }) => ({ body: body as Uint8Array }) },
        run: { kind: 'read', handle: (_, asked) => ({ picture: asked.picture }) },
      }),
      defineOperation({
        ...shared,
        name: 'board.pin',
        summary: 'Pins up a notice',
        pathTemplate: '{mount}/notice/{name}',
        capability: 'update',
        request: { mount, name, picture },
        response: { bytes: { type: 'uint32', about: 'Of the picture' } },
        http: {
          bodyField: 'picture',
          bodyType: 'image/x-notice',
          rawAnswer: ({ bytes }) => ({
            status: 201,
            type: 'text/plain',
            body: `${Number(bytes)} bytes`,
          }),
        },
        run: {
          kind: 'write',
          handle(c, asked) {
            c.storage.put(c.mount.area(NOTICE), [asked.name], asked.picture);
            return { bytes: asked.picture.length };
          },
        },
      }),
      defineOperation({
        ...shared,
        name: 'board.sign',
        summary: 'Says who asks',
        pathTemplate: '{mount}/sign/{name}',
        capability: 'update',
        request: { mount, name },
        response: { signed: { type: 'string', about: 'By whom' } },
        run: {
          kind: 'procedure',
          async handle(c, asked) {
            const { result } = await c.transact((storage) =>
              storage.has(c.mount.area(NOTICE), [asked.name]),
            );
            return { signed: result ? c.caller.hash : '' };
          },
        },
      }),
    ],
  };
}
