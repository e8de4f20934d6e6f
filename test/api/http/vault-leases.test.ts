import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

const home = mkdtempSync(join(tmpdir(), 'strongroom-accounts-'));
let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([accounts(new AccountFolder(home))]);
  await http.ask('POST /v1/sys/mounts/db', { type: 'accounts' });
});
afterAll(async () => {
  await http[Symbol.asyncDispose]();
  rmSync(home, { recursive: true, force: true });
});

const token = async (asked: object = {}, path = 'create') =>
  (await http.ask(`POST /v1/auth/token/${path}`, asked)).json.auth;

describe('a lease over HTTP', () => {
  it('is returned beside the data, and is looked up by its id', async () => {
    const { json } = await http.ask('GET /v1/db/creds/app');
    expect(json).toMatchObject({
      lease_id: expect.stringMatching(/^db\/creds\/app\/\w{24}$/),
      lease_duration: 3600,
      renewable: true,
      data: { username: expect.stringMatching(/^app-/), password: expect.any(String) },
    });
    expect(Object.keys(json.data).sort()).toEqual(['password', 'username']);
    const found = await http.ask('PUT /v1/sys/leases/lookup', { lease_id: json.lease_id });
    expect(found.json.data).toMatchObject({
      id: json.lease_id,
      path: 'db/creds/app',
      ttl: 3600,
      last_renewal: null,
    });
  });

  it('says when it is shorter than it should be', async () => {
    await http.ask('POST /v1/sys/mounts/short', { type: 'accounts' });
    await http.ask('POST /v1/sys/mounts/short/tune', { max_lease_ttl: '30m' });
    const { json } = await http.ask('GET /v1/short/creds/app');
    expect([json.lease_duration, json.warnings]).toEqual([
      1800,
      [
        'TTL of "1h0m0s" exceeded the effective max_ttl of "30m0s"; TTL value is capped accordingly',
      ],
    ]);
  });

  it('is renewed and revoked by the older routes too', async () => {
    const { lease_id: id } = (await http.ask('GET /v1/db/creds/app')).json;
    const renewed = await http.ask('PUT /v1/sys/renew', { lease_id: id, increment: '30m' });
    expect(renewed.json).toMatchObject({ lease_id: id, lease_duration: 1800, renewable: true });
    expect((await http.ask(`PUT /v1/sys/revoke/${id}`)).status).toBe(204);
    expect((await http.ask('PUT /v1/sys/leases/revoke', { lease_id: id })).status).toBe(204);
    const gone = await http.ask('PUT /v1/sys/leases/renew', { lease_id: id });
    expect([gone.status, gone.json.errors[0]]).toEqual([400, 'lease not found']);
  });

  it('is listed part by part, until the list is empty', async () => {
    await http.ask('GET /v1/db/creds/app');
    expect((await http.ask('LIST /v1/sys/leases/lookup/db')).json.data.keys).toEqual(['creds/']);
    expect((await http.ask('GET /v1/sys/leases/count')).json.data.counts['db/']).toBeGreaterThan(0);
    expect((await http.ask('PUT /v1/sys/leases/revoke-prefix/db/creds')).status).toBe(204);
    expect((await http.ask('LIST /v1/sys/leases/lookup/db')).status).toBe(404);
  });
});

