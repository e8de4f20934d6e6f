import { X509Certificate } from 'node:crypto';
import { beforeAll, describe, expect, it } from 'vitest';
import { pkiEngine } from '../../../../src/plugins/engines/index.ts';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

let pki: PkiVault;
let ca: string;

beforeAll(async () => {
  pki = await startPki();
  const root = await pki.data('POST pki/root/generate/internal', {
    common_name: 'Example Root',
    key_type: 'ec',
    ttl: '8760h',
  });
  ca = root['certificate'];
  await pki.data('POST pki/roles/web', {
    allowed_domains: 'example.com',
    allow_subdomains: true,
    key_type: 'ec',
    ttl: '24h',
  });
  return () => pki[Symbol.asyncDispose]();
});

const during = (atMs: number) => `-attime ${Math.floor(atMs / 1000)}`;

describe('a certificate', () => {
  it.each(['ec', 'rsa', 'ed25519'])(
    'for a %s key is one that OpenSSL accepts, with its key',
    async (type) => {
      await pki.data(`POST pki/roles/${type}`, { allow_any_name: true, key_type: type, ttl: '1h' });
      const leaf = await pki.data(`POST pki/issue/${type}`, {
        common_name: 'www.example.com',
        alt_names: ['*.example.com', 'ann@example.com'],
        ip_sans: '192.0.2.7,2001:db8::1',
      });
      const files = { ca, leaf: leaf['certificate'], key: leaf['private_key'] };
      const verified = await openssl(
        `verify -x509_strict ${during(pki.vault.clock.nowMs)} -verify_hostname a.example.com -CAfile ca leaf`,
        files,
      );
      expect(verified).toContain('leaf: OK');
      expect(await openssl('x509 -in leaf -noout -ext subjectAltName', files)).toContain(
        'DNS:www.example.com, DNS:*.example.com, email:ann@example.com, IP Address:192.0.2.7, IP Address:2001:DB8:0:0:0:0:0:1',
      );
      expect(await openssl('pkey -in key -pubout', files)).toBe(
        await openssl('x509 -in leaf -noout -pubkey', files),
      );
    },
  );

  it('is returned with the fields that clients expect, and can be read by its serial number without a token', async () => {
    const leaf = await pki.data('POST pki/issue/web', { common_name: 'a.example.com' });
    expect(leaf).toMatchObject({ issuing_ca: ca, ca_chain: [ca], private_key_type: 'ec' });
    expect(leaf['expiration']).toBe(pki.vault.clock.nowMs / 1000 + 24 * 3600);
    const number = String(leaf['serial_number']);
    expect(new X509Certificate(leaf['certificate']).serialNumber).toBe(
      number.replaceAll(':', '').toUpperCase(),
    );
    const read = await pki.ask(`GET pki/cert/${number}`, undefined, { 'x-vault-token': '' });
    expect(read.json.data).toEqual({
      certificate: leaf['certificate'],
      revocation_time: 0,
      revocation_time_rfc3339: '',
    });
    expect((await pki.data('LIST pki/certs'))['keys']).toContain(number);
  });

  it('for a signing request has its key, and the names that the role allows', async () => {
    const args =
      'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out - -subj /CN=b.example.com -addext';
    const csr = await openssl(`${args} subjectAltName=DNS:c.example.com`);
    const signed = await pki.data('POST pki/sign/web', { csr });
    const certificate = new X509Certificate(signed['certificate']);
    expect(certificate.subjectAltName).toBe('DNS:b.example.com, DNS:c.example.com');
    expect(signed['private_key']).toBeUndefined();
    const evil = await openssl(`${args} subjectAltName=DNS:b.example.com,DNS:evil.example.org`);
    expect(await pki.refusal('POST pki/sign/web', { csr: evil })).toBe(
      '400 The role does not allow the host name evil.example.org',
    );
  });

  it('is issued for the subject of a request, not for its container in Active Directory', async () => {
    const csr = await openssl(
      'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out - -subj /DC=corp/CN=Computers/CN=b.example.com',
    );
    const signed = await pki.data('POST pki/sign/web', { csr });
    expect(new X509Certificate(signed['certificate']).subject).toBe('CN=b.example.com');
  });

  it('is issued for a request of an old device, which is signed with SHA-1 and has a name in Latin-1', async () => {
    const csr = await openssl(
      'req -new -sha1 -newkey rsa:2048 -nodes -keyout key -out - -config config',
      {
        config: `[req]
prompt = no
utf8 = yes
string_mask = MASK:4
distinguished_name = name
[name]
O = Soci\u00e9t\u00e9
CN = printer.example.com`,
      },
    );
    expect(await openssl('req -in csr -noout -text -nameopt show_type', { csr })).toMatch(
      /T61STRING:.*sha1With/s,
    );
    await pki.data('POST pki/roles/printers', { allow_any_name: true, key_type: 'any', ttl: '1h' });
    for (const path of ['sign/printers', 'sign-verbatim/printers'])
      expect((await pki.data(`POST pki/${path}`, { csr })).certificate).toMatch(/^-----BEGIN/);
  });

  it('of a role that stores none is not found again', async () => {
    await pki.data('POST pki/roles/passing', {
      allow_any_name: true,
      key_type: 'ec',
      no_store: true,
    });
    const leaf = await pki.data('POST pki/issue/passing', { common_name: 'a', ttl: '1m' });
    expect(await pki.refusal(`GET pki/cert/${leaf['serial_number']}`)).toBe('404');
  });

  it('is the same one when its request is sent again', async () => {
    const asked = { mount: 'pki', role: 'web', commonName: 'again.example.com' };
    const options = { requestId: new Uint8Array(16).fill(7) };
    const first = await pki.vault.call('pki.issue', asked, options);
    expect(await pki.vault.call('pki.issue', asked, options)).toEqual(first);
  });
});

