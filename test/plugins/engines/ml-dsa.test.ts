/** Everything that the vault signs with ML-DSA is verified by @noble/post-quantum, which shares no code with Node. */
import { generateKeyPairSync } from 'node:crypto';
import { ml_dsa44, ml_dsa65, ml_dsa87 } from '@noble/post-quantum/ml-dsa.js';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pemBlocks, toPem } from '../../../src/formats/x509/index.ts';
import { derInside } from '../../../src/lib/index.ts';
import { pkiEngine, sshEngine, transitEngine } from '../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { x509 } from '../../harness/x509.ts';

/** The parameter sets, with the last number of their object identifiers (RFC 9881 2). */
const sets = [
  { bits: 44, noble: ml_dsa44, id: 17 },
  { bits: 65, noble: ml_dsa65, id: 18 },
  { bits: 87, noble: ml_dsa87, id: 19 },
] as const;
type ParameterSet = (typeof sets)[number];

let http: HttpVault;

beforeAll(async () => {
  const managed = managedKeys(noHsms);
  http = await startHttpVault([transitEngine(managed), pkiEngine(managed), sshEngine(managed)]);
  for (const type of ['transit', 'ssh']) await post(`sys/mounts/${type}`, { type });
});
afterAll(() => http[Symbol.asyncDispose]());

async function call(method: string, path: string, body?: unknown) {
  const { status, text, json } = await http.ask(`${method} /v1/${path}`, body);
  if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  return json?.data;
}
const post = (path: string, body: unknown = {}) => call('POST', path, body);
const get = (path: string) => call('GET', path);
const bytes = (base64: string) => Buffer.from(base64.replace(/^vault:v\d+:/, ''), 'base64');
const text = (value: Uint8Array) => Buffer.from(value).toString('base64');
const der = (pem: string) => pemBlocks(pem)[0]?.der ?? new Uint8Array();

/** A private key that is only a seed, as in RFC 9881 C.1. */
function pemOfSeed({ id }: ParameterSet, seed: Uint8Array): string {
  const head = `3034020100300b06096086480165030403${id.toString(16)}04228020`;
  return toPem(Buffer.concat([Buffer.from(head, 'hex'), seed]), 'PRIVATE KEY');
}

/** Whether a certificate, request or revocation list names this parameter set, and has its signature. */
function isSigned({ noble, id }: ParameterSet, whole: Uint8Array, publicKey: Uint8Array): boolean {
  const [content, algorithm, signature] = derInside(whole);
  if (content === undefined || algorithm === undefined || signature === undefined) return false;
  const named = Buffer.from(algorithm.whole).toString('hex');
  return (
    named === `300b06096086480165030403${id.toString(16)}` &&
    noble.verify(signature.content.subarray(1), content.whole, publicKey)
  );
}

function publicKeyOf({ noble }: ParameterSet, certificate: string): Uint8Array {
  const spki = new Uint8Array(new x509.X509Certificate(certificate).publicKey.rawData);
  return spki.subarray(-(noble.lengths.publicKey ?? 0));
}

describe.each(sets)('ML-DSA-$bits', (set) => {
  const { bits, noble } = set;
  const type = `mldsa-${bits}`;

  it('signatures of transit and of another implementation verify in both', async () => {
    await post(`transit/keys/${type}`, { type, exportable: true });
    const { keys, supports_signing } = await post(`transit/keys/${type}/rotate`);
    expect(supports_signing).toBe(true);
    const seed = bytes((await get(`transit/export/signing-key/${type}`)).keys[2]);
    const pair = noble.keygen(seed);
    expect(keys[2]).toMatchObject({ name: type, public_key: text(pair.publicKey) });
    expect((await get(`transit/export/signing-key/${type}?format=pem`)).keys[2].trim()).toBe(
      pemOfSeed(set, seed).trim(),
    );
    const property = fc.asyncProperty(fc.uint8Array({ minLength: 1 }), async (message) => {
      const input = text(message);
      const { signature } = await post(`transit/sign/${type}`, { input });
      expect(noble.verify(bytes(signature), message, pair.publicKey)).toBe(true);
      const theirs = `vault:v2:${text(noble.sign(message, pair.secretKey))}`;
      const verify = async (more: object) =>
        (await post(`transit/verify/${type}`, { input, signature: theirs, ...more })).valid;
      expect(await verify({})).toBe(true);
      expect(await verify({ input: text(Buffer.concat([message, Buffer.of(0)])) })).toBe(false);
      expect(await verify({ signature: theirs.replace('v2', 'v1') })).toBe(false);
      expect(await verify({ signature: theirs.slice(0, 409) })).toBe(false);
    });
    await fc.assert(property, { numRuns: 3, seed: bits });
    const { csr } = await post(`transit/keys/${type}/csr`);
    expect(isSigned(set, der(csr), pair.publicKey)).toBe(true);
  });

  it('a CA with an imported key signs its root, certificates and revocation lists', async () => {
    await post(`sys/mounts/${type}`, { type: 'pki' });
    const seed = Buffer.alloc(32, bits);
    const { publicKey } = noble.keygen(seed);
    const key = await post(`${type}/keys/import`, { pem_bundle: pemOfSeed(set, seed) });
    expect(key.key_type).toBe('mldsa');
    const names = { common_name: 'Root', ttl: '48h', key_ref: key.key_id };
    const root = await post(`${type}/root/generate/existing`, names);
    expect(isSigned(set, der(root.certificate), publicKey)).toBe(true);

    await post(`${type}/roles/any`, { allow_any_name: true, key_type: 'mldsa', key_bits: bits });
    const leaf = await post(`${type}/issue/any`, { common_name: 'a.example', ttl: '1h' });
    expect(leaf.private_key_type).toBe('mldsa');
    expect(isSigned(set, der(leaf.certificate), publicKey)).toBe(true);
    const pair = noble.keygen(der(leaf.private_key).subarray(-32));
    expect(publicKeyOf(set, leaf.certificate)).toEqual(pair.publicKey);
    const usages = new x509.X509Certificate(leaf.certificate).getExtension(x509.KeyUsagesExtension);
    expect(usages?.usages).toBe(x509.KeyUsageFlags.digitalSignature);

    const proof = { serial_number: leaf.serial_number, private_key: leaf.private_key };
    await post(`${type}/revoke-with-key`, proof);
    await get(`${type}/crl/rotate`);
    const { crl } = await get(`${type}/issuer/default/crl`);
    expect(new x509.X509Crl(crl).entries).toHaveLength(1);
    expect(isSigned(set, der(crl), publicKey)).toBe(true);
  });
});

