import {
  constants,
  createCipheriv,
  createHmac,
  createPrivateKey,
  generateKeyPairSync,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { processorMs } from '../../../harness/processor-ms.ts';
import { expectWholeBackup } from './old-key.ts';
import { base64, startTransit, type TransitVault } from './transit-vault.ts';

let t: TransitVault;
let wrappingKey: string;

beforeAll(async () => {
  t = await startTransit();
  wrappingKey = (await t.tell('GET wrapping_key')).public_key;
});
afterAll(() => t[Symbol.asyncDispose]());

const plaintext = base64('a message');

/** Wraps a key like `vault transit import` and tools for HSMs: CKM_RSA_AES_KEY_WRAP. */
function wrapped(key: Uint8Array, hash = 'sha256'): string {
  const once = randomBytes(32);
  const padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: hash };
  const cipher = createCipheriv('id-aes256-wrap-pad', once, Buffer.from('a65959a6', 'hex'));
  return Buffer.concat([
    publicEncrypt({ key: wrappingKey, ...padding }, once),
    cipher.update(key),
    cipher.final(),
  ]).toString('base64');
}

it.each(['aes256-gcm96', 'hmac', 'ed25519', 'ecdsa-p256'])(
  'a key of the type %s moves to the vault of the wrapping key, and is unreadable on the way',
  async (type) => {
    if ((await t.ask('GET /v1/transit/keys/there')).status === 404)
      await t.tell('POST keys/there/import', { public_key: wrappingKey, type: 'rsa-4096' });
    const [name, moved] = [`left-${type}`, `moved-${type}`];
    await t.tell(`POST keys/${name}`, { type, exportable: true });
    await t.tell(`POST keys/${name}/rotate`);
    const { keys } = await t.tell(`GET byok-export/there/${name}`);
    expect(Object.keys(keys)).toEqual(['1', '2']);
    await t.tell(`POST keys/${moved}/import`, { ciphertext: keys['1'], type });
    const message = { plaintext, input: plaintext, key_version: 1 };
    const encrypts = type === 'aes256-gcm96';
    const work = encrypts ? 'encrypt' : type === 'hmac' ? 'hmac' : 'sign';
    const { ciphertext, hmac, signature } = await t.tell(`POST ${work}/${name}`, message);
    const opened = encrypts
      ? await t.tell(`POST decrypt/${moved}`, { ciphertext })
      : await t.tell(`POST verify/${moved}`, { input: plaintext, hmac, signature });
    expect(opened).toEqual(encrypts ? { plaintext } : { valid: true });
  },
);

it('a key is wrapped only for an RSA key, and only if it may be exported', async () => {
  await t.tell('POST keys/kept', {});
  await t.tell('POST keys/target', { type: 'rsa-2048' });
  await t.tell('POST keys/open', { exportable: true });
  expect(await t.refusal('GET byok-export/target/kept')).toMatch(/^400 .*not exportable/);
  expect(await t.refusal('GET byok-export/kept/open')).toMatch(/^400 .*RSA/);
  expect(await t.refusal('GET byok-export/target/open/2')).toMatch(/^400 .*no such version/);
  expect(await t.refusal('GET byok-export/target/open/latest?hash=MD5')).toMatch(/^400 .*MD5/);
});

