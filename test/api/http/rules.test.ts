import { Validator } from '@seriousme/openapi-schema-validator';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { aLeader } from '../fixture.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
let leads = true;
beforeAll(async () => {
  const leaderAddress = 'https://vault-1.example:8200';
  http = await startHttpVault([approle(), userpass()], () => ({
    ...aLeader,
    isLeader: leads,
    leaderAddress,
  }));
});
afterAll(() => http[Symbol.asyncDispose]());

it('the OpenAPI document is written once, because strangers may request it', async () => {
  const request = () => http.ask('GET /v1/sys/internal/specs/openapi?generic_mount_paths=true');
  const { text } = await request();
  const written = vi.spyOn(JSON, 'stringify');
  expect((await request()).text).toBe(text);
  expect(written.mock.results.filter(({ value }) => value === text)).toHaveLength(0);
});

const stranger = { 'x-vault-token': 'srt.nobody' };
const DENIED = expect.stringContaining('permission denied');

describe('a caller without permission gets only a denial, whatever else is wrong', () => {
  it.each([
    ['POST /v1/auth/token/create', { ttl: 'soon' }],
    ['POST /v1/secret/data/a', { data: { a: '1' }, options: { cas: -1 } }],
    ['POST /v1/secret/destroy/a', {}],
    ['POST /v1/sys/mounts/kv', { type: ['x', {}] }],
    ['DELETE /v1/sys/mounts', undefined],
    ['GET /v1/secret/nothing', undefined],
    ['GET /v1/secret/data/a?help=1', undefined],
  ])('%s', async (line, body) => {
    const answer = await http.ask(line, body, stranger);
    expect([answer.status, answer.json.errors[0]]).toEqual([403, DENIED]);
    expect((await http.ask(line, body)).status).not.toBe(403);
  });

  it('and a login is refused in the same way whether or not its auth method exists', async () => {
    await http.ask('POST /v1/sys/auth/userpass', { type: 'userpass' });
    const shown = async (line: string) => {
      const { status, text } = await http.ask(line, { password: 'guessed' }, stranger);
      return [status, text.replaceAll('none', 'userpass')];
    };
    expect(await shown('POST /v1/auth/none/login/ana')).toEqual([400, expect.any(String)]);
    for (const line of ['POST /v1/auth/NAME/login/ana', 'GET /v1/auth/NAME/login/ana'])
      expect(await shown(line.replace('NAME', 'none'))).toEqual(
        await shown(line.replace('NAME', 'userpass')),
      );
    // This one has no logins with a role.
    const asApprole = (name: string) =>
      http.ask(`POST /v1/auth/${name}/login`, { role_id: 'x', secret_id: 'y' }, stranger);
    const [mounted, missing] = [await asApprole('userpass'), await asApprole('none')];
    expect([mounted.status, mounted.text]).toEqual([missing.status, missing.text]);
  });
});

describe('a request for something that does not exist', () => {
  it.each([
    ['auth/token/lookup', { token: 'x' }, 403, ['bad token']],
    ['auth/token/lookup-accessor', { accessor: 'x' }, 400, ['invalid accessor']],
    ['auth/token/lookup-accessor', {}, 400, ['missing accessor']],
    ['auth/token/renew', { token: 'x' }, 400, ['token not found']],
    ['auth/token/renew', {}, 400, ['missing token ID']],
    ['auth/token/renew-accessor', { accessor: 'x' }, 400, ['invalid accessor']],
    ['auth/token/revoke', {}, 400, ['missing token ID']],
    ['auth/token/create/x', {}, 400, ['unknown role x']],
    ['sys/capabilities', { token: 'x', path: 'a' }, 400, ['invalid token']],
    ['sys/capabilities-accessor', { accessor: 'x', path: 'a' }, 400, ['invalid accessor']],
    ['sys/capabilities-self', {}, 400, ['paths must be supplied']],
    ['sys/leases/lookup', { lease_id: 'x' }, 400, ['invalid lease']],
    ['sys/leases/renew', {}, 400, ['lease_id must be specified']],
  ])('gets the error that clients expect: %s %j', async (path, body, status, errors) => {
    const answer = await http.ask(`POST /v1/${path}`, body);
    expect([answer.status, answer.json.errors]).toEqual([status, errors]);
  });

  it.each(['auth/token/roles/x', 'sys/quotas/rate-limit/x', 'secret/data/x'])(
    'gets a 404 without a message: %s',
    async (path) => {
      const answer = await http.ask(`GET /v1/${path}`);
      expect([answer.status, answer.json]).toEqual([404, { errors: [] }]);
    },
  );

  it("looks up the caller's own token if it names none", async () => {
    for (const verb of ['GET', 'POST'])
      expect((await http.ask(`${verb} /v1/auth/token/lookup`)).json.data).toMatchObject({
        id: http.vault.rootToken,
        policies: ['root'],
      });
  });
});

