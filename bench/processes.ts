// Measures one node with as many processes as the machine has cores, in turn with a node of one process: reads,
// logins, encryption and writes over HTTP, all at one port. The load generator, `wrk`, needs processor time, too, so two
// cores can't reach twice the rate.
//
//   npm run bench -- processes
//   npm run bench -- processes --only get --rounds 9
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connect } from '../src/client/index.ts';
import { type Case, type Load, load, measureBeside } from './beside.ts';
import { untilOnlyReads } from './first-reads.ts';
import { type Cell, renderCells } from './report.ts';
import { loadAllKeys } from './run-load.ts';

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    warm: { type: 'string', default: '8' },
    'in-flight': { type: 'string', default: '64' },
    processes: { type: 'string', default: String(availableParallelism()) },
  },
});
const how = {
  rounds: Number(flags.rounds),
  seconds: Number(flags.seconds),
  warmSeconds: Number(flags.warm),
  inFlight: Number(flags['in-flight']),
  withWrk: true,
};
const GOAL = 1.5;
const program = fileURLToPath(new URL('../dist/cli/main.js', import.meta.url));
const PORT = 24_700;

interface Node extends AsyncDisposable {
  readonly url: string;
  readonly token: string;
  readonly pid: number;
}

await using alone = await startNode(PORT, 1);
await using shared = await startNode(PORT + 10, Number(flags.processes));
const loadsOf = async (node: Node): Promise<Readonly<Record<string, Load>>> => {
  const { url, token, pid } = node;
  const headers = { 'x-vault-token': token };
  const put: Load = { call: 'http.put', urls: [url], headers, pids: [pid] };
  await loadAllKeys((seconds) => load(put, how, seconds));
  const get: Load = { ...put, call: 'http.get' };
  await untilOnlyReads((seconds) => load(get, how, seconds), { urls: [url], token });
  const post = (path: string, body: object): Load => ({
    ...put,
    call: 'http.post',
    post: { path, body: JSON.stringify(body) },
  });
  await ask(node, 'sys/mounts/transit', { type: 'transit' });
  await ask(node, 'transit/keys/bench', {});
  await ask(node, 'sys/auth/approle', { type: 'approle' });
  const role = 'auth/approle/role/bench';
  await ask(node, role, { token_ttl: '1h', token_policies: 'default', token_type: 'batch' });
  const { role_id } = await ask(node, `${role}/role-id`);
  const { secret_id } = await ask(node, `${role}/secret-id`, {});
  return {
    get,
    encrypt: post('transit/encrypt/bench', { plaintext: 'c2VjcmV0' }),
    login: post('auth/approle/login', { role_id, secret_id }),
    put,
  };
};
const [ours, peer] = [await loadsOf(shared), await loadsOf(alone)];
const cells: Cell[] = [];
for (const [name, one] of Object.entries(ours)) {
  const beside = peer[name];
  if (!name.includes(flags.only) || beside === undefined) continue;
  const goal = name === 'put' ? {} : { goal: GOAL };
  cells.push(await measureBeside({ name, ours: one, peer: beside, ...goal } satisfies Case, how));
}
process.stdout.write(renderCells(cells));
if (cells.some(({ goal, ratio }) => goal !== undefined && ratio < goal)) process.exitCode = 1;

/** Starts a cluster of one node. */
async function startNode(port: number, processes: number): Promise<Node> {
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-bench-'));
  const address = `127.0.0.1:${port}`;
  const config = {
    name: `processes-${processes}`,
    dataDir: join(folder, 'data'),
    api: { listen: address, insecurePlaintext: true },
    processes,
    peer: { listen: `127.0.0.1:${port + 1}` },
    bootstrap: true,
    standalone: true,
    seal: { slots: [{ name: 'dev', kind: 'dev' }] },
  };
  await writeFile(join(folder, 'node.json'), JSON.stringify(config));
  // The same flag as in the systemd unit.
  const args = [program, 'server', '-c', join(folder, 'node.json')];
  const server = spawn(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const isShared = processes > 1;
  const log = server.stdout.setEncoding('utf8');
  const said = async (text: string) => {
    for (let all = ''; !all.includes(text); ) [all] = [all + String((await once(log, 'data'))[0])];
  };
  const sharing = isShared ? said('A worker serves clients') : undefined;
  await said('Serving');
  const client = await connect({ addresses: [`http://${address}`] });
  const { rootToken } = await client.call('seal.init', {});
  await client.close();
  await sharing;
  return {
    url: `http://${address}`,
    token: String(rootToken),
    pid: server.pid ?? 0,
    async [Symbol.asyncDispose]() {
      server.kill();
      await once(server, 'exit');
      await rm(folder, { recursive: true, force: true });
    },
  };
}

async function ask(
  { url, token }: Node,
  path: string,
  body?: object,
): Promise<Readonly<Record<string, unknown>>> {
  const answer = await fetch(`${url}/v1/${path}`, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { 'x-vault-token': token },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  if (answer.status === 204) return {};
  const { data } = (await answer.json()) as { readonly data: Readonly<Record<string, unknown>> };
  return data;
}
