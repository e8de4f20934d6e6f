import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startHttpVault } from '../../api/http/http-vault.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { vaultCommandFor } from '../vault-command.ts';

it('"vault agent generate-config" names the token file, so it needs a home folder', async () => {
  await using http = await startHttpVault();
  using command = await vaultCommandFor(http);
  const file = join(temporaryFolder(), 'agent.hcl');
  const line = `agent generate-config -type=env-template ${file}`;
  expect((await command.run(line, { homeDir: undefined })).err).toContain('set HOME');
  await command.run(line, { homeDir: '/home/app' });
  expect(readFileSync(file, 'utf8')).toContain('"/home/app/.vault-token"');
});
