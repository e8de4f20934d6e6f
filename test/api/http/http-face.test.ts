import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { aLeader } from '../fixture.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

const NOTHING = { errors: [] };

it('a policy for a path that does not exist yet is written like any other', async () => {
  const policy = '{"path":{"test-path":{"capabilities":["read"]}}}';
  const written = await http.ask('PUT /v1/sys/policies/acl/early', { policy });
  expect([written.status, written.text]).toEqual([204, '']);
  const { data } = (await http.ask('GET /v1/sys/policies/acl/early')).json;
  expect(data).toMatchObject({ name: 'early', policy });
});

it('a policy that lacks the "data/" of its secrets is written with a warning', async () => {
  const policy = 'path "secret/app/*" { capabilities = ["read"] }';
  const shown = await http.ask('PUT /v1/sys/policies/acl/forgetful', { policy });
  // Vault sends no warning there, and clients check its status.
  expect(shown.status).toBe(204);
  expect(warningOf(shown)).toContain('"secret/data/app/*"');
});

it("a token with a shorter lifetime than requested gets Vault's warning", async () => {
  const { json } = await http.ask('POST /v1/auth/token/create', {
    ttl: '30m',
    explicit_max_ttl: 300,
  });
  expect(json.auth.lease_duration).toBe(300);
  expect(json.warnings).toEqual([
    'TTL of "30m0s" exceeded the effective max_ttl of "5m0s"; TTL value is capped accordingly',
  ]);
});

