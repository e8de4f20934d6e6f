/** `npm run chaos -- PROGRAM` runs simulations and game days for developers of Strongroom. */
import { runNamed } from '../scripts/run-named.ts';

const programs = {
  simulate: { file: 'chaos/simulation/main.ts', about: 'simulated clusters with faults, by seeds' },
  operators: {
    file: 'chaos/operators/main.ts',
    about: 'whole nodes under random operator actions and faults, by seeds',
  },
  lifetimes: {
    file: 'chaos/lifetimes/main.ts',
    about: 'real consumers through many lifetimes of their credentials, by seeds',
  },
  damage: {
    file: 'chaos/damage/main.ts',
    about: 'whole nodes with damaged files and wrong records, by seeds',
  },
  containers: { file: 'chaos/containers/main.ts', about: 'scenarios in containers' },
  long: { file: 'chaos/long/main.ts', about: 'every scenario many times, with a table of results' },
  seeded: { file: 'chaos/seeded/main.ts', about: 'faults in the code that the checks must find' },
  mutants: { file: 'chaos/mutants/main.ts', about: 'changes of Raft that the tests must notice' },
};
await runNamed({ name: 'chaos', programs });
