/**
 * The second part of a seed: slips and the ways back, judged by what clients outside the vault hold.
 *
 * It has a cluster of its own, because the rounds' ledger knows no undelete and no carrying. Its moves do not overlap, so
 * it is certain what was purged or revoked.
 */
import { copyFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { freePorts } from '../../../src/cli/local-cluster/index.ts';
import { errorMessage, SeededRandom } from '../../../src/lib/index.ts';
import { ChaosDatabase } from '../../environments/processes/database.ts';
import { LocalCluster } from '../../environments/processes/local-cluster.ts';
import { Loopback } from '../../environments/processes/loopback.ts';
import { planRemoval } from '../../environments/processes/process-environment.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import { pick, urnOf, Violation } from '../search-run.ts';
import type { SeedOptions, SeedResult } from '../search-seed.ts';
import { checkEnd } from './check-end.ts';
import { kmipApplication } from './kmip-application.ts';
import { Operator } from './operator.ts';
import { addApplication, NOTHING_FITS, save, slipMoves } from './slip-moves.ts';
import { failureOf, type World } from './world.ts';

const USES_A_MOVE = 2;

interface SlipOptions extends Omit<SeedOptions, 'rounds' | 'focus'> {
  readonly moves: number;
}

export async function searchSlips(options: SlipOptions): Promise<SeedResult> {
  const { folder } = options;
  const startedAt = new Date().toISOString();
  const healPlan = new HealPlan(folder, { scenario: 'operators', ground: 'processes', startedAt });
  const result = await searchCluster(options, healPlan);
  healPlan.remove('processes');
  healPlan.remove('folder');
  healPlan.done();
  if (result.kind === 'passed') await rm(folder, { recursive: true });
  return result;
}

async function searchCluster(options: SlipOptions, healPlan: HealPlan): Promise<SeedResult> {
  const { seed, folder, signal, program } = options;
  const story: string[] = [];
  const note = (text: string) => {
    story.push(`${new Date().toISOString()} ${text}`);
    options.onStory?.(story.at(-1) ?? '');
  };
  await using cluster = await LocalCluster.start({
    voters: seed % 10 === 0 ? 3 : 1,
    program,
    site: new KmipSite(),
    created: (own) => planRemoval(healPlan, own),
  });
  await using database = await ChaosDatabase.start(cluster.folder, healPlan);
  try {
    const world = await prepare({ cluster, database, signal, note }, seed);
    await play(world, options.moves);
    await checkEnd(world);
    const count = (state: string) =>
      `${world.holdings.filter((one) => one.state === state).length} ${state}`;
    const about = `after slips, clients hold ${['needed', 'revoked', 'purged'].map(count).join(', ')}`;
    return { kind: 'passed', about, completed: world.completed };
  } catch (error) {
    note(inspect(error));
    await writeFile(join(folder, 'story.log'), `${story.join('\n')}\n`);
    for (const { name, logFile } of cluster.nodes)
      await copyFile(logFile, join(folder, `${name}.log`));
    return {
      kind: error instanceof Violation ? 'violation' : 'undecided',
      about: errorMessage(error),
    };
  }
}

async function prepare(
  parts: Pick<World, 'cluster' | 'database' | 'signal' | 'note'>,
  seed: number,
): Promise<World> {
  const { cluster, signal } = parts;
  const client = await cluster.client();
  let names = 0;
  const world: World = {
    ...parts,
    call: (operation, request, own) => client.call(operation, request, { signal, ...own }),
    operator: new Operator(cluster, parts),
    random: new SeededRandom(seed),
    applications: [],
    holdings: [],
    snapshots: [],
    completed: [],
    newName: (stem) => `${stem}-${++names}`,
  };
  const kmip = await kmipApplication(world);
  world.applications.push(kmip);
  await world.call('namespace.create', { path: 'team' });
  await addApplication(world, 'transit', 'team');
  for (const type of ['transit', 'database', 'userpass', 'approle'] as const)
    await addApplication(world, type, pick(world.random, ['', '', 'team']));
  await kmip.use();
  await save(world);
  return world;
}

async function play(world: World, moves: number): Promise<void> {
  const { random, note, holdings } = world;
  const urn = urnOf(slipMoves, random);
  for (let at = 1; at <= moves; at++) {
    world.signal.throwIfAborted();
    const known = holdings.length;
    for (let left = USES_A_MOVE; left > 0; left--) {
      const { use, mount } = pick(random, world.applications);
      const failure = await failureOf(use);
      if (failure !== undefined) note(`the client of ${mount} fails: ${failure}`);
    }
    for (const { what, path } of holdings.slice(known)) note(`a client holds ${what} at ${path}`);
    note(`${at} ${await playOne(world, urn)}`);
  }
}

/** @returns a line for the story. */
async function playOne(world: World, urn: typeof slipMoves): Promise<string> {
  const move = pick(world.random, urn);
  const failure = await failureOf(() => move.play(world));
  if (failure === NOTHING_FITS) return await playOne(world, urn);
  if (failure === undefined) world.completed.push(move.name);
  return `${move.name}: ${failure ?? 'done'}`;
}

/** Gives each node a KMIP port. */
class KmipSite extends Loopback {
  readonly #ports = new Map<string, number | undefined>();

  override async prepare(nodes: readonly { readonly name: string }[]): Promise<void> {
    await super.prepare(nodes);
    const ports = await freePorts(nodes.length);
    for (const [at, { name }] of nodes.entries()) this.#ports.set(name, ports[at]);
  }

  override addressesOf(name: string) {
    return { ...super.addressesOf(name), kmip: { listen: `127.0.0.1:${this.#ports.get(name)}` } };
  }
}