describe('secrets over HTTP', () => {
  it.each([
    ['GET /v1/secret/db', "use 'vault kv get'"],
    ['POST /v1/secret/db', "use 'vault kv put'"],
    ['LIST /v1/secret', "use 'vault kv list'"],
    ['SCAN /v1/secret', "use 'vault kv scan'"],
    ['GET /v1/secret/data', 'Non-listing operations on the root'],
  ])(
    'point to the right path if the path of the other KV version is used: %s',
    async (line, why) => {
      const { status, json } = await http.ask(
        line,
        line.startsWith('POST') ? { a: '1' } : undefined,
      );
      expect([status, json.data, json.errors]).toEqual([404, null, undefined]);
      expect(json.warnings).toEqual([expect.stringContaining(why)]);
      const stranger = await http.ask(line, undefined, { 'x-vault-token': 'srt.nobody' });
      expect([stranger.status, stranger.json]).toEqual([
        403,
        { errors: [expect.stringMatching(/permission denied.*invalid token/s)] },
      ]);
      expect(stranger.headers['x-strongroom-refusal']).toMatch(/^0-/);
    },
  );

  it('are written, read, listed and deleted as with Vault', async () => {
    const made = await http.ask('POST /v1/secret/data/team/db', { data: { user: 'app', pin: 1 } });
    expect(made).toMatchObject({
      status: 200,
      json: {
        lease_id: '',
        wrap_info: null,
        warnings: null,
        auth: null,
        data: { version: 1, deletion_time: '', destroyed: false, custom_metadata: null },
        mount_type: 'kv',
      },
    });
    expect(made.headers['content-type']).toBe('application/json');
    expect(made.json.request_id).toMatch(/^[0-9a-f-]{36}$/);
    const read = await http.ask('GET /v1/secret/data/team/db');
    expect(read.json.data.data).toEqual({ user: 'app', pin: 1 });
    expect(read.json.data.metadata.created_time).toMatch(/^2026-01-01T/);
    for (const line of ['LIST /v1/secret/metadata/team', 'GET /v1/secret/metadata/team/?list=true'])
      expect((await http.ask(line)).json.data).toEqual({ keys: ['db'] });
    expect((await http.ask('LIST /v1/secret/metadata')).json.data.keys).toContain('team/');
    expect(await http.ask('DELETE /v1/secret/data/team/db')).toMatchObject({
      status: 204,
      text: '',
    });
  });

  it('that are deleted return 404 with a full body and the time of deletion', async () => {
    await http.ask('POST /v1/secret/data/gone', { data: { a: '1' } });
    await http.ask('DELETE /v1/secret/data/gone');
    const read = await http.ask('GET /v1/secret/data/gone');
    expect(read.status).toBe(404);
    expect(read.json.data.data).toBeNull();
    expect(read.json.data.metadata.deletion_time).not.toBe('');
    await http.ask('PUT /v1/secret/undelete/gone', { versions: [1] });
    expect((await http.ask('GET /v1/secret/data/gone')).status).toBe(200);
    await http.ask('PUT /v1/secret/destroy/gone', { versions: '1' });
    expect((await http.ask('GET /v1/secret/data/gone')).json.data.metadata.destroyed).toBe(true);
  });

  it('show their field names to callers who may not read the values', async () => {
    await http.ask('POST /v1/secret/data/form', { data: { a: { b: '1', c: [1] }, d: {} } });
    const shown = async (query: string) =>
      (await http.ask(`GET /v1/secret/subkeys/form${query}`)).json.data;
    expect(await shown('')).toMatchObject({
      subkeys: { a: { b: null, c: null }, d: null },
      metadata: { version: 1 },
    });
    expect((await shown('?depth=1')).subkeys).toEqual({ a: null, d: null });
  });

  it('keep every digit and the order of their fields', async () => {
    const data = '{"z": 12345678901234567890, "a": 1.10, "é": "\\u00e9"}';
    await http.ask('POST /v1/secret/data/exact', `{"options": {}, "data": ${data}}`);
    expect((await http.ask('GET /v1/secret/data/exact')).text).toContain(data);
  });

  it('are checked against the version that their writer saw', async () => {
    const write = (cas: unknown) =>
      http.ask('POST /v1/secret/data/cas', { data: { a: '1' }, options: { cas } });
    expect((await write(0)).status).toBe(200);
    for (const stale of [0, -1, '7']) {
      expect(await write(stale)).toMatchObject({
        status: 400,
        json: { errors: ['check-and-set parameter did not match the current version'] },
      });
    }
    expect((await write('1')).json.data.version).toBe(2);
  });

  it('are patched, and so is their metadata', async () => {
    await http.ask('POST /v1/secret/data/patch', { data: { a: '1', b: '2' } });
    await http.ask('PATCH /v1/secret/data/patch', { data: { b: null, c: '3' } });
    expect((await http.ask('GET /v1/secret/data/patch')).json.data.data).toEqual({
      a: '1',
      c: '3',
    });
    await http.ask('POST /v1/secret/metadata/patch', {
      max_versions: '5',
      delete_version_after: '3h25m19s',
      custom_metadata: { owner: 'ana', team: 'x' },
    });
    await http.ask('PATCH /v1/secret/metadata/patch', { custom_metadata: { team: null } });
    expect((await http.ask('GET /v1/secret/metadata/patch')).json.data).toMatchObject({
      max_versions: 5,
      delete_version_after: '3h25m19s',
      custom_metadata: { owner: 'ana' },
      current_version: 2,
      versions: { 1: { destroyed: false }, 2: {} },
    });
  });

  it('report how long copies may be used, if that was set', async () => {
    await http.ask('POST /v1/secret/data/copied', { data: { a: '1' } });
    const shown = async () => (await http.ask('GET /v1/secret/data/copied')).json.data.metadata;
    expect(await shown()).not.toHaveProperty('offline_ttl');
    await http.ask('POST /v1/secret/metadata/copied', { offline_ttl: '8h' });
    expect(await shown()).toMatchObject({ offline_ttl: '8h0m0s' });
    await http.ask('POST /v1/secret/metadata/copied', { offline_ttl: 'default' });
    expect(await shown()).not.toHaveProperty('offline_ttl');
  });
});

describe('tokens over HTTP', () => {
  it('are created, looked up, renewed and revoked', async () => {
    const { json } = await http.ask('POST /v1/auth/token/create', {
      policies: 'default',
      ttl: '30m',
      explicit_max_ttl: 300,
      meta: { a: 'b' },
    });
    expect(json.data).toBeNull();
    expect(json.auth).toMatchObject({
      lease_duration: 300,
      renewable: true,
      policies: ['default'],
      metadata: { a: 'b' },
      token_type: 'service',
    });
    const own = { 'x-vault-token': json.auth.client_token };
    const looked = await http.ask('GET /v1/auth/token/lookup-self', undefined, own);
    expect(looked.json.data).toMatchObject({
      id: json.auth.client_token,
      ttl: 300,
      type: 'service',
    });
    expect(
      (await http.ask('PUT /v1/auth/token/renew-self', 'null', own)).json.auth.client_token,
    ).toBe(json.auth.client_token);
    const revoke = () => http.ask('PUT /v1/auth/token/revoke', { token: json.auth.client_token });
    expect([(await revoke()).status, (await revoke()).status]).toEqual([204, 204]);
    const refused = await http.ask('GET /v1/auth/token/lookup-self', undefined, own);
    expect([refused.status, refused.text]).toEqual([
      403,
      expect.stringContaining('permission denied'),
    ]);
  });

  it('are accepted in the header that other programs use', async () => {
    const bearer = { 'x-vault-token': '', authorization: `Bearer ${http.vault.rootToken}` };
    expect((await http.ask('GET /v1/sys/mounts', undefined, bearer)).status).toBe(403);
    const { vault, face } = http;
    const answer = await face.answer(
      {
        method: 'GET',
        target: '/v1/sys/mounts',
        headers: new Map([['authorization', [`bearer ${vault.rootToken}`]]]),
        body: new Uint8Array(),
      },
      '127.0.0.1:1',
      new AbortController().signal,
    );
    expect(answer.status).toBe(200);
  });
});