describe('scripts that read everything', () => {
  it('can read each listed policy, including root, which has no text', async () => {
    const { keys } = (await http.ask('LIST /v1/sys/policies/acl')).json.data;
    expect(keys).toContain('root');
    for (const name of keys) {
      const { status, json } = await http.ask(`GET /v1/sys/policies/acl/${name}`);
      expect([status, json.data.name, json.data.policy === '']).toEqual([
        200,
        name,
        name === 'root',
      ]);
    }
  });

  it('find no entity for an alias of a removed auth method, and get no error', async () => {
    const asked = { alias_name: 'ann', alias_mount_accessor: 'auth_userpass_0' };
    expect((await http.ask('POST /v1/identity/lookup/entity', asked)).status).toBe(204);
  });

  it('can distinguish a missing mount from a missing path', async () => {
    const { status, json } = await http.ask('POST /v1/sys/mounts/none/tune', { description: 'd' });
    expect([status, json.errors]).toEqual([
      400,
      ['tune of path "none/" failed: no mount entry found'],
    ]);
  });

  it("get a token's display name in letters, digits and dashes", async () => {
    const body = { display_name: 'ci runner/7!', policies: ['default'] };
    const { client_token: token } = (await http.ask('POST /v1/auth/token/create', body)).json.auth;
    const shown = await http.ask('GET /v1/auth/token/lookup-self', undefined, {
      'x-vault-token': token,
    });
    expect(shown.json.data.display_name).toBe('token-ci-runner-7');
  });
});

describe('a refusal says what is missing, in the words of the request', () => {
  it('for a write to a missing path, and for a missing namespace', async () => {
    await http.ask('POST /v1/sys/auth/approle', { type: 'approle' });
    const written = await http.ask('POST /v1/auth/approle/role/none/secret-id');
    expect([written.status, written.json.errors[0]]).toEqual([404, expect.stringMatching(/role/)]);
    const nowhere = { 'x-vault-namespace': 'none' };
    const read = await http.ask('GET /v1/secret/data/a', undefined, nowhere);
    expect([read.status, read.json.errors[0]]).toEqual([404, expect.stringMatching(/namespace/)]);
    expect((await http.ask('GET /v1/sys/namespaces/none')).json.errors).toEqual([]);
  });

  it('with the HTTP names of the fields', async () => {
    const policy = 'path "auth/token/create" { capabilities = ["update"] }';
    await http.ask('POST /v1/sys/policy/maker', { policy });
    const own = await http.ask('POST /v1/auth/token/create', { policies: ['maker'] });
    const answer = await http.ask(
      'POST /v1/auth/token/create',
      { period: '1h' },
      { 'x-vault-token': own.json.auth.client_token },
    );
    expect([answer.status, answer.json.errors[0]]).toEqual([
      400,
      expect.stringContaining('no_parent and period need the capability sudo'),
    ]);
  });
});

