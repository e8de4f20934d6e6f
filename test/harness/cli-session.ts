import { fileURLToPath } from 'node:url';
import { rootToken, startDevelopmentNode } from './development-node.ts';
import { Strongroom } from './strongroom-process.ts';

const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

/**
 * Starts a development node, and runs the built command line against it.
 * @param home the home folder of both, which the caller removes.
 */
export async function startCliSession(home: string) {
  const node = await startDevelopmentNode([main], home);
  const variables = {
    HOME: home,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_INSECURE_PLAINTEXT: '1',
    STRONGROOM_TOKEN: rootToken,
  };
  /** Sends a request of the HTTP API, which prepares a test faster than a command. @returns its body. */
  const http = async (line: string, body?: object, token = rootToken) => {
    const [method = '', path = ''] = line.split(' ');
    const response = await fetch(`http://${node.address}/v1/${path}`, {
      method,
      headers: { 'x-vault-token': token },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${line}: ${response.status} ${text}`);
    return JSON.parse(text || '{}') as {
      readonly auth: { readonly client_token: string };
      readonly data: Readonly<Record<string, unknown>>;
    };
  };
  return {
    address: node.address,
    http,
    run: (line: string, more: Readonly<Record<string, string>> = {}) =>
      Strongroom.runWith({ ...variables, ...more }, ...line.split(' ')),
    /** Creates a user with a policy of the same name, and returns the token of their login. */
    async login(user: string, policy: string): Promise<string> {
      const { data: methods } = await http('GET sys/auth');
      if (!('userpass/' in methods)) await http('POST sys/auth/userpass', { type: 'userpass' });
      await http(`PUT sys/policies/acl/${user}`, { policy });
      await http(`POST auth/userpass/users/${user}`, { password: 'right', policies: user });
      const { auth } = await http(`POST auth/userpass/login/${user}`, { password: 'right' });
      return auth.client_token;
    },
    [Symbol.asyncDispose]: () => node[Symbol.asyncDispose](),
  };
}

export type CliSession = Awaited<ReturnType<typeof startCliSession>>;
