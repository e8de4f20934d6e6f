import { afterAll, beforeAll, expect, it } from 'vitest';
import { cert } from '../../../../src/plugins/auth/index.ts';
import { totpEngine } from '../../../../src/plugins/engines/index.ts';
import { certificateReader } from '../../../../src/server/cluster/certificates/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { json } from '../../../harness/vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([totpEngine(), cert(certificateReader)]);
  await http.ask('POST /v1/sys/mounts/totp', { type: 'totp' });
});
afterAll(() => http[Symbol.asyncDispose]());

const asked = async (policy: string, line: string, body?: object) => {
  const headers = { 'x-vault-token': await http.vault.tokenWith(policy) };
  return (await http.ask(line, body, headers)).status;
};

it.each([
  ['totp/keys/a', { generate: true, issuer: 'a', account_name: 'a' }],
  ['auth/token/roles/a', { orphan: true }],
  ['identity/oidc/key/a', { algorithm: 'ES256' }],
  ['identity/oidc/role/a', { key: 'default' }],
  ['identity/oidc/scope/a', { description: 'a' }],
])(
  'either create or update is enough for the first write of %s, and only update for the next',
  async (path, body) => {
    const may = (capability: string) => `path "${path}" { capabilities = ["${capability}"] }`;
    for (const capability of ['create', 'update']) {
      expect(await asked(may('read'), `POST /v1/${path}`, body)).toBe(403);
      expect(await asked(may(capability), `POST /v1/${path}`, body)).toBeLessThan(300);
      expect(await asked(may('create'), `POST /v1/${path}`, body)).toBe(403);
      expect((await http.ask(`DELETE /v1/${path}`)).status).toBe(204);
    }
  },
);

it('a caller who may only update cannot create what needs approval', async () => {
  const policy = `path "auth/token/roles/b" {
    capabilities = ["create", "update"]
    control_group = { factor "lead" { controlled_capabilities = ["create"] identity { group_names = ["leads"] approvals = 1 } } }
  }`;
  await asked(policy, 'POST /v1/auth/token/roles/b', { orphan: true });
  expect((await http.ask('GET /v1/auth/token/roles/b')).status).toBe(404);
});

it('policies are listed for callers who may list them, or read sys/policy', async () => {
  const list = 'GET /v1/sys/policy';
  expect(await asked('path "sys/policy" { capabilities = ["read"] }', list)).toBe(200);
  expect(await asked('path "sys/policy" { capabilities = ["list"] }', list)).toBe(200);
  expect(await asked('path "sys/policy/*" { capabilities = ["read"] }', list)).toBe(403);
  const denied = `path "sys/policy" { capabilities = ["read"] }
    path "sys/policies/acl" { capabilities = ["deny"] }`;
  expect(await asked(denied, list)).toBe(403);
});

it('the schedule of rotations is set with update and sudo alone', async () => {
  const policy = 'path "sys/rotate/config" { capabilities = ["update", "sudo"] }';
  expect(await asked(policy, 'POST /v1/sys/rotate/config', { interval: '48h' })).toBe(204);
});

it.each([
  ['create', 'mount.not-found'],
  ['update', 'auth.permission-denied'],
  ['read', 'auth.permission-denied'],
])('a write with "%s" where nothing is mounted fails with %s', async (capability, code) => {
  const { vault } = http;
  const token = await vault.tokenWith(`path "absent/*" { capabilities = ["${capability}"] }`);
  const write = { mount: 'absent', path: 'a', data: json({ a: 1 }) };
  expect(await vault.codeOf('kv.put', write, { token })).toBe(code);
});
