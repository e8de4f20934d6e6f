import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { LimitedReach } from '../../../../src/outbound/reach/index.ts';
import { allowedReach } from '../../../../src/plugins/features/secret-sync/allowed-networks.ts';
import { destinationAt } from '../../../../src/plugins/features/secret-sync/sync-records.ts';
import type { Connection } from '../../../../src/plugins/features/secret-sync/sync-store.ts';
import { encodeRecord } from '../../../../src/vault/index.ts';
import { rootNamespace } from '../../../../src/vault/namespaces/index.ts';
import { startAzureApi } from '../../../harness/azure-api.ts';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { startGithubSecrets } from '../../../harness/github-secrets.ts';
import { startGitlabVariables } from '../../../harness/gitlab-variables.ts';
import { startGoogleApi } from '../../../harness/google-api.ts';
import { startGoogleSecrets } from '../../../harness/google-secrets.ts';
import { startKeyVault } from '../../../harness/key-vault.ts';

const AT = '/v1/sys/sync/destinations';
/** Nothing is sent to it. */
const endpoint = 'http://127.0.0.1:1';

let v: CopyingVault;
beforeAll(async () => {
  v = await startCopyingVault();
});
afterAll(() => v[Symbol.asyncDispose]());

/** Copies a new secret, as "KEY", to a new destination. Both are forgotten at the end. */
async function copy(destination: string, settings: object) {
  const naming = { secret_name_template: 'KEY', granularity: 'secret-path' };
  const { status, text } = await v.ask(`POST ${AT}/${destination}`, { ...naming, ...settings });
  if (status !== 200) throw new Error(text);
  const put = (value: string) => v.put(destination, { value });
  await put('first');
  await v.associate(destination, destination);
  return {
    put,
    associate: (more?: object) => v.associate(destination, destination, more),
    async state() {
      const [one] = await v.copies(destination);
      return one?.reason ?? `${one?.sync_status} ${one?.version}`;
    },
    async [Symbol.asyncDispose]() {
      await v.ask(`DELETE ${AT}/${destination}?force_delete=true`);
      await expect.poll(async () => (await v.ask(`GET ${AT}/${destination}`)).status).toBe(404);
    },
  };
}

describe('a setting that cannot be obeyed', () => {
  const usable: Readonly<Record<string, object>> = {
    'aws-sm': { endpoint, region: 'eu-west-1', access_key_id: 'a', secret_access_key: 'b' },
    'gcp-sm': { endpoint, use_instance_identity: true, project_id: 'shop' },
    gh: { endpoint, access_token: 'a', repository_owner: 'acme', repository_name: 'shop' },
  };

  it.each<[string, object, string]>([
    ['aws-sm', { identity_token_audience: 'sts' }, 'identity_token_audience can only be'],
    ['aws-sm', { replica_regions: { 'us-east-1': '' } }, 'replica_regions can only be'],
    ['aws-sm', { external_id: 'a' }, 'external_id needs role_arn'],
    ['aws-sm', { role_arn: 'copies' }, 'role_arn must be an ARN'],
    ['aws-sm', { credential_source: 'Environment' }, 'without an access key'],
    ['aws-sm', { replication_locations: ['a'] }, 'replication_locations is not a setting'],
    ['aws-sm', { keep_versions: true }, 'keep_versions is not a setting'],
    ['gcp-sm', { service_account_email: 'a@b' }, 'service_account_email can only be'],
    ['gcp-sm', { kms_key_id: 'a' }, 'kms_key_id is not a setting'],
    ['gcp-sm', { global_kms_key: 'a', replication_locations: ['b'] }, 'global_kms_key excludes'],
    [
      'gcp-sm',
      { locational_kms_keys: { a: 'k' }, replication_locations: ['b'] },
      'one key for each',
    ],
    ['gcp-sm', { use_instance_identity: false }, 'either credentials or'],
    ['gh', { app_name: 'a', installation_id: 1 }, 'app_name can only be'],
    ['gh', { organization_visibility: 'private' }, 'need secrets_location=organization'],
    ['gh', { secrets_location: 'organization' }, 'exclude repository_name'],
    ['gh', { protected: true }, 'protected is not a setting'],
    ['gh', { allowed_ports: [443] }, 'its port 1 is not in allowed_ports'],
    ['gh', { allowed_ipv4_addresses: ['::1'] }, 'allowed_ipv4_addresses must contain'],
    ['gh', { allowed_ipv6_addresses: ['any'] }, 'allowed_ipv6_addresses must contain'],
  ])('is refused for %s: %j', async (type, settings, why) => {
    const { status, json } = await v.ask(`POST ${AT}/${type}/wrong`, {
      ...usable[type],
      ...settings,
    });
    expect([status, String(json.errors)]).toEqual([400, expect.stringContaining(why)]);
  });
});

