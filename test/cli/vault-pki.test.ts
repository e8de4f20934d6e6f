import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { type PkiVault, startPki } from '../plugins/engines/pki/pki-fixture.ts';
import { type VaultCommand, vaultCommandFor } from './vault-command.ts';

let pki: PkiVault;
let command: VaultCommand;

beforeAll(async () => {
  pki = await startPki();
  command = await vaultCommandFor(pki);
  pki.vault.clock.nowMs = Date.now();
  const root = { common_name: 'Root', issuer_name: 'root', key_type: 'ec', ttl: '87000h' };
  await pki.data('POST pki/root/generate/internal', root);
  await pki.ask('POST sys/mounts/below', { type: 'pki' });
});
afterAll(async () => {
  command[Symbol.dispose]();
  await pki[Symbol.asyncDispose]();
});

const vault = (line: string) => command.run(line);

it('"vault pki issue" creates an intermediate authority, and the other commands confirm it', async () => {
  const made = await vault(
    'pki issue -issuer_name=web pki/issuer/default below common_name=Below key_type=ec ttl=4000h',
  );
  expect([made.status, made.err]).toEqual([0, '']);
  expect(made.out).toMatch(/issuer_name +web/);
  // The parent has no key in this mount.
  expect(await pki.refusal('GET below/issuer/root/crl')).toContain('lacks its key');
  expect(await vault('pki health-check below')).toMatchObject({ status: 2, err: '' });
  const listed = await vault('pki list-intermediates pki/issuer/default below');
  expect(listed.out.match(/below\/issuer\/\S+ +true/g)).toHaveLength(2);
  const verified = await vault('pki verify-sign -format=json pki/issuer/default below/issuer/web');
  expect(Object.values(JSON.parse(verified.out))).toEqual([true, true, true, true, true]);
  const again = await vault('pki reissue pki/issuer/default below/issuer/web below');
  expect([again.status, again.err]).toEqual([0, '']);
});

it('"vault pki health-check" exits with the status of its worst finding', async () => {
  const fine = await vault('pki health-check pki');
  expect(fine.status).toBe(2);
  await pki.data('POST pki/roles/web', { allowed_domains: 'example.com' });
  const { status, out } = await vault('pki health-check pki');
  expect(status).toBe(3);
  expect(out).toMatch(/role_allows_localhost\n(?:.+\n){3}warning +\/pki\/roles\/web/);
});

it('"vault pki health-check" finds a CRL that is due, and refuses a check that it lacks', async () => {
  const file = join(temporaryFolder(), 'health.json');
  const check = (config: object, flags = '-default-disabled') => {
    writeFileSync(file, JSON.stringify(config));
    return vault(`pki health-check ${flags} -health-config=${file} pki`);
  };
  const due = { crl_validity_period: { enabled: true, crl_expiry_pct_critical: 0 } };
  expect((await check({ crl_validity_period: { enabled: true } })).status).toBe(0);
  expect((await check(due)).status).toBe(4);
  expect((await check(due, '-return-indicator=permission')).status).toBe(0);
  expect((await check({ too_many_certs: {} })).err).toContain('too_many_certs');
});

it('"vault pki reissue" keeps the limits and the key size of a CA', async () => {
  await vault(
    'pki issue -issuer_name=limited pki/issuer/default below common_name=A,B key_type=ec key_bits=384 permitted_dns_domains=web.example max_path_length=0',
  );
  const next = await vault(
    'pki reissue -field=certificate pki/issuer/default below/issuer/limited below',
  );
  const text = execFileSync('openssl', ['x509', '-noout', '-text'], { input: next.out }).toString();
  for (const part of ['pathlen:0', 'DNS:web.example', 'P-384']) expect(text).toContain(part);
});

it('"vault pki list-intermediates" requires each match unless its flag is false', async () => {
  await vault('pki issue -issuer_name=leaf pki/issuer/default below common_name=Leaf key_type=ec');
  const flags = ['subject_match', 'key_id_match', 'direct_sign', 'indirect_sign'].map(
    (name) => `-${name}=false`,
  );
  const isMatch = async (typed: readonly string[]) =>
    (await vault(`pki list-intermediates ${typed.join(' ')} below/issuer/leaf pki`)).out.includes(
      'true',
    );
  expect(await isMatch(flags)).toBe(true);
  expect(await isMatch([...flags, '-path_match'])).toBe(false);
  for (const at of flags.keys()) expect(await isMatch(flags.toSpliced(at, 1))).toBe(false);
});
