import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { eventually, TestCluster } from '../../harness/cluster.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from '../../harness/loopback-network.ts';
import { requirement } from '../../harness/requirements.ts';

/** A program for Vault that is set up and has data. Each method checks what its users would see. */
export interface Program {
  /** Reads everything that it has written so far, and writes something new. */
  expectWorking(): Promise<void>;
  /** Revokes its token, and recovers as the manual says. */
  expectRevocation(): Promise<void>;
  /** Replaces its key or its credential. */
  expectRotation(): Promise<void>;
}

export type Deployment = Awaited<ReturnType<typeof deploy>>;

export const clientProgram = (name: string) =>
  fileURLToPath(new URL(`../../../node_modules/.vault-clients/bin/${name}`, import.meta.url));

export const hasClientProgram = (name: string) =>
  requirement(
    name,
    existsSync(clientProgram(name)),
    'get micromamba, with which `npm run test:long` installs it',
  ) && hasLoopbackNetwork();

/** Three voters with TLS behind one address, because none of these programs takes several. */
export async function deploy(stack: AsyncDisposableStack) {
  const cluster = stack.use(await TestCluster.start({ voters: 3 }));
  const network = stack.use(await LoopbackNetwork.start());
  const client = await cluster.client();
  const leader = async () => cluster.node((await client.call('cluster.status', {})).leader);
  let backend = await leader();
  const balancer = createServer((socket) => {
    const { hostname, port } = new URL(`https://${backend.ready.apiAddress}`);
    pipeline(socket, connect(Number(port), hostname), socket, () => {});
  }).listen(0, '127.0.0.1');
  stack.defer(() => void balancer.close());
  await once(balancer, 'listening');
  const url = `https://127.0.0.1:${(balancer.address() as AddressInfo).port}`;
  await network.reach(url);

  /** Sends a request as root, and returns the response's body. */
  async function write(path: string, body: object = {}) {
    const headers = { 'x-vault-token': cluster.rootToken };
    const options = { method: 'POST', headers, ca: readFileSync(cluster.caFile), agent: false };
    const sent = request(`${url}/v1/${path}`, options).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const received = await text(response);
    if (Number(response.statusCode) >= 300) throw new Error(`${path}: ${received}`);
    return JSON.parse(received || '{}');
  }

  /** Returns a new token with the policy of this name. */
  async function tokenFor(name: string): Promise<string> {
    return (await write('auth/token/create', { policies: [name], period: '1h' })).auth.client_token;
  }

  /** Kills the leader. The address then leads to a follower, which must forward writes. */
  async function failOver(): Promise<void> {
    await (await leader()).stop('SIGKILL');
    await eventually(async () => (await leader()).running, 'another leader');
    const elected = await leader();
    backend = cluster.nodes.find((node) => node.running && node !== elected) ?? elected;
    await eventually(async () => Boolean(await write('cubbyhole/a', { a: 1 })), 'a write');
  }

  await write('sys/mounts/transit', { type: 'transit' });
  await write('sys/auth/approle', { type: 'approle' });
  for (const [name, policy] of policiesOfManual())
    await write(`sys/policies/acl/${name}`, { policy });
  return { url, caFile: cluster.caFile, network, stack, write, tokenFor, failOver };
}

/** The programs get only the rights that the manual names. */
function policiesOfManual(): [name: string, policy: string][] {
  const page = new URL('../../../docs/guides/migration/programs.md', import.meta.url);
  const blocks = readFileSync(page, 'utf8').matchAll(/`(\w+)\.hcl`:\s+```hcl\n(.*?)```/gs);
  return [...blocks].map(([, name = '', policy = '']) => [name, policy]);
}
