// Compares the processor time of requests, a node's memory and the time of a command with the last release, in four
// minutes. Before a change is finished, this shows whether it made them more expensive, and in which folder. Both builds
// are loaded in turn, so other programs affect both.
//
//   npm run bench -- guard
//   npm run bench -- guard --only login --rounds 9
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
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
import { median, privateMegabytes, threadMicroseconds } from './measure.ts';
import { releasedBuild } from './released-build.ts';
import { renderTable } from './report.ts';

const { values: flags } = parseArgs({
  allowPositionals: true,
  options: {
    only: { type: 'string', default: '' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    warm: { type: 'string', default: '6' },
  },
});
/** A request may cost this much more before it counts as slower. */
const RATIO_MAX = 1.05;
/** The same for memory, which also depends on when the collector has run. */
const MEMORY_RATIO_MAX = 1.2;
const COMMAND_RUNS = 21;
const PROFILE_MS = 2_000;
const how = { inFlight: 32, seconds: Number(flags.seconds) };
const program = fileURLToPath(new URL('../dist/cli/main.js', import.meta.url));
const hook = fileURLToPath(new URL('load/profile-hook.mjs', import.meta.url));

const released = releasedBuild();
const folder = await mkdtemp(join(tmpdir(), 'strongroom-guard-'));
const environment = {
  NODE_OPTIONS: `--enable-source-maps --import ${hook}`,
  STRONGROOM_PROFILES: folder,
};
const start = (main: string) => startDevelopmentNode([main], folder, environment);
try {
  await using before = await start(released.program);
  await using after = await start(program);
  const [old, own] = [await loadsOf(before), await loadsOf(after)];
  const rows: string[][] = [];
  const costs = [['cost', 'ratio', 'this build', released.commit]];
  const addCost = (name: string, [ours = 0, theirs = 0]: readonly number[], max: number) => {
    if (ours / theirs > max) process.exitCode = 1;
    costs.push([name, (ours / theirs).toFixed(2), ours.toFixed(0), theirs.toFixed(0)]);
  };
  const megabytes = () => [after, before].map(({ pid }) => privateMegabytes(pid));
  const commands = [kvGet(program, after), kvGet(released.program, before)];
  addCost('ms of "kv get"', await commandTimes(commands, COMMAND_RUNS), RATIO_MAX);
  addCost('MB before the load', megabytes(), MEMORY_RATIO_MAX);
  /** The most that each build has had right after a load, because an idle node gives memory back. */
  const peaks = new Map<number, number>();
  const measured = async (one: Load) => {
    const sample = await load(one, how);
    for (const pid of one.pids)
      peaks.set(pid, Math.max(peaks.get(pid) ?? 0, privateMegabytes(pid)));
    return sample;
  };
  for (const [name, ours] of Object.entries(own)) {
    const theirs = old[name];
    const isChosen = name.includes(flags.only);
    // Puts always run, and first, because the reads need what they write.
    if (theirs === undefined || !(isChosen || name === 'put')) continue;
    for (const one of [theirs, ours]) await load(one, how, Number(flags.warm));
    if (!isChosen) continue;
    const ratios: number[] = [];
    for (let round = 0; round < Number(flags.rounds); round++) {
      // The builds take turns at going first, so that neither gains from the order.
      const isOursFirst = round % 2 === 1;
      const first = await measured(isOursFirst ? ours : theirs);
      const second = await measured(isOursFirst ? theirs : ours);
      const [ofOurs, beside] = isOursFirst ? [first, second] : [second, first];
      ratios.push(ofOurs.serverCpuUs / beside.serverCpuUs);
    }
    const ratio = median(ratios);
    if (ratio > RATIO_MAX) process.exitCode = 1;
    const grown = await grownPart([before, theirs], [after, ours]);
    const range = `${Math.min(...ratios).toFixed(2)} to ${Math.max(...ratios).toFixed(2)}`;
    rows.push([name, ratio.toFixed(2), range, `${grown.place}, by ${grown.us.toFixed(0)} us`]);
  }
  process.stdout.write(
    renderTable([
      [
        'request',
        `processor time beside ${released.commit}`,
        'range of the rounds',
        'what grew most',
      ],
      ...rows,
    ]),
  );
  const underLoad = [after, before].map(({ pid }) => peaks.get(pid) ?? 0);
  if (peaks.size > 0) addCost('MB under load', underLoad, MEMORY_RATIO_MAX);
  process.stdout.write(`\n${renderTable(costs)}`);
} finally {
  await rm(folder, { recursive: true, force: true });
}

function kvGet(main: string, { address }: DevelopmentNode): Command {
  const target = { STRONGROOM_ADDR: address, STRONGROOM_INSECURE_PLAINTEXT: '1' };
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

async function loadsOf(node: DevelopmentNode): Promise<Readonly<Record<string, Load>>> {
  const url = `http://${node.address}`;
  const headers = { 'x-vault-token': rootToken };
  const ask = async (method: string, path: string, body?: object) => {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) };
    const answer = await fetch(`${url}/v1/${path}`, { method, headers, ...sent });
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    const text = await answer.text();
    return text === '' ? {} : (JSON.parse(text) as { data: Record<string, unknown> }).data;
  };
  await ask('POST', 'secret/data/guard', { data: { password: 'x' } });
  await ask('POST', 'sys/mounts/transit', { type: 'transit' });
  await ask('POST', 'transit/keys/guard');
  await ask('POST', 'sys/auth/approle', { type: 'approle' });
  await ask('POST', 'auth/approle/role/guard', { token_type: 'batch', token_ttl: '1h' });
  const { role_id } = await ask('GET', 'auth/approle/role/guard/role-id');
  const { secret_id } = await ask('POST', 'auth/approle/role/guard/secret-id', {});
  const shared = { urls: [url], headers, pids: [node.pid] };
  const post = (path: string, body: object): Load => ({
    ...shared,
    call: 'http.post',
    post: { path, body: JSON.stringify(body) },
  });
  const put: Load = { ...shared, call: 'http.put' };
  return {
    put,
    get: { ...shared, call: 'http.get' },
    login: post('auth/approle/login', { role_id, secret_id }),
    encrypt: post('transit/encrypt/guard', { plaintext: 'c2VjcmV0' }),
  };
}
