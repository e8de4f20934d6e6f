import { errorMessage, StrongroomError } from '../../../src/lib/index.ts';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import type { Capability } from '../capabilities.ts';
import type { Cluster, Environment, StartOptions } from '../environment.ts';
import { ChaosAgent } from './agent.ts';
import { backupsOfNodes } from './backup-store.ts';
import { baseLayer, linksBetweenRegions } from './cluster-network.ts';
import { ChaosDatabase } from './database.ts';
import { Interposers, missingFor } from './interposers.ts';
import { LocalCluster, type LocalClusterOptions } from './local-cluster.ts';
import { Loopback } from './loopback.ts';
import { ChaosPlugins, pluginsOfNodes } from './plugins.ts';
import { ProcessCluster } from './process-cluster.ts';
import { ProxiedNetwork } from './proxied-network.ts';
import { startSecondCluster } from './second-cluster.ts';

export const processCapabilities: ReadonlySet<Capability> = new Set<Capability>([
  'process.kill',
  'process.pause',
  'process.stop',
  'process.build',
  'network.cut',
  'network.delay',
  'network.loss',
  'network.bandwidth',
  'network.corrupt',
  'clock.offset',
  'clock.passing',
  'disk.full',
  'disk.sync',
  'disk.bytes',
  'hsm.link',
  'hsm.token',
  'hsm.keys',
  'log.short',
  'audit.sink',
  'database.server',
  'agent.files',
  'plugin.program',
  'membership.change',
  'membership.roles',
  'membership.recover',
  'backups.store',
  'cluster.admin',
  'cluster.consistency',
  'cluster.mounts',
  'cluster.seal',
  'cluster.snapshot',
  'cluster.load',
]);

/** A log limit so small that a node needs a snapshot after it has missed a few seconds of `fill-log`. */
const SHORT_LOG_BYTES = 1024 * 1024;

/** Runs real processes of the built program on loopback, with a proxy on every link. */
export const processEnvironment = environmentOf(undefined);

/** Returns the process environment for another build. `program` is its main module, such as `dist/cli/main.js`. */
export function environmentOf(
  program: string | undefined,
  config?: LocalClusterOptions['config'],
): Environment {
  return {
    name: 'processes',
    capabilities: processCapabilities,
    hasWorkers: true,
    unavailable: (shape, needs) => Promise.resolve(missingFor(shape, needs)),
    start: (shape, options) => startCluster(shape, options, program, config),
  };
}

async function startCluster(
  shape: ClusterShape,
  options: StartOptions,
  program: string | undefined,
  config: LocalClusterOptions['config'],
): Promise<Cluster> {
  const { healPlan, workers = 0 } = options;
  const interposers = new Interposers(options.needs, healPlan);
  try {
    const site = new Loopback(options.seed);
    const local = await LocalCluster.start({
      ...membersOf(shape),
      config: {
        ...configOf(options.needs).config,
        ...(workers > 0 ? { processes: workers + 1 } : {}),
        ...config,
      },
      site,
      program,
      equip: (node) => interposers.equip(node),
      created: async (folder) => {
        planRemoval(healPlan, folder);
        await interposers.prepare(folder, shape.seal);
      },
      ended: async () => {
        await site[Symbol.asyncDispose]();
        await interposers[Symbol.asyncDispose]();
      },
    });
    if (workers > 0) await local.untilWorkersServe();
    const network = new ProxiedNetwork((from, to) => site.proxy(from, to));
    await network.addLayer(baseLayer, linksBetweenRegions(shape));
    const database = options.needs.has('database.server')
      ? await ChaosDatabase.start(local.folder, healPlan)
      : undefined;
    const agent = options.needs.has('agent.files') ? await ChaosAgent.prepare(local) : undefined;
    const plugins = options.needs.has('plugin.program')
      ? await ChaosPlugins.start(local)
      : undefined;
    const startSecond = () => startSecondCluster(shape, local, interposers, healPlan);
    return new ProcessCluster(shape.nodes, {
      local,
      network,
      interposers,
      healPlan,
      startSecond,
      ...(database === undefined ? {} : { database }),
      ...(agent === undefined ? {} : { agent }),
      ...(plugins === undefined ? {} : { plugins }),
    });
  } catch (cause) {
    throw new StrongroomError(
      'cluster.start-failed',
      `Cannot start the cluster: ${errorMessage(cause)}`,
      {
        cause,
      },
    );
  }
}

/** Returns the configuration of the nodes that the scenario's faults need. */
export function configOf(needs: ReadonlySet<Capability>): Pick<LocalClusterOptions, 'config'> {
  return {
    config: {
      ...(needs.has('log.short') ? { raft: { logKeepBytes: SHORT_LOG_BYTES } } : {}),
      ...(needs.has('backups.store') ? { backups: backupsOfNodes } : {}),
      ...(needs.has('plugin.program') ? { plugins: pluginsOfNodes } : {}),
    },
  };
}

export function membersOf(shape: ClusterShape) {
  const voters = shape.nodes.filter((node) => node.kind === 'voter');
  const replicas = shape.nodes.filter((node) => node.kind === 'replica');
  return {
    voters: voters.length,
    replicas: replicas.map((node) => node.region),
    voterRegions: voters.map((node) => node.region),
    names: shape.nodes.map((node) => node.name),
  };
}

export function planRemoval(healPlan: HealPlan, folder: string): void {
  healPlan.add({ id: 'folder', what: `remove ${folder}`, kind: 'remove-folder', folder });
  healPlan.add({
    id: 'processes',
    what: `end the nodes that run from ${folder}`,
    kind: 'end-processes',
    folder,
  });
}
