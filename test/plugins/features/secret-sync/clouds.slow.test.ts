import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { type AwsCallOptions, callJsonService } from '../../../../src/outbound/aws/index.ts';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import { startAzureApi } from '../../../harness/azure-api.ts';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { startGoogleApi } from '../../../harness/google-api.ts';
import { startGoogleSecrets } from '../../../harness/google-secrets.ts';
import { startKeyVault } from '../../../harness/key-vault.ts';
import { startApiServer } from '../../../harness/kubernetes/api-server.ts';
import { type Fault, startFaultyFront } from '../../../harness/servers/faulty-front.ts';
import { hasMoto, MOTO_ACCOUNT, type Moto, startMoto } from '../../../harness/servers/moto.ts';

const page = readFileSync('docs/reference/cloud-permissions.md', 'utf8');
const [, policy = '{}'] = /```json\n(.*?)```/s.exec(page) ?? [];
const [, role = ''] = /```yaml\n(.*?)```/s.exec(page) ?? [];

let v: CopyingVault;
beforeAll(async () => {
  v = await startCopyingVault();
  await v.put('app', { user: 'shop', password: 'first' });
});
afterAll(() => v[Symbol.asyncDispose]());

/** Creates a destination, and lets the secret follow its changes there. */
async function follow(destination: string, settings: object, valueNow: () => unknown) {
  const at = `/v1/sys/sync/destinations/${destination}`;
  const { status, text } = await v.ask(`POST ${at}`, settings);
  expect([status, text]).toEqual([200, expect.any(String)]);
  await v.put('app', { user: 'shop', password: 'first' });
  await v.associate(destination, 'app');
  const states = async () => {
    const copies = (await v.copies('app')).filter(
      ({ store_type, store_name }) => `${store_type}/${store_name}` === destination,
    );
    return [...new Set(copies.map((one) => one.reason ?? one.sync_status))];
  };
  await expect.poll(states).toEqual(['SYNCED']);
  await expect.poll(valueNow).toContain('first');
  await v.put('app', { user: 'shop', password: 'second' });
  await expect.poll(valueNow).toContain('second');
  return async () => {
    await v.ask(`DELETE ${at}?purge=true`);
    await expect.poll(async () => (await v.ask(`GET ${at}`)).status).toBe(404);
  };
}

