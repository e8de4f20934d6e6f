import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { aws, azure, cert, gcp, userpass } from '../../../src/plugins/auth/index.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { ACCOUNT, startAwsApi } from '../../harness/aws-api.ts';
import { startAzureApi } from '../../harness/azure-api.ts';
import { issue } from '../../harness/certificates.ts';
import { startGoogleApi } from '../../harness/google-api.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { AgentGround, newText, startAgent, until } from '../agent/agent-ground.ts';

let ground: AgentGround;
beforeAll(async () => {
  ground = await AgentGround.start([userpass(), cert(certificateReader), aws(), azure(), gcp()]);
  for (const type of ['userpass', 'cert', 'aws', 'azure', 'gcp'])
    await ground.write(`sys/auth/${type}`, { type });
});
afterAll(() => ground[Symbol.asyncDispose]());

/** An agent with this login method, which stores its token in the file `token`. */
function agentWith(folder: string, type: string, config: string) {
  writeFileSync(join(folder, 'ca.pem'), ground.vault.identity.ca);
  return startAgent(
    folder,
    `vault { address = "https://${ground.vault.address}" ca_cert = "${folder}/ca.pem" }
    auto_auth {
      method "${type}" { min_backoff = "100ms" config { ${config} } }
      sink "file" { config { path = "${folder}/token" } }
    }`,
  );
}

const tokenOf = async (folder: string, before = '') => {
  const token = await newText(join(folder, 'token'), before);
  const { json } = await ground.vault.ask('GET auth/token/lookup-self', undefined, { token });
  return { token, data: json.data };
};

