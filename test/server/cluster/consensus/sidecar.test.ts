import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SystemRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { parseNodeConfig } from '../../../../src/server/config/index.ts';
import { openIdentity } from '../../../../src/server/members/joining/open-identity.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

it('a new node does not join beside the leftover files of a previous one', async () => {
  const [dataDir, sidecarDir] = [temporaryFolder(), temporaryFolder()];
  const config = parseNodeConfig(
    JSON.stringify({
      name: 'a',
      dataDir,
      sidecarDir,
      api: { listen: '127.0.0.1:1' },
      peer: { listen: '127.0.0.1:2' },
      bootstrap: true,
      seal: { slots: [{ name: 'paper', kind: 'shamir' }] },
    }),
    'x',
  );
  const addresses = { api: '127.0.0.1:1', peer: '127.0.0.1:2', metrics: '' };
  const { signal } = new AbortController();
  const parts = { version: '1', clock: systemClock, random: new SystemRandom(), log: quietLogger };
  const open = () => openIdentity(config, addresses, { ...parts, signal });
  writeFileSync(join(sidecarDir, 'high-water-a'), 'x');
  await expect(open()).rejects.toThrow(`${sidecarDir} has files of the previous node`);
  rmSync(join(sidecarDir, 'high-water-a'));
  // New volumes contain this folder.
  mkdirSync(join(sidecarDir, 'lost+found'));
  expect((await open()).identity.founder).toBe(true);
});
