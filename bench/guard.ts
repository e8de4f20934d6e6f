// Compares the processor time of requests, a node's memory and the time of a command with the last release. Before a
// change is finished, this shows whether it made them more expensive, and in which folder.
//
// Two things make such times differ by more than most changes do. A machine's speed varies within seconds, so the builds
// take turns many times a second, with the same requests. And V8 optimises each process a little differently, so each
// round has new nodes.
//
//   npm run bench -- guard
//   npm run bench -- guard --only login --rounds 9
//   npm run bench -- guard --other dist              tests the guard: this must pass
//   npm run bench -- guard --other dist --plant 15   and this must fail, because one side wastes 15 % more time
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../test/harness/development-node.ts';
import { type Load, load } from './beside.ts';
import { type Command, commandTimes } from './command-time.ts';
import { type CpuProfile, PartsOfTime } from './leader-parts.ts';
import { type TurnLoad, timesInTurn } from './load/in-turn.ts';
import { median, PeakMemory, privateMegabytes, threadMicroseconds } from './measure.ts';
import { send } from './peers/hashicorp.ts';
import { releasedBuild } from './released-build.ts';
import { renderTable } from './report.ts';

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '7' },
    seconds: { type: 'string', default: '3' },
    warm: { type: 'string', default: '3' },
    other: { type: 'string' },
    plant: { type: 'string' },
  },
});
/** A request may cost this much more before it counts as slower. */
const RATIO_MAX = 1.05;
/** The same for memory, which also depends on when the collector has run. */
const MEMORY_RATIO_MAX = 1.2;
/** A ratio that is less than this above its limit may be chance, so it is decided by twice as many rounds. */
const NOISE = 0.03;
const COMMAND_RUNS = 15;
/**
 * A put takes another path once a secret has its ten versions. Until V8 has optimised that, too, its compiler takes up
 * to two fifths of a node's time, in bursts that differ between builds. A slow machine doesn't get there in seconds.
 */
const WARM_PUTS_PER_KEY = 14;
/**
 * Puts are measured this many times as long. They cause a full collection about every six seconds, and a shorter time
 * would contain that of only one build, in each round alike.
 */
const PUT_TIME_FACTOR = 6;
const PROFILE_MS = 2_000;
const how = { inFlight: 32, seconds: Number(flags.seconds) };
const program = fileURLToPath(new URL('../dist/cli/main.js', import.meta.url));
const hook = fileURLToPath(new URL('load/profile-hook.mjs', import.meta.url));

const other =
  flags.other === undefined
    ? await releasedBuild()
    : { commit: flags.other, program: resolve(flags.other, 'cli/main.js') };
const folder = await mkdtemp(join(tmpdir(), 'strongroom-guard-'));
const waste =
  flags.plant === undefined
    ? ''
    : `--import ${import.meta.resolve(`./load/waste-hook.mjs?${flags.plant}`)}`;
type Node = DevelopmentNode & { readonly caFile: string };
async function start(main: string, options = ''): Promise<Node> {
  const env = { NODE_OPTIONS: `--import ${hook} ${options}`, STRONGROOM_PROFILES: folder };
  const caFolder = await mkdtemp(join(folder, 'ca-'));
  const tls = ['--dev-tls', `--dev-tls-cert-dir=${caFolder}`];
  const node = await startDevelopmentNode([main], folder, env, tls);
  return { ...node, caFile: join(caFolder, 'vault-ca.pem') };
}

interface Cost {
  readonly ratioMax: number;
  /** The figures of this build and of the other one. */
  readonly rounds: (readonly number[])[];
  grown?: string;
}
const costs = new Map<string, Cost>();
const ratiosOf = ({ rounds }: Cost) => rounds.map(([own = 0, old = 0]) => own / old);
const isWorse = (cost: Cost) => !(median(ratiosOf(cost)) <= cost.ratioMax);
const isNarrowlyWorse = (cost: Cost) =>
  isWorse(cost) && median(ratiosOf(cost)) < cost.ratioMax + NOISE;

try {
  await playRounds();
  const narrow = [...costs].filter(([, cost]) => isNarrowlyWorse(cost)).map(([name]) => name);
  if (narrow.length > 0) {
    process.stderr.write(`More rounds follow, because of: ${narrow.join(', ')}\n`);
    await playRounds();
  }
} finally {
  await rm(folder, { recursive: true, force: true });
}
const rows = [...costs].map(([name, cost]) => {
  const ratios = ratiosOf(cost);
  return [
    name,
    ...[0, 1].map((side) => median(cost.rounds.map((round) => round[side] ?? 0)).toFixed(0)),
    median(ratios).toFixed(2),
    `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`,
    isWorse(cost) ? `WORSE${cost.grown ?? ''}` : 'ok',
  ];
});
process.stdout.write(
  renderTable([['cost', 'this build', other.commit, 'ratio', 'range of the rounds', ''], ...rows]),
);
if ([...costs.values()].some(isWorse)) process.exitCode = 1;

async function playRounds(): Promise<void> {
  const rounds = Number(flags.rounds);
  for (let round = 1; round <= rounds; round++) {
    process.stderr.write(`Round ${round} of ${rounds}\n`);
    await playRound(round === rounds);
  }
}