describe('the allowed networks of a destination', () => {
  it('decide whether its store gets a request', async () => {
    await using gitlab = await startGitlabVariables(['projects/1']);
    const settings = { endpoint: gitlab.url, access_token: gitlab.token, project_id: '1' };
    await using synced = await copy('gitlab/near', {
      ...settings,
      allowed_ipv4_addresses: ['127.0.0.2/32'],
    });
    expect(await synced.state()).toContain("destination's allowed addresses");
    expect(gitlab.requests).toEqual([]);
    const allowed = {
      allowed_ipv4_addresses: ['127.0.0.0/8'],
      allowed_ports: [Number(new URL(gitlab.url).port)],
    };
    const { json } = await v.ask(`PATCH ${AT}/gitlab/near`, allowed);
    expect(json).toMatchObject({ data: { connection_details: allowed } });
    await expect.poll(() => synced.state()).toBe('SYNCED 1');
  });

  it('apply to the addresses of a name, and never add to those of the node', () => {
    const ofNode = new LimitedReach({
      id: '',
      isAllowed: (address) => address !== '127.0.0.3',
      source: (_, __, done) =>
        done(
          null,
          ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 })),
        ),
    });
    const lists = { allowedIpv4Addresses: ['127.0.0.2/31'], allowedIpv6Addresses: [] };
    const reach = allowedReach(lists as unknown as Connection, ofNode);
    const done = vi.fn<Parameters<LimitedReach['lookup']>[2]>();
    reach.to('store.localhost').lookup('store.localhost', { all: true }, done);
    expect(done).toHaveBeenCalledWith(null, [{ address: '127.0.0.2', family: 4 }]);
    expect(() => reach.to('127.0.0.3')).toThrow('loopback');
  });

  it('stop all requests through a proxy, which would choose the address', async () => {
    vi.stubEnv('https_proxy', endpoint);
    vi.stubEnv('HTTPS_PROXY', endpoint);
    const settings = {
      endpoint: 'https://store.localhost:1',
      access_token: 'a',
      project_id: '1',
      allowed_ipv4_addresses: ['127.0.0.1'],
    };
    for (const name of ['no_proxy', 'NO_PROXY']) vi.stubEnv(name, '');
    const { text } = await v.ask(`POST ${AT}/gitlab/far/test`, settings);
    expect(text).toContain('cannot be enforced behind a proxy');
  });
});

describe('a variable of a GitLab group', () => {
  const settingsOf = ({ url, token }: { url: string; token: string }) => ({
    endpoint: url,
    access_token: token,
    group_id: 'acme',
    environment_scope: 'production',
    protected: true,
  });

  it('has its environment and its protection', async () => {
    await using gitlab = await startGitlabVariables(['groups/acme'], ['groups/acme']);
    await using synced = await copy('gitlab/paid', settingsOf(gitlab));
    expect(await synced.state()).toBe('SYNCED 1');
    expect([...gitlab.variables]).toMatchObject([
      ['groups/acme production KEY', { protected: true }],
    ]);
  });

  it('never exists if GitLab would give it to all environments', async () => {
    await using gitlab = await startGitlabVariables(['groups/acme']);
    const set = vi.spyOn(gitlab.variables, 'set');
    await using synced = await copy('gitlab/free', settingsOf(gitlab));
    expect(await synced.state()).toContain('needs a paid plan');
    expect(gitlab.variables.size).toBe(0);
    expect(JSON.stringify(set.mock.calls)).not.toContain('first');
  });

  it('is removed from all environments at the next check, if an earlier release has put it there', async () => {
    const paid = ['groups/acme'];
    await using gitlab = await startGitlabVariables(['groups/acme'], paid);
    await using synced = await copy('gitlab/old', settingsOf(gitlab));
    for (const [at, variable] of new Map(gitlab.variables)) {
      gitlab.variables.delete(at);
      gitlab.variables.set('groups/acme * KEY', variable);
    }
    paid.pop();
    await expect
      .poll(() => (v.http.vault.clock.advance(600_000), synced.state()))
      .toContain('needs a paid plan');
    expect(gitlab.variables.has('groups/acme * KEY')).toBe(false);
  });
});

it('a GitHub Enterprise Server gets the copies, and a new address needs the token again', async () => {
  await using github = await startGithubSecrets([], Date.now);
  const settings = {
    enterprise_url: github.url,
    access_token: github.token,
    repository_owner: 'a',
    repository_name: 'b',
  };
  github.fault = () => ({ status: 403 });
  await using _ = await copy('gh/own', settings);
  expect(github.requests[0]).toBe('GET /api/v3/repos/a/b/actions/secrets/KEY');
  const { text } = await v.ask(`POST ${AT}/gh/own/test`, { enterprise_url: endpoint });
  expect(text).toContain('access_token is missing');
});

