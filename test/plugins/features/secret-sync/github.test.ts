import { afterEach, beforeEach, expect, it } from 'vitest';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { type GithubSecrets, startGithubSecrets } from '../../../harness/github-secrets.ts';

const REPOSITORY = 'repos/acme/shop/actions/secrets';
const ENVIRONMENT = 'repos/acme/shop/environments/live/secrets';
const ORGANISATION = 'orgs/acme/actions/secrets';

let v: CopyingVault;
let github: GithubSecrets;
beforeEach(async () => {
  v = await startCopyingVault();
  const places = [REPOSITORY, ENVIRONMENT, ORGANISATION];
  github = await startGithubSecrets(places, () => v.http.vault.clock.nowMs);
  await v.put('app', { token: 'first', port: 5432 });
});
afterEach(async () => {
  await v[Symbol.asyncDispose]();
  await github[Symbol.asyncDispose]();
});

const connect = (name: string, more: object = {}) =>
  v.ask(`POST /v1/sys/sync/destinations/gh/${name}`, {
    endpoint: github.url,
    access_token: github.token,
    repository_owner: 'acme',
    repository_name: 'shop',
    secret_name_template: 'APP_{{ .SecretKey }}',
    ...more,
  });
const values = (place: string) =>
  [...github.secrets]
    .filter(([at]) => at.startsWith(place))
    .map(([at, { value }]) => `${at.slice(place.length + 1)}=${value}`);

it('secrets are copied to a repository, with each new version', async () => {
  const { status, json } = await connect('shop');
  expect(status).toBe(200);
  expect(json.data.connection_details).toMatchObject({ access_token: '*****' });
  const told = await v.associate('gh/shop', 'app');
  expect(told.json).toMatchObject({ data: { store_name: 'shop', store_type: 'gh' } });
  const copies = Object.entries(told.json.data.associated_secrets);
  expect(copies.map(([key]) => key)).toEqual([
    expect.stringMatching(/^kv_\w+\/app\/token$/),
    expect.stringMatching(/^kv_\w+\/app\/port$/),
  ]);
  expect(copies[0]?.[1]).toMatchObject({ sub_key: 'token', sync_status: 'SYNCED', version: 1 });
  expect(values(REPOSITORY)).toEqual(['APP_TOKEN=first', 'APP_PORT=5432']);
  await v.put('app', { token: 'second', port: 5432 });
  await expect.poll(() => values(REPOSITORY)).toContain('APP_TOKEN=second');
});

it('secrets are copied to an environment, and to selected repositories of an organisation', async () => {
  await connect('live', {
    environment_name: 'live',
    granularity: 'secret-path',
    secret_name_template: '',
  });
  await v.associate('gh/live', 'app');
  const [whole = ''] = values(ENVIRONMENT);
  expect(whole).toMatch(/^VAULT_KV_\w+_APP=\{"token":"first","port":5432\}$/);
  const organisation = {
    secrets_location: 'organization',
    repository_owner: '',
    repository_name: '',
    organization_name: 'acme',
    organization_visibility: 'selected',
  };
  expect((await connect('all', organisation)).status).toBe(400);
  await connect('all', { ...organisation, selected_repository_names: ['shop', 'web'] });
  await v.associate('gh/all', 'app');
  expect(values(ORGANISATION)).toContain('APP_TOKEN=first');
  expect(github.secrets.get(`${ORGANISATION}/APP_TOKEN`)?.settings).toEqual({
    visibility: 'selected',
    selected_repository_ids: [4, 3],
  });
});

