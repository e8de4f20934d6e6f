import type { Environment } from '../environment.ts';
import { capabilitiesOf, liveCapabilities } from './live-capabilities.ts';
import { LiveCluster } from './live-cluster.ts';
import type { Target } from './target.ts';

/**
 * A running cluster that its operator has described. Without a target, it has the capabilities that any target could
 * have. `fitScenario` must adapt a scenario to the target first.
 */
export function liveEnvironmentOf(target: Target | undefined): Environment {
  return {
    name: 'live',
    capabilities: target === undefined ? liveCapabilities : capabilitiesOf(target),
    unavailable: () =>
      Promise.resolve(
        target === undefined
          ? 'name the cluster with --target FILE; see docs/guides/game-days/README.md'
          : undefined,
      ),
    start: (_shape, options) => {
      if (target === undefined) throw new Error('A running cluster has to be named');
      return LiveCluster.open(target, options);
    },
  };
}