describe('a request', () => {
  it('with a form is read as text fields, and JSON is recognised under any content type', async () => {
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    expect(
      (await http.ask('POST /v1/auth/token/create', 'ttl=5m&policies=default', form)).json,
    ).toMatchObject({ auth: { lease_duration: 300, policies: ['default'] } });
    expect(
      (await http.ask('POST /v1/auth/token/create', ' {"ttl": "5m"}', form)).json,
    ).toMatchObject({ auth: { lease_duration: 300 } });
  });

  it.each(['', 'null', '{}', '{"ttl":null,"policies":null}'])(
    'with an empty body counts as one without a body: %j',
    async (body) => {
      expect((await http.ask('POST /v1/auth/token/create', body)).status).toBe(200);
    },
  );

  it('that is not UTF-8 is refused, because a secret would come back changed', async () => {
    const { face, vault } = http;
    const answer = await face.answer(
      {
        method: 'POST',
        target: '/v1/secret/data/latin',
        headers: new Map([['x-vault-token', [vault.rootToken]]]),
        body: Buffer.from('{"data":{"name":"Jos\u00e9"}}', 'latin1'),
      },
      '127.0.0.1:1',
      new AbortController().signal,
    );
    expect(answer.status).toBe(400);
  });

  it('that patches something needs the content type for patches', async () => {
    const plain = { 'content-type': 'application/json' };
    const patch = await http.ask('PATCH /v1/secret/data/a', { data: { a: '1' } }, plain);
    expect(patch.status).toBe(415);
  });

  it('gets a warning about parameters that had no effect', async () => {
    const body = { data: { a: '1' }, note: 1, path: 'b', options: null };
    expect((await http.ask('POST /v1/secret/data/a', body)).json.warnings).toEqual([
      'Endpoint ignored these unrecognized parameters: [note]',
      "Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [path]",
    ]);
    expect((await http.ask('POST /v1/secret/data/a', { data: {} })).json.warnings).toBeNull();
    expect((await http.ask('GET /v1/secret/data/a?version=1')).json.warnings).toBeNull();
  });

  it('may use OPTIONS and HEAD', async () => {
    const options = await http.ask('OPTIONS /v1/secret/data/a', undefined, stranger);
    expect([options.status, options.headers['allow']]).toEqual([
      204,
      expect.stringMatching(/LIST/),
    ]);
    expect((await http.ask('HEAD /v1/secret/data/a')).status).toBe(200);
    expect((await http.ask('HEAD /v1/secret/data/none')).status).toBe(404);
  });

  it('gets its namespace back as it was sent, and cluster paths are refused in a namespace', async () => {
    await http.ask('POST /v1/sys/namespaces/team');
    for (const namespace of ['team', 'team/']) {
      const headers = { 'x-vault-namespace': namespace };
      const answer = await http.ask('GET /v1/sys/mounts', undefined, headers);
      expect([answer.status, answer.headers['x-vault-namespace']]).toEqual([200, namespace]);
      expect((await http.ask('GET /v1/sys/health', undefined, headers)).json.errors).toEqual([
        'operation unavailable in namespaces',
      ]);
    }
  });
});

describe('a namespace', () => {
  it('may precede the path, within the namespace of the header, and leads to no other', async () => {
    for (const path of ['team', 'team/db']) await http.ask(`POST /v1/sys/namespaces/${path}`);
    const [mount, own] = [{ type: 'kv-v2' }, { 'x-vault-namespace': 'team' }];
    expect((await http.ask('POST /v1/team/db/sys/mounts/kv', mount)).status).toBe(204);
    await http.ask('POST /v1/team/db/kv/data/a', { data: { of: 'db' } });
    const shown = async (path: string, headers = {}) =>
      (await http.ask(`GET /v1/${path}`, undefined, headers)).json.data?.data;
    expect(await shown('team/db/kv/data/a')).toEqual({ of: 'db' });
    expect(await shown('db/kv/data/a', own)).toEqual({ of: 'db' });
    expect(await shown('kv/data/a', { 'x-vault-namespace': 'team/db' })).toEqual({ of: 'db' });
    expect((await http.ask('GET /v1/team/kv/data/a')).status).toBe(404);
    expect((await http.ask('LIST /v1/team/db/kv/metadata')).json.data.keys).toEqual(['a']);
    expect((await http.ask('PUT /v1/team/sys/seal')).status).toBe(400);
    expect((await http.ask('GET /v1/team/db/kv/data/a', undefined, stranger)).status).toBe(403);
  });
});

describe('pages of other sites', () => {
  const ask = (line: string, origin: string, headers = {}) =>
    http.ask(line, undefined, { origin, ...headers });

  it('may send requests only after an admin has allowed their origin', async () => {
    expect((await ask('GET /v1/sys/leader', 'https://ops.example')).headers).not.toHaveProperty(
      'access-control-allow-origin',
    );
    const wrong = await http.ask('POST /v1/sys/config/cors', { allowed_origins: 'ops.example/x' });
    expect(wrong.status).toBe(400);
    const origins = { allowed_origins: 'https://ops.example', allowed_headers: ['X-Custom'] };
    expect((await http.ask('POST /v1/sys/config/cors', origins)).status).toBe(204);
    expect((await http.ask('GET /v1/sys/config/cors')).json).toMatchObject({ enabled: true });
    expect((await http.ask('GET /v1/sys/config/cors')).json.data).toMatchObject({
      enabled: true,
      allowed_origins: ['https://ops.example'],
      allowed_headers: expect.arrayContaining(['X-Vault-Token', 'X-Custom']),
    });
    // Terraform would treat them as the user's own headers, and try to remove them.
    expect((await http.ask('GET /v1/sys/config/cors')).json.data.allowed_headers).not.toEqual(
      expect.arrayContaining([expect.stringMatching(/^X-Vault-(?:Namespace|Index)$/)]),
    );
    const preflight = { 'access-control-request-method': 'LIST' };
    const asked = await ask('OPTIONS /v1/secret/metadata', 'https://ops.example', preflight);
    expect([asked.status, asked.headers]).toEqual([
      204,
      expect.objectContaining({
        'access-control-allow-origin': 'https://ops.example',
        'access-control-allow-headers': expect.stringContaining('X-Custom'),
      }),
    ]);
    const refused = await ask('GET /v1/secret/data/none', 'https://ops.example');
    expect(refused.headers['access-control-allow-origin']).toBe('https://ops.example');
    expect((await ask('GET /v1/sys/leader', 'https://evil.example')).status).toBe(403);
    await http.ask('DELETE /v1/sys/config/cors');
    expect((await ask('GET /v1/sys/leader', 'https://evil.example')).status).toBe(200);
  });
});