it('an intermediate CA joins the chain of its root, and a role refuses a weaker parameter set', async () => {
  for (const mount of ['root', 'below']) await post(`sys/mounts/${mount}`, { type: 'pki' });
  const settings = { key_type: 'mldsa', ttl: '48h' };
  const root = await post('root/root/generate/internal', { ...settings, common_name: 'Root' });
  const request = async (key_bits: number) => {
    const body = { key_type: 'mldsa', key_bits, common_name: 'below.example' };
    return (await post('below/intermediate/generate/internal', body)).csr;
  };
  const [weak, strong] = [await request(44), await request(87)];
  const signed = await post('root/root/sign-intermediate', { csr: strong, ttl: '24h' });
  expect(isSigned(sets[1], der(signed.certificate), publicKeyOf(sets[1], root.certificate))).toBe(
    true,
  );
  const certificate = `${signed.certificate}\n${root.certificate}`;
  await post('below/intermediate/set-signed', { certificate });
  await post('below/roles/ec', { allow_any_name: true, key_type: 'ec' });
  const leaf = await post('below/issue/ec', { common_name: 'a.example', ttl: '1h' });
  expect(leaf.ca_chain).toHaveLength(2);

  await post('below/roles/pq', { allow_any_name: true, key_type: 'mldsa' });
  const sign = (role: string, csr: string) => post(`below/sign/${role}`, { csr, ttl: '1h' });
  await sign('pq', strong);
  await expect(sign('pq', weak)).rejects.toThrow('requires at least mldsa-65');
  await expect(sign('ec', strong)).rejects.toThrow('requires a key of type ec');
  const forged = Buffer.from(der(strong));
  forged.writeUInt8(forged.readUInt8(forged.length - 500) ^ 1, forged.length - 500);
  await expect(sign('pq', toPem(forged, 'CERTIFICATE REQUEST'))).rejects.toThrow(/400 .*sign/);
});

it('a transit key moves by backup and by wrapped export, and its public key alone verifies', async () => {
  const settings = { type: 'mldsa-87', exportable: true, allow_plaintext_backup: true };
  await post('transit/keys/moving', settings);
  const input = text(Buffer.from('a message'));
  const { signature } = await post('transit/sign/moving', { input });
  await post('transit/restore/restored', await get('transit/backup/moving'));
  const { public_key } = await get('transit/wrapping_key');
  await post('transit/keys/wrapping/import', { public_key, type: 'rsa-4096' });
  const ciphertext = (await get('transit/byok-export/wrapping/moving')).keys[1];
  await post('transit/keys/imported/import', { ciphertext, type: settings.type });
  const pem = (await get('transit/export/public-key/moving?format=pem')).keys[1];
  await post('transit/keys/public/import', { public_key: pem, type: settings.type });
  for (const name of ['restored', 'imported', 'public'])
    expect(await post(`transit/verify/${name}`, { input, signature })).toEqual({ valid: true });
  const other = { ciphertext, type: 'mldsa-44' };
  await expect(post('transit/keys/other/import', other)).rejects.toThrow('not a key of the type');
}, 60_000);

it('what ML-DSA cannot do is refused', async () => {
  await post('transit/keys/limited', { type: 'mldsa-44' });
  const input = text(Buffer.alloc(64));
  const { privateKey } = generateKeyPairSync('ml-dsa-44');
  const private_key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  for (const [path, body, why] of [
    ['transit/sign/limited', { input, prehashed: true }, 'whole messages'],
    ['transit/sign/limited/mldsa-mu', { input }, 'whole messages'],
    ['transit/encrypt/limited', { plaintext: input }, 'cannot encrypt'],
    ['transit/keys/derived', { type: 'mldsa-44', derived: true }, 'cannot be derived'],
    ['ssh/config/ca', { private_key, public_key: 'ssh-ed25519 AAAA' }, ' 400 '],
  ] as const)
    await expect(post(path, body)).rejects.toThrow(why);
});
