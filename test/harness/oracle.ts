import {
  authResponse,
  defineOperation,
  encodeRecord,
  type Plugin,
  revision,
  wrongCredentials,
} from '../../src/vault/index.ts';

const ACCOUNT = 1;
const mount = { type: 'string', max: 512, about: 'Its name below "auth/"' } as const;
const name = { type: 'string', max: 64, about: 'Who asks' } as const;

/** Answers for the external system. A test decides how and when. */
export type Oracle = (name: string, signal: AbortSignal) => Promise<boolean>;

/** An auth method with accounts that an external system confirms. */
export function oracle(ask: Oracle): Plugin {
  return {
    kind: 'auth',
    type: 'oracle',
    about: 'Lets in whom the oracle approves of.',
    operations: [
      defineOperation({
        name: 'oracle.set',
        summary: 'Makes an account',
        pathTemplate: 'auth/{mount}/account/{name}',
        capability: 'update',
        auth: 'oracle',
        request: { mount, name, policies: { type: { list: 'string' }, about: 'Of the token' } },
        response: { revision },
        run: {
          kind: 'write',
          handle({ storage, mount: at }, asked) {
            storage.put(at.area(ACCOUNT), [asked.name], encodeRecord(asked.policies));
            return {};
          },
        },
      }),
      defineOperation({
        name: 'oracle.login',
        summary: 'Gives a token to whom the oracle approves of',
        pathTemplate: 'auth/{mount}/login',
        capability: 'update',
        auth: 'oracle',
        request: { mount, name },
        response: authResponse,
        run: {
          kind: 'login',
          async prove(c, asked) {
            await c.storage.list(c.mount.area(ACCOUNT), [], { limit: 100 });
            const stored = c.storage.get(c.mount.area(ACCOUNT), [asked.name]);
            if (stored === undefined || !(await ask(asked.name, c.signal)))
              throw wrongCredentials();
            const policies = JSON.parse(Buffer.from(stored).toString()) as readonly string[];
            return (login) =>
              login.issueToken({ policies, displayName: asked.name, subject: asked.name });
          },
          async renew({ signal }, { subject, policies }) {
            if (!(await ask(subject, signal))) throw wrongCredentials();
            return { policies };
          },
        },
      }),
    ],
    records: { account: { number: ACCOUNT, inRestore: 'data' } },
  };
}
