import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { startNode } from '../../../src/server/node/start-node.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

test('a data file that cannot be opened is named, and what to do about it', async () => {
  const dataDir = temporaryFolder();
  // Nobody can open this file, not even root, which tests may run as.
  const file = join(dataDir, 'format.json');
  symlinkSync(file, file);
  const live = { current: { dataDir, seal: { slots: [{ kind: 'dev' }] }, hsms: [] } } as never;
  await expect(startNode(live, { log: quietLogger } as never)).rejects.toMatchObject({
    code: 'store.disk-failed',
    message: expect.stringMatching(/format\.json.*fix the cause and start the node again$/),
  });
});
