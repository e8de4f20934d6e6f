import { execFile, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { requirement } from '../../../../harness/requirements.ts';
import { temporaryFolder } from '../../../../harness/temporary-folder.ts';
import { type ScepVault, startScepVault } from './scep-vault.ts';

const run = promisify(execFile);
const hasStrongswan = requirement(
  'strongSwan',
  spawnSync('pki', ['--scepca', '--help']).status === 0,
  "install strongSwan's pki, with its plugins for curl and openssl",
);

let vault: ScepVault;
let folder: string;
const file = (name: string) => join(folder, name);

beforeAll(async () => {
  if (hasStrongswan) vault = await startScepVault();
});
afterAll(() => vault?.[Symbol.asyncDispose]());
beforeEach(() => {
  folder = temporaryFolder();
});

/** Runs strongSwan's `pki`. @returns what it wrote, or its errors. */
async function pki(...options: readonly string[]): Promise<{ out: Buffer; failure: string }> {
  try {
    const { stdout } = await run('pki', options, { encoding: 'buffer', cwd: folder });
    return { out: stdout, failure: '' };
  } catch (error) {
    return { out: Buffer.alloc(0), failure: String((error as { stderr?: Buffer }).stderr) };
  }
}

async function newKey(name: string) {
  const { out, failure } = await pki('--gen', '--type', 'rsa', '--size', '2048');
  expect(failure).toBe('');
  writeFileSync(file(name), out);
}

const scep = (...options: readonly string[]) =>
  pki(
    '--scep',
    '--url',
    `http://${vault.plainAddress}/v1/pki/roles/device/scep`,
    '--cacert-enc',
    file('ra.pem'),
    '--cacert-sig',
    file('ca.pem'),
    '--outform',
    'pem',
    ...options,
  );

describe.skipIf(!hasStrongswan)('strongSwan', () => {
  it('gets a certificate with a code, and renews it for a new key', async () => {
    const url = `http://${vault.plainAddress}/v1/pki/roles/device/scep`;
    const found = await pki(
      '--scepca',
      '--url',
      url,
      '--caout',
      file('ca.pem'),
      '--raout',
      file('ra.pem'),
      '--outform',
      'pem',
    );
    expect(found.failure).toBe('');
    await newKey('first.der');
    const first = await scep(
      '--in',
      file('first.der'),
      '--dn',
      'CN=router-1',
      '--password',
      await vault.codeFor('router-1'),
    );
    expect(first.failure).toBe('');
    writeFileSync(file('first.pem'), first.out);
    await newKey('second.der');
    const second = await scep(
      '--in',
      file('second.der'),
      '--dn',
      'CN=router-1',
      '--cert',
      file('first.pem'),
      '--key',
      file('first.der'),
    );
    expect(second.failure).toBe('');
    expect(readFileSync(file('first.pem'), 'utf8')).toContain('BEGIN CERTIFICATE');
  });
});
