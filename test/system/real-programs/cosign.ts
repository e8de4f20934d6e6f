import { verify } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { clientProgram, type Deployment, type Program } from './deployment.ts';

const KEY = 'hashivault://cosign';
const OFFLINE = ['--tlog-upload=false', '--use-signing-config=false', '--new-bundle-format=false'];

/** cosign with a transit key, and without a transparency log. */
export async function startCosign(deployment: Deployment): Promise<Program> {
  const { url, caFile, network, write, tokenFor } = deployment;
  const env = {
    VAULT_ADDR: url,
    VAULT_CACERT: caFile,
    VAULT_TOKEN: await tokenFor('cosign'),
    VAULT_KEY_PREFIX: '',
  };
  const file = (name: string) => join(network.home, name);
  const cosign = (...args: string[]) => network.run(clientProgram('cosign'), args, { env });
  const sign = (to: string) =>
    cosign('sign-blob', `--key=${KEY}`, ...OFFLINE, `--output-signature=${to}`, 'release');

  async function isValid(signature: string, key = KEY, blob = 'release'): Promise<boolean> {
    const flags = [`--key=${key}`, `--signature=${signature}`, '--insecure-ignore-tlog'];
    return (await cosign('verify-blob', '--new-bundle-format=false', ...flags, blob)).status === 0;
  }

  writeFileSync(file('release'), 'a release');
  writeFileSync(file('altered'), 'another release');
  expectSuccess(await cosign('generate-key-pair', `--kms=${KEY}`));
  expectSuccess(await sign('first.sig'));
  expect(await isValid('first.sig', KEY, 'altered')).toBe(false);
  return {
    async expectWorking() {
      expectSuccess(await sign('new.sig'));
      expect(await isValid('new.sig')).toBe(true);
      const { stdout: publicKey } = await cosign('public-key', `--key=${KEY}`);
      const signature = Buffer.from(readFileSync(file('new.sig'), 'utf8'), 'base64');
      expect(verify('sha256', readFileSync(file('release')), publicKey, signature)).toBe(true);
    },
    async expectRevocation() {
      await write('auth/token/revoke', { token: env.VAULT_TOKEN });
      expect((await sign('refused.sig')).stderr).toContain('permission denied');
      env.VAULT_TOKEN = await tokenFor('cosign');
    },
    async expectRotation() {
      await write('transit/keys/cosign/rotate');
      expectSuccess(await sign('new.sig'));
      // A signature doesn't name the version of its key, and cosign assumes the first.
      expect([await isValid('first.sig'), await isValid('new.sig')]).toEqual([true, false]);
      env.VAULT_KEY_PREFIX = 'vault:v2:';
      expect(await isValid('first.sig', 'cosign.pub')).toBe(true);
    },
  };
}

function expectSuccess({ status, stderr }: { status: number | null; stderr: string }): void {
  expect(status, `cosign printed: ${stderr}`).toBe(0);
}