describe('importing', () => {
  it('gives the same key, which decrypts what its source encrypted', async () => {
    const key = randomBytes(32);
    await t.tell('POST keys/cipher/import', { ciphertext: wrapped(key), type: 'aes256-gcm96' });
    const nonce = randomBytes(12);
    const cipher = createCipheriv('aes-256-gcm', key, nonce);
    const sealed = [nonce, cipher.update('a message'), cipher.final(), cipher.getAuthTag()];
    const ciphertext = `vault:v1:${Buffer.concat(sealed).toString('base64')}`;
    expect(await t.tell('POST decrypt/cipher', { ciphertext })).toEqual({ plaintext });
    expect(await t.tell('GET keys/cipher')).toMatchObject({
      imported_key: true,
      imported_key_allow_rotation: false,
    });
    expect(await t.refusal('POST keys/cipher/rotate')).toMatch(/^400 .*created outside the vault/);
    const next = { ciphertext: wrapped(randomBytes(32), 'sha512'), hash_function: 'SHA512' };
    await t.tell('POST keys/cipher/import_version', next);
    expect(await t.tell('POST encrypt/cipher', { plaintext })).toMatchObject({ key_version: 2 });
    expect(await t.tell('POST decrypt/cipher', { ciphertext })).toEqual({ plaintext });
  });

  // RFC 8032 7.1, test 3.
  it('an Ed25519 key signs as its RFC says', async () => {
    const seed = 'c5aa8df43f9f837bedb7442f31dcb7b166d38535076f094b85ce3a2e0b4458f7';
    const pkcs8 = Buffer.from(`302e020100300506032b657004220420${seed}`, 'hex');
    await t.tell('POST keys/ed/import', { ciphertext: wrapped(pkcs8), type: 'ed25519' });
    const input = Buffer.from('af82', 'hex').toString('base64');
    const { signature } = await t.tell('POST sign/ed', { input });
    expect(Buffer.from(signature.slice('vault:v1:'.length), 'base64').toString('hex')).toBe(
      '6291d657deec24024827e69c3abe01a30ce548a284743a445e3680d7db5ac3ac18ff9b538d16f290ae67f760984dc6594a7c15e9716ed28dc027beceea1ec40a',
    );
  });

  // RFC 4231 4.7.
  it('a key for HMACs produces the values of its RFC', async () => {
    const ciphertext = wrapped(Buffer.alloc(131, 0xaa));
    await t.tell('POST keys/mac/import', { ciphertext, type: 'hmac' });
    const input = base64('Test Using Larger Than Block-Size Key - Hash Key First');
    const { hmac } = await t.tell('POST hmac/mac', { input });
    expect(Buffer.from(hmac.slice('vault:v1:'.length), 'base64').toString('hex')).toBe(
      '60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54',
    );
  });

  it('a public key verifies, and signs once its private key is imported', async () => {
    const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const public_key = publicKey.export({ type: 'spki', format: 'pem' });
    await t.tell('POST keys/half/import', { public_key, type: 'ecdsa-p256' });
    const input = plaintext;
    expect(await t.refusal('POST sign/half', { input })).toMatch(/^400 .*only the public key/);
    const ciphertext = wrapped(privateKey.export({ type: 'pkcs8', format: 'der' }));
    await t.tell('POST keys/half/import_version', { ciphertext });
    const { signature, key_version } = await t.tell('POST sign/half', { input });
    expect(key_version).toBe(1);
    expect(await t.tell('POST verify/half', { input, signature })).toEqual({ valid: true });
  });

  it('refuses a key of another type, and leaves no key behind', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-384' });
    const pkcs8 = privateKey.export({ type: 'pkcs8', format: 'der' });
    for (const [body, why] of [
      [{ ciphertext: wrapped(randomBytes(31)) }, 'cannot have 31 bytes'],
      [{ ciphertext: base64('x'.repeat(600)) }, 'was not wrapped'],
      [{ ciphertext: wrapped(pkcs8), type: 'ecdsa-p256' }, 'not a key of the type'],
      [{ ciphertext: wrapped(randomBytes(32)), type: 'ed25519' }, 'not a key in DER'],
      [{ public_key: 'PUBLIC KEY', type: 'ed25519' }, 'not a key in DER'],
      [{}, 'either "ciphertext" or "public_key"'],
      [{ ciphertext: wrapped(randomBytes(32)), auto_rotate_period: '2h' }, 'cannot rotate'],
      [{ derived: true, convergent_encryption: true }, 'convergent only if it is created so'],
    ] as const)
      expect(await t.refusal('POST keys/wrong/import', body)).toMatch(new RegExp(`^400 .*${why}`));
    expect(await t.refusal('GET keys/wrong')).toMatch(/^404/);
  });
});