describe('the vault itself over HTTP', () => {
  it('returns mounts and policies both inside and beside the data', async () => {
    const { json } = await http.ask('GET /v1/sys/mounts');
    expect(json['secret/']).toMatchObject({ type: 'kv', options: { version: '2' } });
    expect(json.data['secret/']).toEqual(json['secret/']);
    expect((await http.ask('POST /v1/sys/mounts/team/kv', { type: 'kv-v2' })).status).toBe(204);
    expect((await http.ask('POST /v1/sys/mounts/team/kv', { type: 'kv-v2' })).json.errors[0]).toBe(
      'path is already in use at team/kv/\n',
    );
    await http.ask('POST /v1/team/kv/data/a/b', { data: { a: '1' } });
    expect((await http.ask('LIST /v1/team/kv/metadata/a')).json.data.keys).toEqual(['b']);
    const policy = 'path "secret/*" { capabilities = ["read"] }\n';
    await http.ask('PUT /v1/sys/policy/Mine', { rules: policy });
    expect((await http.ask('GET /v1/sys/policies/acl/mine')).json.data).toEqual({
      name: 'mine',
      policy,
      version: 1,
      modified: expect.any(String),
      cas_required: false,
    });
    expect((await http.ask('GET /v1/sys/policy/mine')).json.rules).toBe(policy);
    expect((await http.ask('GET /v1/sys/policy')).json.keys).toContain('mine');
  });

  it('serves operations without a route of their own from their declarations', async () => {
    expect((await http.ask('GET /v1/sys/cluster/status')).json.data.cluster_id).toBe('c');
  });
});

describe('a refusal over HTTP', () => {
  it.each([
    ['GET /v1/secret/data/none', 404, []],
    ['LIST /v1/secret/metadata/none', 404, []],
    [
      'GET /v1/nowhere/data/a',
      404,
      ['no handler for route "nowhere/data/a". route entry not found.'],
    ],
    ['GET /v1/sys/nothing', 404, ['1 error occurred:\n\t* unsupported path\n\n']],
    ['DELETE /v1/sys/health', 405, []],
    ['POST /v1/secret/data/a/', 400, ["cannot write to a path ending in '/'"]],
    ['DELETE /v1/sys/mounts', 405, ['1 error occurred:\n\t* unsupported operation\n\n']],
    ['GET /v1/secret/data/../../sys/mounts', 400, ['the path has a "." or ".." segment']],
    ['GET /v1/secret/data/%2e%2e/x', 400, ['the path has a "." or ".." segment']],
    ['GET /v1/secret/data/%252e%252e/x', 400, ['the path is encoded twice']],
    ['GET /v1/secret%2F/data/x', 400, ['the path has an empty segment']],
    ['GET /v1/secret/data/a%00', 400, ['the path holds control characters']],
    ['BREW /v1/secret/data/a', 405, ['the method BREW is not supported']],
    ['GET /v1/nowhere', 404, ['no handler for route "nowhere". route entry not found.']],
  ])('has the status and text that clients know: %s', async (line, status, errors) => {
    expect(await http.ask(line)).toMatchObject({ status, json: { errors } });
  });

  it('is the same for existing and missing paths if the client has no token', async () => {
    const token = await http.vault.tokenWith('path "secret/data/mine" { capabilities = ["read"] }');
    const own = { 'x-vault-token': token };
    for (const path of ['secret/data/other', 'nowhere/data/a', 'sys/nothing', 'sys/mounts']) {
      const { status, headers, json } = await http.ask(`GET /v1/${path}`, undefined, own);
      const id = headers['x-strongroom-refusal'];
      expect([status, json]).toEqual([
        403,
        { errors: ['1 error occurred:\n\t* permission denied\n\n', `strongroom why ${id}`] },
      ]);
      const why = await http.ask(`GET /v1/sys/why/${id}`);
      expect(why.json.data).toMatchObject({ path, capabilities: ['read'] });
    }
    expect((await http.ask('GET /v1/secret/data/mine', undefined, own)).json).toEqual(NOTHING);
  });

  it('finds secrets by a part of their name', async () => {
    await http.ask('POST /v1/secret/data/searched/mail', { data: { a: '1' } });
    const { json } = await http.ask('GET /v1/sys/search?text=MAIL&below=secret/searched/');
    expect(json.data.found).toEqual([{ path: 'secret/searched/mail', in_metadata: false }]);
  });

  it('says what is wrong with a body without quoting it', async () => {
    const shown = await http.ask('POST /v1/secret/data/a', '{"data": hunter2}');
    expect(shown.status).toBe(400);
    expect(shown.text).toContain('failed to parse JSON input');
    expect(shown.text).not.toContain('hunter2');
    // The answer does not wait for the record of a refusal.
    const latest = () => http.vault.audit.at(-1);
    await expect.poll(latest).toMatchObject({ type: 'response', fields: { operation: 'http' } });
    expect(JSON.stringify(latest())).not.toContain('hunter2');
  });
});

