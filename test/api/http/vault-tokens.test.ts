import { randomBytes } from 'node:crypto';
import { importJWK, jwtVerify } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const compareTexts = (a: string, b: string) => (a < b ? -1 : 1);

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

const shown = async (line: string, body: object) => {
  const { status, json } = await http.ask(`POST /v1/auth/token/${line}`, body);
  return [status, json?.warnings ?? json?.errors];
};

describe('a missing token', () => {
  it('is reported as in Vault, by every way to revoke it', async () => {
    expect(await shown('revoke-accessor', { accessor: 'none' })).toEqual([
      200,
      ['No token found with this accessor'],
    ]);
    expect(await shown('revoke-orphan', { token: 'none' })).toEqual([
      400,
      ['token to revoke not found'],
    ]);
    expect(await shown('revoke', { token: 'none' })).toEqual([204, undefined]);
  });

  it('causes no warning if the token existed', async () => {
    const made = async () => (await http.ask('POST /v1/auth/token/create', {})).json.auth;
    expect(await shown('revoke-accessor', { accessor: (await made()).accessor })).toEqual([
      204,
      undefined,
    ]);
    expect(await shown('revoke-orphan', { token: (await made()).client_token })).toEqual([
      204,
      undefined,
    ]);
  });
});

it("any caller can query their own capabilities, even if the client names its token, as Go's does", async () => {
  const { json } = await http.ask('POST /v1/auth/token/create', { policies: ['default'] });
  const token = json.auth.client_token;
  const ask = (named: string) =>
    http.ask(
      'POST /v1/sys/capabilities-self',
      { token: named, paths: ['auth/token/lookup-self'] },
      { 'x-vault-token': token },
    );
  const own = await ask(token);
  expect([own.status, own.json.data.capabilities]).toEqual([200, ['read']]);
  expect((await ask(http.vault.rootToken)).status).toBe(403);
});

describe('a wrapping token', () => {
  it('is signed on request, and opens the answer in that form', async () => {
    await http.ask('POST /v1/secret/data/pin', { data: { pin: 4711 } });
    const headers = { 'x-vault-wrap-ttl': '5m', 'x-vault-wrap-format': 'jwt' };
    const asked = await http.ask('GET /v1/secret/data/pin', undefined, headers);
    const { token } = asked.json.wrap_info;
    const { data } = (
      await http.ask('GET /v1/sys/wrapping/pubkey', undefined, { 'x-vault-token': '' })
    ).json;
    const coordinate = (number: string) =>
      Buffer.from(BigInt(number).toString(16).padStart(132, '0'), 'hex').toString('base64url');
    const jwk = { kty: 'EC', crv: 'P-521', x: coordinate(data.jwt_x), y: coordinate(data.jwt_y) };
    const currentDate = new Date(http.vault.clock.nowMs);
    const options = { algorithms: ['ES512'], currentDate };
    const { payload } = await jwtVerify(token, await importJWK(jwk, 'ES512'), options);
    expect(payload).toMatchObject({ type: 'wrapping', jti: expect.stringMatching(/^srt\./) });
    expect(Number(payload.exp) - Number(payload.iat)).toBe(300);
    const unwrapped = await http.ask('POST /v1/sys/wrapping/unwrap', { token });
    expect(unwrapped.json.data.data).toEqual({ pin: 4711 });
    // Data from a client is never signed, because it would look like an answer.
    const made = await http.ask('POST /v1/sys/wrapping/wrap', { pin: 1 }, headers);
    expect(made.json.wrap_info.token).toMatch(/^srt\./);
  });

  it('returns the first result to a retry of the same request, and to nobody else', async () => {
    const ids = [randomBytes(16), randomBytes(16)] as const;
    const open = (operation: string, token: string, requestId: Uint8Array | undefined) =>
      http.vault.call(operation, { token }, { requestId, token: undefined });
    const { token } = await http.vault.call('wrapping.wrap', { body: 'pin', ttlMs: 60_000 });
    http.vault.set.loseNextResult = true;
    await expect(open('wrapping.rewrap', token, ids[0])).rejects.toThrow('Leadership changed');
    const anew = await open('wrapping.rewrap', token, ids[0]);
    await expect(open('wrapping.rewrap', token, ids[1])).rejects.toThrow('not valid');
    http.vault.set.loseNextResult = true;
    await expect(open('wrapping.unwrap', String(anew['token']), ids[0])).rejects.toThrow(
      'Leadership changed',
    );
    for (const other of [ids[1], undefined])
      await expect(open('wrapping.unwrap', String(anew['token']), other)).rejects.toThrow(
        'not valid',
      );
    expect(await open('wrapping.unwrap', String(anew['token']), ids[0])).toMatchObject({
      body: 'pin',
    });
    // Clients don't send a request again after a minute.
    http.vault.clock.advance(3 * 60_000);
    await expect(open('wrapping.unwrap', String(anew['token']), ids[0])).rejects.toThrow(
      'not valid',
    );
  });

  const wrap = async () => {
    const headers = { 'x-vault-wrap-ttl': '5m' };
    return (await http.ask('POST /v1/sys/wrapping/wrap', { pin: 4711 }, headers)).json.wrap_info;
  };
  const unwrap = async (token: string) =>
    (await http.ask('POST /v1/sys/wrapping/unwrap', { token })).status;

  it('has an accessor that looks it up and lists it, but does not open it', async () => {
    const { token, accessor } = await wrap();
    const { data } = (await http.ask('POST /v1/auth/token/lookup-accessor', { accessor })).json;
    expect(data).toMatchObject({
      accessor,
      id: '',
      policies: ['response-wrapping'],
      num_uses: 1,
      creation_ttl: 300,
      renewable: false,
    });
    const listed = (await http.ask('LIST /v1/auth/token/accessors')).json.data.keys;
    expect(listed).toContain(accessor);
    expect(listed).toEqual([...listed].sort(compareTexts));
    expect(await unwrap(accessor)).toBe(400);
    expect(await unwrap(token)).toBe(200);
    expect((await http.ask('POST /v1/auth/token/lookup-accessor', { accessor })).status).toBe(400);
  });

  it('can be revoked before it is opened', async () => {
    const [first, second] = [await wrap(), await wrap()];
    expect(await shown('revoke-accessor', { accessor: first.accessor })).toEqual([204, undefined]);
    expect(await shown('revoke', { token: second.token })).toEqual([204, undefined]);
    expect([await unwrap(first.token), await unwrap(second.token)]).toEqual([400, 400]);
  });

  it('is listed page by page together with tokens, and none is left out', async () => {
    await wrap();
    const all = (await http.vault.call('token.listAccessors', {})).accessors;
    const found: string[] = [];
    for (let more = true; more; ) {
      const page = await http.vault.call('token.listAccessors', {
        limit: 1,
        after: found.at(-1) ?? '',
      });
      found.push(...page.accessors);
      more = page.more;
    }
    expect(found).toEqual(all);
  });
});
