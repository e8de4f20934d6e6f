import { errorMessage, type Random, SeededRandom, sleep } from '../../src/lib/index.ts';
import type { NodeProcess } from '../environments/processes/node-process.ts';
import { pick, repeat, Violation } from '../operators/search-run.ts';
import { calling, type DamageRun, saveSnapshot } from './damage-run.ts';
import { AREAS, type Area, type Damage } from './file-damage.ts';
import { lead, type Move, type Turn } from './moves.ts';
import { readCopy } from './record-damage.ts';
import type { Stop } from './supervisor.ts';

/** A node must report a wrong record this soon after its start. */
const FOUND_MS_MAX = 30_000;
const REPORT = /store\.(?:corrupt|diverged)/;
const CIPHERTEXTS_A_ROUND = 6;
/** A node may lack the chosen kind of file, and zeros may hit zeros. */
const DAMAGE_TRIES = 4;
const STOP_DELAY_MS_MAX = 60;

/** Damages one node, lets something else happen, and waits until every node is right. @throws Violation */
export async function playRound(
  run: DamageRun,
  random: Random,
  { urn, harm }: { readonly urn: readonly Move[]; readonly harm: 'record' | 'bytes' },
): Promise<void> {
  const turn: Turn = { ...run, random, victim: pick(random, run.local.nodes), copies: [] };
  run.supervisor.mayExit = turn.victim;
  run.tally.events.push('round');
  await (harm === 'record' ? withWrongRecord : withWrongBytes)(turn, pick(random, urn));
  await checkNodes(run, CIPHERTEXTS_A_ROUND);
  await checkCopies(turn);
}

/** Waits until all nodes are healthy, and reads from each. */
export async function checkNodes(run: DamageRun, ciphertextsMax: number): Promise<void> {
  await repeat(run, 'see all nodes healthy', () =>
    calling(run, undefined, async (call) => {
      const { members } = await call('cluster.status', {});
      const unhealthy = members.find(({ healthy }) => !healthy);
      if (unhealthy !== undefined) throw new Error(`${unhealthy.name}: ${unhealthy.reason}`);
      await run.clients.settle(call);
    }),
  );
  for (const node of run.local.nodes) await checkNode(run, node, ciphertextsMax);
}

async function withWrongRecord(turn: Turn, move: Move): Promise<void> {
  const { victim, random, clients } = turn;
  await write(turn);
  const isAimed = random.below(2) === 0;
  // Only after an orderly stop is the last rotation in the state's files.
  await (isAimed ? stop(turn, 'stop') : stopDuringWrites(turn));
  const aim = isAimed ? clients.rotatedAt : undefined;
  count(turn, await turn.records.inflict(victim.dataDir, fork(random), aim));
  await damageFiles(turn, ['lock', 'identity', 'audit', 'notes']);
  const logged = (await victim.log()).length;
  const startedAtMs = Date.now();
  await turn.supervisor.start(victim);
  if (isAimed && move.copiesState !== true) {
    await play(turn, lead);
    await write(turn);
  }
  if (!isAimed || move !== lead) await play(turn, move);
  await write(turn);
  const foundAfterMs = await repeat(turn, 'see the damage reported', async () => {
    const line = (await victim.log())
      .slice(logged)
      .split('\n')
      .find((one) => REPORT.test(one));
    const atMs =
      line === undefined
        ? Date.now()
        : new Date((JSON.parse(line) as { time: string }).time).getTime();
    if (atMs - startedAtMs > FOUND_MS_MAX)
      throw new Violation(
        `${victim.name} has not found its wrong record within ${FOUND_MS_MAX} ms`,
      );
    if (line === undefined) throw new Error('not yet');
    return atMs - startedAtMs;
  });
  turn.tally.foundAfterMs.push(foundAfterMs);
}

