import type { EnvironmentName } from '../scenario/scenario.ts';
import { containerEnvironment } from './containers/container-environment.ts';
import type { Environment } from './environment.ts';
import { liveEnvironmentOf } from './live/live-environment.ts';
import { processEnvironment } from './processes/process-environment.ts';
import { simulationEnvironment } from './simulation/simulation-environment.ts';

/** The environments of this build. `docs/contributing/chaos-development.md` says how to add one. */
export const environments: Readonly<Partial<Record<EnvironmentName, Environment>>> = {
  simulation: simulationEnvironment,
  processes: processEnvironment,
  containers: containerEnvironment,
  live: liveEnvironmentOf(undefined),
};
