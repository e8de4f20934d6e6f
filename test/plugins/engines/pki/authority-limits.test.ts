import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=Team -keyout key';
const LIMITS = [
  'nameConstraints=critical,permitted;DNS:team.test,excluded;DNS:no.a.team.test',
  'basicConstraints=critical,CA:TRUE,pathlen:1',
  'keyUsage=keyCertSign,digitalSignature',
  'extendedKeyUsage=clientAuth',
  'certificatePolicies=1.2.3.4',
  '1.3.6.1.4.1.311.21.1=DER:020100',
];
const ROOT = { common_name: 'Root', key_type: 'ec' };
let pki: PkiVault;

beforeEach(async () => {
  pki = await startPki();
  onTestFinished(() => pki[Symbol.asyncDispose]());
  await pki.data('POST pki/root/generate/internal', { ...ROOT, permitted_dns_domains: 'test' });
});

async function sign(fields: object, path = 'root/sign-intermediate', limits = LIMITS) {
  const csr = await openssl(`req -new ${NEW_KEY} -addext ${limits.join(' -addext ')}`);
  const body = { csr, ttl: '1h', exclude_cn_from_sans: true, ...fields };
  return (await pki.ask(`POST pki/${path}`, body)).json;
}

const textOf = (certificate: string) =>
  openssl('x509 -noout -text -in certificate', { certificate });

it('use_csr_values keeps the limits of a signing request', async () => {
  const text = await textOf(
    (await sign({ use_csr_values: true, max_path_length: 5 })).data.certificate,
  );
  expect(text).toMatch(/Name Constraints: critical\s+Permitted:\s+DNS:team.test\s+Excluded:/);
  for (const part of [
    'pathlen:1',
    'Digital Signature, Certificate Sign\n',
    'Client Auth',
    '1.2.3.4',
    '311.21.1',
  ])
    expect(text).toContain(part);
});

it('a signing request cannot widen the limits of the signer', async () => {
  const fields = { use_csr_values: true, max_path_length: 0 };
  const { data } = await sign({ ...fields, permitted_dns_domains: 'a.team.test,other.test' });
  const text = await textOf(data.certificate);
  expect(text).toMatch(/Permitted:\s+DNS:a.team.test\s+Excluded:\s+DNS:no.a.team.test/);
  expect(text).toContain('pathlen:0');
  const { errors } = await sign({ ...fields, permitted_dns_domains: 'other.test' });
  expect(errors[0]).toContain('no domain in common');
});

it('malformed constraints are refused', async () => {
  const { errors } = await sign({ use_csr_values: true }, undefined, ['2.5.29.30=DER:3005a0']);
  expect(errors[0]).toContain('Cannot read');
});

it('the limits of a signing request stay without use_csr_values, and nothing else of it', async () => {
  const text = await textOf((await sign({})).data.certificate);
  expect(text).toMatch(/Permitted:\s+DNS:team.test\s+Excluded:\s+DNS:no.a.team.test/);
  for (const part of ['pathlen:1', 'Client Auth']) expect(text).toContain(part);
  for (const part of ['Digital Signature', '1.2.3.4', '311.21.1']) expect(text).not.toContain(part);
});

it('a CA gets its TTL, or a refusal if somebody has set a lower limit', async () => {
  await pki.ask('DELETE sys/mounts/pki');
  await pki.ask('POST sys/mounts/pki', { type: 'pki' });
  const root = async (ttl: string) =>
    (await pki.ask('POST pki/root/generate/internal', { ...ROOT, ttl })).json;
  const hour = (await root('1h')).data.expiration;
  const long = (await root('87600h')).data;
  const below = await sign({ ttl: '87600h' }, `issuer/${long.issuer_id}/sign-intermediate`);
  for (const data of [long, below.data])
    expect(Math.round((data.expiration - hour) / 3600)).toBe(87_599);
  await pki.ask('POST sys/mounts/pki/tune', { max_lease_ttl: '8760h' });
  for (const { errors } of [await root('87600h'), await sign({ ttl: '87600h' })])
    expect(errors[0]).toContain('exceeds the max_lease_ttl');
  expect((await root('8760h')).errors).toBeUndefined();
});