describe('tokens over HTTP', () => {
  it('have two types, and can be created with roles', async () => {
    const role = { allowed_policies: 'testpolicy', period: '1h', orphan: true, renewable: true };
    const made = await http.ask('POST /v1/auth/token/roles/knight', role);
    // Programs check this status. The header is for those that can read it.
    expect(made.status).toBe(204);
    expect(warningOf(made)).toBe('Policy "testpolicy" does not exist');
    expect((await http.ask('GET /v1/auth/token/roles/knight')).json.data).toMatchObject({
      name: 'knight',
      allowed_policies: ['testpolicy'],
      token_period: 3600,
      orphan: true,
      token_type: 'default-service',
    });
    expect((await http.ask('LIST /v1/auth/token/roles')).json.data.keys).toEqual(['knight']);
    expect(await token({}, 'create/knight')).toMatchObject({
      policies: ['default', 'testpolicy'],
      token_type: 'service',
      lease_duration: 3600,
    });
    const batch = await token({ type: 'batch', policies: ['default'], ttl: '1h' });
    expect(batch).toMatchObject({ token_type: 'batch', accessor: '', renewable: false });
    const looked = await http.ask('POST /v1/auth/token/lookup', { token: batch.client_token });
    expect(looked.json.data).toMatchObject({ type: 'batch', ttl: 3600 });
    const revoked = await http.ask('POST /v1/auth/token/revoke', { token: batch.client_token });
    expect(revoked.json.errors).toEqual(['batch tokens cannot be revoked']);
    expect((await http.ask('DELETE /v1/auth/token/roles/knight')).status).toBe(204);
    expect((await http.ask('LIST /v1/auth/token/roles')).status).toBe(404);
  });

  it('are tidied on request', async () => {
    const { status, json } = await http.ask('POST /v1/auth/token/tidy');
    expect([status, json.warnings.length]).toEqual([202, 1]);
  });
});

describe('a cubbyhole', () => {
  it('can only be read by its token, and is deleted with it', async () => {
    const [mine, other] = [await token(), await token()];
    const as = (one: { client_token: string }) => ({ 'x-vault-token': one.client_token });
    const path = '/v1/cubbyhole/app/key';
    expect((await http.ask(`PUT ${path}`, { a: 1.1 }, as(mine))).status).toBe(204);
    expect((await http.ask(`GET ${path}`, undefined, as(mine))).json.data).toEqual({ a: 1.1 });
    expect((await http.ask(`GET ${path}`, undefined, as(other))).status).toBe(404);
    expect((await http.ask('LIST /v1/cubbyhole', undefined, as(mine))).json.data.keys).toEqual([
      'app/',
    ]);
    expect((await http.ask(`DELETE ${path}`, undefined, as(mine))).status).toBe(204);
    expect((await http.ask(`GET ${path}`, undefined, as(mine))).status).toBe(404);
  });

  it('is refused for batch tokens, which cannot own data', async () => {
    const batch = await token({ type: 'batch', policies: ['default'] });
    const { status, json } = await http.ask('GET /v1/cubbyhole/a', undefined, {
      'x-vault-token': batch.client_token,
    });
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining('"service" type')]);
  });
});

describe('tools', () => {
  it('hash by the algorithm that is named', async () => {
    const input = Buffer.from('abc').toString('base64');
    const hash = async (path: string, more = {}) =>
      (await http.ask(`POST /v1/sys/tools/hash${path}`, { input, ...more })).json;
    // FIPS 180-4 and FIPS 202.
    expect((await hash('')).data.sum).toMatch(/^ba7816bf8f01cfea/);
    expect((await hash('/sha2-512')).data.sum).toMatch(/^ddaf35a193617aba/);
    expect((await hash('', { algorithm: 'sha3-256', format: 'base64' })).data.sum).toBe(
      Buffer.from(
        '3a985da74fe225b2045c172d6bd390bd855f086e3e9d525b46bfe24511431532',
        'hex',
      ).toString('base64'),
    );
    expect((await hash('/md5')).errors[0]).toContain('unsupported algorithm');
    expect((await hash('', { input: 'a' })).errors).toEqual(['unable to decode input as base64']);
  });

  it('return the requested number of random bytes, within limits', async () => {
    const random = async (path: string, more = {}) =>
      (await http.ask(`POST /v1/sys/tools/random${path}`, more)).json;
    expect(Buffer.from((await random('')).data.random_bytes, 'base64')).toHaveLength(32);
    expect((await random('/5', { format: 'hex' })).data.random_bytes).toMatch(/^[0-9a-f]{10}$/);
    expect((await random('/platform/7', { format: 'hex' })).data.random_bytes).toHaveLength(14);
    expect((await random('', { bytes: 0 })).errors).toEqual(['"bytes" cannot be less than 1']);
    expect((await random('/999999')).errors[0]).toContain('should be less than');
  });
});