describe('backups', () => {
  const open = { exportable: true, allow_plaintext_backup: true };

  it.each([
    ['aes256-gcm96', {}],
    ['xchacha20-poly1305', { derived: true, convergent_encryption: true }],
    ['rsa-2048', {}],
  ])('of %s %j decrypt everything that its versions have encrypted', async (type, more) => {
    const name = `backup-${type}`;
    const context = 'derived' in more ? { context: base64('somebody') } : {};
    await t.tell(`POST keys/${name}`, { type, ...open, ...more });
    const first = await t.tell(`POST encrypt/${name}`, { plaintext, ...context });
    await t.tell(`POST keys/${name}/rotate`);
    const second = await t.tell(`POST encrypt/${name}`, { plaintext, ...context });
    const { backup } = await t.tell(`GET backup/${name}`);
    await t.tell(`POST restore/again-${name}`, { backup });
    for (const { ciphertext } of [first, second])
      expect(await t.tell(`POST decrypt/again-${name}`, { ciphertext, ...context })).toEqual({
        plaintext,
      });
    expect(await t.tell(`GET keys/again-${name}`)).toHaveProperty('restore_info');
  });

  it.each(['ed25519', 'ecdsa-p521', 'hmac'])(
    'of %s verify what the key has produced',
    async (type) => {
      await t.tell(`POST keys/signs-${type}`, { type, ...open });
      const made =
        type === 'hmac'
          ? await t.tell('POST hmac/signs-hmac', { input: plaintext })
          : await t.tell(`POST sign/signs-${type}`, { input: plaintext });
      const { backup } = await t.tell(`GET backup/signs-${type}`);
      await t.tell(`POST restore/again-${type}`, { backup });
      const { hmac, signature } = made;
      const claim = { input: plaintext, ...(hmac ? { hmac } : { signature }) };
      expect(await t.tell(`POST verify/again-${type}`, claim)).toEqual({ valid: true });
    },
  );

  it("of Vault's convergent key encrypt with associated data only after a rotation", async () => {
    const sent = { plaintext, context: base64('somebody'), associated_data: base64('row 1') };
    await t.tell('POST keys/own', { derived: true, convergent_encryption: true, ...open });
    const { ciphertext } = await t.tell('POST encrypt/own', sent);
    const { backup } = await t.tell('GET backup/own');
    await t.tell('POST restore/own-copy', { backup });
    expect(await t.tell('POST encrypt/own-copy', sent)).toMatchObject({ ciphertext });

    const ofVault = JSON.parse(atob(backup));
    ofVault.policy.storage_prefix = '';
    await t.tell('POST restore/moved', { backup: base64(JSON.stringify(ofVault)) });
    await t.tell('POST restore/moved-on', { backup: (await t.tell('GET backup/moved')).backup });
    for (const name of ['moved', 'moved-on']) {
      expect(await t.refusal(`POST encrypt/${name}`, sent)).toMatch(/^400 .*rotate the key/);
      await t.tell(`POST encrypt/${name}`, { ...sent, associated_data: '' });
      await t.tell(`POST keys/${name}/rotate`);
      const { plaintext: _, ...row } = { ...sent, ciphertext };
      expect(await t.tell(`POST rewrap/${name}`, row)).toEqual(
        await t.tell(`POST encrypt/${name}`, sent),
      );
    }
  });

  it('are created only if that is allowed, and are not restored under a name in use', async () => {
    await t.tell('POST keys/closed', {});
    expect(await t.refusal('GET backup/closed')).toMatch(/^500 .*exporting is disallowed/);
    await t.tell('POST keys/closed/config', { exportable: true });
    expect(await t.refusal('GET backup/closed')).toMatch(
      /^500 .*plaintext backup is disallowed on the policy/,
    );
    await t.tell('POST keys/closed/config', { allow_plaintext_backup: true });
    const { backup } = await t.tell('GET backup/closed');
    expect(await t.refusal('POST restore', { backup })).toMatch(/^500 .*already exists/);
    await t.tell('POST restore', { backup, force: true });
  });

  it('cannot name a location outside of the keys', async () => {
    const key = base64('k'.repeat(32));
    const policy = { name: '../x', type: 0, latest_version: 1, keys: { 1: { key } } };
    const backup = base64(JSON.stringify({ policy }));
    expect(await t.refusal('POST restore', { backup })).toMatch(/^400 .*must be 1 to 128 letters/);
    for (const wrong of ['', '%', base64('{}'), base64('{"policy":{"type":99}}')])
      expect(await t.refusal('POST restore/wrong', { backup: wrong })).toMatch(/^400/);
  });

  it('of other servers, with numbers as long as keys, are restored', async () => {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    const jwk = privateKey.export({ format: 'jwk' });
    const number = (part = '') =>
      BigInt(`0x${Buffer.from(part, 'base64url').toString('hex')}`).toString();
    const rsa = `{"N":${number(jwk.n)},"E":65537,"D":${number(jwk.d)},"Primes":[${number(jwk.p)},${number(jwk.q)}]}`;
    const version = `{"key":null,"hmac_key":"${base64('k'.repeat(32))}","time":"2024-05-06T07:08:09.123456789Z","rsa_key":${rsa},"creation_time":1714979289}`;
    const policy = `{"name":"theirs","keys":{"1":${version}},"kdf":0,"min_decryption_version":1,"latest_version":1,"type":3}`;
    const json = `{"policy":${policy},"archived_keys":{"keys":[{"key":null},${version}]}}`;
    await t.tell('POST restore', { backup: base64(json) });
    const padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' };
    const sealed = publicEncrypt(
      { key: createPrivateKey(privateKey.export({ type: 'pkcs8', format: 'pem' })), ...padding },
      Buffer.from('a message'),
    );
    const ciphertext = `vault:v1:${sealed.toString('base64')}`;
    expect(await t.tell('POST decrypt/theirs', { ciphertext })).toEqual({ plaintext });
    const right = createHmac('sha256', 'k'.repeat(32)).update('a message').digest('base64');
    expect(await t.tell('POST hmac/theirs', { input: plaintext })).toEqual({
      hmac: `vault:v1:${right}`,
      key_version: 1,
    });
  });
});