it('limits that are not kept are named in a warning', async () => {
  const verbatim = await sign({ ext_key_usage: 'ServerAuth' }, 'sign-verbatim');
  expect(verbatim.warnings.join()).toMatch(/ext_key_usage had no effect.*is for a CA/);
  const crossed = await pki.ask('POST pki/intermediate/cross-sign', {
    common_name: 'Root',
    key_ref: 'default',
  });
  const rotated = await pki.ask('POST pki/root/rotate/internal', ROOT);
  for (const { text } of [crossed, rotated])
    expect(text).toContain('not inherited: name constraints');
});

it('a generated signing request has the limits that were asked for', async () => {
  const fields = { ...ROOT, permitted_dns_domains: 'team.test', max_path_length: 0 };
  const { csr } = await pki.data('POST pki/intermediate/generate/internal', fields);
  expect(await openssl('req -noout -text -in csr', { csr })).toMatch(/pathlen:0.*DNS:team.test/s);
});

it('a signing request cannot make a CA the OCSP responder of its issuer, or map policies', async () => {
  const signWith = (...rights: string[]) => sign({ use_csr_values: true }, undefined, rights);
  const { data, warnings } = await signWith(
    'extendedKeyUsage=clientAuth,OCSPSigning',
    'policyMappings=1.2.3:1.2.4',
  );
  const text = await textOf(data.certificate);
  expect(text).toContain('Client Auth');
  expect(text).not.toMatch(/OCSP Signing|Mappings/);
  expect(warnings.join()).toMatch(/lacks OCSPSigning.*lacks policy mappings/);
  expect((await signWith('extendedKeyUsage=OCSPSigning')).errors[0]).toContain('not a CA');
});

it('name constraints of every kind are written, and limit what the CA issues', async () => {
  const { certificate, issuer_id } = await pki.data('POST pki/root/generate/internal', {
    ...ROOT,
    common_name: 'Other root',
    permitted_ip_ranges: '10.1.2.3/12,2001:db8::/32',
    permitted_email_addresses: 'a.test',
    permitted_uri_domains: '.a.test',
    excluded_dns_domains: 'bank.test',
    excluded_ip_ranges: '10.0.0.1',
    excluded_email_addresses: 'boss@a.test',
    excluded_uri_domains: 'no.a.test',
  });
  expect((await textOf(certificate)).replace(/\s+/g, ' ')).toContain(
    'critical Permitted: IP:10.0.0.0/255.240.0.0 IP:2001:DB8:0:0:0:0:0:0/FFFF:FFFF:0:0:0:0:0:0 email:a.test URI:.a.test Excluded: DNS:bank.test IP:10.0.0.1/255.255.255.255 email:boss@a.test URI:no.a.test',
  );
  await pki.ask('POST pki/roles/any', {
    allow_any_name: true,
    key_type: 'ec',
    ttl: '1h',
    issuer_ref: issuer_id,
  });
  expect((await pki.ask('POST pki/issue/any', { common_name: 'www.bank.test' })).text).toContain(
    'do not permit',
  );
  for (const bad of [{ excluded_dns_domains: '*.test' }, { permitted_ip_ranges: '10.0.0.0/33' }])
    expect((await sign(bad)).errors[0]).toContain('Invalid name constraint');
});

it('the networks and exclusions of a signing request and of its signer both apply', async () => {
  const limits = [
    'nameConstraints=permitted;IP:10.0.0.0/255.0.0.0,permitted;email:a.test,excluded;DNS:a.test',
  ];
  const signWith = (fields: object) => sign({ use_csr_values: true, ...fields }, undefined, limits);
  const { data } = await signWith({
    permitted_ip_ranges: '10.0.0.0/16,11.0.0.0/8',
    excluded_dns_domains: 'b.test',
  });
  expect((await textOf(data.certificate)).replace(/\s+/g, ' ')).toContain(
    'Permitted: email:a.test IP:10.0.0.0/255.255.0.0 Excluded: DNS:a.test DNS:b.test',
  );
  for (const apart of [
    { permitted_ip_ranges: '11.0.0.0/8' },
    { permitted_email_addresses: 'sub.a.test' },
  ])
    expect((await signWith(apart)).errors[0]).toContain('in common');
});
