import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=Other -keyout -';
let pki: PkiVault;

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
});

async function imported(keyUsage: string): Promise<readonly string[] | null> {
  const pem_bundle = await openssl(`req -x509 -days 36500 ${NEW_KEY} -addext keyUsage=${keyUsage}`);
  return (await pki.ask('POST pki/config/ca', { pem_bundle })).json.warnings;
}

it.each([
  ['keyCertSign', 'CRLSign', 'crl-signing', 'issuing-certificates,ocsp-signing,read-only'],
  ['cRLSign', 'CertSign', 'issuing-certificates', 'crl-signing,ocsp-signing,read-only'],
])(
  'a CA with only %s is imported with a warning, and never signs what clients would reject',
  async (has, lacks, refused, usage) => {
    expect(await imported(has)).toEqual([expect.stringContaining(`lacks the key usage ${lacks}`)]);
    expect((await pki.data('GET pki/issuer/default')).usage).toBe(usage);
    expect((await pki.data('POST pki/issuer/default', { issuer_name: 'other' })).usage).toBe(usage);
    expect(await pki.refusal('POST pki/issuer/default', { usage: refused })).toMatch(
      new RegExp(`^400 .*${lacks}`),
    );
    await pki.data('GET pki/crl/rotate');
    expect((await pki.ask('GET pki/crl/pem')).status).toBe(refused === 'crl-signing' ? 204 : 200);
  },
);

it('a CA with both key usages is imported without a warning', async () => {
  expect(await imported('keyCertSign,cRLSign')).toBeNull();
});

it('a cross-signed CA gets the key id that its other certificates have', async () => {
  await pki.data('POST pki/root/generate/internal', { common_name: 'Root', key_type: 'ec' });
  const keyIdOf = async ({ certificate }: { readonly certificate: string }) =>
    (await openssl('x509 -in it -noout -ext subjectKeyIdentifier', { it: certificate }))
      .split('\n')[1]
      ?.trim();
  const csr = /-----BEGIN CERTIFICATE REQ[^]*REQUEST-----/.exec(
    await openssl(`req -new ${NEW_KEY}`),
  )?.[0];
  const sign = 'POST pki/root/sign-intermediate';
  for (const skid of ['0a:1b:ff', '0A1BFF'])
    expect(await keyIdOf(await pki.data(sign, { csr, skid }))).toBe('0A:1B:FF');
  expect(await pki.refusal(sign, { csr, skid: 'xyz' })).toMatch(/^400 skid/);
  const own = await openssl(`req -new ${NEW_KEY} -addext subjectKeyIdentifier=0304`);
  expect(await keyIdOf(await pki.data(sign, { csr: own, use_csr_values: true }))).toBe('03:04');
  const certificate = await openssl(
    `req -x509 ${NEW_KEY} -addext subjectKeyIdentifier=0102 -addext authorityKeyIdentifier=none`,
  );
  expect(await keyIdOf(await pki.data('POST pki/root/sign-self-issued', { certificate }))).toBe(
    '01:02',
  );
});
