import { randomBytes } from 'node:crypto';
import { errorMessage, StrongroomError } from '../../../src/lib/index.ts';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { ClusterShape, PlannedNode } from '../../scenario/scenario.ts';
import type { Capability } from '../capabilities.ts';
import type { Cluster, Environment, StartOptions } from '../environment.ts';
import { baseLayer, linksBetweenRegions } from '../processes/cluster-network.ts';
import { Interposers, missingAnywhere } from '../processes/interposers.ts';
import { LocalCluster } from '../processes/local-cluster.ts';
import { ProcessCluster } from '../processes/process-cluster.ts';
import { configOf, membersOf, processCapabilities } from '../processes/process-environment.ts';
import { CabledHsm } from './cabled-hsm.ts';
import { CabledNetwork } from './cabled-network.ts';
import { ContainerSite } from './container-site.ts';
import { Containers } from './containers.ts';
import { buildEmulator } from './emulator.ts';
import { type Engine, missingForEngine, openEngine } from './engine.ts';
import { ensureImage } from './image.ts';
import { Router } from './router.ts';

/** Most capabilities of local processes, plus those that need real packets. Neither environment can cut power. */
export const containerCapabilities: ReadonlySet<Capability> = new Set<Capability>([
  ...[...processCapabilities].filter(
    (one) =>
      !['backups.store', 'hsm.keys', 'database.server', 'agent.files', 'plugin.program'].includes(
        one,
      ),
  ),
  'network.duplicate',
  'network.reorder',
]);

/** Runs nodes in containers of a real engine, with a network for each region, a router between them, and an HSM. */
export const containerEnvironment: Environment = {
  name: 'containers',
  capabilities: containerCapabilities,
  unavailable: async (shape, needs) => missingAnywhere(shape, needs) ?? (await missingForEngine()),
  async start(shape, options): Promise<Cluster> {
    try {
      return await startCluster(shape, options);
    } catch (cause) {
      throw new StrongroomError(
        'cluster.start-failed',
        `Cannot start the cluster: ${errorMessage(cause)}`,
        {
          cause,
        },
      );
    }
  },
};

const quiet = () => undefined;

async function startCluster(shape: ClusterShape, options: StartOptions): Promise<Cluster> {
  const { healPlan, seed, needs, signal, say = quiet } = options;
  const run = randomBytes(4).toString('hex');
  const engine = await openEngine(say, (ours) => planEnd(healPlan, ours));
  try {
    const containers = new Containers(engine, await ensureImage(engine, say, signal), run);
    const site = new ContainerSite();
    const network = new CabledNetwork(site.cables);
    const interposers = new Interposers(needs, healPlan, (token) =>
      CabledHsm.serve(token, site, network),
    );
    const local = await LocalCluster.start({
      ...membersOf(shape),
      ...configOf(needs),
      site,
      equip: (node) => interposers.equip(node),
      created: async (folder) => {
        planRemoval(healPlan, engine, folder, run);
        site.open({
          containers,
          router: new Router(containers),
          folder,
          emulator: buildEmulator(folder),
          seed,
        });
        await interposers.prepare(folder, shape.seal);
      },
      ended: async () => {
        await containers[Symbol.asyncDispose]();
        healPlan.remove(containersStep);
        await interposers[Symbol.asyncDispose]();
      },
    });
    const parts = { local, network, interposers, healPlan, engine, site };
    await network.addLayer(baseLayer, linksBetweenRegions(shape)).catch(async (error: unknown) => {
      await local[Symbol.asyncDispose]();
      throw error;
    });
    return new ContainerCluster(shape.nodes, parts);
  } catch (error) {
    await engine[Symbol.asyncDispose]();
    throw error;
  }
}

type ContainerParts = ConstructorParameters<typeof ProcessCluster>[1] & {
  readonly engine: Engine;
  readonly site: ContainerSite;
};

/** A cluster in containers. The nodes' files are on this machine, so it is handled like one of local processes. */
class ContainerCluster extends ProcessCluster {
  readonly #parts: ContainerParts;

  constructor(nodes: readonly PlannedNode[], parts: ContainerParts) {
    super(nodes, parts);
    this.#parts = parts;
  }

  override broken(): string | undefined {
    const ended = [...this.#parts.site.cables.values()].find((cable) => cable.hasEnded);
    return ended === undefined ? super.broken() : `the network of ${ended.host.name} has ended`;
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    await this.#parts.engine[Symbol.asyncDispose]();
    this.#parts.healPlan.remove(engineStep);
  }
}

const engineStep = 'engine';
const containersStep = 'containers';

function planEnd(healPlan: HealPlan, ours: { socket: string; pidFile: string }): void {
  const { socket, pidFile } = ours;
  const what = 'end the container engine that was started for it';
  healPlan.add({ id: engineStep, what, kind: 'end-engine', socket, pidFile });
}

/** Undo steps run from last to first: the containers, then their folder, then the engine. */
function planRemoval(healPlan: HealPlan, { socket }: Engine, folder: string, run: string): void {
  healPlan.add({ id: 'folder', what: `remove ${folder}`, kind: 'remove-folder', folder });
  const what = `remove the containers and networks of run ${run}`;
  healPlan.add({ id: containersStep, what, kind: 'remove-containers', socket, run });
}
