import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CancelSource } from '../../../../src/lib/index.ts';
import { base64, startTransit, type TransitVault } from './transit-vault.ts';

let t: TransitVault;

beforeAll(async () => {
  t = await startTransit();
});
afterAll(() => t[Symbol.asyncDispose]());

const plaintext = base64('a message');

describe('keys', () => {
  it("are returned as Vault's clients expect", async () => {
    expect(await t.tell('POST keys/told', {})).toEqual({
      name: 'told',
      type: 'aes256-gcm96',
      latest_version: 1,
      min_available_version: 0,
      min_decryption_version: 1,
      min_encryption_version: 0,
      derived: false,
      deletion_allowed: false,
      exportable: false,
      allow_plaintext_backup: false,
      auto_rotate_period: 0,
      imported_key: false,
      soft_deleted: false,
      supports_encryption: true,
      supports_decryption: true,
      supports_signing: false,
      supports_derivation: true,
      keys: { 1: 1_767_225_600 },
    });
    const pair = await t.tell('POST keys/pair', { type: 'ecdsa-p256' });
    expect(pair.keys['1']).toMatchObject({
      name: 'P-256',
      public_key: expect.stringContaining('BEGIN PUBLIC KEY'),
      creation_time: '2026-01-01T00:00:00.000Z',
    });
  });

  it('are created once, and creating one again only gives a warning', async () => {
    await t.tell('POST keys/once', { type: 'ed25519' });
    const { json } = await t.ask('POST /v1/transit/keys/once', { type: 'aes128-gcm96' });
    expect(json.data.type).toBe('ed25519');
    expect(json.warnings[0]).toContain('already existed');
  });

  it.each([
    [{ type: 'rot13' }, 'unknown key type "rot13"'],
    [{ type: 'rsa-2048', derived: true }, 'cannot be derived'],
    [{ convergent_encryption: true }, 'requires derivation'],
    [
      { type: 'ed25519', derived: true, convergent_encryption: true },
      'do not support convergent encryption',
    ],
    [{ key_size: 64 }, 'key_size'],
    [{ type: 'hmac', key_size: 16 }, 'key_size'],
    [{ auto_rotate_period: '1m' }, 'at least one hour'],
  ])('%j is refused, and leaves no key', async (body, why) => {
    expect(await t.refusal('POST keys/senseless', body)).toMatch(new RegExp(`^400 .*${why}`));
    expect(await t.refusal('GET keys/senseless')).toMatch(/^404/);
  });

  it('are deleted with their versions, and only if that is allowed', async () => {
    await t.tell('POST keys/gone', {});
    const { ciphertext } = await t.tell('POST encrypt/gone', { plaintext });
    expect(await t.refusal('DELETE keys/gone')).toMatch(/^400 .*deletion is not allowed/);
    await t.tell('POST keys/gone/config', { deletion_allowed: true });
    await t.tell('DELETE keys/gone');
    await t.tell('POST keys/gone', {});
    expect(await t.refusal('POST decrypt/gone', { ciphertext })).toMatch(/^400/);
  });

  it('that are marked as deleted do nothing until they are restored', async () => {
    await t.tell('POST keys/soft', {});
    const { ciphertext } = await t.tell('POST encrypt/soft', { plaintext });
    expect((await t.tell('DELETE keys/soft/soft-delete')).soft_deleted).toBe(true);
    for (const [line, body] of [
      ['POST encrypt/soft', { plaintext }],
      ['POST decrypt/soft', { ciphertext }],
      ['POST hmac/soft', { input: plaintext }],
      ['POST keys/soft/rotate', {}],
    ] as const)
      expect(await t.refusal(line, body)).toMatch(/^400 .*marked as deleted/);
    await t.tell('POST keys/soft/soft-delete-restore');
    expect(await t.tell('POST decrypt/soft', { ciphertext })).toEqual({ plaintext });
  });
});

