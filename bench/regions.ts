// Measures what clients in a distant region get, with 80 ms each way. Exits with 1 if a goal is missed.
//
//   npm run bench -- regions
//   npm run bench -- regions --only reads,catch-up      the other parts are local and outage
//
// Times are medians. Clients use Vault's HTTP API, and name no consistency.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { eventually } from '../src/cli/local-cluster/index.ts';
import { errorMessage } from '../src/lib/index.ts';
import { median } from './measure.ts';
import { renderTable } from './report.ts';
import {
  LOG_KEEP_BYTES,
  type NodeName,
  ROUND_TRIP_MS,
  SOCKETS_MAX,
  ThreeRegions,
} from './three-regions.ts';

const READ_TRIPS_MAX = 1.2;
const READS_PER_SECOND = 200;
const WRITES_PER_SECOND = 10;
const LOAD_MS = 4_000;
const CATCH_UP_RATIO_MAX = 1.3;
const SLOW_BYTES_PER_SECOND = 125_000;
const BREAK_EVERY_MS = 10_000;
/** The backlog: one huge secret and many others, 2 MB together. */
const BACKLOG_SIZES = [900_000, ...Array.from({ length: 55 }, () => 20_000)];
const BACKLOG_BYTES = BACKLOG_SIZES.reduce((sum, bytes) => sum + bytes);
/** Longer than every limit that applies without the outage setting. */
const OUTAGE_MS = 12_000;
const WAIT_MS_MAX = 90_000;
const PLAINTEXT = 'c2VjcmV0';

const replicas = { 'west-1': 'first replica', 'west-2': 'second replica, worker' } as const;
const parts = { reads, local, outage, 'catch-up': catchUp };
const { values } = parseArgs({ options: { only: { type: 'string' } } });
const chosen = values.only?.split(',') ?? Object.keys(parts);
if (!chosen.every((name) => name in parts)) {
  throw new Error(`--only takes some of ${Object.keys(parts).join(',')}`);
}

const rows = [['with 80 ms each way', 'measured', 'goal', '']];
await using regions = await ThreeRegions.start();
const root = await regions.cluster.client({ addresses: [regions.node('east-1').ready.apiAddress] });
const write = (path: string, body: object = {}) => regions.send('east-1', path, { body });
const logins = await prepare();
for (const [name, measure] of Object.entries(parts)) {
  if (!chosen.includes(name)) continue;
  try {
    await connectAll();
    await measure();
  } catch (error) {
    process.stderr.write(`${errorMessage(error)}\n`);
    report(name, 'failed', '', false);
  }
}
process.stdout.write(renderTable(rows));

function report(what: string, measured: string, goal: string, isMet: boolean): void {
  process.stderr.write(`${what}: ${measured}\n`);
  rows.push([what, measured, goal, isMet ? 'met' : 'MISSED']);
  if (!isMet) process.exitCode = 1;
}

async function prepare(): Promise<Record<'batch' | 'service', object>> {
  await write('sys/mounts/bulk', { type: 'kv', options: { version: '1' } });
  await write('sys/mounts/transit', { type: 'transit' });
  await write('transit/keys/data');
  await write('transit/keys/signer', { type: 'ed25519' });
  await write('secret/data/app', { data: { password: 'example' } });
  await write('sys/policies/acl/app', {
    policy:
      'path "secret/*" { capabilities = ["read"] }\npath "transit/*" { capabilities = ["update"] }',
  });
  await write('sys/auth/approle', { type: 'approle' });
  const createRole = async (type: string) => {
    const role = `auth/approle/role/${type}`;
    await write(role, { token_type: type, token_ttl: '1h', token_policies: 'app' });
    const roleId = await regions.send('east-1', `${role}/role-id`);
    const secretId = await write(`${role}/secret-id`);
    return { role_id: roleId.data?.['role_id'], secret_id: secretId.data?.['secret_id'] };
  };
  await eventually(() => regions.node('west-2').hasServingWorker(), 'a worker serves', WAIT_MS_MAX);
  return { batch: await createRole('batch'), service: await createRole('service') };
}

