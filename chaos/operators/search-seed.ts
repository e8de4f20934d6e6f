import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { errorMessage, type Random, SeededRandom } from '../../src/lib/index.ts';
import type { Capability } from '../environments/capabilities.ts';
import { backupsOfNodes } from '../environments/processes/backup-store.ts';
import { environmentOf } from '../environments/processes/process-environment.ts';
import { control } from '../faults/fault.ts';
import { HealPlan } from '../heal/heal-plan.ts';
import type { ClusterShape, PlannedNode } from '../scenario/scenario.ts';
import { encodeJson } from '../workloads/actor.ts';
import { type Move, moves } from './moves.ts';
import { plainSecrets, recordKinds } from './record-kinds.ts';
import { checkNode, Round, type RoundDeps, runChecker } from './round.ts';
import {
  beginStory,
  callOf,
  pick,
  repeat,
  type SearchRun,
  urnOf,
  Violation,
  withClient,
} from './search-run.ts';
import { trackRules } from './settings.ts';
import { Snapshots } from './snapshots.ts';
import { TrackedData } from './tracked-data.ts';

/** Small clusters play the most rounds in a minute, and large ones have the most to get wrong. */
const SIZES = [
  { voters: 3, replicas: 1 },
  { voters: 1, replicas: 0 },
  { voters: 3, replicas: 0 },
  { voters: 1, replicas: 0 },
  { voters: 1, replicas: 2 },
];
/** Enough that work on all records takes several entries. */
const FIRST_SECRETS = 150;
/** Large secrets that nobody changes. With them, a restore has more batches than it sends at once. */
const BALLAST = { counts: [24, 24, 24, 0], bytes: 256 * 1024 };
const DRAWS = { min: 3, spread: 5 };

export interface SeedOptions {
  readonly seed: number;
  readonly rounds: number;
  /** Each round has one of these moves. */
  readonly focus?: readonly Move[];
  /** The main module that the nodes run. The default is that of this build. */
  readonly program?: string | undefined;
  /** Gets the story and the nodes' logs if the run fails. */
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly onStory?: ((line: string) => void) | undefined;
}

export interface SeedResult {
  readonly kind: 'passed' | 'violation' | 'undecided' | 'skipped';
  readonly about: string;
  /** If it passed: the name of each move that ended without an error. */
  readonly completed?: readonly string[];
}

/** Starts the cluster of a seed, plays its rounds, and checks what must hold at the end. */
export async function searchSeed(options: SeedOptions): Promise<SeedResult> {
  const { seed, folder, focus = [] } = options;
  const random = new SeededRandom(seed);
  const shape = shapeOf(seed, random);
  const fits = (move: Move) => move.fits?.(shape) ?? true;
  if (focus.length > 0 && !focus.some(fits))
    return { kind: 'skipped', about: 'no move of the focus fits its cluster' };
  const workers = pick(random, [0, 0, 1]);
  const { signal, failed, story, note } = beginStory(options);
  const needs = new Set<Capability>(['clock.passing', 'disk.sync', 'backups.store', 'log.short']);
  if (shape.seal === 'pkcs11') needs.add('hsm.link');
  const backups = {
    ...backupsOfNodes,
    everyMs: 3_600_000,
    incremental: random.below(2) === 0,
  };
  const environment = environmentOf(options.program, { backups });
  const missing = await environment.unavailable(shape, needs);
  if (missing !== undefined) return { kind: 'undecided', about: missing };
  const healPlan = new HealPlan(folder, {
    scenario: 'operators',
    ground: 'processes',
    startedAt: new Date().toISOString(),
  });
  const about = `${shape.nodes.map(({ name }) => name).join(' ')}, seal ${shape.seal}, ${workers} workers`;
  note(about);
  const cluster = await environment.start(shape, { healPlan, seed, workers, needs, signal });
  try {
    // Even seeds keep the default settings, and prove that plain reads are linearizable with them.
    const changesSettings = seed % 2 === 1 || focus.some((move) => move.isSetting);
    const run = { cluster, signal, note, changesSettings };
    const deps = await prepare(run, shape, random, (error) => failed.abort(error));
    const settingsRandom = new SeededRandom(seed + 1);
    const usable = moves.filter(fits);
    const urn = urnOf(
      usable.filter((move) => !move.isSetting),
      random,
    );
    const settings = urnOf(
      usable.filter((move) => move.isSetting),
      settingsRandom,
    );
    for (let round = 1; round <= options.rounds; round++) {
      const next = new Round(deps, String(round), random.below(2 ** 32));
      const drawn = drawMoves(urn, focus.filter(fits), random);
      await next.play(changesSettings ? withMove(drawn, pick(settingsRandom, settings)) : drawn);
    }
    await checkEnd(deps);
    return {
      kind: 'passed',
      about: `${about}, ${deps.snapshots.settled.length} snapshots and backups`,
      completed: deps.completed,
    };
  } catch (thrown) {
    failed.abort(thrown);
    const broken = cluster.broken?.();
    const error: unknown = broken === undefined ? failed.signal.reason : new Violation(broken);
    note(inspect(error));
    await writeFile(join(folder, 'story.log'), `${story.join('\n')}\n`);
    await cluster.collect(folder);
    return {
      kind: error instanceof Violation ? 'violation' : 'undecided',
      about: errorMessage(error),
    };
  } finally {
    await cluster[Symbol.asyncDispose]();
    healPlan.done();
    if (!failed.signal.aborted) await rm(folder, { recursive: true });
  }
}