describe('versions', () => {
  it('decrypt everything that they ever encrypted, until they are disabled or trimmed', async () => {
    await t.tell('POST keys/old', {});
    const first = (await t.tell('POST encrypt/old', { plaintext })).ciphertext;
    await t.tell('POST keys/old/rotate');
    const second = await t.tell('POST encrypt/old', { plaintext });
    expect(second).toMatchObject({
      key_version: 2,
      ciphertext: expect.stringMatching(/^vault:v2:/),
    });
    expect(await t.tell('POST decrypt/old', { ciphertext: first })).toEqual({ plaintext });
    const older = await t.tell('POST encrypt/old', { plaintext, key_version: 1 });
    expect(older.ciphertext).toMatch(/^vault:v1:/);
    await t.tell('POST keys/old/config', { min_decryption_version: 2, min_encryption_version: 2 });
    expect(await t.refusal('POST decrypt/old', { ciphertext: first })).toMatch(/^400 .*too old/);
    expect(await t.refusal('POST encrypt/old', { plaintext, key_version: 1 })).toMatch(/too old/);
    await t.tell('POST keys/old/config', { min_decryption_version: 1, min_encryption_version: 1 });
    expect(await t.tell('POST decrypt/old', { ciphertext: first })).toEqual({ plaintext });
    await t.tell('POST keys/old/config', { min_decryption_version: 2, min_encryption_version: 2 });
    await t.tell('POST keys/old/trim', { min_available_version: 2 });
    const back = { min_decryption_version: 1, min_encryption_version: 1 };
    expect(await t.refusal('POST keys/old/config', back)).toMatch(/^400 .*were deleted/);
  });

  it('are not trimmed while they may be used', async () => {
    await t.tell('POST keys/kept', {});
    await t.tell('POST keys/kept/rotate');
    const trim = { min_available_version: 2 };
    expect(await t.refusal('POST keys/kept/trim', trim)).toMatch(/must be set before/);
    await t.tell('POST keys/kept/config', { min_encryption_version: 2 });
    expect(await t.refusal('POST keys/kept/trim', trim)).toMatch(/not be greater than the oldest/);
  });

  it('are replaced by the latest when a ciphertext is rewrapped', async () => {
    await t.tell('POST keys/moved', {});
    const { ciphertext } = await t.tell('POST encrypt/moved', { plaintext });
    await t.tell('POST keys/moved/rotate');
    const moved = await t.tell('POST rewrap/moved', { ciphertext });
    expect(moved.ciphertext).toMatch(/^vault:v2:/);
    expect(await t.tell('POST decrypt/moved', moved)).toEqual({ plaintext });
  });
});

describe('encrypting', () => {
  it.each(['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305'])(
    'with %s keeps associated data with the message',
    async (type) => {
      await t.tell(`POST keys/data-${type}`, { type });
      const associated_data = base64('for somebody');
      const { ciphertext } = await t.tell(`PUT encrypt/data-${type}`, {
        plaintext,
        associated_data,
      });
      const decrypt = `PUT decrypt/data-${type}`;
      expect(await t.tell(decrypt, { ciphertext, associated_data })).toEqual({ plaintext });
      expect(await t.refusal(decrypt, { ciphertext })).toMatch(/^400 .*was changed/);
    },
  );

  it('with RSA takes short messages and no associated data', async () => {
    await t.tell('POST keys/rsa', { type: 'rsa-2048' });
    const { ciphertext } = await t.tell('POST encrypt/rsa', { plaintext });
    expect(await t.tell('POST decrypt/rsa', { ciphertext })).toEqual({ plaintext });
    const wrong = `${ciphertext.slice(0, -4)}AAA=`;
    expect(await t.refusal('POST decrypt/rsa', { ciphertext: wrong })).toMatch(/^400/);
    const long = base64('x'.repeat(191));
    expect(await t.refusal('POST encrypt/rsa', { plaintext: long })).toMatch(/too long/);
    const beside = { plaintext, associated_data: plaintext };
    expect(await t.refusal('POST encrypt/rsa', beside)).toMatch(/do not support associated data/);
  });

  it('an empty message works too', async () => {
    const { ciphertext } = await t.tell('POST encrypt/empty', { plaintext: '' });
    expect(await t.tell('POST decrypt/empty', { ciphertext })).toEqual({ plaintext: '' });
    expect(await t.refusal('POST encrypt/empty', {})).toMatch(/^400 .*"plaintext" is required/);
  });

  it.each([
    ['vault:v9:AAAA', 'no version 9'],
    ['v1:AAAA', 'does not begin'],
    ['vault:v1:%%%%', 'not valid base64'],
    ['vault:v1:AAAA', 'was changed'],
    ['vault:vx:AAAA', 'does not begin'],
    ['', '"ciphertext" is required'],
  ])('%j does not decrypt', async (ciphertext, why) => {
    await t.tell('POST keys/wrong', {});
    expect(await t.refusal('POST decrypt/wrong', { ciphertext })).toMatch(
      new RegExp(`^400.*${why}`),
    );
  });
});

