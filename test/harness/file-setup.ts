// Vitest compiles and runs this file again before each test file. Its imports run once for each process.
import { flushCompileCache } from 'node:module';
import { beforeAll } from 'vitest';
import './compiled-once.ts';
import './named-processes.ts';
import './only-here.ts';
import './patient-waits.ts';
import './seeded-properties.ts';

// Node would write the cache at the exit, but Vitest ends its workers with a signal.
beforeAll(() => flushCompileCache());