function shapeOf(seed: number, random: Random): ClusterShape {
  const { voters = 1, replicas = 0 } = SIZES[seed % SIZES.length] ?? {};
  const some = (count: number, kind: PlannedNode['kind'], region: string) =>
    Array.from({ length: count }, (_, at) => ({ name: `${region}-${at + 1}`, kind, region }));
  return {
    nodes: [...some(voters, 'voter', 'east'), ...some(replicas, 'replica', 'west')],
    seal: pick(random, ['dev', 'pkcs11'] as const),
    betweenRegions: undefined,
  };
}

function drawMoves(urn: readonly Move[], focus: readonly Move[], random: Random): readonly Move[] {
  let drawn: readonly Move[] = focus.length === 0 ? [] : [pick(random, focus)];
  for (let left = DRAWS.min + random.below(DRAWS.spread); left > 0; left--)
    drawn = withMove(drawn, pick(random, urn));
  return drawn;
}

/** Adds a move, unless it shares a claim with another. */
function withMove(drawn: readonly Move[], move: Move): readonly Move[] {
  const claimed = drawn.flatMap(({ claims = [] }) => claims);
  return claimed.some((claim) => move.claims?.includes(claim)) ? drawn : [...drawn, move];
}

async function prepare(
  run: SearchRun & Pick<RoundDeps, 'changesSettings'>,
  { seal }: ClusterShape,
  random: Random,
  fail: RoundDeps['fail'],
): Promise<RoundDeps> {
  const data = new TrackedData();
  trackRules(data);
  const snapshots = new Snapshots(run);
  const kinds = recordKinds.filter(
    (kind) =>
      (kind.needsHsm !== true || seal === 'pkcs11') &&
      (kind === plainSecrets || random.below(4) > 0 || kind.isSlow === true),
  );
  await withClient(run, async (call) => {
    for (const kind of kinds) await kind.prepare?.(call);
    const ballast = { mount: 'secret', data: encodeJson({ text: 'x'.repeat(BALLAST.bytes) }) };
    for (let left = pick(random, BALLAST.counts); left > 0; left--)
      await call('kv.put', { ...ballast, path: `ballast-${left}` });
    const first = [
      ...kinds,
      ...kinds,
      ...Array<typeof plainSecrets>(FIRST_SECRETS).fill(plainSecrets),
    ];
    await Promise.all(first.map((kind) => data.create(call, kind)));
  });
  const deps = {
    ...run,
    data,
    snapshots,
    kinds,
    preparedAt: data.ledger.revision,
    completed: [],
    fail,
  };
  for (const { name } of run.cluster.nodes) await checkNode(deps, name);
  await snapshots.save();
  await snapshots.settle(Number.POSITIVE_INFINITY);
  return deps;
}

async function checkEnd(deps: RoundDeps): Promise<void> {
  const { cluster, data, snapshots, note } = deps;
  const processes = control(cluster, 'process');
  const membership = control(cluster, 'membership');
  note('all nodes restart, and a new one joins');
  await Promise.all(cluster.nodes.map(({ name }) => processes.kill(name)));
  await Promise.all(cluster.nodes.map(({ name }) => processes.start(name)));
  for (const { name } of cluster.nodes) await checkNode(deps, name);
  const sealed = await runChecker(deps, 'seal-sound');
  if (sealed.kind !== 'ok') throw new Error(sealed.because);
  await checkNode(deps, await membership.add('replica', 'west'));
  await snapshots.settle(Number.POSITIVE_INFINITY);
  for (const snapshot of snapshots.settled.filter(({ revision }) => revision >= deps.preparedAt)) {
    const { name, revision } = snapshot;
    note(`${name} of revision ${revision} is restored`);
    await repeat(deps, `restore ${name}`, async () => {
      await snapshots.restore(snapshot, { reviveTokens: true });
      // The snapshot may allow local reads, which need not see the restore yet.
      const strict = { consistency: { kind: 'linearizable' } } as const;
      await withClient(deps, (_, client) =>
        data.check(callOf(deps, client, strict), revision, name),
      );
    });
  }
  const broken = cluster.broken?.();
  if (broken !== undefined) throw new Violation(broken);
}