describe.runIf(hasMoto())('copies at AWS', () => {
  let moto: Moto;
  let connection: object;
  let asking: AwsCallOptions;
  beforeAll(async () => {
    moto = await startMoto();
    const { Statement: statements } = JSON.parse(policy) as {
      Statement: readonly { readonly Action: readonly string[] }[];
    };
    const actions = statements.flatMap(({ Action }) => Action);
    const { accessKey, secretKey } = await moto.addUser('copies', actions);
    const region = 'eu-central-1';
    const keys = { access_key_id: accessKey, secret_access_key: secretKey };
    connection = { endpoint: moto.url, region, ...keys };
    const all = ['secretsmanager:*', 'ssm:*'];
    asking = {
      credentials: await moto.addUser('ana', all),
      reach: anywhere,
      endpoint: { url: moto.url, region },
      signal: AbortSignal.timeout(120_000),
    };
  });
  afterAll(() => moto[Symbol.asyncDispose]());

  it('are in Secrets Manager, with one version for each change', async () => {
    const settings = { ...connection, secret_name_template: 'shop/{{ .SecretPath }}' };
    const SecretId = 'shop/app';
    const ask = (action: string, fields = {}) =>
      callJsonService('secretsmanager', action, { SecretId, ...fields }, asking);
    // Without the stage, moto returns the version that was written last.
    const current = { VersionStage: 'AWSCURRENT' };
    const valueNow = async () => (await ask('GetSecretValue', current))['SecretString'];
    const end = await follow('aws-sm/shop', settings, valueNow);
    const versions = async () =>
      ((await ask('ListSecretVersionIds', { IncludeDeprecated: true }))['Versions'] as object[])
        .length;
    expect(await versions()).toBe(2);
    await v.associate('aws-sm/shop', 'app');
    expect(await versions()).toBe(2);
    await ask('PutSecretValue', { SecretString: 'edited' });
    await v.associate('aws-sm/shop', 'app');
    expect(await valueNow()).toContain('second');
    // A person has deleted it, and AWS reserves the name.
    await ask('DeleteSecret', { RecoveryWindowInDays: 7 });
    await v.associate('aws-sm/shop', 'app');
    expect(await valueNow()).toContain('second');
    await end();
    await expect(valueNow()).rejects.toThrow('ResourceNotFoundException');
    // The name is free again.
    await (await follow('aws-sm/shop', settings, valueNow))();
  });

  it('are in the Parameter Store', async () => {
    const settings = { ...connection, secret_name_template: 'shop/{{ .SecretKey }}' };
    const Name = '/shop/password';
    const valueNow = async () => {
      const found = await callJsonService(
        'ssm',
        'GetParameter',
        { Name, WithDecryption: true },
        asking,
      );
      return (found['Parameter'] as { readonly Value: string }).Value;
    };
    const end = await follow('aws-ssm/shop', settings, valueNow);
    await end();
    await expect(valueNow()).rejects.toThrow('ParameterNotFound');
  });

  it.each([
    ['aws-sm', 'secretsmanager', 'DescribeSecret', 'ListSecretVersionIds', 'Versions'],
    ['aws-ssm', 'ssm', 'GetParameter', 'GetParameterHistory', 'Parameters'],
  ] as const)(
    'in %s are neither lost nor doubled if AWS limits the rate and cuts answers off',
    async (type, service, reading, listing, list) => {
      await using cloud = await startFaultyFront(moto.url, { apis: [`aws:${service}`] });
      const throttled = { status: 400, body: '{"__type":"ThrottlingException"}' };
      const faults = new Map<unknown, Fault[]>();
      cloud.fault = ({ headers: { 'x-amz-target': action } }) => {
        if (!faults.has(action))
          faults.set(action, [{ kind: 'answer', ...throttled }, { kind: 'half' }]);
        return faults.get(action)?.shift();
      };
      const naming = { secret_name_template: 'shaky', granularity: 'secret-path' };
      const at = `/v1/sys/sync/destinations/${type}/shaky`;
      await v.ask(`POST ${at}`, { ...connection, endpoint: cloud.url, ...naming });
      await v.put(type, { password: 'first' });
      await v.associate(`${type}/shaky`, type);
      const copies = () => (v.http.vault.clock.advance(10_000), v.copies(type));
      await expect.poll(copies).toMatchObject([{ sync_status: 'SYNCED', version: 1 }]);
      faults.clear();
      await v.put(type, { password: 'second' });
      await expect.poll(copies).toMatchObject([{ sync_status: 'SYNCED', version: 2 }]);
      const fields = { SecretId: 'shaky', IncludeDeprecated: true, Name: 'shaky' };
      expect((await callJsonService(service, listing, fields, asking))[list]).toHaveLength(2);
      await v.ask(`DELETE ${at}?purge=true`);
      await expect.poll(async () => (await v.ask(`GET ${at}`)).status).toBe(404);
      await expect(callJsonService(service, reading, fields, asking)).rejects.toThrow('NotFound');
    },
  );

  it("are written by a role that the node's own identity assumes, with the key of the destination", async () => {
    const node = await moto.addUser('node', ['sts:AssumeRole']);
    vi.stubEnv('AWS_ACCESS_KEY_ID', node.accessKey);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', node.secretKey);
    const trust = { Effect: 'Allow', Principal: { AWS: '*' }, Action: 'sts:AssumeRole' };
    const AssumeRolePolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement: [trust] });
    await moto.ask('iam', 'CreateRole', { RoleName: 'copies', AssumeRolePolicyDocument });
    await moto.ask('iam', 'PutRolePolicy', {
      RoleName: 'copies',
      PolicyName: 'own',
      PolicyDocument: policy,
    });
    await using cloud = await startFaultyFront(moto.url, {
      apis: ['aws:sts', 'aws:secretsmanager'],
    });
    const settings = {
      endpoint: cloud.url,
      sts_endpoint: cloud.url,
      region: 'eu-central-1',
      role_arn: `arn:aws:iam::${MOTO_ACCOUNT}:role/copies`,
      external_id: 'of-the-vault',
      kms_key_id: 'alias/copies',
      secret_name_template: 'by-role',
    };
    const ask = (action: string) =>
      callJsonService('secretsmanager', action, { SecretId: 'by-role' }, asking);
    const end = await follow(
      'aws-sm/role',
      settings,
      async () => (await ask('GetSecretValue'))['SecretString'],
    );
    expect(cloud.requests[0]?.body).toContain('ExternalId=of-the-vault');
    expect(await ask('DescribeSecret')).toMatchObject({ KmsKeyId: 'alias/copies' });
    await end();
  });

  it("do not fall back on the node's identity when the key is dropped for a new address", async () => {
    const at = '/v1/sys/sync/destinations/aws-sm/moved';
    await v.ask(`POST ${at}`, connection);
    const { text } = await v.ask(`PATCH ${at}`, { endpoint: 'http://127.0.0.1:1' });
    expect(text).toContain('needs access_key_id and secret_access_key again');
  });

  it('do not go to the account of somebody who may not read the secret', async () => {
    const at = '/v1/sys/sync/destinations/aws-sm/own';
    await v.ask(`POST ${at}`, connection);
    await v.associate('aws-sm/own', 'app');
    const token = await v.http.vault.tokenWith(
      'path "sys/sync/*" { capabilities = ["create", "update", "patch"] }',
    );
    const keys = { access_key_id: 'AKIAOTHER', secret_access_key: 'other' };
    const asThem = { 'x-vault-token': token };
    expect((await v.ask(`PATCH ${at}`, keys, asThem)).status).toBe(403);
    expect((await v.ask(`PATCH ${at}`, { custom_tags: { a: 'b' } }, asThem)).status).toBe(200);
    await v.ask(`DELETE ${at}?keep_copies=true`);
  });
});