describe('a key that is missing', () => {
  it('is created by encrypting, as a derived key if there is a context', async () => {
    const context = base64('somebody');
    await t.tell('PUT encrypt/new', { plaintext });
    expect((await t.tell('GET keys/new')).derived).toBe(false);
    const convergent = { plaintext, context, convergent_encryption: true };
    const first = await t.tell('PUT encrypt/new-derived', convergent);
    expect(await t.tell('PUT encrypt/new-derived', convergent)).toEqual(first);
    expect(await t.tell('GET keys/new-derived')).toMatchObject({
      derived: true,
      convergent_encryption: true,
      kdf: 'hkdf_sha256',
    });
  });

  it('is not created by a request that fails, or if that is switched off', async () => {
    expect(await t.refusal('POST encrypt/none', { plaintext: '%' })).toMatch(/^400/);
    expect(await t.refusal('POST encrypt/none', { plaintext, type: 'rsa-2048' })).toMatch(/^400/);
    expect(await t.refusal('POST encrypt/none', { batch_input: [{ plaintext: '%' }] })).toMatch(
      /^400/,
    );
    await t.tell('POST config/keys', { disable_upsert: true });
    expect(await t.refusal('POST encrypt/none', { plaintext })).toBe(
      '400 encryption key not found',
    );
    await t.tell('POST config/keys', { disable_upsert: false });
    expect(await t.refusal('GET keys/none')).toMatch(/^404/);
  });

  it('is created only for callers who may create it', async () => {
    const token = await t.vault.tokenWith('path "transit/encrypt/*" { capabilities = ["update"] }');
    const headers = { 'x-vault-token': token };
    const ask = () => t.ask('POST /v1/transit/encrypt/mine', { plaintext }, headers);
    expect((await ask()).status).toBe(403);
    await t.tell('POST keys/mine');
    expect((await ask()).status).toBe(200);
  });
});

describe('batches', () => {
  it('can fail in part, with a result for each item and a status that says so', async () => {
    await t.tell('POST keys/batch', {});
    const batch_input = [
      { plaintext, reference: 'one' },
      { plaintext: 'not base 64', reference: 'two' },
      { plaintext, key_version: 7 },
    ];
    const { status, json } = await t.ask('POST /v1/transit/encrypt/batch', { batch_input });
    expect(status).toBe(400);
    expect(json.data.batch_results).toEqual([
      { ciphertext: expect.stringMatching(/^vault:v1:/), key_version: 1, reference: 'one' },
      { error: expect.stringContaining('not in base64'), reference: 'two' },
      { error: expect.stringContaining('latest version is 1'), reference: '' },
    ]);
    const wanted = { batch_input, partial_failure_response_code: 207 };
    expect((await t.ask('POST /v1/transit/encrypt/batch', wanted)).status).toBe(207);
    const all = { batch_input: [{ plaintext: '%' }], partial_failure_response_code: 207 };
    expect((await t.ask('POST /v1/transit/encrypt/batch', all)).status).toBe(400);
  });

  it('that encrypt nothing leave no new key behind', async () => {
    const batch_input = [{ plaintext, key_version: 7 }];
    const { status, json } = await t.ask('POST /v1/transit/encrypt/never', { batch_input });
    expect(status).toBe(400);
    expect(json.data.batch_results).toEqual([
      { error: expect.stringContaining('latest version is 1'), reference: '' },
    ]);
    expect(await t.refusal('GET keys/never')).toMatch(/^404/);
  });

  it('stop when their caller is gone', async () => {
    await t.tell('POST keys/left', {});
    const signal = new CancelSource();
    const batchInput = Array.from({ length: 10_000 }, () => ({ plaintext: Buffer.from('x') }));
    setImmediate(() => signal.abort(new Error('gone')));
    const asked = { mount: 'transit', name: 'left', batchInput };
    expect(await t.vault.codeOf('transit.encrypt', asked, { signal })).toBe('request.cancelled');
  });

  it('without items sign and verify nothing', async () => {
    await t.tell('POST keys/idle', { type: 'ed25519' });
    expect(await t.refusal('POST sign/idle', { batch_input: [] })).toMatch(
      /^400 .*"input" is required/,
    );
    const { signature } = await t.tell('POST sign/idle', { input: '' });
    expect(await t.refusal('POST verify/idle', { batch_input: [], signature })).toMatch(
      /^400 .*"input" is required/,
    );
    expect(await t.tell('POST verify/idle', { input: '', signature })).toEqual({ valid: true });
  });
});

