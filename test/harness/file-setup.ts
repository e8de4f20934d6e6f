// Vitest compiles and runs this file again before each test file. Its imports run once for each process.
import { flushCompileCache } from 'node:module';
import { afterAll, beforeAll, beforeEach } from 'vitest';
import './compiled-once.ts';
import './named-processes.ts';
import './only-here.ts';
import './patient-waits.ts';
import './seeded-properties.ts';
import { runningNodes } from './running-nodes.ts';
import { recordReadPages } from './runs/read-pages.ts';

recordReadPages();

// Node would write the cache at the exit, but Vitest ends its workers with a signal.
beforeAll(() => flushCompileCache());

// Tests wait in hooks, because a wait at the start of a cluster would count towards their timeout.
const NO_TIMEOUT = 0;

beforeAll(() => runningNodes.untilWithinLimit(), NO_TIMEOUT);
// Files without clusters don't pause between their tests, which may share tokens that expire.
beforeEach(async () => {
  if (runningNodes.hasStarted) await runningNodes.untilWithinLimit();
}, NO_TIMEOUT);
afterAll(() => runningNodes.reset());
