import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { fullFormats } from 'ajv-formats/dist/formats.js';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readKeyRegister } from '../../../../src/formats/reports/index.ts';
import type { Payload } from '../../../../src/lib/index.ts';
import {
  pkiEngine,
  sshEngine,
  totpEngine,
  transitEngine,
} from '../../../../src/plugins/engines/index.ts';
import { assessKey } from '../../../../src/plugins/features/inventory/assess-key.ts';
import { managedKeys, noHsms } from '../../../../src/vault/index.ts';
import { run } from '../../../cli/fake-io.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const DAY_MS = 86_400_000;

let v: VaultFixture;
let startMs = 0;
beforeAll(async () => {
  const hsm = managedKeys(noHsms);
  v = await startVault({
    plugins: [pkiEngine(hsm), sshEngine(hsm), totpEngine(), transitEngine(hsm)],
  });
  startMs = v.clock.wallMs();
  for (const type of ['pki', 'ssh', 'totp', 'transit'])
    await v.call('namespace.mount', { path: type, type });
  await v.call('namespace.create', { path: 'shop' });
  const cards = { mount: 'transit', name: 'cards' };
  await v.call('transit.createKey', { ...cards, autoRotatePeriodMs: 30 * DAY_MS });
  await v.call('transit.rotateKey', cards);
  await v.call('transit.createKey', { mount: 'transit', name: 'merger', type: 'ecdsa-p384' });
  await v.call('pki.generateRoot', {
    mount: 'pki',
    exported: 'internal',
    commonName: 'Root',
    keyType: 'ec',
    issuerName: 'root',
    keyName: 'root',
  });
  await v.call('ssh.importIssuer', { mount: 'ssh', issuerName: 'hosts', keyType: 'ed25519' });
  await v.call('totp.putKey', {
    mount: 'totp',
    name: 'bank',
    generate: true,
    accountName: 'a',
    issuer: 'b',
  });
  await v.call('issuer.putKey', { name: 'apps', algorithm: 'ES256' });
  v.clock.advance(2 * DAY_MS);
});
afterAll(() => v[Symbol.asyncDispose]());

const register = (request = {}, options = {}) =>
  readKeyRegister((after) => v.call('inventory.listKeys', { ...request, after }, options));
const print = async (...flags: string[]) => {
  const answers = {
    'inventory.listKeys': (request: Payload) => v.call('inventory.listKeys', request),
  };
  return (await run(['inventory', '--keys', ...flags], answers)).out;
};
const reading = (...paths: string[]) =>
  paths.map((path) => `path "${path}" { capabilities = ["read"] }\n`).join('');

it('lists the keys of every plug-in, and flags missed rotations and retired versions', async () => {
  const { keys, unseen } = await register();
  const lines = keys.map((key) =>
    [key.path, key.algorithm, key.strengthBits, ...key.flags].join(' '),
  );
  expect(lines.sort()).toEqual([
    'identity/oidc/key/apps ecdsa-p256 128',
    'identity/oidc/key/apps ecdsa-p256 128 overdue',
    'pki/issuer/root ecdsa-p256 128',
    'pki/key/root ecdsa-p256 128',
    'ssh/issuer/hosts ed25519 128',
    'sys/namespace xchacha20-poly1305 256',
    'sys/namespaces/shop xchacha20-poly1305 256',
    'totp/keys/bank hmac-sha1-160 128',
    'transit/keys/cards aes256-gcm96 256',
    'transit/keys/cards aes256-gcm96 256 retired',
    'transit/keys/merger ecdsa-p384 192',
  ]);
  expect(unseen.join()).toContain('inside namespace shop');
});

it('flags active keys that are older than the period, or whose age is unknown', async () => {
  expect((await register({ below: 'transit/keys/cards', periodMs: DAY_MS })).keys).toMatchObject([
    { flags: ['retired'], rotatesAtMs: 0 },
    { flags: ['overdue'], createdAtMs: startMs, rotatesAtMs: startMs + 30 * DAY_MS },
  ]);
  expect((await register({ below: 'totp', periodMs: DAY_MS })).keys).toMatchObject([
    { flags: ['age-unknown'] },
  ]);
});

it.each([1, 2, 5])('returns the same in pages of %i', async (limit) => {
  expect(await register({ limit })).toEqual(await register());
});

it('shows only keys that the caller may read, under all their names', async () => {
  const token = await v.tokenWith(
    `${reading('sys/inventory/keys', 'transit/keys/cards', 'pki/issuer/*')} path "pki/issuer/default" { capabilities = ["deny"] }`,
  );
  const found = await register({ limit: 1 }, { token });
  expect(found.keys.map(({ path }) => path)).toEqual([
    'sys/namespace',
    'transit/keys/cards',
    'transit/keys/cards',
  ]);
  expect(found.unseen).toContain('Keys that this token may not read');
  expect(JSON.stringify(found)).not.toMatch(/merger|shop|hosts/);
  const other = await v.tokenWith(reading('transit/*'));
  expect(await v.codeOf('inventory.listKeys', {}, { token: other })).toBe('auth.permission-denied');
});

it("shows a tenant none of its parent's keys", async () => {
  expect((await register({}, { namespace: 'shop' })).keys).toMatchObject([
    { path: 'sys/namespace', createdAtMs: startMs },
  ]);
});

it.each([
  ['rsa-1024', ['weak', 'weaker-wrapping']],
  ['rsa-4096-oaep-sha256', ['weaker-wrapping']],
  ['aes256-gcm', []],
])('flags %s around a 256-bit key with %j', (algorithm, flags) => {
  expect(assessKey({ seenAt: '', purpose: '', algorithm, wrapsBits: 256 }, 0, 0).flags).toEqual(
    flags,
  );
});

it.each(['--format=table', '--format=csv', '--format=json', '--cyclonedx'])(
  'names what it could not see with %s',
  async (flag) => {
    const text = await print(flag);
    expect(text).toContain('transit/keys/merger');
    expect(text).toContain('inside namespace shop');
    expect(text).toContain('offline CAs');
  },
);

it('writes no formula into CSV', async () => {
  const answers = { 'inventory.listKeys': { keys: [{ path: '=1+1' }] } };
  expect((await run(['inventory', '--keys', '--format=csv'], answers)).out).toContain(`\n"'=1+1",`);
});

it('follows the published schema of CycloneDX 1.6', async () => {
  const manifest = createRequire(import.meta.url).resolve(
    '@cyclonedx/cyclonedx-library/package.json',
  );
  const fileOf = (name: string) => `${name}.SNAPSHOT.schema.json`;
  const schemaOf = (name: string) =>
    JSON.parse(readFileSync(join(manifest, '../res/schema', fileOf(name)), 'utf8')) as object;
  const ajv = new Ajv({
    strict: false,
    formats: { ...fullFormats, 'iri-reference': true, 'idn-email': true },
  });
  for (const name of ['spdx', 'jsf-0.82'])
    ajv.addSchema(schemaOf(name), `http://cyclonedx.org/schema/${fileOf(name)}`);
  const validate = ajv.compile(schemaOf('bom-1.6'));
  const text = await print('--cyclonedx');
  expect(validate(JSON.parse(text)) || validate.errors).toBe(true);
  expect(text).toContain('"subjectName": "CN=Root"');
  expect(validate(JSON.parse(text.replace('deactivated', 'retired')))).toBe(false);
});
