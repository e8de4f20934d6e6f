import {
  authResponse,
  decodeRecord,
  defineOperation,
  encodeRecord,
  type Plugin,
  revision,
  wrongCredentials,
} from '../../src/vault/index.ts';

interface Riddle {
  readonly answer: string;
  readonly policies: readonly string[];
  readonly groups: readonly string[];
}

const RIDDLE = 1;
const mount = { type: 'string', max: 512, about: 'Its name below "auth/"' } as const;
const name = { type: 'string', max: 64, about: 'Who is asked' } as const;
const answer = { type: 'string', max: 64, sensitive: true, about: 'The answer' } as const;

/** A small auth method like those of others. It accepts anybody who knows the answer. */
export function riddle(): Plugin {
  return {
    kind: 'auth',
    type: 'riddle',
    about: 'Lets in who knows the answer.',
    operations: [
      defineOperation({
        name: 'riddle.set',
        summary: 'Keeps the answer to a riddle, and what who knows it may do',
        pathTemplate: 'auth/{mount}/riddle/{name}',
        capability: 'update',
        auth: 'riddle',
        request: {
          mount,
          name,
          answer,
          policies: { type: { list: 'string' }, about: 'Of the token' },
          groups: { type: { list: 'string' }, about: 'Who knows it is in these' },
        },
        response: { revision },
        run: {
          kind: 'write',
          handle({ storage, mount: at }, asked) {
            const stored: Riddle = {
              answer: asked.answer,
              policies: asked.policies,
              groups: asked.groups,
            };
            storage.put(at.area(RIDDLE), [asked.name], encodeRecord(stored));
            return {};
          },
        },
      }),
      defineOperation({
        name: 'riddle.login',
        summary: 'Exchanges the answer for a token',
        pathTemplate: 'auth/{mount}/login',
        capability: 'update',
        auth: 'riddle',
        request: { mount, name, answer },
        response: authResponse,
        run: {
          kind: 'login',
          onAnyNode: true,
          handle(c, asked) {
            const stored = c.storage.get(c.mount.area(RIDDLE), [asked.name]);
            const known = stored === undefined ? undefined : decodeRecord<Riddle>(stored);
            if (known === undefined || known.answer !== asked.answer) throw wrongCredentials();
            return c.issueToken({
              policies: known.policies,
              displayName: `riddle-${asked.name}`,
              subject: asked.name,
              alias: { name: asked.name },
              ...(known.groups.length === 0 ? {} : { groups: known.groups }),
            });
          },
          renew(c, { subject, policies }) {
            const stored = c.storage.get(c.mount.area(RIDDLE), [subject]);
            if (stored === undefined) throw wrongCredentials();
            return {
              policies,
              alias: { name: subject },
              groups: decodeRecord<Riddle>(stored).groups,
            };
          },
        },
      }),
    ],
    records: { riddle: { number: RIDDLE, inRestore: 'data' } },
  };
}
