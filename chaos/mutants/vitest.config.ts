import config from '../../vitest.config.ts';

/**
 * The tests of a mutant load its sources, so they need no build, which the copy could not make anyway. Their times and
 * results are not recorded, because the copy shares the project's cache.
 */
export default {
  test: { ...config.test, globalSetup: ['test/harness/test-run.ts'], reporters: ['default'] },
};
