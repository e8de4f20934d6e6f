import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

let cluster: TestCluster;
let client: StrongroomClient;
let ca: string;

/** Each call opens a connection of its own, so the node spreads them over its processes. */
function ask(
  method: string,
  path: string,
  { token = cluster.rootToken, body = undefined as object | undefined, wrap = '' } = {},
): Promise<{ status: number; remaining: unknown; body: ReturnType<typeof JSON.parse> }> {
  const [host, port] = cluster.node(1).ready.apiAddress.split(':');
  return new Promise((resolve, reject) => {
    const headers = { 'x-vault-token': token, ...(wrap && { 'x-vault-wrap-ttl': wrap }) };
    const sent = request(
      {
        host,
        port,
        method,
        path: `/v1/${path}`,
        ca,
        headers,
        agent: false,
        checkServerIdentity: () => undefined,
      },
      (answer) => {
        const pieces: Buffer[] = [];
        answer.on('data', (piece) => pieces.push(piece));
        answer.on('end', () => {
          const text = Buffer.concat(pieces).toString();
          resolve({
            status: answer.statusCode ?? 0,
            remaining: answer.headers['x-ratelimit-remaining'],
            body: /^[{[]/.test(text) ? JSON.parse(text) : text,
          });
        });
      },
    );
    sent.on('error', reject);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

const times = <T>(count: number, act: (at: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, at) => act(at)));

/** The ids of the processes beside the main one. */
async function workers(): Promise<number[]> {
  const { stdout } = await promisify(execFile)('ps', ['-eo', 'pid,ppid,args']);
  const { pid } = cluster.node(1).ready;
  return stdout
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(
      ([, parent, ...args]) => Number(parent) === pid && args.join(' ').includes('worker-main'),
    )
    .map(([own]) => Number(own));
}

const untilShared = () =>
  eventually(async () => {
    const [own] = await workers();
    const log = readFileSync(cluster.node(1).logFile, 'utf8');
    const latest = log.split('A worker has ended').at(-1) ?? '';
    return own !== undefined && latest.includes('A worker serves clients');
  }, 'a second process serves clients');

beforeAll(async () => {
  cluster = await TestCluster.start({ voters: 1, config: { processes: 2 } });
  ca = readFileSync(cluster.caFile, 'utf8');
  client = await cluster.client();
  await untilShared();
});
afterAll(() => cluster[Symbol.asyncDispose]());

test('whichever process answers, a read sees every write that was answered before', async () => {
  for (let round = 1; round <= 20; round++) {
    await ask('POST', 'secret/data/counter', { body: { data: { round } } });
    const read = await times(6, () => ask('GET', 'secret/data/counter'));
    expect(read.map(({ body }) => body.data.data.round)).toEqual(Array(6).fill(round));
  }
});

test('a new engine and a new namespace can be used at once, at whichever process', async () => {
  for (let round = 1; round <= 5; round++) {
    await ask('POST', `sys/mounts/kv${round}`, { body: { type: 'kv' } });
    await ask('POST', `sys/namespaces/team${round}`);
    const used = await times(4, (at) => ask('POST', `kv${round}/a${at}`, { body: { x: 1 } }));
    const named = await times(4, () => ask('GET', `team${round}/sys/mounts`));
    expect([...used, ...named].map(({ status }) => status)).toEqual([
      ...Array(4).fill(204),
      ...Array(4).fill(200),
    ]);
  }
});

test('a revoked token, a refusal and a quota count for the whole node', async () => {
  const { token } = await client.call('token.create', { policies: ['default'] });
  const lookup = () => ask('GET', 'auth/token/lookup-self', { token });
  expect((await times(4, lookup)).map(({ status }) => status)).toEqual(Array(4).fill(200));
  const refused = await times(4, () => ask('GET', 'secret/data/counter', { token }));
  expect(refused.map(({ status }) => status)).toEqual(Array(4).fill(403));
  await client.call('token.revoke', { token });
  const late = await times(6, () => ask('GET', 'secret/data/counter', { token }));
  expect(late.map(({ status }) => status)).toEqual(Array(6).fill(403));

  const quota = { rate: 3, interval: '1h', path: 'secret/' };
  await ask('POST', 'sys/quotas/rate-limit/three', { body: quota });
  const asked = await times(12, () => ask('GET', 'secret/data/counter'));
  await ask('DELETE', 'sys/quotas/rate-limit/three');
  expect(asked.filter(({ status }) => status === 200)).toHaveLength(3);
  expect(asked.filter(({ status }) => status === 429)).toHaveLength(9);
});

test('the audit log is one chain with a request and a response for each read', async () => {
  const path = cluster.node(1).config.audit?.files?.[0]?.path ?? '';
  const reads = () => readFileSync(path, 'utf8').match(/"operation":"kv.get"/g)?.length ?? 0;
  const before = reads();
  await times(20, () => ask('GET', 'secret/data/counter'));
  expect(reads() - before).toBe(40);
  const records = readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(records.map(({ sequence }) => sequence)).toEqual(records.map((_, at) => at + 1));
});

test('encryption, snapshots, and errors are the same at every process', async () => {
  await ask('POST', 'sys/mounts/transit', { body: { type: 'transit' } });
  await ask('POST', 'transit/keys/team');
  const plaintext = 'c2VjcmV0';
  const sealed = await times(6, () => ask('POST', 'transit/encrypt/team', { body: { plaintext } }));
  const opened = await times(6, (at) =>
    ask('POST', 'transit/decrypt/team', { body: sealed[at]?.body.data }),
  );
  expect(opened.map(({ body }) => body.data.plaintext)).toEqual(Array(6).fill(plaintext));
  const missing = await times(4, () => ask('GET', 'secret/data/missing'));
  expect(missing.map(({ status }) => status)).toEqual(Array(4).fill(404));

  const sizes = await times(4, async () => {
    let bytes = 0;
    await using one = await cluster.client();
    for await (const chunk of one.saveSnapshot()) bytes += chunk.length;
    return bytes;
  });
  expect(Math.min(...sizes)).toBeGreaterThan(1_000);
});

/** How many reads had this outcome, as the metrics of the node say. */
const countOf = async (outcome: string) => {
  // Several programs may ask for the metrics at the same time.
  const texts = await times(3, () => ask('GET', 'sys/metrics?format=prometheus'));
  const line = `strongroom_vault_requests_total{operation="kv.get",outcome="${outcome}"} `;
  const counts = texts.map(({ body }) => Number(String(body).split(line)[1]?.split('\n')[0] ?? 0));
  expect(new Set(counts).size).toBe(1);
  return counts[0] ?? 0;
};

test('a caller who was refused by any process can ask why, and a request is counted once', async () => {
  const { token } = await client.call('token.create', { policies: ['default'] });
  const before = [await countOf('ok'), await countOf('auth.permission-denied')];
  const refused = await times(6, () => ask('GET', 'secret/data/counter', { token }));
  await times(6, () => ask('GET', 'secret/data/counter'));
  const after = [await countOf('ok'), await countOf('auth.permission-denied')];
  expect(after.map((count, at) => count - (before[at] ?? 0))).toEqual([6, 6]);

  const watched = await times(6, async () => {
    await using other = await cluster.client({ token });
    const events = other.watch({ mount: 'secret', path: 'team' })[Symbol.asyncIterator]();
    return await events.next().catch((error: Error) => error.message);
  });
  const texts = [...refused.map(({ body }) => JSON.stringify(body)), ...watched.map(String)];
  const ids = texts.map((text) => /strongroom why (\S+?)[")]/.exec(text)?.[1]);
  const explained = await Promise.all(ids.map((id) => ask('GET', `sys/why/${id}`)));
  expect(explained.map(({ status }) => status)).toEqual(Array(12).fill(200));
});

test('a repeated login is recorded and counted once, and refused everywhere when its secret id has ended', async () => {
  const role = 'auth/approle/role/job';
  await ask('POST', 'sys/auth/approle', { body: { type: 'approle' } });
  await ask('POST', role, { body: { token_type: 'batch', role_id: 'job' } });
  const { secret_id } = (await ask('POST', `${role}/secret-id`)).body.data;
  const logIn = () =>
    ask('POST', 'auth/approle/login', { token: '', body: { role_id: 'job', secret_id } });
  const answers = [];
  for (let round = 0; round < 4; round++) answers.push(...(await times(6, logIn)));
  const tokens = answers.map(({ body }) => body.auth.client_token);
  expect(new Set(tokens).size).toBe(24);
  const used = await Promise.all(
    tokens.map((token) => ask('GET', 'auth/token/lookup-self', { token })),
  );
  expect(used.map(({ body }) => body.data.meta.role_name)).toEqual(Array(24).fill('job'));
  const log = readFileSync(cluster.node(1).config.audit?.files?.[0]?.path ?? '', 'utf8');
  expect(log.match(/"operation":"approle.login"/g)).toHaveLength(48);
  const metrics = await ask('GET', 'sys/metrics?format=prometheus');
  expect(metrics.body).toContain('strongroom_logins_total{method="approle",outcome="let-in"} 24\n');

  await ask('POST', `${role}/secret-id/destroy`, { body: { secret_id } });
  expect((await times(6, logIn)).map(({ status }) => status)).toEqual(Array(6).fill(400));
});

test('a quota counts what a client sends, though the node needs several steps for it', async () => {
  const quota = { rate: 6, interval: '1h', path: 'secret/' };
  await ask('POST', 'sys/quotas/rate-limit/six', { body: quota });
  const asked = await times(8, () => ask('GET', 'secret/data/counter', { wrap: '60' }));
  await ask('DELETE', 'sys/quotas/rate-limit/six');
  expect(asked.filter(({ status }) => status === 200)).toHaveLength(6);
});

test('every answer says what is left of a quota, if that is configured', async () => {
  const configure = (isOn: boolean) =>
    ask('POST', 'sys/quotas/config', { body: { enable_rate_limit_response_headers: isOn } });
  await configure(true);
  const quota = { rate: 7, interval: '1h', path: 'secret/' };
  await ask('POST', 'sys/quotas/rate-limit/seven', { body: quota });
  const answers = await times(6, () => ask('GET', 'secret/data/counter'));
  await ask('DELETE', 'sys/quotas/rate-limit/seven');
  await configure(false);
  expect(answers.map(({ remaining }) => String(remaining)).sort()).toEqual([
    '1',
    '2',
    '3',
    '4',
    '5',
    '6',
  ]);
});

test('an answer without content has the same status at every process', async () => {
  await ask('POST', 'sys/mounts/totp', { body: { type: 'totp' } });
  const key = { generate: true, issuer: 'Bank', account_name: 'ann', exported: false };
  const made = await times(6, (at) => ask('POST', `totp/keys/k${at}`, { body: key }));
  expect(made.map(({ status }) => status)).toEqual(Array(6).fill(204));
});

test('a process that hangs is replaced, and its clients are not left waiting', async () => {
  const [hanging = Number.NaN] = await workers();
  process.kill(hanging, 'SIGSTOP');
  const answers = await times(6, () => ask('GET', 'secret/data/counter').catch(() => undefined));
  expect(answers.some((answer) => answer?.status === 200)).toBe(true);
  await eventually(async () => {
    const [next] = await workers();
    return next !== undefined && next !== hanging;
  }, 'another process takes its place');
  await untilShared();
});

test('if a process is killed, the others continue, and a new one replaces it', async () => {
  const [killed = Number.NaN] = await workers();
  const before = await countOf('ok');
  process.kill(killed, 'SIGKILL');
  const answers = await times(6, () => ask('GET', 'secret/data/counter').catch(() => undefined));
  expect(answers.some((answer) => answer?.status === 200)).toBe(true);
  await eventually(async () => {
    const [next] = await workers();
    return next !== undefined && next !== killed;
  }, 'another process is started');
  await untilShared();
  expect(await countOf('ok')).toBeGreaterThanOrEqual(before);
});

test('a sealed node answers nothing anywhere, and its workers end with it', async () => {
  await client.call('seal.seal', {});
  const sealed = await times(6, () => ask('GET', 'secret/data/counter'));
  expect(sealed.map(({ status }) => status)).toEqual(Array(6).fill(503));
  const [worker = Number.NaN] = await workers();
  await cluster.node(1).stop('SIGKILL');
  await eventually(() => Promise.resolve(!isAlive(worker)), 'the worker has ended');
});

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