async function connectAll(): Promise<void> {
  regions.connect('asia');
  regions.connect('west');
  await Promise.all((['west-1', 'west-2', 'asia-1'] as const).map(untilCurrent));
}

/** Resolves when a node has everything that was written before. */
function untilCurrent(name: NodeName): Promise<void> {
  const headers = { 'x-strongroom-consistency': 'linearizable' };
  const isCurrent = async () => Boolean(await regions.send(name, 'secret/data/app', { headers }));
  return eventually(isCurrent, `${name} has caught up`, WAIT_MS_MAX);
}

async function timed(action: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await action();
  return performance.now() - startMs;
}

async function oneByOne(action: () => Promise<unknown>): Promise<number> {
  const tookMs: number[] = [];
  for (let count = 0; count < 9; count++) tookMs.push(await timed(action));
  return median(tookMs);
}

/** Starts requests on a schedule, because clients that wait for each other would fall in step with the rounds. */
async function atRate(perSecond: number, action: () => Promise<unknown>): Promise<number> {
  const requests = Array.from({ length: (perSecond * LOAD_MS) / 1000 }, async (_, at) => {
    await sleep((at * 1000) / perSecond);
    return await timed(action);
  });
  return median(await Promise.all(requests));
}

function inTrips(ms: number): string {
  return `${ms.toFixed(0)} ms, ${(ms / ROUND_TRIP_MS).toFixed(2)} round trips`;
}

async function reads(): Promise<void> {
  for (const name of ['west-1', 'west-2', 'asia-1'] as const) {
    const read = () => regions.send(name, 'secret/data/app');
    // Opens connections a few at a time, because many handshakes at once would stall the proxies in this process.
    for (let length = 4; length <= SOCKETS_MAX; length += 4)
      await Promise.all(Array.from({ length }, read));
    // Lets every process on the way compile its code.
    await atRate(READS_PER_SECOND, read);
    const judge = (what: string, ms: number) =>
      report(what, inTrips(ms), `at most ${READ_TRIPS_MAX}`, ms <= READ_TRIPS_MAX * ROUND_TRIP_MS);
    judge(
      `linearizable read: ${name === 'asia-1' ? 'distant voter' : replicas[name]}`,
      await oneByOne(read),
    );
    const [loadedMs] = await Promise.all([
      atRate(READS_PER_SECOND, read),
      atRate(WRITES_PER_SECOND, () => write('bulk/busy', { value: 'x' })),
    ]);
    judge(`  at ${READS_PER_SECOND} reads and ${WRITES_PER_SECOND} writes a second`, loadedMs);
  }
  if ((await regions.node('west-2').workerReads()) === 0)
    throw new Error('No worker served a read');
}

/** Logs in, and reads the first secret. @returns the token */
async function startProgram(name: NodeName, type: keyof typeof logins): Promise<string> {
  const { auth } = await regions.send(name, 'auth/approle/login', {
    body: logins[type],
    token: '',
  });
  const token = auth?.client_token ?? '';
  await regions.send(name, 'secret/data/app', { token });
  return token;
}

async function local(): Promise<void> {
  // The first rule is refused while any member is slow to respond.
  const allow = () => root.call('consistency.set', { stalenessMs: 5_000 }).then(() => true);
  await eventually(allow, 'local reads are allowed', WAIT_MS_MAX);
  await connectAll();
  for (const name of ['west-1', 'west-2'] as const) {
    const token = await startProgram(name, 'service');
    const send = (path: string, body?: object) => () => regions.send(name, path, { body, token });
    const cases = [
      ['read', 0, send('secret/data/app')],
      ['encrypt', 0, send('transit/encrypt/data', { plaintext: PLAINTEXT })],
      ['sign', 0, send('transit/sign/signer', { input: PLAINTEXT })],
      ['login and secret, batch token', 0, () => startProgram(name, 'batch')],
      ['login and secret, service token', 1, () => startProgram(name, 'service')],
    ] as const;
    for (const [what, trips, action] of cases) {
      const ms = await oneByOne(action);
      const goal = trips === 0 ? 'no round trip' : 'one round trip';
      report(
        `once allowed, ${what}: ${replicas[name]}`,
        inTrips(ms),
        goal,
        Math.floor(ms / ROUND_TRIP_MS) <= trips,
      );
    }
  }
}

