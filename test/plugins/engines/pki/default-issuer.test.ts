import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

let pki: PkiVault;
let root: { readonly certificate: string; readonly private_key: string };

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
  root = await pki.data('POST pki/root/generate/exported', { common_name: 'Root', key_type: 'ec' });
  await pki.data('POST sys/mounts/below', { type: 'pki' });
});

async function newIntermediate(): Promise<string> {
  const request = { common_name: 'Below', key_type: 'ec' };
  const { csr } = await pki.data('POST below/intermediate/generate/internal', request);
  return (await pki.data('POST pki/root/sign-intermediate', { csr, ttl: '1h' })).certificate;
}

const setSigned = (...chain: readonly string[]) =>
  pki.ask('POST below/intermediate/set-signed', { certificate: chain.join('\n') });
const defaultIssuer = async () => (await pki.ask('GET below/ca/pem')).text;

it('the intermediate becomes the default and has a CRL at once, also with the root first', async () => {
  await pki.data('POST below/config/crl', { auto_rebuild: true });
  const below = await newIntermediate();
  await setSigned(root.certificate, below);
  expect(await defaultIssuer()).toBe(below);
  expect((await pki.ask('GET below/crl/pem')).text).toContain('BEGIN X509 CRL');
});

it('the default follows the latest issuer only if that is the one new issuer with a key', async () => {
  const { json } = await setSigned(await newIntermediate());
  const config = { default: json.data.imported_issuers[0], default_follows_latest_issuer: true };
  await pki.data('POST below/config/issuers', config);
  const next = await newIntermediate();
  await setSigned(next, root.certificate);
  expect(await defaultIssuer()).toBe(next);
  const both = await setSigned(await newIntermediate(), await newIntermediate());
  expect(both.json.warnings).toEqual([expect.stringContaining('choose the default')]);
  expect(await defaultIssuer()).toBe(next);
});

it('an issuer becomes the default only when its key arrives', async () => {
  await setSigned(root.certificate);
  expect(await defaultIssuer()).toBe('');
  await pki.data('POST below/keys/import', { pem_bundle: root.private_key });
  expect(await defaultIssuer()).toBe(root.certificate);
  expect((await pki.ask('GET below/crl/pem')).text).toContain('BEGIN X509 CRL');
});

it('a revoked issuer is on the CRL of a parent that is imported later', async () => {
  await setSigned(await newIntermediate());
  await pki.data('POST below/issuer/default/revoke');
  const pem_bundle = `${root.certificate}\n${root.private_key}`;
  const [id] = (await pki.data('POST below/config/ca', { pem_bundle })).imported_issuers;
  const { crl } = await pki.data(`GET below/issuer/${id}/crl`);
  expect(await openssl('crl -noout -text -in crl', { crl })).toContain('Serial Number');
});
