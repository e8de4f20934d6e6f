import { copyFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { errorMessage, SeededRandom } from '../../src/lib/index.ts';
import { machineClock } from '../environments/machine-clock.ts';
import { BackupStore, backupsOfNodes } from '../environments/processes/backup-store.ts';
import { LocalCluster } from '../environments/processes/local-cluster.ts';
import { planRemoval } from '../environments/processes/process-environment.ts';
import { HealPlan } from '../heal/heal-plan.ts';
import { beginStory, urnOf, Violation } from '../operators/search-run.ts';
import type { SeedOptions, SeedResult } from '../operators/search-seed.ts';
import { Clients } from './clients.ts';
import { calling, type DamageRun, type Tally } from './damage-run.ts';
import { FileDamage } from './file-damage.ts';
import { LoopDisk } from './loop-disk.ts';
import { moves } from './moves.ts';
import { checkNodes, fork, playRound } from './play-round.ts';
import { RecordDamage } from './record-damage.ts';
import { Supervisor } from './supervisor.ts';

/** At this speed a small state acts like a large one: a node serves for some seconds before it has checked it. */
const SLOW_RECORDS_PER_SECOND = 300;
const PAUSE_MS = 100;

export interface DamageOptions extends Omit<SeedOptions, 'rounds' | 'focus'> {
  /** The seed ends with the round that reaches this number. */
  readonly damages: number;
  readonly tally: Tally;
}

/** Starts the cluster of a seed, and damages one node after the other. */
export async function searchDamage(options: DamageOptions): Promise<SeedResult> {
  const { folder } = options;
  const healPlan = new HealPlan(folder, {
    scenario: 'damage',
    ground: 'processes',
    startedAt: new Date().toISOString(),
  });
  const disks = new Map<string, LoopDisk>();
  const local = await startCluster(options, healPlan, disks);
  let result: SeedResult;
  try {
    result = await searchOn(local, disks, options);
  } finally {
    await local[Symbol.asyncDispose]();
  }
  for (const id of ['processes', 'folder', ...local.nodes.map(({ dataDir }) => dataDir)])
    healPlan.remove(id);
  healPlan.done();
  if (result.kind === 'passed') await rm(folder, { recursive: true });
  return result;
}

function startCluster(
  { seed, program }: DamageOptions,
  healPlan: HealPlan,
  disks: Map<string, LoopDisk>,
): Promise<LocalCluster> {
  return LocalCluster.start({
    voters: 3,
    replicas: seed % 3 === 0 ? ['west'] : [],
    program,
    config: {
      processes: 1,
      backups: { ...backupsOfNodes, everyMs: 3_600_000 },
      integrity: checksSlowly(seed) ? { verifyRecordsPerSecondMax: SLOW_RECORDS_PER_SECOND } : {},
    },
    created: (folder) => planRemoval(healPlan, folder),
    async equip({ name, dataDir }) {
      const disk = seed % 2 === 1 ? await LoopDisk.create(dataDir, healPlan) : undefined;
      if (disk !== undefined) disks.set(name, disk);
      return {};
    },
    async ended() {
      for (const disk of disks.values()) await disk[Symbol.asyncDispose]();
    },
  });
}

function checksSlowly(seed: number): boolean {
  return seed % 5 === 2;
}

async function searchOn(
  local: LocalCluster,
  disks: ReadonlyMap<string, LoopDisk>,
  options: DamageOptions,
): Promise<SeedResult> {
  const { folder, tally } = options;
  const { signal, failed, story, note } = beginStory(options);
  using supervisor = new Supervisor(local.nodes, disks, {
    signal,
    fail: (error) => failed.abort(error),
    exit({ name }) {
      note(`${name} has exited`);
      tally.events.push('exit');
    },
  });
  const run: DamageRun = {
    cluster: { clock: machineClock },
    pauseMs: PAUSE_MS,
    signal,
    note,
    local,
    supervisor,
    tally,
    clients: new Clients(),
    files: new Map(local.nodes.map((node) => [node, new FileDamage(node.dataDir)])),
    records: new RecordDamage(),
    backups: new BackupStore(local.folder),
    checkedBackups: new Set(),
  };
  try {
    await playRounds(run, options);
    signal.throwIfAborted();
    const speed = checksSlowly(options.seed) ? 'slow' : 'fast';
    return {
      kind: 'passed',
      about: `${local.nodes.length} nodes, ${disks.size} loop devices, ${speed} checks`,
    };
  } catch (thrown) {
    failed.abort(thrown);
    const error: unknown = signal.reason;
    note(inspect(error));
    await writeFile(join(folder, 'story.log'), `${story.join('\n')}\n`);
    for (const { name, logFile } of local.nodes)
      await copyFile(logFile, join(folder, `${name}.log`));
    return {
      kind: error instanceof Violation ? 'violation' : 'undecided',
      about: errorMessage(error),
    };
  }
}

async function playRounds(run: DamageRun, { seed, damages }: DamageOptions): Promise<void> {
  const random = new SeededRandom(seed);
  const urn = urnOf(moves, random);
  await calling(run, undefined, (call) => run.clients.prepare(call, fork(random)));
  // From here on, the records are in tables, and a rebuild needs another node.
  if (seed % 4 !== 0) await calling(run, undefined, (call) => call('cluster.scrub', { upTo: 0 }));
  const end = run.tally.damages.length + damages;
  for (let round = 1; run.tally.damages.length < end; round++) {
    run.note(`round ${round}`);
    // Only a slow check lets a wrong record meet requests.
    const harm = random.below(6) < (checksSlowly(seed) ? 5 : 1) ? 'record' : 'bytes';
    await playRound(run, fork(random), { urn, harm });
  }
  await checkNodes(run, Number.POSITIVE_INFINITY);
}
