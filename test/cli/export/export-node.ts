import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { rootToken, startDevelopmentNode } from '../../harness/development-node.ts';
import { VaultApi } from '../../harness/everything/vault-api.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';

const main = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));

/**
 * Starts a development node, whose one custodian consents to what the test asks for.
 * @param runWith runs a command; by default, in a process of the built program.
 */
export async function startNode(
  runWith: typeof Strongroom.runWith = (...all) => Strongroom.runWith(...all),
) {
  const home = mkdtempSync(join(tmpdir(), 'strongroom-export-'));
  const node = await startDevelopmentNode([main], home);
  const url = `http://${node.address}`;
  const http = new VaultHttp({ addresses: [url], token: rootToken });
  const api = new VaultApi(http);
  const share = Buffer.from(node.unsealKey, 'base64').toString();
  const run = (line: string, token = rootToken, variables = {}) =>
    runWith(
      {
        HOME: home,
        STRONGROOM_ADDR: node.address,
        STRONGROOM_INSECURE_PLAINTEXT: '1',
        STRONGROOM_TOKEN: token,
        OTHER: rootToken,
        SHARE: share,
        ...variables,
      },
      ...line.split(' '),
    );
  /** Runs an export that waits for the custodians. @returns the id of its request. */
  const ask = async (line: string, token?: string) => {
    const { status, err } = await run(line, token);
    expect({ status, err }).toEqual({ status: 3, err: expect.stringContaining('consent') });
    return /\b[0-9a-f]{32}\b/.exec(err)?.[0] ?? '';
  };
  const agree = (id: string) => api.as('').write(`sys/export/consent/${id}`, { share });
  return {
    home,
    address: node.address,
    url,
    api,
    run,
    ask,
    agree,
    async runAgreed(line: string, token?: string) {
      await agree(await ask(line, token));
      return await run(line, token);
    },
    /** Creates a token with this policy. */
    async tokenFor(name: string, policy: string): Promise<string> {
      await api.write(`sys/policies/acl/${name}`, { policy });
      return (await api.ask('POST auth/token/create', { policies: [name] })).auth.client_token;
    },
    async [Symbol.asyncDispose]() {
      http[Symbol.dispose]();
      await node[Symbol.asyncDispose]();
      rmSync(home, { recursive: true });
    },
  };
}

export type Node = Awaited<ReturnType<typeof startNode>>;

export const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