async function withWrongBytes(turn: Turn, move: Move): Promise<void> {
  const { victim, random } = turn;
  const hasMove = random.below(3) === 0;
  const spared = hasMove && move.needsVictimsVote === true ? ['log', 'sidecar'] : [];
  const areas = (Object.keys(AREAS) as Area[]).filter(
    (area) => area === 'state' || (!spared.includes(area) && random.below(3) > 0),
  );
  const isRunning = random.below(6) === 0;
  if (isRunning) {
    turn.note(`${victim.name} is damaged while it runs`);
    await victim.signal('SIGSTOP');
    try {
      await damageFiles(turn, areas);
    } finally {
      await victim.signal('SIGCONT');
    }
    await checkNode(turn, victim, CIPHERTEXTS_A_ROUND);
  }
  // A node reads most files only when it starts, and no damage may wait there for that of the next node.
  await stopDuringWrites(turn);
  if (!isRunning) await damageFiles(turn, areas);
  await Promise.all([
    turn.supervisor.start(victim),
    repeat(turn, 'write', () => calling(turn, undefined, (call) => turn.clients.settle(call))),
  ]);
  await Promise.all([
    checkNode(turn, victim, CIPHERTEXTS_A_ROUND),
    hasMove ? play(turn, move) : undefined,
  ]);
}

async function damageFiles(turn: Turn, areas: readonly Area[]): Promise<void> {
  for (const area of areas) {
    const random = fork(turn.random);
    let damage: Damage | undefined;
    for (let left = DAMAGE_TRIES; left > 0; left--)
      damage ??= await turn.files.get(turn.victim)?.inflict(area, random);
    count(turn, damage);
  }
}

function count({ tally, note, victim }: Turn, damage: Damage | undefined): void {
  if (damage === undefined) return;
  tally.damages.push(damage);
  note(`${victim.name} gets: ${damage.kind}, ${damage.target} (${damage.detail})`);
}

async function stopDuringWrites(turn: Turn): Promise<void> {
  const { random, supervisor } = turn;
  const writing = write(turn);
  await sleep(turn.cluster.clock, random.below(STOP_DELAY_MS_MAX));
  await stop(turn, pick<Stop>(random, ['stop', supervisor.canCutPower ? 'power-cut' : 'kill']));
  await writing;
}

function stop({ note, tally, supervisor, victim }: Turn, how: Stop): Promise<void> {
  note(`${how} of ${victim.name}`);
  tally.events.push(how);
  return supervisor.stop(victim, how);
}

function write(turn: Turn): Promise<void> {
  const random = fork(turn.random);
  return calling(turn, undefined, (call) => turn.clients.write(call, random));
}

async function play(turn: Turn, move: Move): Promise<void> {
  turn.note(move.name);
  try {
    await move.play(turn);
    turn.tally.events.push(move.name);
  } catch (error) {
    turn.note(`${move.name} failed: ${errorMessage(error)}`);
  }
}

function checkNode(run: DamageRun, node: NodeProcess, ciphertextsMax: number): Promise<void> {
  return repeat(run, `read from ${node.name}`, () =>
    calling(run, node, (call) => run.clients.check(call, node.name, ciphertextsMax)),
  );
}

async function checkCopies(turn: Turn): Promise<void> {
  const { backups, checkedBackups, copies } = turn;
  await repeat(turn, 'read the verified backups', async () => {
    for (const name of await backups.listVerified()) {
      if (checkedBackups.has(name)) continue;
      copies.push(await readCopy(`the verified backup ${name}`, (await backups.find(name)).bytes));
      checkedBackups.add(name);
      turn.tally.events.push('verified-backup');
    }
  });
  if (copies.length === 0) return;
  const later = await repeat(turn, 'save a snapshot', () => saveSnapshot(turn, turn.victim));
  for (const copy of copies) turn.records.check(copy, later);
}

/** Files and timing vary between runs of a seed, and must not shift its other choices. */
export function fork(random: Random): Random {
  return new SeededRandom(random.below(2 ** 32));
}
