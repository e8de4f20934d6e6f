import { enableCompileCache, flushCompileCache } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll } from 'vitest';

// Each file of long tests has its own process, which would strip the types from the same sources again. The cache is in
// the run's temporary folder. Child processes don't inherit it.
enableCompileCache(join(tmpdir(), 'compiled'));
// Node would write the cache at the exit, but Vitest ends its workers with a signal.
beforeAll(() => flushCompileCache());