it('a read that names what its caller saw is answered from no older state', async () => {
  const { headers } = await http.ask('POST /v1/secret/data/seen', { data: { a: '1' } });
  const state = headers['x-vault-index'] ?? '';
  expect(Buffer.from(state, 'base64').toString()).toMatch(/^v1:cluster:(\d+):\1:[0-9a-f]{64}$/);
  expect(
    (await http.ask('GET /v1/secret/data/seen', undefined, { 'x-vault-index': state })).status,
  ).toBe(200);
  const future = Buffer.from('v1:cluster:999999:999999:0').toString('base64');
  expect(
    (await http.ask('GET /v1/secret/data/seen', undefined, { 'x-vault-index': future })).status,
  ).toBe(412);
});

describe('an answer that is wrapped', () => {
  const wrapped = (line: string, body?: unknown, ttl = '5m') =>
    http.ask(line, body, { 'x-vault-wrap-ttl': ttl });
  const open = (token: string) =>
    http.ask('POST /v1/sys/wrapping/unwrap', undefined, { 'x-vault-token': token });
  const GONE = {
    status: 400,
    json: { errors: ['wrapping token is not valid or does not exist'] },
  };

  it('is opened by exactly one of many concurrent callers, and is unchanged', async () => {
    await http.ask('POST /v1/secret/data/wrapped', { data: { pin: 1234567890123 } });
    const { json, text } = await wrapped('GET /v1/secret/data/wrapped');
    expect(text).not.toContain('1234567890123');
    expect(json).toMatchObject({
      data: null,
      wrap_info: { ttl: 300, creation_path: 'secret/data/wrapped' },
    });
    const looked = await http.ask('POST /v1/sys/wrapping/lookup', { token: json.wrap_info.token });
    expect(looked.json.data).toMatchObject({ creation_ttl: 300 });
    const tries = await Promise.all(Array.from({ length: 10 }, () => open(json.wrap_info.token)));
    const opened = tries.filter(({ status }) => status === 200);
    expect(opened.map((one) => one.json.data.data)).toEqual([{ pin: 1234567890123 }]);
    expect(tries.filter(({ status }) => status === 400)).toHaveLength(9);
  });

  it.each(['secret/metadata', 'secret/metadata/'])(
    'names the list of %s as a folder',
    async (path) => {
      await http.ask('POST /v1/secret/data/wrapped', { data: { pin: 1 } });
      const { json } = await wrapped(`LIST /v1/${path}`);
      expect(json.wrap_info.creation_path).toBe('secret/metadata/');
    },
  );

  it('is wrapped even if its request has a request id, as retries do', async () => {
    const headers = { 'x-vault-wrap-ttl': '60', 'x-strongroom-request-id': 'ab'.repeat(16) };
    const made = await http.ask('POST /v1/auth/token/create', { ttl: '1h' }, headers);
    const { json } = await open(made.json.wrap_info.token);
    expect(json.auth.lease_duration).toBe(3600);
  });

  it('cannot be opened after its expiry, or with a token that was rewrapped', async () => {
    const late = (await wrapped('GET /v1/sys/mounts', undefined, '60')).json.wrap_info.token;
    const first = (await wrapped('POST /v1/sys/wrapping/wrap', { a: '1' })).json.wrap_info.token;
    const stranger = { 'x-vault-token': '' };
    const { json } = await http.ask('POST /v1/sys/wrapping/rewrap', { token: first }, stranger);
    expect(await open(first)).toMatchObject(GONE);
    expect((await open(json.wrap_info.token)).json.data).toEqual({ a: '1' });
    http.vault.clock.nowMs += 60_000;
    expect(await open(late)).toMatchObject(GONE);
    expect(await open('srt.none')).toMatchObject(GONE);
  });

  it("can be required by a policy, within the policy's time limits", async () => {
    await http.ask('POST /v1/secret/data/only/wrapped', { data: { pin: 1 } });
    const token = await http.vault.tokenWith(`path "secret/data/only/*" {
      capabilities = ["read"]
      min_wrapping_ttl = "1m"
      max_wrapping_ttl = "10m"
    }`);
    const statusOf = async (ttl: string) => {
      const headers = { 'x-vault-token': token, 'x-vault-wrap-ttl': ttl };
      return (await http.ask('GET /v1/secret/data/only/wrapped', undefined, headers)).status;
    };
    const found = await Promise.all(['', '0', '59s', '1m', '600', '601s'].map(statusOf));
    expect(found).toEqual([403, 403, 403, 200, 200, 403]);
  });

  it('keeps the status of a batch that partly failed, and hides its results', async () => {
    await using own = await startHttpVault(plugins().filter(({ type }) => type === 'transit'));
    await own.ask('POST /v1/sys/mounts/transit', { type: 'transit' });
    const plaintext = btoa('the secret');
    const { ciphertext } = (await own.ask('POST /v1/transit/encrypt/k', { plaintext })).json.data;
    const batch = { batch_input: [{ ciphertext }, { ciphertext: 'vault:v1:AAAA' }] };
    const sent = await own.ask('POST /v1/transit/decrypt/k', batch, { 'x-vault-wrap-ttl': '60' });
    expect([sent.status, sent.text]).toEqual([400, expect.not.stringContaining(plaintext)]);
    const { token } = sent.json.wrap_info;
    expect((await own.ask('POST /v1/sys/wrapping/unwrap', { token })).text).toContain(plaintext);
  });

  it('includes the metadata of a deleted version and responses without an envelope', async () => {
    await http.ask('POST /v1/secret/data/gone', { data: {} });
    await http.ask('DELETE /v1/secret/data/gone');
    const hidden = { data: null, wrap_info: { ttl: 300 } };
    expect(await wrapped('GET /v1/secret/data/gone')).toMatchObject({ status: 404, json: hidden });
    expect(await wrapped('GET /v1/secret/data/a?help=1')).toMatchObject({ json: hidden });
    expect((await wrapped('LIST /v1/secret/metadata/none')).json).toEqual(NOTHING);
  });

  it('is never sent unwrapped if wrapping fails', async () => {
    const policy = 'path "secret/data/wrapped" { capabilities = ["read"] }';
    const token = await http.vault.tokenWith(policy, { noDefaultPolicy: true });
    const headers = { 'x-vault-token': token, 'x-vault-wrap-ttl': '60' };
    const refused = await http.ask('GET /v1/secret/data/wrapped', undefined, headers);
    expect([refused.status, refused.text]).toEqual([403, expect.not.stringContaining('pin')]);
    expect((await wrapped('GET /v1/sys/mounts', undefined, 'soon')).status).toBe(400);
    expect((await wrapped('GET /v1/sys/metrics?format=prometheus')).status).toBe(400);
  });
});