describe('a secret at Google', () => {
  async function startGoogle() {
    const metadata = await startGoogleApi(Date.now);
    vi.stubEnv('GCE_METADATA_HOST', new URL(metadata.url).host);
    const store = await startGoogleSecrets('shop', 'of-the-instance');
    const settings = { endpoint: store.url, use_instance_identity: true, project_id: 'shop' };
    return {
      secrets: store.secrets,
      settings,
      async [Symbol.asyncDispose]() {
        await metadata[Symbol.asyncDispose]();
        await store[Symbol.asyncDispose]();
      },
    };
  }
  const encrypted = (kmsKeyName: string) => ({ customerManagedEncryption: { kmsKeyName } });

  it.each([
    [{ global_kms_key: 'k' }, { automatic: encrypted('k') }],
    [{ replication_locations: ['eu'] }, { userManaged: { replicas: [{ location: 'eu' }] } }],
    [
      { locational_kms_keys: { eu: 'k' } },
      { userManaged: { replicas: [{ location: 'eu', ...encrypted('k') }] } },
    ],
  ])('is stored as %j says, by the identity of the node', async (settings, replication) => {
    await using google = await startGoogle();
    await using synced = await copy('gcp-sm/placed', { ...google.settings, ...settings });
    expect(google.secrets.get('KEY')?.replication).toEqual(replication);
    expect(await synced.state()).toMatch(/^SYNCED/);
  });

  it('gets no value if it is in other locations', async () => {
    await using google = await startGoogle();
    const theirs = {
      labels: {},
      replication: { automatic: {} },
      versions: [],
      disabled: new Set<number>(),
    };
    google.secrets.set('KEY', theirs);
    await using synced = await copy('gcp-sm/taken', {
      ...google.settings,
      replication_locations: ['eu'],
    });
    await synced.associate({ take_over: true });
    expect(await synced.state()).toContain('has other locations or keys');
    expect(theirs.versions).toEqual([]);
  });

  it.each([
    [false, [1]],
    [true, []],
  ])('with keep_versions=%s has the disabled versions %j', async (keep_versions, disabled) => {
    await using google = await startGoogle();
    await using synced = await copy(`gcp-sm/${keep_versions}`, {
      ...google.settings,
      keep_versions,
    });
    await synced.put('second');
    await expect.poll(() => synced.state()).toBe('SYNCED 2');
    expect([...(google.secrets.get('KEY')?.disabled ?? [])]).toEqual(disabled);
  });
});

it('a key vault is written by the identity of the node, disables old versions, and may take long to delete', async () => {
  await using azure = await startAzureApi();
  await using store = await startKeyVault('machine');
  vi.stubEnv('AZURE_POD_IDENTITY_AUTHORITY_HOST', azure.url);
  await using synced = await copy('azure-kv/own', {
    key_vault_uri: store.url,
    use_managed_identity: true,
    cloud: 'cloud',
  });
  expect((await v.ask(`GET ${AT}/azure-kv/own`)).json.data.connection_details.cloud).toBe('cloud');
  for (const version of [2, 3, 4]) {
    await synced.put(`value ${version}`);
    await expect.poll(() => synced.state()).toBe(`SYNCED ${version}`);
  }
  expect(store.secrets.get('KEY')?.enabled).toEqual([false, false, false, true]);
  store.deletionRequests = 4;
  await v.ask('DELETE /v1/secret/data/azure-kv/own');
  await expect.poll(() => synced.state()).toBe('UNSYNCED 0');
  await synced.put('again');
  const states = new Set<string>();
  await expect.poll(async () => states.add(await synced.state()).has('SYNCED 5')).toBe(true);
  expect(String([...states])).not.toContain('did not create');
});

it.each([
  ['aws-sm', { endpoint, region: 'eu-west-1' }],
  ['aws-ssm', { endpoint, region: 'eu-west-1' }],
  ['gcp-sm', { endpoint, use_instance_identity: true, project_id: 'shop' }],
  ['azure-kv', { key_vault_uri: endpoint, use_managed_identity: true }],
])("only an operator may use the node's identity for %s", async (type, settings) => {
  const as = async (capabilities: string) => ({
    'x-vault-token': await v.http.vault.tokenWith(
      `path "sys/sync/*" { capabilities = [${capabilities}] }`,
    ),
  });
  await v.ask(`POST /v1/sys/namespaces/${type}`);
  for (const path of [`${AT}/${type}/node`, `${AT}/${type}/node/test`]) {
    expect((await v.ask(`POST ${path}`, settings, await as('"create", "update"'))).status).toBe(
      403,
    );
    const { text } = await v.ask(`POST ${path}`, settings, { 'x-vault-namespace': type });
    expect(text).toContain('only the root namespace');
  }
  const operator = await as('"create", "update", "sudo"');
  expect((await v.ask(`POST ${AT}/${type}/node`, settings, operator)).status).toBe(200);
});

it('a destination of an earlier release has no new limits, and disables replaced versions', () => {
  const storage = { get: () => encodeRecord({ projectId: 'shop' }) };
  expect(destinationAt(storage, rootNamespace.uuid, 'gcp-sm/old')).toMatchObject({
    projectId: 'shop',
    allowedPorts: [],
    keepsVersions: false,
  });
});
