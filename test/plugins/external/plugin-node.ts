import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AccountServer, buildPlugin, missingForPlugin, PLUGIN_FILE } from '../../../chaos/index.ts';
import { rootToken, startDevelopmentNode } from '../../harness/development-node.ts';
import { requirement } from '../../harness/requirements.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';

export const hasGo = requirement('Go', missingForPlugin() === undefined, 'get Go from go.dev');
/** The first build downloads and compiles the SDK. */
export const BUILD_MS = 900_000;

interface Body {
  readonly data: Readonly<Record<string, unknown>>;
  readonly auth: Readonly<Record<string, unknown>> & { readonly client_token: string };
  readonly lease_id: string;
  readonly lease_duration: number;
  readonly errors: readonly string[];
}

/** Starts a development node whose folder of plug-ins has ours, and the server of accounts. */
export async function startPluginNode() {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-test-')));
  const folder = join(home, 'plugins');
  const sha256 = await buildPlugin(folder);
  const server = await AccountServer.start();
  const flags = [`--dev-plugin-dir=${folder}`];
  const node = await startDevelopmentNode(['dist/cli/main.js'], home, { CANARY: 'of-node' }, flags);
  const variables = {
    HOME: home,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_INSECURE_PLAINTEXT: '1',
    STRONGROOM_TOKEN: rootToken,
    VAULT_ADDR: `http://${node.address}`,
  };
  /** Sends a request. A token of "" means none. */
  async function send(line: string, body?: object, token = rootToken) {
    const [method = '', path = ''] = line.split(' ');
    const response = await fetch(`http://${node.address}/v1/${path}`, {
      method,
      headers: token === '' ? {} : { 'x-vault-token': token },
      ...(body && { body: JSON.stringify(body) }),
    });
    const { status, headers } = response;
    const text = await response.text();
    return { ...(JSON.parse(text.startsWith('{') ? text : '{}') as Body), status, headers, text };
  }
  async function ok(...request: Parameters<typeof send>) {
    const response = await send(...request);
    if (response.status > 299)
      throw new Error(`${request[0]}: ${response.status} ${response.text}`);
    return response;
  }
  return {
    home,
    folder,
    sha256,
    share: Buffer.from(node.unsealKey, 'base64').toString(),
    server,
    send,
    ok,
    run: (line: string, token = rootToken) =>
      Strongroom.runWith({ ...variables, VAULT_TOKEN: token }, ...line.split(' ')),
    register: (kind: string, name: string, more: object = {}) =>
      ok(`PUT sys/plugins/catalog/${kind}/${name}`, {
        sha256,
        command: PLUGIN_FILE,
        args: [kind],
        ...more,
      }),
    async tokenWith(name: string, policy: string): Promise<string> {
      await ok(`PUT sys/policies/acl/${name}`, { policy });
      return (await ok('POST auth/token/create', { policies: [name] })).auth.client_token;
    },
    auditLog(): string {
      const own = readdirSync(home).find((name) => name.startsWith('strongroom-dev-')) ?? '';
      return readFileSync(join(home, own, 'audit.log'), 'utf8');
    },
    async [Symbol.asyncDispose]() {
      await node[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
      rmSync(home, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

export type PluginNode = Awaited<ReturnType<typeof startPluginNode>>;
