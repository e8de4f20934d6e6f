import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePort } from '../../harness/free-port.ts';
import { type VaultVersion, vaultProgram } from '../../harness/servers/hashicorp-vault.ts';
import type { Deployment, Program } from './deployment.ts';

/** How a secret reaches the application: in a file, in its environment, or through `vault proxy`. */
export type Delivery = 'template' | 'exec' | 'proxy';

/** Vault's own agent or proxy, which logs in with AppRole. It is never restarted. */
export async function startAgent(
  { url, caFile, network, write }: Deployment,
  delivery: Delivery,
  version: VaultVersion,
): Promise<Program> {
  const name = `${delivery}-${version}`;
  const file = (suffix: string) => join(network.home, `${name}.${suffix}`);
  const role = `auth/approle/role/${name}`;
  const secret = `secret/data/${name}`;
  const port = await freePort();
  let count = 0;

  async function issueSecretId(): Promise<void> {
    writeFileSync(file('secret-id'), (await write(`${role}/secret-id`)).data.secret_id);
  }
  async function delivered(): Promise<string> {
    if (delivery !== 'proxy') return readFileSync(file('out'), 'utf8');
    return await (await fetch(`http://127.0.0.1:${port}/v1/${secret}`)).text();
  }
  async function expectWorking(): Promise<void> {
    const password = `password-${++count}.`;
    await write(secret, { data: { password } });
    await expect.poll(delivered, { interval: 500 }).toContain(password);
  }
  async function expectRevocation(): Promise<void> {
    const sink = () => readFileSync(file('token'), 'utf8');
    const token = sink();
    await write('auth/token/revoke', { token });
    await expectWorking();
    await expect.poll(sink).not.toBe(token);
  }

  await write(`sys/policies/acl/${name}`, {
    policy: `path "${secret}" { capabilities = ["read"] }`,
  });
  // The token outlives the test, so only a refusal can cause another login. With `exec`, the agent ignores
  // refusals, and logs in only when its token's time is up.
  const token_ttl = delivery === 'exec' ? '15s' : '24h';
  await write(role, { role_id: name, token_policies: [name], token_ttl });
  await write(secret, { data: { password: 'first' } });
  writeFileSync(file('role-id'), name);
  await issueSecretId();
  writeFileSync(
    file('hcl'),
    `vault { address = "${url}", ca_cert = "${caFile}" }
    auto_auth {
      method "approle" {
        config = {
          role_id_file_path = "${file('role-id')}"
          secret_id_file_path = "${file('secret-id')}"
          remove_secret_id_file_after_reading = false
        }
      }
      sink "file" { config = { path = "${file('token')}" } }
    }
    ${settingsOf(delivery, secret, file('out'), port)}\n`,
  );
  await network.expose(port);
  const args = [delivery === 'proxy' ? 'proxy' : 'agent', `-config=${file('hcl')}`];
  network.spawn(vaultProgram(version), [...args, `-log-file=${file('log')}`]).stderr?.resume();
  return {
    expectWorking,
    expectRevocation,
    async expectRotation() {
      const secret_id = readFileSync(file('secret-id'), 'utf8');
      await issueSecretId();
      await write(`${role}/secret-id/destroy`, { secret_id });
      await expectRevocation();
    },
  };
}

function settingsOf(delivery: Delivery, secret: string, out: string, port: number): string {
  const contents = JSON.stringify(
    `{{ with secret "${secret}" }}{{ .Data.data.password }}{{ end }}`,
  );
  const often = 'template_config { static_secret_render_interval = "2s" }';
  return {
    template: `${often}
      template { destination = "${out}", contents = ${contents} }`,
    exec: `${often}
      env_template "PASSWORD" { contents = ${contents} }
      exec { command = ["sh", "-c", "printenv PASSWORD > ${out}; exec cat"] }`,
    proxy: `cache {}
      api_proxy { use_auto_auth_token = true }
      listener "tcp" { address = "127.0.0.1:${port}", tls_disable = true }`,
  }[delivery];
}
