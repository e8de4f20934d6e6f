import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../src/cli/index.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { runController } from '../../src/delivery/kubernetes/index.ts';
import { databaseEngine } from '../../src/plugins/engines/index.ts';
import { hasRedis, type Redis, startRedis } from '../harness/servers/redis.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { startAgent, textOf } from './agent/agent-ground.ts';
import { startVaultInCluster, type VaultInCluster } from './kubernetes/vault-in-cluster.ts';

const PATH = 'db/static-creds/app';

describe.runIf(hasRedis)('a static role with a daily schedule', () => {
  let redis: Redis;
  let all: VaultInCluster;
  const role = (username: string) => ({ db_name: 'cache', username, rotation_period: '24h' });
  const password = async (): Promise<string> =>
    (await all.vault.ask(`GET ${PATH}`)).json.data.password;

  beforeAll(async () => {
    redis = await startRedis();
    all = await startVaultInCluster('strongroom-controller', undefined, [databaseEngine()]);
    await redis.send('ACL', 'SETUSER', 'billing', 'on', '>first', '+@all');
    await all.vault.ask('POST sys/mounts/db', { type: 'database' });
    await all.vault.ask('POST db/config/cache', {
      plugin_name: 'redis-database-plugin',
      host: '127.0.0.1',
      port: redis.port,
      username: redis.username,
      password: redis.password,
      allowed_roles: '*',
    });
    await all.vault.ask('POST db/static-roles/app', role('billing'));
    const policy = `path "${PATH}" { capabilities = ["read"] }`;
    await all.vault.ask('POST sys/policies/acl/shop', { policy });
  });
  afterAll(async () => {
    await all[Symbol.asyncDispose]();
    await redis[Symbol.asyncDispose]();
  });

  async function expectRotationToArrive(delivered: () => string) {
    const first = await password();
    await expect.poll(delivered).toBe(first);
    await all.vault.ask('POST db/rotate-role/app', {});
    const second = await password();
    expect(second).not.toBe(first);
    await expect.poll(delivered).toBe(second);
  }

  it("updates a pod's Secret when it is rotated by hand", async () => {
    const end = new AbortController();
    const done = runController({ ...all.ports, audience: '' }, end.signal);
    onTestFinished(() => {
      end.abort();
      return done;
    });
    const data = { password: `{{ with secret "${PATH}" }}{{ .Data.password }}{{ end }}` };
    all.cluster.put('/apis/secrets.strongroom/v1/namespaces/shop/syncedsecrets/db', {
      metadata: {},
      spec: { role: 'shop', serviceAccountName: 'web', data },
    });
    await expectRotationToArrive(() =>
      atob(all.cluster.get('/api/v1/namespaces/shop/secrets/db')?.data.password ?? ''),
    );
  });

  it('restarts a program of "run --watch" when it is rotated by hand', async () => {
    const folder = temporaryFolder();
    const file = join(folder, 'password');
    writeFileSync(join(folder, 'ca.pem'), all.vault.identity.ca);
    const env = {
      STRONGROOM_ADDR: all.vault.address,
      STRONGROOM_CACERT: join(folder, 'ca.pem'),
      STRONGROOM_TOKEN: all.vault.vault.rootToken,
      PATH: process.env['PATH'] ?? '',
    };
    const io = { ...processIo(new AbortController().signal), env, homeDir: folder, err: () => {} };
    const script = `[ -e ${file} ] || next='sleep 600'; printf %s "$password" > ${file}; exec $next`;
    const running = runCli(['run', '--watch', '--from', PATH, '--', 'sh', '-c', script], io);
    await expectRotationToArrive(() => textOf(file));
    expect(await running).toBe(0);
  });

  it("restarts the agent's program when it is rotated by hand", async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'ca.pem'), all.vault.identity.ca);
    writeFileSync(join(folder, 'token'), all.vault.vault.rootToken);
    startAgent(
      folder,
      `vault { address = "https://${all.vault.address}" ca_cert = "${folder}/ca.pem" }
      auto_auth { method "token_file" { config { token_file_path = "${folder}/token" } } }
      env_template "P" { contents = "{{ with secret \\"${PATH}\\" }}{{ .Data.password }}{{ end }}" }
      exec { command = ["sh", "-c", "printf %s $P > ${folder}/password; exec sleep 600"] }`,
    );
    await expectRotationToArrive(() => textOf(join(folder, 'password')));
  });

  it('is created with status 204 and a warning if its account refuses logins', async () => {
    await redis.send('ACL', 'SETUSER', 'disabled', 'off', '>first', '+@all');
    const { status, headers } = await all.vault.ask('POST db/static-roles/off', role('disabled'));
    expect(status).toBe(204);
    expect(headers['x-strongroom-warning']).toContain('password');
  });
});
