import { pathToFileURL } from 'node:url';
import { describe } from 'vitest';

// This file has a process of its own, so other tests don't see the variable.
process.env['STRONGROOM_TEST_THROUGH_WORKER'] = '1';

/**
 * A sample of the tests of the API, with each thing that passes between a worker and the main process: reads, writes,
 * refusals, logins, leases, wrapped responses, quotas and audit records. Vault's clients use real nodes.
 */
const files = [
  'test/api/consumer.test.ts',
  'test/api/http/audited-headers.test.ts',
  'test/api/http/batch-read.test.ts',
  'test/api/http/http-face.test.ts',
  'test/api/http/same-headers.test.ts',
  'test/api/http/vault-tokens.test.ts',
  'test/api/leased-accounts.test.ts',
  'test/api/signed-tokens.test.ts',
  'test/api/wrapped-responses.test.ts',
  'test/system/vault-sys.long.test.ts',
];

for (const file of files)
  describe(`through a worker: ${file}`, async () => {
    await import(pathToFileURL(file).href);
  });
