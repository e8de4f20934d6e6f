import type { Environment } from '../environment.ts';
import { SimulationCluster, type SimulationParts } from './simulation-cluster.ts';

/**
 * Runs whole clusters in one thread, from one seed and in simulated time. A run takes a fraction of its simulated time,
 * and a failing seed always fails in the same way.
 */
export const simulationEnvironment = simulationOf({});

/** Returns the simulation with some parts replaced, to test whether the checkers find their bugs. */
export function simulationOf(parts: Partial<SimulationParts>): Environment {
  return {
    name: 'simulation',
    capabilities: new Set([
      'process.kill',
      'process.pause',
      'process.power',
      'network.cut',
      'network.delay',
      'network.loss',
      'network.duplicate',
      'network.reorder',
      'clock.offset',
      'disk.sync',
      'cluster.admin',
    ]),
    workloads: new Set(['register']),
    unavailable(shape) {
      const hasReplicas = shape.nodes.some((node) => node.kind === 'replica');
      return Promise.resolve(hasReplicas ? 'the simulation has voters only' : undefined);
    },
    start(shape, { seed }) {
      const cluster = new SimulationCluster(shape, seed, parts);
      cluster.begin();
      return Promise.resolve(cluster);
    },
  };
}
