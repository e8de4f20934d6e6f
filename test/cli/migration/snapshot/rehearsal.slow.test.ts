import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rootToken } from '../../../harness/development-node.ts';
import { entriesOf, type MovingIn, startMovingIn } from './moving-in.ts';

let to: MovingIn;
beforeAll(async () => {
  to = await startMovingIn();
});
afterAll(() => to[Symbol.asyncDispose]());

const files = () => readdirSync(to.home, { recursive: true, encoding: 'utf8' });
const rehearse = (step: string, path = '') =>
  to.vault.write('sys/import/rehearse', { id: 'a', step, path, token: rootToken });
const entries = entriesOf({
  pki: {
    'role/wrong': { key_type: 'rsa', key_bits: 7 },
    'role/newer': { Future: { mode: 0 }, no_store_metadata: true },
  },
  'auth/userpass': { 'user/ana': { Password: 'p' } },
}).set('sys/policy/unused', JSON.stringify({ Raw: 'path "a" { future_rule = true }' }));

it('a check finds what only the cluster can, changes nothing, and leaves no copy', async () => {
  const checked = await to.bring(entries, '--check');
  expect(checked.faults.map((fault) => fault.split(':')[0])).toEqual([
    'sys/policies/acl/unused',
    'pki/roles/wrong',
  ]);
  expect(await to.vault.read('sys/mounts')).not.toHaveProperty('pki/');
  expect(files().join()).not.toContain('rehearsal');
  const log = readFileSync(
    join(to.home, files().find((name) => name.endsWith('audit.log')) ?? ''),
    'utf8',
  );
  expect(log).toContain('"operation":"rehearsal:pki.putRole"');
  expect(log).not.toContain('"operation":"pki.putRole"');
  expect((await to.bring(entries)).faults).toEqual(checked.faults);
});

it('a policy that nobody has holds no login back', async () => {
  expect((await to.vault.login('userpass/login/ana', { password: 'p' })).policies).toEqual([
    'default',
  ]);
});

it('the copy refuses requests that would act outside it', async () => {
  await expect.poll(async () => (await rehearse('open')).status).toBe(200);
  for (const path of [
    'sys/seal',
    'sys/rotate',
    'auth/token/revoke-self',
    'sys/import/cut-over',
    'sys/plugins/catalog/secret/a',
  ])
    expect(atob((await rehearse('POST', path)).body)).toContain('not part of an import');
  // This rehearsal has not imported the mount.
  for (const path of ['sys/mounts/pki', 'sys/auth/userpass', 'pki/roles/newer'])
    expect(atob((await rehearse('DELETE', path)).body)).toContain('not part of an import');
  await rehearse('close');
  await expect(rehearse('GET', 'sys/mounts')).rejects.toThrow('Run it again');
});

it('the cut-over repeats what is missing, and passes over it only if it is told to', async () => {
  expect((await to.run(['import', 'status'])).out).toContain('pki/roles/wrong');
  const refused = await to.run(['import', 'cut-over', '--yes']);
  expect(refused.err).toMatch(/pki\/roles\/wrong.*--accept-missing/s);
  await expect(to.vault.write('sys/import/cut-over', {})).rejects.toThrow('--accept-missing');
  expect((await to.vault.read('sys/import/status')).phase).toBe('imported');
  expect((await to.run(['import', 'cut-over', '--yes', '--accept-missing'])).status).toBe(0);
});

it('secret/ makes way for another engine only while nobody has tuned it', async () => {
  const other = entriesOf({ totp: {} }).set('core/cluster/local/info', '{"id":"other"}');
  other.set('core/mounts', String(other.get('core/mounts')).replace('totp/', 'secret/'));
  expect((await to.bring(other, '--check')).faults).toEqual([]);
  await to.vault.write('sys/mounts/secret/tune', { max_lease_ttl: 60 });
  expect((await to.bring(other)).faults.join()).toContain('another mount is at its path');
});