describe('an agent logs in', () => {
  it('with a password from a file, which stays unless its removal is configured', async () => {
    await ground.write('auth/userpass/users/ana', { password: 'p w', token_policies: 'app' });
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'password'), 'p w\n');
    const config = `username = "ana" password_file_path = "${folder}/password"`;
    const first = agentWith(folder, 'userpass', config);
    expect((await tokenOf(folder)).data.path).toBe('auth/userpass/login/ana');
    expect(existsSync(join(folder, 'password'))).toBe(true);
    await first.stop();
    agentWith(folder, 'userpass', `${config} remove_password_after_reading = true`);
    await until(() => !existsSync(join(folder, 'password')));
  });

  it('with its role in AWS, for the vault that it names', async () => {
    await using cloud = await startAwsApi();
    cloud.keys.set('WEB', {
      secret: 'secret-of-web',
      arn: `arn:aws:sts::${ACCOUNT}:assumed-role/web/i-0abc`,
      userId: 'AROAWEBXXXXXXXXXXXXXX:i-0abc',
    });
    // Without this address, the vault would ask AWS.
    const settings = { sts_endpoint: cloud.url, iam_server_id_header_value: 'vault.example' };
    await ground.write('auth/aws/config/client', settings);
    await ground.write('auth/aws/role/shop', {
      bound_iam_principal_arn: `arn:aws:iam::${ACCOUNT}:role/*`,
      token_policies: 'app',
    });
    const folder = temporaryFolder();
    const key = 'access_key = "WEB" secret_key = "secret-of-web"';
    agentWith(folder, 'aws', `type = "iam" role = "shop" header_value = "vault.example" ${key}`);
    expect((await tokenOf(folder)).data.path).toBe('auth/aws/login');
  });

  it('as the service account of its machine in Google Cloud, or with a credential file', async () => {
    await using cloud = await startGoogleApi();
    const email = 'web@shop-prod.iam.gserviceaccount.com';
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'key.json'), cloud.keyFile(email));
    // Without this address, the vault would ask Google.
    await ground.write('auth/gcp/config', { custom_endpoint: { api: cloud.url } });
    const bounds = { type: 'iam', bound_service_accounts: email, token_policies: 'app' };
    await ground.write('auth/gcp/role/shop', bounds);
    vi.stubEnv('GCE_METADATA_HOST', new URL(cloud.url).host);
    const first = agentWith(folder, 'gcp', 'type = "gce" role = "shop"');
    const { token, data } = await tokenOf(folder);
    expect(data.path).toBe('auth/gcp/login');
    expect(cloud.requests[0]).toContain('/service-accounts/default/identity?audience=');
    await first.stop();
    vi.stubEnv('GCE_METADATA_HOST', '');
    agentWith(folder, 'gcp', `type = "iam" role = "shop" credentials = "${folder}/key.json"`);
    expect((await tokenOf(folder, token)).data.path).toBe('auth/gcp/login');
  });

  it('with its managed identity in Azure', async () => {
    await using cloud = await startAzureApi();
    const resource = 'api://vault.example';
    // Without this address, the vault would ask Azure.
    const custom_endpoint = { authority: cloud.url };
    await ground.write('auth/azure/config', { tenant_id: 'tenant', resource, custom_endpoint });
    const bounds = { bound_service_principal_ids: 'oid-of-machine', token_policies: 'app' };
    await ground.write('auth/azure/role/shop', bounds);
    vi.stubEnv('AZURE_POD_IDENTITY_AUTHORITY_HOST', cloud.url);
    const folder = temporaryFolder();
    agentWith(folder, 'azure', `role = "shop" resource = "${resource}"`);
    expect((await tokenOf(folder)).data.path).toBe('auth/azure/login');
  });

  it('with a certificate, which is read again for each login', async () => {
    const nowMs = Date.now();
    const ca = await issue({ name: 'CN=Company CA', isCa: true }, nowMs);
    const life = { token_ttl: '2s', token_max_ttl: '2s' };
    const role = { certificate: ca.certificate, token_policies: 'app', ...life };
    await ground.write('auth/cert/certs/all', role);
    const folder = temporaryFolder();
    const renew = async (name: string) => {
      const { certificate, privateKey } = await issue({ name: `CN=${name}`, by: ca }, nowMs);
      writeFileSync(join(folder, 'cert.pem'), certificate);
      writeFileSync(join(folder, 'key.pem'), privateKey);
    };
    await renew('one');
    const files = `client_cert = "${folder}/cert.pem" client_key = "${folder}/key.pem"`;
    agentWith(folder, 'cert', files);
    let { token, data } = await tokenOf(folder);
    expect(data.meta.common_name).toBe('one');
    await renew('two');
    while (data?.meta.common_name !== 'two') ({ token, data } = await tokenOf(folder, token));
    expect(data.path).toBe('auth/cert/login');
  });

  it('with a token from a file, and uses a new one as soon as it is written', async () => {
    const folder = temporaryFolder();
    const make = async () => {
      const { json } = await ground.vault.ask('POST auth/token/create', { policies: ['app'] });
      return json.auth.client_token as string;
    };
    const [one, two] = [await make(), await make()];
    writeFileSync(join(folder, 'given'), one);
    agentWith(folder, 'token_file', `token_file_path = "${folder}/given"`);
    expect((await tokenOf(folder)).token).toBe(one);
    writeFileSync(join(folder, 'given'), two);
    expect((await tokenOf(folder, one)).token).toBe(two);
  });

  it('with a wrapped secret id, unless that was created for something else', async () => {
    const { folder } = await ground.role();
    const path = 'auth/approle/role/app/secret-id';
    const wrap = async (at: string) => {
      writeFileSync(join(folder, 'secret-id'), await ground.wrapped(at));
    };
    await wrap('auth/token/create');
    const agent = agentWith(
      folder,
      'approle',
      `role_id_file_path = "${folder}/role-id" secret_id_file_path = "${folder}/secret-id"
       secret_id_response_wrapping_path = "${path}"`,
    );
    await until(() => agent.said.some((line) => line.includes('somebody may have replaced it')));
    await wrap(path);
    expect((await tokenOf(folder)).data.path).toBe('auth/approle/login');
  });
});
