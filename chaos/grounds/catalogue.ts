import type { EnvironmentName } from '../scenario/scenario.ts';
import { containerEnvironment } from './containers/container-ground.ts';
import type { Environment } from './ground.ts';
import { liveEnvironmentOf } from './live/live-ground.ts';
import { processEnvironment } from './processes/process-ground.ts';
import { simulationEnvironment } from './simulation/simulation-ground.ts';

/** The environments of this build. `docs/chaos-development.md` says how to add one. */
export const environments: Readonly<Partial<Record<EnvironmentName, Environment>>> = {
  simulation: simulationEnvironment,
  processes: processEnvironment,
  containers: containerEnvironment,
  live: liveEnvironmentOf(undefined),
};