it('only paths that begin with /v1/ reach the API', async () => {
  for (const target of ['sys/mounts', '/sys/mounts', 'secret/data/a', '*', ''])
    expect([target, (await http.ask(`GET ${target}`)).json.errors]).toEqual([
      target,
      ['This is a Strongroom node: its HTTP API begins with /v1/'],
    ]);
});

it('a path with empty segments is redirected to the path without them', async () => {
  const { status, headers, text } = await http.ask('GET /v1//secret///data/a?version=1//2');
  expect([status, headers['location'], text]).toEqual([307, '/v1/secret/data/a?version=1//2', '']);
});

it('several errors are separated by line breaks, because clients add none', async () => {
  await http.ask('POST /v1/sys/mounts/twice', { type: 'kv-v2' });
  const { errors } = (await http.ask('POST /v1/sys/mounts/twice', { type: 'kv-v2' })).json;
  expect(errors).toEqual(['path is already in use at twice/\n', expect.stringMatching(/[^\n]$/)]);
});

it.each([true, false])(
  "the leader's status says whether other nodes can take over: %s",
  async (isAlone) => {
    await using one = await startHttpVault([], () => ({ ...aLeader, isAlone }));
    const { json } = await one.ask('GET /v1/sys/leader');
    expect([json.ha_enabled, json.is_self]).toEqual([!isAlone, true]);
  },
);
