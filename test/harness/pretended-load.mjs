// Loaded into a node and its workers, this replaces the counters from which they learn their load, because other tests
// share the machine. The file that PRETENDED_LOAD names has one of the names below, or another for neither.
import { readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { performance } from 'node:perf_hooks';

/** The milliseconds of work and of waiting in each real one. Quiet minutes pass quickly, and busy ones slowly. */
const rates = { busy: [0.1, 0], 'busy, and without memory': [0.1, 0], quiet: [1, 99] };
const pretended = () => readFileSync(process.env.PRETENDED_LOAD, 'utf8');
const loop = { active: 0, idle: 0 };
let beforeMs = performance.now();

performance.eventLoopUtilization = () => {
  const [active, idle] = rates[pretended()] ?? [0, 0];
  const passedMs = performance.now() - beforeMs;
  beforeMs += passedMs;
  loop.active += active * passedMs;
  loop.idle += idle * passedMs;
  return { ...loop, utilization: 0 };
};
process.availableMemory = () => (pretended().endsWith('without memory') ? 0 : 2 ** 32);
os.availableParallelism = () => 2;
os.cpus = () => [{ times: { user: 0, nice: 0, sys: 0, irq: 0, idle: 2 * loop.active } }];
syncBuiltinESMExports();
