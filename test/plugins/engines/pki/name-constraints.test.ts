import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { chainTo } from '../../../../src/plugins/auth/cert/chain.ts';
import { certificateReader } from '../../../../src/server/cluster/certificates/certificate-reader.ts';
import { openssl, type PkiVault, startPki } from './pki-fixture.ts';

let pki: PkiVault;

beforeAll(async () => {
  pki = await startPki();
  await pki.data('POST pki/roles/any', {
    allow_any_name: true,
    allowed_uri_sans: '*',
    allowed_other_sans: '*',
    key_type: 'ec',
  });
});
afterAll(() => pki[Symbol.asyncDispose]());

const read = (pem: string) => certificateReader.certificate(new X509Certificate(pem).raw);
const uri = { uri_sans: 'spiffe://a.example.com/x' };

// biome-ignore format: rows of values
it.each([
  [{ permitted_uri_domains: 'example.com' }, uri, false],
  [{ permitted_uri_domains: '.example.com' }, uri, true],
  [{ permitted_dns_domains: 'пример.example' }, { common_name: 'www.Пример.example' }, true],
  [{ excluded_dns_domains: '.пример.example' }, { common_name: 'www.пример.example' }, false],
  [{ permitted_email_addresses: 'ana@пример.example' }, { alt_names: 'ana@пример.example' }, true],
  [{ excluded_uri_domains: 'example.com' }, uri, false],
  [{ permitted_email_addresses: 'example.com' }, { alt_names: 'ana@a.example.com' }, false],
  [{ excluded_dns_domains: 'a.example.com' }, { alt_names: '*.example.com' }, false],
  [{ permitted_dns_domains: 'example.com' }, { common_name: 'example.org', exclude_cn_from_sans: true }, false],
])('a CA with %o issues for %o only if a login accepts it: %s', async (limits, names, isIssued) => {
  const root = await pki.data('POST pki/root/generate/internal', { common_name: 'A CA', key_type: 'ec', ...limits });
  const { json } = await pki.ask(`POST pki/issuer/${root.issuer_id}/issue/any`, { common_name: 'web', ttl: '1h', ...names });
  expect(/name constraints of the issuer/.test(json.errors)).toBe(!isIssued);
  if (!isIssued) return;
  const client = await read(json.data.certificate);
  expect(chainTo([await read(root.certificate)], client, [], client.notAfterMs - 1)).toHaveLength(2);
});

it('an imported CA constrains user principal names like mailboxes, and an empty exclusion covers all', async () => {
  const upn = '1.3.6.1.4.1.311.20.2.3;UTF8:';
  const pem_bundle = await openssl(
    'req -x509 -config c -extensions e -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=AD -days 36500',
    {
      c: `[req]\ndistinguished_name=d\n[d]\n[e]\nbasicConstraints=CA:TRUE\nnameConstraints=DER:3026a01e301ca01a060a2b060104018237140203a00c0c0a40636f72702e74657374a10430028600\n`,
    },
  );
  const [id] = (await pki.data('POST pki/config/ca', { pem_bundle })).imported_issuers;
  const issue = (names: object) =>
    pki.refusal(`POST pki/issuer/${id}/issue/any`, { common_name: 'web', ttl: '1h', ...names });
  expect(await issue({ other_sans: `${upn}ana@CORP.test` })).toBe('200');
  for (const names of [{ other_sans: `${upn}ana@other.test` }, uri])
    expect(await issue(names)).toContain('do not permit');
});
