// Certificates have the content that Vault gives them, so that renewals after a migration change nothing.
import { X509Certificate } from 'node:crypto';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { type Data, openssl, type PkiVault, startPki } from './pki-fixture.ts';

const ROOT = { common_name: 'Root CA', key_type: 'ec', ttl: '100h' };
const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -';
let pki: PkiVault;
let root: Data;

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
  root = await pki.data('POST pki/root/generate/internal', ROOT);
});

const role = (fields: object) =>
  pki.data('POST pki/roles/r', { allow_any_name: true, key_type: 'ec', ttl: '1h', ...fields });
const request = (flags: string) => openssl(`req -new ${NEW_KEY} ${flags}`);
const certified = async (path: string, body: object) =>
  new X509Certificate((await pki.data(`POST pki/${path}`, body)).certificate);

it("a subject has Vault's order, and the last serial number of its request", async () => {
  await role({
    ou: 'IT',
    organization: 'Bank',
    locality: 'Bern',
    province: 'BE',
    country: 'CH',
    allowed_user_ids: '*',
    allowed_serial_numbers: '*',
  });
  const csr = await request('-subj /serialNumber=1/serialNumber=2/UID=b/UID=a/CN=web');
  expect((await certified('sign/r', { csr })).subject.replaceAll('\n', '/')).toBe(
    'C=CH/ST=BE/L=Bern/O=Bank/OU=IT/CN=web/serialNumber=2/UID=b/UID=a',
  );
});

it("a CA's next certificate keeps the order of its name", async () => {
  const pem_bundle = await openssl(`req -x509 ${NEW_KEY} -subj /O=Bank/L=Bern/CN=Old`);
  const [key_ref] = (await pki.data('POST pki/config/ca', { pem_bundle })).imported_keys;
  const name = { common_name: 'Old', organization: 'Bank', locality: 'Bern', ttl: '1h' };
  const { ttl: _, ...subject } = name;
  const { csr } = await pki.data('POST pki/intermediate/cross-sign', { ...subject, key_ref });
  for (const next of [
    await certified('root/generate/existing', { ...name, key_ref }),
    await certified('root/sign-intermediate', { ...name, csr }),
  ])
    expect(next.subject).toBe('O=Bank\nL=Bern\nCN=Old');
});

it('a rotated root is "next", replaces the default, and its cross-signed certificate stays in chains', async () => {
  const next = await pki.data('POST pki/root/rotate/internal', ROOT);
  expect((await pki.data('POST pki/root/rotate/internal', ROOT)).issuer_name).toBe('');
  const { csr } = await pki.data('POST pki/intermediate/cross-sign', {
    common_name: 'Root CA',
    key_ref: next.key_id,
  });
  const { certificate, expiration } = await pki.data('POST pki/root/sign-intermediate', {
    csr,
    ttl: '200h',
  });
  expect(expiration).toBe(root.expiration);
  await pki.data('POST pki/intermediate/set-signed', { certificate });
  expect((await pki.data('POST pki/root/replace')).default).toBe(next.issuer_id);
  await role({});
  const leaf = await pki.data('POST pki/issue/r', {
    common_name: 'web',
    remove_roots_from_chain: true,
  });
  expect(leaf.ca_chain).toEqual([certificate]);
});

// biome-ignore format: rows of values
it.each([
  [{ enforce_hostnames: false }, { common_name: 'Ops @ Bank', alt_names: '_ldap._tcp.corp' }, 'DNS:_ldap._tcp.corp'],
  [{ allow_any_name: false, allowed_domains: 'пример.example', allow_bare_domains: true }, { common_name: 'пример.example' }, 'DNS:xn--e1afmkfd.example'],
  [{ allowed_uri_sans: '*', require_cn: false }, { uri_sans: 'sip://ana@corp' }, 'URI:sip://ana@corp'],
])('a role with %o issues for %o', async (settings, names, expected) => {
  await role(settings);
  expect((await certified('issue/r', names)).subjectAltName).toBe(expected);
});

it("a CA's alternative names are in their DNS form, or refused", async () => {
  const names = {
    ...ROOT,
    common_name: 'Ops @ Bank',
    alt_names: 'пример.example,a@пример.example',
  };
  expect((await certified('root/generate/internal', names)).subjectAltName).toBe(
    'DNS:xn--e1afmkfd.example, email:a@xn--e1afmkfd.example',
  );
  for (const wrong of [{ uri_sans: 'https://a/ü' }, { permitted_dns_domains: 'example.com.' }])
    expect(await pki.refusal('POST pki/root/generate/internal', { ...ROOT, ...wrong })).toMatch(
      /^400/,
    );
});

it('other_sans are added to the names of a request', async () => {
  await role({ allowed_other_sans: '*' });
  const csr = await request('-subj /CN=web -addext subjectAltName=IP:::ffff:10.1.2.3');
  const other_sans = '1.3.6.1.4.1.311.20.2.3;UTF8:ana@corp';
  expect((await certified('sign/r', { csr, other_sans })).subjectAltName).toBe(
    'othername:UPN:ana@corp, DNS:web, IP Address:10.1.2.3',
  );
});

it('a request with an other name that is no UTF8String is refused only if its names would be checked', async () => {
  const csr = await request('-subj /CN=dc -addext subjectAltName=RID:1.2.3,otherName:1.2.4;IA5:a');
  await role({ allowed_other_sans: '*' });
  for (const path of ['sign/r', 'sign-verbatim/r'])
    expect(await pki.refusal(`POST pki/${path}`, { csr })).toContain('is not a string');
  await role({ use_csr_sans: false });
  expect((await certified('sign/r', { csr })).subjectAltName).toBe('DNS:dc');
  const copied = await certified('root/sign-intermediate', { csr, use_csr_values: true });
  expect(copied.subjectAltName).toMatch(/^Registered ID:1.2.3, othername/);
});

it.each(['sign', 'sign-verbatim'])(
  '%s gives a lease below its path, and says that it is no CA',
  async (step) => {
    await role({ generate_lease: true, basic_constraints_valid_for_non_ca: step === 'sign' });
    const { json } = await pki.ask(`POST pki/${step}/r`, {
      csr: await request('-subj /CN=web -addext basicConstraints=CA:FALSE'),
    });
    expect(json.lease_id).toContain(`pki/${step}/r/`);
    expect(await openssl('x509 -noout -text -in it', { it: json.data.certificate })).toContain(
      'CA:FALSE',
    );
  },
);

it('templates of URLs are filled in for a root too, and never yield a broken one', async () => {
  await role({});
  await pki.data('POST pki/config/urls', {
    enable_templating: true,
    ocsp_servers: '{{cluster_path}}/ocsp',
  });
  expect(await pki.refusal('POST pki/issue/r', { common_name: 'web' })).toContain('config/cluster');
  await pki.data('POST pki/config/cluster', { path: 'http://pki.example' });
  expect((await certified('root/rotate/internal', ROOT)).infoAccess).toContain(
    'http://pki.example/ocsp',
  );
});

it('an issuer takes "self" in its chain, but no algorithm of another key', async () => {
  const patch = 'PATCH pki/issuer/default';
  expect((await pki.data(patch, { manual_chain: 'self' })).manual_chain).toEqual([root.issuer_id]);
  expect(await pki.refusal(patch, { revocation_signature_algorithm: 'SHA256WithRSA' })).toMatch(
    /^400/,
  );
});