it('no private key appears in the audit log, however it was returned or sent', async () => {
  const bundle = { format: 'pem_bundle', key_type: 'ec', common_name: 'a.example.com' };
  const { certificate: pem } = await pki.data('POST pki/issue/web', bundle);
  expect(pem).toContain('PRIVATE KEY');
  const root = await pki.data('POST pki/root/generate/exported', bundle);
  await pki.data('POST pki/intermediate/generate/exported', bundle);
  await pki.data('POST pki/issuers/import/bundle', { pem_bundle: root.certificate });
  await pki.refusal('POST pki/intermediate/set-signed', { certificate: root.certificate });
  await pki.refusal('POST pki/keys/import', { pem_bundle: root.private_key });
  const { serial_number, private_key } = await pki.data('POST pki/issue/web', bundle);
  await pki.data('POST pki/revoke-with-key', { serial_number, private_key });
  // OpenSSL writes a new key into the same file as the request, and people send the whole file.
  const csr = await openssl('req -new -newkey rsa:2048 -nodes -keyout - -subj /CN=a.example.com');
  expect(csr).toContain('PRIVATE KEY');
  await pki.ask('POST pki/sign/web', { csr });
  await pki.ask('POST pki/sign-verbatim', { csr });
  await pki.ask('POST pki/root/sign-intermediate', { csr });
  await pki.ask('POST pki/root/sign-self-issued', { certificate: root.certificate });
  await pki.ask('POST pki/revoke', { certificate: pem });
  expect(JSON.stringify(pki.vault.audit)).not.toContain('PRIVATE KEY');
});

it('a date that the role itself sets is not cut by its max_ttl', async () => {
  const endMs = pki.vault.clock.nowMs + 300 * 86_400_000;
  const not_after = new Date(endMs).toISOString();
  await pki.data('POST pki/roles/dated', {
    allow_any_name: true,
    key_type: 'ec',
    max_ttl: '24h',
    not_after,
  });
  const { expiration } = await pki.data('POST pki/issue/dated', { common_name: 'a.example.com' });
  expect(expiration).toBe(Math.floor(endMs / 1000));
});

it('a certificate ends within max_ttl of its role, also when the request names a date', async () => {
  await pki.data('POST pki/roles/short', { allow_any_name: true, key_type: 'ec', max_ttl: '24h' });
  const now = pki.vault.clock.nowMs;
  const issued = async (days: number) => {
    const not_after = new Date(now + days * 86_400_000).toISOString();
    const asked = { common_name: 'a.example.com', not_after };
    const { json } = await pki.ask('POST pki/issue/short', asked);
    return [json.data.expiration - now / 1000, json.warnings];
  };
  expect(await issued(0.5)).toEqual([12 * 3600, null]);
  expect(await issued(300)).toEqual([
    24 * 3600,
    ["The certificate's TTL is capped at 24h0m0s, instead of the requested 7200h0m0s"],
  ]);
});

it.each([
  { key_usage: 'DigitalSignatur' },
  { ext_key_usage: 'CodeSignin', server_flag: false, client_flag: false },
])('a misspelt usage never makes a certificate unrestricted: %j', async (usages) => {
  const refusal = [expect.stringContaining('would allow every usage')];
  expect((await pki.ask('POST pki/roles/misspelt', usages)).json.errors).toEqual(refusal);
});

it('an unknown usage is ignored beside a known one, and refused alone when signing', async () => {
  const { json } = await pki.ask('POST pki/roles/narrow', { key_usage: 'DigitalSignature,Other' });
  expect(json.warnings).toEqual([expect.stringContaining('"Other" is not known')]);
  await pki.data('POST sys/mounts/requester', { type: 'pki' });
  const { csr } = await pki.data('POST requester/intermediate/generate/internal', {
    common_name: 'a.example.com',
    key_type: 'ec',
  });
  for (const field of ['key_usage', 'ext_key_usage']) {
    const signed = await pki.ask('POST pki/sign-verbatim', { csr, [field]: 'Other' });
    expect(signed.json.errors).toEqual([expect.stringContaining('would allow every usage')]);
  }
});

it('a date past max_ttl of the role is accepted with a warning by the profile vault-compat', async () => {
  await using lenient = await startPki(pkiEngine(undefined, { isLenient: true }));
  await lenient.data('POST pki/root/generate/internal', { common_name: 'R', ttl: '8760h' });
  const endMs = lenient.vault.clock.nowMs + 300 * 86_400_000;
  await lenient.data('POST pki/roles/short', {
    allow_any_name: true,
    key_type: 'ec',
    max_ttl: '1h',
  });
  const asked = { common_name: 'a.example.com', not_after: new Date(endMs).toISOString() };
  const { json } = await lenient.ask('POST pki/issue/short', asked);
  expect(json.data.expiration).toBe(Math.floor(endMs / 1000));
  expect(json.warnings).toEqual([expect.stringContaining('exceeds max_ttl')]);
});

it.each([
  [{ common_name: 'a.example.org' }, '400 The role does not allow the common name a.example.org'],
  [{ common_name: 'a.example.com', ip_sans: 'x' }, '400 "x" is not an IP address'],
  [{ common_name: 'a.example.com', format: 'x' }, '400 format must be pem, pem_bundle or der'],
  [
    { common_name: 'a.example.com', ttl: '1h', not_after: '2027-01-01T00:00:00Z' },
    '400 Set either ttl or not_after, not both',
  ],
])('a refused request for %o says why, and leaves nothing behind', async (asked, refusal) => {
  const before = pki.vault.proposals.length;
  expect(await pki.refusal('POST pki/issue/web', asked)).toBe(refusal);
  expect(pki.vault.proposals.length).toBe(before);
});
