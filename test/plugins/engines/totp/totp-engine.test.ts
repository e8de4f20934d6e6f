import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { totpEngine } from '../../../../src/plugins/engines/totp/totp-engine.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([totpEngine()]);
  await http.ask('POST /v1/sys/mounts/totp', { type: 'totp' });
});
afterAll(() => http[Symbol.asyncDispose]());

describe('a key that the vault has created', () => {
  it('is shown once, as a URL and as a picture', async () => {
    const made = await http.ask('POST /v1/totp/keys/alice', {
      generate: true,
      issuer: 'The Bank',
      account_name: 'alice@example.com',
    });
    expect(made.json.data.url).toMatch(
      /^otpauth:\/\/totp\/The%20Bank:alice%40example\.com\?algorithm=SHA1&digits=6&issuer=The%20Bank&period=30&secret=[A-Z2-7]{32}$/,
    );
    const picture = Buffer.from(made.json.data.barcode, 'base64');
    expect(picture.subarray(1, 4).toString()).toBe('PNG');
    expect(picture.readUInt32BE(16)).toBe(200);
    expect((await http.ask('GET /v1/totp/keys/alice')).json.data).toEqual({
      account_name: 'alice@example.com',
      issuer: 'The Bank',
      period: 30,
      algorithm: 'SHA1',
      digits: 6,
    });
    expect((await http.ask('LIST /v1/totp/keys')).json.data).toEqual({ keys: ['alice'] });
  });

  it('is not returned if it is not to be exported', async () => {
    const fields = { generate: true, exported: false, issuer: 'Bank', account_name: 'bob' };
    expect((await http.ask('POST /v1/totp/keys/bob', fields)).status).toBe(204);
  });
});

describe('a key that is too long for a QR code', () => {
  const long = { generate: true, issuer: 'Bank', account_name: 'long', key_size: 1024 };
  const names = { generate: true, issuer: 'ü'.repeat(120), account_name: 'ä'.repeat(120) };

  it.each([
    { ...long, issuer: 'ü'.repeat(120) },
    { ...names, key_size: 1000 },
  ])('is refused, and not stored', async (fields) => {
    const { status, json } = await http.ask('POST /v1/totp/keys/long', fields);
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining('qr_size')]);
    expect((await http.ask('GET /v1/totp/keys/long')).status).toBe(404);
    const made = await http.ask('POST /v1/totp/keys/bare', { ...fields, qr_size: 0 });
    expect(Object.keys(made.json.data)).toEqual(['url']);
  });
});

describe('a key of another service', () => {
  // RFC 6238, appendix B.
  it.each([
    ['SHA1', 20, '94287082'],
    ['SHA256', 32, '46119246'],
    ['SHA512', 64, '90693936'],
  ])('gives the codes of the standard with %s', async (algorithm, bytes, code) => {
    const secret = base32('1234567890'.repeat(7).slice(0, bytes));
    const url = `otpauth://totp/Shop:me?secret=${secret}&algorithm=${algorithm}&digits=8`;
    expect((await http.ask('POST /v1/totp/keys/standard', { url })).status).toBe(204);
    const before = http.vault.clock.nowMs;
    http.vault.clock.nowMs = 59_000;
    const made = await http.ask('GET /v1/totp/code/standard');
    http.vault.clock.nowMs = before;
    expect(made.json.data).toEqual({ code, generated: 59, expire_time: 60, period: '30s' });
  });
});

function base32(text: string): string {
  const bits = [...Buffer.from(text)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return (bits.match(/.{1,5}/g) ?? [])
    .map((five) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'[Number.parseInt(five.padEnd(5, '0'), 2)])
    .join('');
}

describe('a code', () => {
  const key = 'JBSWY3DPEHPK3PXP';
  const put = (name: string) => http.ask(`POST /v1/totp/keys/${name}`, { key });
  const check = (name: string, code: string) => http.ask(`POST /v1/totp/code/${name}`, { code });
  const present = async (name: string) =>
    (await http.ask(`GET /v1/totp/code/${name}`)).json.data.code as string;

  it('is accepted once, even by the next leader or after its key is written again', async () => {
    await put('once');
    const code = await present('once');
    expect((await check('once', code)).json.data).toEqual({ valid: true });
    const again = {
      status: 400,
      json: { errors: ['code already used: wait for the next one'] },
    };
    expect(await check('once', code)).toMatchObject(again);
    const payload = { mount: 'totp', name: 'once', code };
    await expect(http.vault.callOther('totp.checkCode', payload)).rejects.toThrow('already used');
    await put('once');
    expect(await check('once', code)).toMatchObject(again);
    http.vault.clock.advance(30_000);
    expect((await check('once', await present('once'))).json.data).toEqual({ valid: true });
  });

  it('is accepted once when two callers send it at the same time', async () => {
    await put('race');
    const payload = { mount: 'totp', name: 'race', code: await present('race') };
    const { vault } = http;
    const asked = [1, 2].flatMap(() => [
      vault.call('totp.checkCode', payload),
      vault.callOther('totp.checkCode', payload),
    ]);
    const shown = await Promise.allSettled(asked);
    expect(shown.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  });

  it('cannot be guessed by trying', async () => {
    await put('tried');
    const right = await present('tried');
    const wrong = right === '000000' ? '000001' : '000000';
    for (let tries = 0; tries < 10; tries++)
      expect((await check('tried', wrong)).json.data).toEqual({ valid: false });
    expect((await check('tried', right)).status).toBe(429);
    http.vault.clock.advance(30_000);
    expect((await check('tried', await present('tried'))).json.data).toEqual({ valid: true });
  });

  it.each([' 123456', '12345', '1234567', '12345a', '１２３４５６'])(
    'is exactly its digits, and not %j',
    async (code) => {
      await put('spelled');
      expect((await check('spelled', code)).json.data).toEqual({ valid: false });
    },
  );
});

it.each([
  [{ generate: true, issuer: 'x' }, 'A new key needs an account_name'],
  [{ generate: true, account_name: 'x' }, 'A new key needs an issuer'],
  [{}, 'Set key or url, or use generate to create a key'],
  [{ key: 'JBSWY3DP', digits: 7 }, 'digits must be 6 or 8'],
  [{ key: 'JBSWY3DP', skew: 2 }, 'skew must be 0 or 1'],
  [{ key: 'JBSWY3DP', period: 0 }, 'period must be a number of whole seconds, at least 1'],
  [{ url: 'https://example.com' }, 'Cannot read url'],
])('a key is refused with %j', async (fields, why) => {
  const { status, json } = await http.ask('POST /v1/totp/keys/refused', fields);
  expect({ status, why: json.errors[0] }).toEqual({
    status: 400,
    why: expect.stringContaining(why),
  });
  expect((await http.ask('GET /v1/totp/keys/refused')).status).toBe(404);
});