describe('data keys', () => {
  it.each([128, 256, 512])('of %i bits are returned in plain text and encrypted', async (bits) => {
    const shown = await t.tell('POST datakey/plaintext/data', { bits }).catch(() => undefined);
    if (shown === undefined) await t.tell('POST keys/data', {});
    const made = await t.tell('POST datakey/plaintext/data', { bits });
    expect(Buffer.from(made.plaintext, 'base64')).toHaveLength(bits / 8);
    const { ciphertext } = made;
    expect(await t.tell('POST decrypt/data', { ciphertext })).toEqual({
      plaintext: made.plaintext,
    });
    expect(await t.tell('POST datakey/wrapped/data', { bits })).not.toHaveProperty('plaintext');
  });
});

describe('signing', () => {
  const input = base64('to be signed');

  it.each([
    ['ed25519', {}],
    ['ecdsa-p256', { marshaling_algorithm: 'jws' }],
    ['ecdsa-p384', { hash_algorithm: 'sha2-384' }],
    ['ecdsa-p521', { hash_algorithm: 'sha3-512', marshaling_algorithm: 'jws' }],
    ['rsa-2048', {}],
    ['rsa-2048', { signature_algorithm: 'pkcs1v15', hash_algorithm: 'sha1' }],
    ['rsa-2048', { salt_length: 'hash' }],
    ['rsa-2048', { salt_length: '13' }],
  ])('with %s and %j is verified here, and nothing else is', async (type, form) => {
    await t.tell(`POST keys/s-${type}`, { type });
    const { signature } = await t.tell(`POST sign/s-${type}`, { input, ...form });
    const verify = (body: object) => t.tell(`POST verify/s-${type}`, { ...form, ...body });
    expect(await verify({ input, signature })).toEqual({ valid: true });
    expect(await verify({ input: base64('other'), signature })).toEqual({ valid: false });
  });

  it.each([
    [0, 222],
    [-1, 32],
  ])('reads the salt length %i as Go does, which is %i bytes', async (sent, bytes) => {
    await t.tell('POST keys/s-rsa-2048', { type: 'rsa-2048' });
    const { signature } = await t.tell('POST sign/s-rsa-2048', { input, salt_length: sent });
    for (const salt_length of [sent, bytes])
      expect(await t.tell('POST verify/s-rsa-2048', { input, signature, salt_length })).toEqual({
        valid: true,
      });
  });

  it('takes the hash from the path, and uses digests unchanged', async () => {
    await t.tell('POST keys/hashed', { type: 'ecdsa-p256' });
    const { sum } = await t.tell('POST hash/sha2-512', { input, format: 'base64' });
    const digest = { input: sum, prehashed: true };
    const { signature } = await t.tell('POST sign/hashed', digest);
    expect(await t.tell('POST verify/hashed/sha2-512', { input, signature })).toEqual({
      valid: true,
    });
    const whole = await t.tell('POST sign/hashed/sha2-512', { input });
    const signed = { ...digest, signature: whole.signature };
    expect(await t.tell('POST verify/hashed', signed)).toEqual({ valid: true });
  });

  it('a precomputed digest must fit the key, or its item fails', async () => {
    await t.tell('POST keys/bare', { type: 'rsa-2048' });
    const form = { prehashed: true, hash_algorithm: 'none', signature_algorithm: 'pkcs1v15' };
    const inputs = [245, 246, 300].map((bytes) => ({ input: base64('x'.repeat(bytes)) }));
    const { json } = await t.ask('POST /v1/transit/sign/bare', { ...form, batch_input: inputs });
    const [longest, ...longer] = json.data.batch_results;
    const claim = { ...form, ...inputs[0], signature: longest.signature };
    expect(await t.tell('POST verify/bare', claim)).toEqual({ valid: true });
    for (const { error } of longer) expect(error).toMatch(/more than 245 bytes, hash it first/);
  });

  it('with a derived key returns the public key of the context', async () => {
    await t.tell('POST keys/derived', { type: 'ed25519', derived: true });
    const context = base64('somebody');
    const { signature, public_key } = await t.tell('POST sign/derived', { input, context });
    expect(await t.tell('POST verify/derived', { input, context, signature })).toEqual({
      valid: true,
    });
    const other = { input, context: base64('other'), signature };
    expect(await t.tell('POST verify/derived', other)).toEqual({ valid: false });
    const shown = await t.tell(`GET keys/derived?context=${encodeURIComponent(context)}`);
    expect(shown.keys['1'].public_key).toBe(public_key);
  });

  it('with a key that cannot sign gives a clear error', async () => {
    await t.tell('POST keys/cipher', {});
    expect(await t.refusal('POST sign/cipher', { input })).toMatch(/^400 .*cannot sign/);
    await t.tell('POST keys/mac', { type: 'hmac' });
    expect(await t.refusal('POST encrypt/mac', { plaintext })).toMatch(/^400 .*cannot encrypt/);
  });
});