async function playRound(isLast: boolean): Promise<void> {
  await using before = await start(other.program);
  await using after = await start(program, waste);
  const oldLoads = await loadsOf(before);
  const ownLoads = await loadsOf(after);
  const commands = [kvGet(program, after), kvGet(other.program, before)];
  record('ms of "kv get"', await commandTimes(commands, COMMAND_RUNS), RATIO_MAX);
  const pids = [after.pid, before.pid];
  record('MB before the load', pids.map(privateMegabytes), MEMORY_RATIO_MAX);
  using peak = new PeakMemory(pids);
  const profiles: (() => Promise<void>)[] = [];
  for (const [name, own] of Object.entries(ownLoads)) {
    const old = oldLoads[name];
    const isChosen = name.includes(flags.only);
    // Puts always run, and first, because the reads need what they write.
    if (old === undefined || !(isChosen || name === 'put')) continue;
    // The first read of each secret is recorded by a write, some seconds later.
    const warmSeconds = Number(flags.warm) * (name === 'get' ? 3 : 1);
    await timesInTurn([own, old], warmSeconds, name === 'put' && isChosen ? WARM_PUTS_PER_KEY : 1);
    if (!isChosen) continue;
    const cost = record(
      `processor us of ${name}`,
      await timesInTurn([own, old], how.seconds * (name === 'put' ? PUT_TIME_FACTOR : 1)),
      RATIO_MAX,
    );
    // The load of a profile speaks only HTTP/1.1.
    if (isLast && isWorse(cost) && own.http2 === undefined)
      profiles.push(async () => {
        const { place, us } = await grownPart([before, old], [after, own]);
        cost.grown = `, most in ${place}, by ${us.toFixed(0)} us`;
      });
  }
  record('MB under load', peak.megabytes, MEMORY_RATIO_MAX);
  // They come last, because a profile changes the memory and the compiled code of a node.
  for (const profile of profiles) await profile();
}

function record(name: string, figures: readonly number[], ratioMax: number): Cost {
  const cost = costs.get(name) ?? { ratioMax, rounds: [] };
  cost.rounds.push(figures);
  costs.set(name, cost);
  return cost;
}

function kvGet(main: string, { address, caFile }: Node): Command {
  const target = { STRONGROOM_ADDR: address, STRONGROOM_CACERT: caFile };
  const env = { ...target, STRONGROOM_TOKEN: rootToken, HOME: folder };
  return { words: [process.execPath, main, 'kv', 'get', 'secret/guard'], env };
}

/** The part of the program that takes most time in addition to what it took before. */
async function grownPart(
  before: readonly [DevelopmentNode, Load],
  after: readonly [DevelopmentNode, Load],
): Promise<{ readonly place: string; readonly us: number }> {
  const [old, own] = [await partsOf(...before), await partsOf(...after)];
  let most = { place: 'nothing', us: 0 };
  for (const [place, us] of own) {
    const more = us - (old.get(place) ?? 0);
    if (more > most.us) most = { place, us: more };
  }
  return most;
}

/** Microseconds of each folder for one call. */
async function partsOf({ pid }: DevelopmentNode, asked: Load) {
  const loaded = load(asked, how, PROFILE_MS / 1000 + 2);
  // Starts after the generator has begun, and ends before it does.
  await sleep(PROFILE_MS);
  const used = threadMicroseconds(pid);
  process.kill(pid, 'SIGUSR2');
  await sleep(PROFILE_MS / 2);
  process.kill(pid, 'SIGUSR2');
  const microseconds = threadMicroseconds(pid) - used;
  const { perSecond } = await loaded;
  const profile = JSON.parse(
    await readFile(join(folder, `${pid}.cpuprofile`), 'utf8'),
  ) as CpuProfile;
  const parts = new PartsOfTime(false);
  parts.add(profile, { microseconds, calls: (perSecond * PROFILE_MS) / 2000 });
  return parts.perCall();
}

async function loadsOf(node: Node): Promise<Readonly<Record<string, TurnLoad>>> {
  const url = `https://${node.address}`;
  const access = { ca: await readFile(node.caFile, 'utf8'), token: rootToken };
  const headers = { 'x-vault-token': rootToken };
  const call = async (path: string, body?: object) =>
    (await send<{ data?: Record<string, unknown> } | undefined>(access, url, path, body))?.data ??
    {};
  await call('secret/data/guard', { data: { password: 'x' } });
  await call('sys/mounts/transit', { type: 'transit' });
  await call('transit/keys/guard', {});
  await call('sys/auth/approle', { type: 'approle' });
  await call('auth/approle/role/guard', { token_type: 'batch', token_ttl: '1h' });
  const { role_id } = await call('auth/approle/role/guard/role-id');
  const { secret_id } = await call('auth/approle/role/guard/secret-id', {});
  const shared = { urls: [url], headers, keys: 2_000, pids: [node.pid], caFile: node.caFile };
  const post = (path: string, body: object): TurnLoad => ({
    ...shared,
    call: 'http.post',
    post: { path, body: JSON.stringify(body) },
  });
  const put: TurnLoad = { ...shared, call: 'http.put' };
  return {
    put,
    get: { ...shared, call: 'http.get' },
    'HTTP/2 get': { ...shared, call: 'http.get', http2: 'open' },
    'new connection': { ...shared, call: 'http.get', http2: 'new', keys: 500 },
    login: post('auth/approle/login', { role_id, secret_id }),
    encrypt: post('transit/encrypt/guard', { plaintext: 'c2VjcmV0' }),
  };
}