it('a node does not wait for a state that this cluster never returned', async () => {
  const { headers } = await http.ask('POST /v1/secret/data/seen', { data: { a: '1' } });
  const [version = '', cluster = '', ...rest] = Buffer.from(
    headers['x-vault-index'] ?? '',
    'base64',
  )
    .toString()
    .split(':');
  const read = async (state: string) => {
    const index = { 'x-vault-index': Buffer.from(state).toString('base64') };
    return (await http.ask('GET /v1/secret/data/seen', undefined, index)).status;
  };
  expect(await read([version, cluster, ...rest].join(':'))).toBe(200);
  expect(await read([version, cluster, '9', '9', rest[2]].join(':'))).toBe(412);
  expect(await read('v1:nonsense')).toBe(400);
});

it('a client that disables forwarding is redirected to the leader', async () => {
  leads = false;
  try {
    const headers = { 'x-vault-no-request-forwarding': 'true' };
    const sent = await http.ask('PUT /v1/secret/data/a?x=1', { data: {} }, headers);
    expect([sent.status, sent.headers['location']]).toEqual([
      307,
      'https://vault-1.example:8200/v1/secret/data/a?x=1',
    ]);
    expect((await http.ask('GET /v1/sys/leader', undefined, headers)).json.is_self).toBe(false);
  } finally {
    leads = true;
  }
});

describe('the API describes itself', () => {
  it('with the version of Vault that tools can expect, and its own name', async () => {
    for (const path of ['seal-status', 'health'])
      expect((await http.ask(`GET /v1/sys/${path}`)).json.version).toMatch(
        /^\d\.\d+\.\d+\+strongroom\b/,
      );
  });

  it('at each path, and with all paths of an engine at its mount', async () => {
    const one = await http.ask('GET /v1/secret/data/a?help=1');
    expect(one.json.help).toContain('Reads a secret');
    // Each verb is listed once, with its fields.
    expect(one.json.help.match(/^[A-Z]+ /gm)).toEqual(['GET ', 'POST ', 'PATCH ', 'DELETE ']);
    expect(Object.keys(one.json.openapi.paths)).toEqual(['/secret/data/{path}']);
    expect((await http.ask('GET /v1/secret?help=1')).json.help).toContain('{mount}/destroy/{path}');
    expect((await http.ask('GET /v1/sys?help=1')).json.help).toMatch(/^The system backend$/m);
    expect((await http.ask('GET /v1/sys/nothing?help=1')).status).toBe(404);
    expect((await http.ask('GET /v1/no/engine?help=1')).json.errors[0]).toMatch(/^no handler/);
  });

  it('in a document that other tools can read', async () => {
    const { json } = await http.ask('GET /v1/sys/internal/specs/openapi');
    expect(await new Validator().validate(json)).toEqual({ valid: true });
    const { post } = json.paths['/secret/data/{path}'];
    expect(Object.keys(post.requestBody.content['application/json'].schema.properties)).toEqual([
      'links',
      'replace_links',
      'data',
      'options',
    ]);
  });

  it('without mount paths for unauthenticated clients', async () => {
    const paths = async (headers: Readonly<Record<string, string>> = {}) =>
      Object.keys(
        (await http.ask('GET /v1/sys/internal/specs/openapi', undefined, headers)).json.paths,
      );
    expect(await paths()).toContain('/secret/data/{path}');
    expect(await paths(stranger)).not.toContain('/secret/data/{path}');
    expect(await paths(stranger)).toContain('/{kv_mount_path}/data/{path}');
  });
});
