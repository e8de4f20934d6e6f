import { setMaxListeners } from 'node:events';
import { appendFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { errorMessage } from '../../src/lib/index.ts';
import { ChaosDatabase } from '../environments/processes/database.ts';
import { buildShim, NodeShim } from '../environments/processes/fault-shim.ts';
import { HealPlan } from '../heal/heal-plan.ts';
import { makeOwnedFolder } from '../seeded/owned-folder.ts';
import {
  type ConsumerSetting,
  startAgent,
  startClient,
  startProxy,
  startRun,
} from './consumers.ts';
import { type History, judge, type Verdict } from './judge.ts';
import type { Kubernetes } from './kubernetes.ts';
import { Operator } from './operator.ts';
import {
  type ClusterFault,
  type ConsumerName,
  type ConsumerPlan,
  drawPlan,
  type PlannedFault,
} from './plan.ts';
import { Prober } from './prober.ts';
import { writeFiles } from './program.ts';
import { type Server, startStrongroom, startVault } from './servers.ts';
import { SETTLE_MS, Timeline } from './timeline.ts';
import { Trial } from './trial.ts';

export interface SeedOptions {
  readonly seed: number;
  readonly consumers: readonly ConsumerName[];
  /** The main module that nodes and consumers run. */
  readonly program: string;
  readonly isAgainstVault: boolean;
  readonly kubernetes: Kubernetes;
  /** Gets the story, the histories and all logs. It is deleted if the seed passes. */
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly onStory?: ((line: string) => void) | undefined;
}

/** What the parts of one seed share. */
interface Stage extends SeedOptions {
  readonly stack: AsyncDisposableStack;
  /** A temporary folder, for the files with secrets. */
  readonly workFolder: string;
  readonly shim: string;
  readonly server: Server;
  readonly database: ChaosDatabase;
  readonly operator: Operator;
  readonly prober: Prober;
  readonly timeline: Timeline;
}

const WRITE_EVERY_MS = 500;

/** Runs the consumers of a seed against one cluster, and judges each. */
export async function searchSeed(options: SeedOptions): Promise<Verdict> {
  const { folder } = options;
  const startedAt = new Date().toISOString();
  const healPlan = new HealPlan(folder, { scenario: 'lifetimes', ground: 'processes', startedAt });
  const ended = new AbortController();
  const signal = AbortSignal.any([options.signal, ended.signal]);
  setMaxListeners(0, signal);
  const timeline = new Timeline(signal, (line) => {
    appendFileSync(join(folder, 'story.log'), `${line}\n`);
    options.onStory?.(line);
  });
  const stack = new AsyncDisposableStack();
  let verdict: Verdict;
  try {
    const stage = await prepare(options, { stack, timeline, healPlan });
    const histories = await Promise.race([play(stage), timeWrites(stage)]);
    writeFiles(folder, { 'histories.json': JSON.stringify(histories, undefined, 2) });
    verdict = judgeAll(histories);
  } catch (error) {
    timeline.note(inspect(error));
    verdict = { kind: 'undecided', findings: [errorMessage(error)] };
  }
  ended.abort();
  await stack.disposeAsync();
  healPlan.done();
  if (verdict.kind === 'passed') rmSync(folder, { recursive: true });
  return verdict;
}

async function prepare(
  options: SeedOptions,
  {
    stack,
    timeline,
    healPlan,
  }: Pick<Stage, 'stack' | 'timeline'> & { readonly healPlan: HealPlan },
): Promise<Stage> {
  const { seed, program, folder, signal } = options;
  const workFolder = makeOwnedFolder('lifetimes');
  stack.defer(() => rmSync(workFolder, { recursive: true, force: true }));
  const database = stack.use(await ChaosDatabase.start(workFolder, healPlan));
  const server = stack.use(
    options.isAgainstVault
      ? await startVault({ folder: workFolder, logFile: join(folder, 'vault.log') })
      : await startStrongroom(drawPlan(seed).shape, program, { healPlan, seed, signal }),
  );
  const operator = stack.use(new Operator(server, database));
  const prober = new Prober(database, operator.http, await operator.mountEngines());
  const shim = buildShim(workFolder);
  return { ...options, stack, workFolder, shim, server, database, operator, prober, timeline };
}

async function play(stage: Stage): Promise<readonly History[]> {
  const { timeline, stack } = stage;
  const { shape, faults, consumers } = drawPlan(stage.seed);
  timeline.note(JSON.stringify({ shape, faults }));
  const trials: Trial[] = [];
  for (const plan of consumers.filter(({ name }) => stage.consumers.includes(name)))
    trials.push(await startTrial(stage, stage.isAgainstVault ? withOneStaticAccount(plan) : plan));
  await Promise.all(trials.map((trial) => trial.untilSupplied()));
  const injections = faults.map((fault) => inject(stage, fault));
  // The firewall outlives the seed, so faults are healed after a failure, too.
  stack.defer(async () => void (await Promise.allSettled(injections)));
  const [played] = await Promise.all([
    Promise.all(trials.map((trial) => trial.play())),
    ...injections,
  ]);
  const { outages, stalls } = timeline;
  timeline.note(`stalls: ${JSON.stringify(stalls)}`);
  return played.map((history) => ({ ...history, outages, stalls }));
}

async function startTrial(stage: Stage, plan: ConsumerPlan): Promise<Trial> {
  const { server, timeline, prober, kubernetes } = stage;
  timeline.note(JSON.stringify(plan));
  const folder = join(stage.workFolder, plan.name);
  mkdirSync(folder);
  writeFiles(folder, { 'ca.pem': server.ca });
  const clock = await NodeShim.create(stage.shim, join(folder, 'clock'), folder);
  const env = {
    ...clock.environment,
    STRONGROOM_ADDR: server.addresses.join(),
    STRONGROOM_CACERT: 'ca.pem',
  };
  const setting = { ...stage, plan, folder, env, logFile: join(stage.folder, `${plan.name}.log`) };
  await stage.operator.createRoles(plan);
  const start = {
    agent: startAgent,
    proxy: startProxy,
    run: startRun,
    client: startClient,
    kubernetes: (own: ConsumerSetting) => kubernetes.startSync(own),
    'vault-agent': startAgent,
    'vault-proxy': startProxy,
  }[plan.name];
  const consumer = await start(setting);
  stage.stack.use(consumer.process);
  return new Trial(consumer, setting, { timeline, prober, clock });
}

/** Vault has no `other_username`. */
function withOneStaticAccount({ lifetimes, ...plan }: ConsumerPlan): ConsumerPlan {
  return { ...plan, lifetimes: { ...lifetimes, static: { ...lifetimes.static, accounts: 1 } } };
}

/** The outage lasts until the cluster accepts a write again. If that takes long, it is a stall. */
async function inject(stage: Stage, fault: PlannedFault<ClusterFault>): Promise<void> {
  const { timeline, server, database } = stage;
  await timeline.wait(fault.afterMs);
  const fromMs = timeline.nowMs;
  timeline.note(`${fault.kind} begins`);
  const heal =
    fault.kind === 'cut-database'
      ? await database.cutOff().then(() => () => database.connect())
      : await server.inject(fault);
  try {
    await timeline.wait(fault.lastsMs);
  } finally {
    await heal();
  }
  const dueMs = timeline.nowMs + SETTLE_MS;
  await timeline.repeat(() => write(stage));
  timeline.outages.push({ fromMs, toMs: Math.min(timeline.nowMs, dueMs) });
  timeline.note(`${fault.kind} ends`);
}

/** Finds the stalls of the nodes and their disks, until the seed ends. */
async function timeWrites(stage: Stage): Promise<never> {
  const { timeline } = stage;
  for (; ; await timeline.wait(WRITE_EVERY_MS))
    await timeline.timed(() => timeline.repeat(() => write(stage)), { needsServer: true });
}

const write = ({ operator, timeline }: Stage) =>
  operator.write('cubbyhole/pulse', { atMs: timeline.nowMs }, { retriesMax: 0 });

function judgeAll(histories: readonly History[]): Verdict {
  const verdicts = histories.map((history) => ({ ...judge(history), name: history.name }));
  const worst = (['violation', 'undecided'] as const).find((kind) =>
    verdicts.some((one) => one.kind === kind),
  );
  const findings = verdicts.flatMap(({ name, kind, findings: own }) =>
    own.map((text) => `${name}${kind === 'undecided' ? ', on a stalled machine' : ''}: ${text}`),
  );
  return { kind: worst ?? 'passed', findings };
}