describe('a backup', () => {
  const version = { key: base64('k'.repeat(32)), hmac_key: base64('h'.repeat(32)) };
  const policy = { name: 'x', type: 0, latest_version: 1, keys: { 1: version } };
  const backup = (more: object, versionMore: object = {}) =>
    base64(
      JSON.stringify({
        policy: { ...policy, keys: { 1: { ...version, ...versionMore } }, ...more },
      }),
    );

  it.each([
    ['a key that is too short', backup({}, { key: base64('abc') }), 'cannot have 3 bytes'],
    ['a key that is not a text', backup({}, { key: 5 }), 'truncated or modified'],
    ['an HMAC key in no base 64', backup({}, { hmac_key: '%' }), 'damaged'],
    ['more versions than it has', backup({ latest_version: 999_999_999 }), 'version 2 is missing'],
    ['more versions than can be', backup({ latest_version: 1e12 }), 'truncated or modified'],
    ['no versions', backup({ keys: null }), 'version 1 is missing'],
    ['settings for later versions', backup({ min_decryption_version: 2 }), 'after its latest'],
    ['a rotation each millisecond', backup({ auto_rotate_period: 1e6 }), 'at least one hour'],
  ])('with %s is refused', async (_, wrong, why) => {
    expect(await t.refusal('POST restore/refused', { backup: wrong })).toMatch(
      new RegExp(`^400 .*${why}`),
    );
    expect(await t.refusal('GET keys/refused')).toMatch(/^404/);
  });

  it('with more versions than are stored at once comes back whole', async () => {
    await expectWholeBackup(t, 1_100);
  });

  it('whose private key is that of another public key is refused', async () => {
    const digits = (part = '') => BigInt(`0x${Buffer.from(part, 'base64url').toString('hex')}`);
    const [one, other] = [1, 2].map(() =>
      generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'jwk' }),
    );
    const point = { ec_x: `${digits(one?.x)}`, ec_y: `${digits(one?.y)}` };
    const mixed = backup({ type: 1 }, { ...point, ec_d: `${digits(other?.d)}` });
    expect(await t.refusal('POST restore/mixed', { backup: mixed })).toMatch(/^400 .*damaged/);
    const right = { ...point, ec_d: `${digits(one?.d)}` };
    const derived = backup({ type: 1, derived: true, kdf: 1 }, right);
    expect(await t.refusal('POST restore/mixed', { backup: derived })).toMatch(
      /^400 .*cannot be derived/,
    );
    await t.tell('POST restore/right', { backup: backup({ type: 1 }, right) });
  });

  it('with primes longer than in any key does not block the node', async () => {
    const rsa = { N: '7'.repeat(600), E: 65_537, D: '7'.repeat(600) };
    const Primes = ['3', '7'].map((digit) => digit.repeat(40_000));
    const long = backup({ type: 3 }, { rsa_key: { ...rsa, Primes } });
    const refused = async () =>
      expect(await t.refusal('POST restore/long', { backup: long })).toMatch(/^400/);
    // Calculations with them would take more than ten seconds.
    expect(await processorMs(refused)).toBeLessThan(2000);
  });
});
