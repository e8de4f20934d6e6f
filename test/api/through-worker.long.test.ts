import { globSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { describe } from 'vitest';

// This file has a process of its own, so other tests don't see the variable.
process.env['STRONGROOM_TEST_THROUGH_WORKER'] = '1';

/** Tests of the API with a real vault, and Vault's own clients against real nodes. */
const files = globSync([
  'test/api/http/*.test.ts',
  'test/api/{consumer,leased-accounts,path-spellings.slow,signed-tokens,wrapped-answers}.test.ts',
  'test/system/vault-{clients,sys}.long.test.ts',
]);

for (const file of files.sort())
  describe(`through a worker: ${file}`, async () => {
    await import(pathToFileURL(file).href);
  });