it('the vault recognises its own copies, although GitHub has no marks for them', async () => {
  github.put(`${REPOSITORY}/APP_PORT`, 'theirs');
  await connect('shop');
  await v.associate('gh/shop', 'app');
  expect(values(REPOSITORY)).toEqual(['APP_PORT=theirs', 'APP_TOKEN=first']);
  // Somebody replaces the copy by a secret of their own.
  github.secrets.delete(`${REPOSITORY}/APP_TOKEN`);
  v.http.vault.clock.advance(3_600_000);
  github.put(`${REPOSITORY}/APP_TOKEN`, 'theirs');
  await v.put('app', { token: 'second' });
  await expect.poll(async () => (await v.copies('app'))[0]?.sync_status).toBe('CONFLICT');
  expect(values(REPOSITORY)).toEqual(['APP_PORT=theirs', 'APP_TOKEN=theirs']);
});

it('a copy does not count as gone if the token can no longer see the repository', async () => {
  await connect('shop');
  await v.associate('gh/shop', 'app');
  github.fault = () => ({ status: 404 });
  const path = 'sys/sync/destinations/gh/shop/associations/remove';
  await v.ask(`POST /v1/${path}`, { mount: 'secret', secret_name: 'app' });
  await expect
    .poll(async () => (await v.copies('app')).map((one) => one.sync_status))
    .toEqual(['CLIENT_SIDE_ERROR', 'CLIENT_SIDE_ERROR']);
  github.fault = undefined;
  await expect.poll(() => v.copies('app'), { timeout: 20_000 }).toEqual([]);
  expect(values(REPOSITORY)).toEqual([]);
});

it('nothing is sent while copying is stopped, and the changes follow when it continues', async () => {
  await connect('shop');
  await v.associate('gh/shop', 'app');
  // As Terraform's provider writes and reads them.
  const stopped = { disabled: true, queue_capacity: 500_000 };
  const { status, json } = await v.ask('PATCH /v1/sys/sync/config', stopped);
  expect([status, json.data]).toEqual([200, stopped]);
  github.requests.length = 0;
  await v.put('app', { token: 'second', port: 5432 });
  const at = '/v1/sys/sync/destinations/gh/shop/associations';
  await v.ask(`POST ${at}/set`, { mount: 'secret', secret_name: 'app' });
  const states = async () => (await v.copies('app')).map((one) => one.sync_status);
  expect(await states()).toEqual(['PENDING', 'PENDING']);
  const { clock } = v.http.vault;
  const untilMs = clock.monotonicMs() + 90_000;
  await expect.poll(() => clock.monotonicMs(), { timeout: 20_000 }).toBeGreaterThan(untilMs);
  expect([github.requests, values(REPOSITORY)]).toEqual([[], ['APP_TOKEN=first', 'APP_PORT=5432']]);
  expect((await v.ask('DELETE /v1/sys/sync/config')).status).toBe(204);
  await expect.poll(() => values(REPOSITORY)).toContain('APP_TOKEN=second');
  const usual = { disabled: false, queue_capacity: 1_000_000 };
  expect((await v.ask('GET /v1/sys/sync/config')).json.data).toEqual(usual);
});

it("an association's own path syncs and removes a secret, within the rules for the actions", async () => {
  await connect('shop');
  const shop = 'sys/sync/destinations/gh/shop';
  const own = `/v1/${shop}/secrets/secret/app`;
  const token = await v.http.vault.tokenWith(`
    path "*" { capabilities = ["read", "update", "delete", "list"] }
    path "${shop}/associations*" { capabilities = ["deny"] }`);
  const limited = (request: string) => v.http.ask(request, undefined, { 'x-vault-token': token });
  expect((await limited(`POST ${own}`)).status).toBe(403);
  await v.ask(`POST ${own}`, {});
  await expect.poll(() => values(REPOSITORY)).toContain('APP_TOKEN=first');
  expect((await v.ask(`GET /v1/${shop}/secrets?list=true`)).json.data.keys).toEqual(['secret/app']);
  for (const request of [`GET ${own}`, `DELETE ${own}`, `GET /v1/${shop}/secrets?list=true`])
    expect([request, (await limited(request)).status]).toEqual([request, 403]);
  await v.ask(`DELETE ${own}`);
  await expect.poll(() => values(REPOSITORY)).toEqual([]);
  expect((await v.ask(`GET ${own}`)).status).toBe(404);
});