async function outage(): Promise<void> {
  await root.call('consistency.set', {
    outageMs: 24 * 3_600_000,
    outageRoles: { items: ['batch', 'service'] },
  });
  const encrypted = await write('transit/encrypt/data', { plaintext: PLAINTEXT });
  const body = { ciphertext: encrypted.data?.['ciphertext'] };
  await connectAll();
  regions.disconnect('west', 'stall');
  await sleep(OUTAGE_MS);
  for (const name of ['west-1', 'west-2'] as const) {
    const ms = await oneByOne(async () => {
      await startProgram(name, 'batch');
      const token = await startProgram(name, 'service');
      const { data } = await regions.send(name, 'transit/decrypt/data', { body, token });
      if (data?.['plaintext'] !== PLAINTEXT) throw new Error(`${name} decrypted something else`);
    });
    const what = `cut off, ${OUTAGE_MS / 1000} s into an allowed day: ${replicas[name]}`;
    report(what, `${ms.toFixed(0)} ms`, 'log in, read, decrypt', true);
  }
}

async function writeBacklog(folder: number): Promise<void> {
  for (const [at, bytes] of BACKLOG_SIZES.entries()) {
    await write(`bulk/${folder}/${at}`, { value: randomBytes((bytes * 3) / 4).toString('base64') });
  }
}

async function snapshotsReceived(): Promise<number> {
  const metrics = await fetch(`http://${regions.node('west-1').ready.metricsAddress}/metrics`);
  return Number(/^strongroom_replication_snapshots_total (\d+)$/m.exec(await metrics.text())?.[1]);
}

/**
 * Times a region from the link's return until each node has served a linearizable read. Only one copy of the secrets'
 * own bytes counts. The proxies give a second node a megabit of its own, so the time of its traffic is added.
 */
async function timeCatchUp(what: string, names: readonly NodeName[], bytes: number): Promise<void> {
  const extraBytes = () => names.slice(1).reduce((sum, name) => sum + regions.remoteBytes(name), 0);
  const bytesBefore = extraBytes();
  const tookMs = await timed(() => Promise.all(names.map(untilCurrent)));
  const seconds = tookMs / 1000 + (extraBytes() - bytesBefore) / SLOW_BYTES_PER_SECOND;
  const ratio = seconds / (bytes / SLOW_BYTES_PER_SECOND);
  report(
    `${bytes / 1e6} MB at 1 Mbit/s: ${what}`,
    `${seconds.toFixed(1)} s, ${ratio.toFixed(2)} of the bytes' time`,
    `at most ${CATCH_UP_RATIO_MAX}`,
    ratio <= CATCH_UP_RATIO_MAX,
  );
}

async function catchUp(): Promise<void> {
  const west = ['west-1', 'west-2'] as const;
  const snapshots = await snapshotsReceived();
  for (const region of ['west', 'asia'] as const) regions.disconnect(region, 'cut');
  await Promise.all([writeBacklog(0), sleep(OUTAGE_MS)]);
  for (const region of ['west', 'asia'] as const) regions.connect(region, SLOW_BYTES_PER_SECOND);
  await Promise.all([
    timeCatchUp('two replicas, by the log', west, BACKLOG_BYTES),
    timeCatchUp('voter, by the log', ['asia-1'], BACKLOG_BYTES),
  ]);

  regions.connect('asia');
  regions.disconnect('west', 'cut');
  for (let bytes = 0; bytes < 3 * LOG_KEEP_BYTES; bytes += BACKLOG_BYTES) await writeBacklog(1);
  await untilCurrent('asia-1');
  regions.connect('west', SLOW_BYTES_PER_SECOND);
  using _breaks = setInterval(() => regions.resetConnections('west'), BREAK_EVERY_MS);
  await timeCatchUp(
    `two replicas, by a snapshot, a break every ${BREAK_EVERY_MS / 1000} s`,
    west,
    2 * BACKLOG_BYTES,
  );
  const received = (await snapshotsReceived()) - snapshots;
  if (received !== 1) throw new Error(`The replica began ${received} snapshots instead of one`);
}
