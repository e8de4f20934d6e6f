import { afterAll, beforeAll, expect, it } from 'vitest';
import { setClusterHold } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { startVercelVariables, type VercelVariables } from '../../../harness/vercel-variables.ts';

let v: CopyingVault;
let vercel: VercelVariables;
beforeAll(async () => {
  v = await startCopyingVault();
  vercel = await startVercelVariables('prj_1', 'team_1', () => v.http.vault.clock.nowMs);
  await v.ask('POST /v1/sys/sync/destinations/vercel-project/web', {
    endpoint: vercel.url,
    access_token: vercel.token,
    project_id: 'prj_1',
    team_id: 'team_1',
    deployment_environments: ['preview', 'production'],
    secret_name_template: '{{ .SecretKey }}',
  });
});
afterAll(async () => {
  await v[Symbol.asyncDispose]();
  await vercel[Symbol.asyncDispose]();
});
const associate = (secret: string) => v.associate('vercel-project/web', secret);
const values = () => vercel.variables.map(({ key, value }) => `${key}=${value}`);

it('the fields of a secret are copied to variables that nobody can read at Vercel', async () => {
  // On the second page of the list, and for another environment.
  for (const key of ['A', 'B', 'C'])
    vercel.put({ key, value: 'theirs', type: 'plain', target: ['preview'] });
  vercel.put({ key: 'URL', value: 'theirs', type: 'plain', target: ['development'] });
  await v.put('web', { URL: 'https://db', C: 'ours' });
  await associate('web');
  expect(values()).toEqual(['A=theirs', 'B=theirs', 'C=theirs', 'URL=theirs', 'URL=https://db']);
  expect(vercel.variables.at(-1)).toMatchObject({
    type: 'sensitive',
    target: ['preview', 'production'],
  });
  expect(await v.copies('web')).toMatchObject([
    { copy_name: 'C', sync_status: 'CONFLICT' },
    { copy_name: 'URL', sync_status: 'SYNCED' },
  ]);
  await v.put('web', { URL: 'https://db2' });
  await expect.poll(() => values().at(-1)).toBe('URL=https://db2');
  await v.ask('DELETE /v1/secret/data/web');
  await expect.poll(values).toEqual(['A=theirs', 'B=theirs', 'C=theirs', 'URL=theirs']);
});

it('a cluster on hold copies nothing until its release', async () => {
  const { vault } = v.http;
  await changeStored(vault, (storage) => setClusterHold(storage, { sinceMs: vault.clock.nowMs }));
  await v.put('held', { HELD: 'ours' });
  // This request waits for the first attempt, or else for its timeout.
  await v.ask('POST /v1/sys/sync/destinations/vercel-project/web/associations/set', {
    mount: 'secret',
    secret_name: 'held',
  });
  expect(values()).not.toContain('HELD=ours');
  await v.ask('POST /v1/sys/restore/release-cluster');
  await expect.poll(values).toContain('HELD=ours');
});
