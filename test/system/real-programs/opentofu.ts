import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { clientProgram, type Deployment, type Program } from './deployment.ts';

const CONFIGURATION = `
terraform {
  encryption {
    key_provider "openbao" "main" { key_name = "tofu" }
    method "aes_gcm" "main" { keys = key_provider.openbao.main }
    state {
      method   = method.aes_gcm.main
      enforced = true
    }
  }
}
variable "password" { default = "" }
resource "terraform_data" "login" { input = var.password }
output "password" { value = terraform_data.login.output }
`;

/** OpenTofu, whose state is encrypted with a data key from transit. */
export async function startOpenTofu(deployment: Deployment): Promise<Program> {
  const { url, caFile, network, write, tokenFor } = deployment;
  const env = { BAO_ADDR: url, BAO_CACERT: caFile, BAO_TOKEN: await tokenFor('tofu') };
  const tofu = (...args: string[]) => network.run(clientProgram('tofu'), args, { env });
  let count = 0;

  async function expectWorking(): Promise<void> {
    const password = `password-${++count}`;
    const applied = await tofu('apply', '-no-color', '-auto-approve', `-var=password=${password}`);
    expect(applied).toMatchObject({ status: 0, stderr: '' });
    expect(applied.stdout).toContain(count === 1 ? '1 added' : `"password-${count - 1}" ->`);
    expect(readFileSync(join(network.home, 'terraform.tfstate'), 'utf8')).not.toContain(password);
    expect((await tofu('output', '-raw', 'password')).stdout).toBe(password);
  }

  await write('transit/keys/tofu');
  writeFileSync(join(network.home, 'main.tf'), CONFIGURATION);
  return {
    expectWorking,
    async expectRevocation() {
      await write('auth/token/revoke', { token: env.BAO_TOKEN });
      expect((await tofu('output')).stderr).toContain('permission denied');
      env.BAO_TOKEN = await tokenFor('tofu');
    },
    async expectRotation() {
      const allowFrom = (version: number) =>
        write('transit/keys/tofu/config', { min_decryption_version: version });
      await write('transit/keys/tofu/rotate');
      await allowFrom(2);
      expect((await tofu('output')).status).toBe(1);
      await allowFrom(1);
      await expectWorking();
      await allowFrom(2);
    },
  };
}