it('keys of all types create and verify HMACs', async () => {
  const input = plaintext;
  for (const type of ['aes256-gcm96', 'ed25519', 'hmac']) {
    await t.tell(`POST keys/m-${type}`, { type });
    const { hmac } = await t.tell(`POST hmac/m-${type}/sha2-512`, { input });
    const verify = `POST verify/m-${type}/sha2-512`;
    expect(await t.tell(verify, { input, hmac })).toEqual({ valid: true });
    expect(await t.tell(verify, { input: base64('other'), hmac })).toEqual({ valid: false });
  }
});

describe('exporting', () => {
  it('returns secrets only if the key allows it, and public keys always', async () => {
    await t.tell('POST keys/closed', { type: 'ecdsa-p256' });
    expect(await t.refusal('GET export/signing-key/closed')).toMatch(/^400 .*not exportable/);
    const { keys } = await t.tell('GET export/public-key/closed/latest');
    expect(keys['1']).toContain('BEGIN PUBLIC KEY');
    await t.tell('POST keys/open', { exportable: true });
    const rotated = await t.tell('POST keys/open/rotate');
    expect(Object.keys(rotated.keys)).toEqual(['1', '2']);
    const all = await t.tell('GET export/encryption-key/open');
    expect(Object.keys(all.keys)).toEqual(['1', '2']);
    expect(Buffer.from(all.keys['2'], 'base64')).toHaveLength(32);
    expect(await t.tell('GET export/encryption-key/open/2')).toMatchObject({
      keys: { 2: all.keys['2'] },
    });
    expect(await t.refusal('GET export/encryption-key/open/3')).toMatch(/^400/);
    expect(await t.refusal('GET export/signing-key/open')).toMatch(/^400 .*no signing-key/);
  });
});

it('random bytes come in the number that the path says', async () => {
  const { random_bytes } = await t.tell('POST random/7', { format: 'hex' });
  expect(random_bytes).toMatch(/^[0-9a-f]{14}$/);
  expect(await t.refusal('POST random/7', { format: 'octal' })).toMatch(/^400/);
});

