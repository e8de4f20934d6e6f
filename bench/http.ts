// Measures the HTTP API in turn with a bare `node:http` server that echoes JSON: reads and writes of secrets
// on the leader and on a read replica, and logins by AppRole, compared with writes. Then it measures how long
// it takes to look up a path in parsed policies.
//
//   npm run bench -- http
//   npm run bench -- http --only get --rounds 9
import { parseArgs } from 'node:util';
import { Acl } from '../src/vault/policy/acl.ts';
import { parsePolicy } from '../src/vault/policy/index.ts';
import { type Case, type Load, load, measureBeside } from './beside.ts';
import { untilOnlyReads } from './first-reads.ts';
import type { HttpCall } from './load/http1-requests.ts';
import { startEcho } from './peers/echo.ts';
import { type BenchNode, startStrongroom } from './peers/strongroom.ts';
import { type Cell, renderCells } from './report.ts';
import { loadAllKeys } from './run-load.ts';

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    warm: { type: 'string', default: '10' },
    'in-flight': { type: 'string', default: '64' },
  },
});
const RULES = 20;
const CHECKS = 1_000_000;
/** Goal for one check with parsed policies. */
const CHECK_US_MAX = 2;

const how = {
  rounds: Number(flags.rounds),
  seconds: Number(flags.seconds),
  warmSeconds: Number(flags.warm),
  inFlight: Number(flags['in-flight']),
};
await using cluster = await startStrongroom({ basePort: 24_800, replicas: 1 });
const leader = await cluster.leader();
await using echo = await startEcho();
const all = await besideEcho();
const cells: Cell[] = [];
for (const one of all.filter(({ name }) => name.includes(flags.only)))
  cells.push(await measureBeside(one, how));
process.stdout.write(renderCells(cells));
const checkUs = policyCheckUs();
process.stdout.write(
  `A path looked up in ${RULES} rules: ${checkUs.toFixed(2)} us (goal: under ${CHECK_US_MAX})\n`,
);
const isMissed = cells.some(({ goal, ratio }) => goal !== undefined && ratio < goal);
if (isMissed || checkUs >= CHECK_US_MAX) process.exitCode = 1;

async function besideEcho(): Promise<readonly Case[]> {
  const [replica] = cluster.replicas;
  if (replica === undefined) throw new Error('The cluster has no read replica');
  const peer: Load = { call: 'http.echo', urls: [echo.url], pids: [echo.pid] };
  const put = onNodes('http.put', [leader]);
  await fill(put);
  const login = {
    ...onNodes('http.post', [leader]),
    headers: {},
    post: { path: 'auth/approle/login', body: await prepareLogin() },
  };
  return [
    { name: 'get', ours: await readBefore(onNodes('http.get', [leader])), peer, goal: 0.5 },
    {
      name: 'get, replica',
      ours: await readBefore(onNodes('http.get', [replica])),
      peer,
      goal: 0.5,
    },
    { name: 'put', ours: put, peer },
    { name: 'put, replica', ours: onNodes('http.put', [replica]), peer },
    // A login may cost as much as two writes.
    { name: 'login, beside puts', ours: login, peer: put, goal: 0.5 },
  ];
}

function onNodes(call: HttpCall, nodes: readonly BenchNode[]): Load {
  const { token, caFile, pids, urlOf } = cluster;
  // Replicas are meant to answer from their own state.
  const isReplica = nodes.some(({ role }) => role === 'replica');
  const fresh = isReplica ? { 'x-strongroom-consistency': 'eventual' } : {};
  return {
    call,
    urls: nodes.map(urlOf),
    headers: { 'x-vault-token': token, ...fresh },
    caFile,
    pids,
  };
}

/** Writes the secrets that the reads need. */
function fill(put: Load): Promise<void> {
  return loadAllKeys((seconds) => load(put, how, seconds));
}

/** Reads each secret of our cluster for the first time. @returns the same load. */
async function readBefore(get: Load): Promise<Load> {
  const nodes = { urls: get.urls, token: cluster.token, caFile: get.caFile };
  await untilOnlyReads((seconds) => load(get, how, seconds), nodes);
  return get;
}

/** @returns the body of a login request. */
async function prepareLogin(): Promise<string> {
  await ask('POST', 'sys/auth/approle', { type: 'approle' });
  const role = 'auth/approle/role/bench';
  await ask('POST', role, { token_ttl: '1h', token_policies: 'default' });
  const { role_id } = await ask('GET', `${role}/role-id`);
  const { secret_id } = await ask('POST', `${role}/secret-id`, {});
  return JSON.stringify({ role_id, secret_id });
}

async function ask(
  method: string,
  path: string,
  body?: object,
): Promise<Readonly<Record<string, unknown>>> {
  const answer = await fetch(`${cluster.urlOf(leader)}/v1/${path}`, {
    method,
    headers: { 'x-vault-token': cluster.token },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  if (answer.status === 204) return {};
  const { data } = (await answer.json()) as { readonly data: Readonly<Record<string, unknown>> };
  return data;
}

/** Exact rules, prefixes and rules with "+", as for a typical team. The path matches a prefix. */
function policyCheckUs(): number {
  const rules = Array.from({ length: RULES }, (_, at) => {
    const path = [`secret/data/team${at}/db`, `secret/data/team${at}/*`, `secret/+/app${at}/x`];
    return `path "${path[at % 3]}" { capabilities = ["read", "create", "update"] }`;
  });
  const acl = Acl.of([parsePolicy(rules.join('\n'))]);
  const parameters = () => ({});
  const check = (count: number): number => {
    let allowed = 0;
    for (let at = 0; at < count; at++) {
      const path = `secret/data/team${(at % 6) * 3 + 1}/k${at % 997}`;
      if (acl.allows({ path, capability: 'read', sudo: false, parameters })) allowed++;
    }
    return allowed;
  };
  check(CHECKS / 10);
  const startedAt = performance.now();
  if (check(CHECKS) !== CHECKS) throw new Error('The policies of this bench allow what it asks');
  return ((performance.now() - startedAt) * 1000) / CHECKS;
}