it('secrets are copied to Google Cloud', async () => {
  const { clock } = v.http.vault;
  await using google = await startGoogleApi(() => clock.nowMs);
  await using store = await startGoogleSecrets('shop', 'vault@shop.iam.gserviceaccount.com');
  const settings = {
    endpoint: store.url,
    credentials: google.keyFile('vault@shop.iam.gserviceaccount.com'),
    secret_name_template: 'shop/{{ .SecretPath }}',
  };
  const valueNow = () => store.secrets.get('shop-app')?.versions.at(-1);
  const end = await follow('gcp-sm/shop', settings, valueNow);
  expect(store.secrets.get('shop-app')?.versions).toHaveLength(2);
  await end();
  expect(store.secrets.size).toBe(0);
});

const azureSettings = (endpoint: string, key_vault_uri: string) => ({
  endpoint,
  key_vault_uri,
  tenant_id: 'tenant',
  client_id: 'vault',
  client_secret: 'right',
  secret_name_template: 'shop/{{ .SecretPath }}',
});

it('secrets are copied to an Azure key vault, even if the name of a deleted one is reserved', async () => {
  await using azure = await startAzureApi();
  await using store = await startKeyVault();
  const settings = azureSettings(azure.url, store.url);
  const valueNow = () => store.secrets.get('shop-app')?.value;
  const end = await follow('azure-kv/shop', settings, valueNow);
  await end();
  expect(store.secrets.size).toBe(0);
  expect(store.deleted.size).toBe(1);
  await (await follow('azure-kv/shop', settings, valueNow))();
});

it('a copy that its store refuses does not delay the changes of others', async () => {
  await using azure = await startAzureApi();
  await using store = await startKeyVault();
  const valueNow = () => store.secrets.get('shop-app')?.value;
  const end = await follow('azure-kv/both', azureSettings(azure.url, store.url), valueNow);
  await v.put('old', { password: 'first' });
  await v.associate('azure-kv/both', 'old');
  store.disabled.set('shop-old', 0);
  await v.put('old', { password: 'second' });
  const { clock } = v.http.vault;
  const advance = clock.advance.bind(clock);
  await expect.poll(() => (advance(60_000), store.disabled.get('shop-old'))).toBeGreaterThan(8);
  expect(await v.copies('old')).toMatchObject([{ sync_status: 'CLIENT_SIDE_ERROR' }]);

  // The pause after these refusals lasts minutes, and the clock almost stands still now.
  const stopped = vi.spyOn(clock, 'advance').mockImplementation(() => undefined);
  await v.put('app', { user: 'shop', password: 'third' });
  await expect.poll(() => (advance(10), valueNow())).toContain('third');
  stopped.mockRestore();
  store.disabled.clear();
  await end();
});

it('secrets are copied to a Kubernetes cluster, with only the rights that the manual lists', async () => {
  await using cluster = await startApiServer();
  const { host: endpoint, ca: ca_cert } = cluster;
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/shop';
  cluster.put('/api/v1/namespaces/shop/serviceaccounts/vault', {});
  cluster.put(`${rbac}/roles/copies`, parse(role));
  cluster.put(`${rbac}/rolebindings/copies`, {
    roleRef: { kind: 'Role', name: 'copies' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'vault' }],
  });
  const settings = {
    endpoint,
    ca_cert,
    access_token: cluster.tokenOf('shop', 'vault'),
    kubernetes_namespace: 'shop',
    secret_name_template: 'shop-{{ .SecretPath }}',
  };
  const at = '/api/v1/namespaces/shop/secrets/shop-app';
  const valueNow = () =>
    Buffer.from(String(cluster.get(at)?.data.password ?? ''), 'base64').toString();
  const end = await follow('k8s/shop', settings, valueNow);
  expect(Object.keys(cluster.get(at).data)).toEqual(['user', 'password']);
  await end();
  expect(cluster.get(at)).toBeUndefined();
});