describe('a caller who has decrypted a stolen ciphertext', () => {
  const hashOf = async (input: string) =>
    (await t.ask('POST /v1/sys/audit-hash/file', { input })).json.data.hash;
  const audited = async (line: string, body: object) => {
    const before = t.vault.audit.length;
    const { json } = await t.ask(`POST /v1/transit/${line}`, body);
    return { data: json.data, log: JSON.stringify(t.vault.audit.slice(before)) };
  };

  it.each([
    ['with a line break', (text: string) => `${text}\n`],
    ['broken into lines', (text: string) => text.replace(/.{20}/g, '$&\r\n')],
    ['with version 0', (text: string) => text.replace(':v1:', ':v0:')],
  ])('is found even if it was sent %s', async (_, respelled) => {
    const { ciphertext } = await t.tell('POST encrypt/stolen', { plaintext });
    const sent = { ciphertext: respelled(ciphertext) };
    const one = await audited('decrypt/stolen', sent);
    expect(one.data).toEqual({ plaintext });
    expect(one.log).toContain(await hashOf(ciphertext));
    const many = await audited('decrypt/stolen', { batch_input: [sent] });
    expect(many.data.batch_results).toEqual([{ plaintext, reference: '' }]);
    expect(many.log).toContain(await hashOf(ciphertext));
  });

  it('must send it unchanged, or is refused', async () => {
    // Long enough to contain characters that differ in base64url.
    const long = { plaintext: base64('x'.repeat(1000)) };
    const { ciphertext } = await t.tell('POST encrypt/stolen', long);
    for (const other of [
      ciphertext.replace(':v1:', ':v01:'),
      ciphertext.replace(':v1:', ':v0001:'),
      ciphertext.replace(/[^:]+$/, (text: string) =>
        Buffer.from(text, 'base64').toString('base64url').padEnd(text.length, '='),
      ),
      `${ciphertext} `,
    ])
      expect(await t.refusal('POST decrypt/stolen', { ciphertext: other })).toMatch(/^400/);
    // Some bits of the last letter before "=" have no meaning.
    const { ciphertext: padded } = await t.tell('POST encrypt/stolen', { plaintext: 'AA==' });
    const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
    const next = (_: string, last: string, end: string) =>
      `${letters[letters.indexOf(last) + 1]}${end}`;
    const respelled = padded.replace(/(.)(=+)$/, next);
    expect(respelled).not.toBe(padded);
    expect(await t.refusal('POST decrypt/stolen', { ciphertext: respelled })).toMatch(
      /^400 .*not valid base64/,
    );
  });

  it('is also found by the ciphertext that they rewrapped it to', async () => {
    const { ciphertext } = await t.tell('POST encrypt/stolen', { plaintext });
    const one = await audited('rewrap/stolen', { ciphertext });
    expect(one.log).toContain(await hashOf(one.data.ciphertext));
    const many = await audited('rewrap/stolen', { batch_input: [{ ciphertext }] });
    expect(many.log).toContain(await hashOf(many.data.batch_results[0].ciphertext));
  });
});

it('no message or key appears in the audit log, even if it is sent in the wrong field', async () => {
  const secret = base64('never to be told');
  await t.tell('POST encrypt/audited', { plaintext: secret });
  await t.tell('POST encrypt/audited', { batch_input: [{ plaintext: secret }] });
  await t.tell('POST hmac/audited', { input: secret });
  await t.tell('POST datakey/plaintext/audited', {});
  for (const path of ['decrypt', 'rewrap']) {
    await t.refusal(`POST ${path}/audited`, { ciphertext: secret });
    await t.refusal(`POST ${path}/audited`, { batch_input: [{ ciphertext: secret }] });
  }
  await t.refusal('POST verify/audited', { input: 'AA==', signature: secret });
  const pem = `-----BEGIN EC PRIVATE KEY-----\n${secret}\n-----END EC PRIVATE KEY-----`;
  await t.refusal('POST keys/audited/set-certificate', { certificate_chain: pem });
  await t.refusal('POST keys/mistaken/import', { type: 'ecdsa-p256', public_key: pem });
  const log = JSON.stringify(t.vault.audit);
  expect(log).not.toContain(secret);
  expect(log).not.toContain('never to be told');
  expect(log).toContain('transit.encrypt');
});

it('a batch without any readable item reports each failure, and creates no key', async () => {
  const batch_input = [{ plaintext: '%', reference: 'a' }, {}];
  const { status, json } = await t.ask('PUT /v1/transit/encrypt/unread', { batch_input });
  expect(status).toBe(400);
  expect(json.data.batch_results).toMatchObject([
    { reference: 'a', error: expect.any(String) },
    { error: expect.any(String) },
  ]);
  expect((await t.ask('GET /v1/transit/keys/unread')).status).toBe(404);
});
