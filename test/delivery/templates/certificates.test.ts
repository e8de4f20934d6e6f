import { expect, test } from 'vitest';
import { ConsulTemplate } from '../../../src/delivery/templates/index.ts';
import { issue } from '../../harness/certificates.ts';

const text =
  '{{ with pkiCert "pki/issue/web" "common_name=web" }}{{ .Cert }}{{ .Key }}{{ .CA }}{{ len .CAChain }}{{ .Data.Cert | len | lt 0 }}{{ end }}';
const rendered = (answer: unknown) => {
  const result = new ConsulTemplate(text, { env: {} }).render(() => answer);
  return 'bytes' in result && result.bytes.toString();
};

test('a certificate comes with its key and authority, from an answer and from a file', async () => {
  const nowMs = Date.UTC(2026, 0, 1);
  const root = await issue({ name: 'CN=root', isCa: true }, nowMs);
  const middle = await issue({ name: 'CN=middle', isCa: true, by: root }, nowMs);
  const web = await issue({ name: 'CN=web', by: middle }, nowMs);
  const pem = (one: string) => `${one.trim()}\n`;
  const [leaf, key, authority] = [web.certificate, web.privateKey, middle.certificate].map(pem);
  const data = {
    certificate: leaf?.trim(),
    private_key: key?.trim(),
    issuing_ca: authority?.trim(),
    ca_chain: [authority?.trim(), root.certificate.trim()],
    expiration: 1,
  };
  expect(rendered({ data })).toBe(`${leaf}${key}${authority}2true`);
  // A program may need the parts of a file in another order, and with comments between them.
  const file = `# made by us\r\n${authority}${key}\n${leaf}`;
  expect(rendered(Buffer.from(file))).toBe(`${leaf}${key}${authority}1true`);
});

test('a format that cannot be used is refused before a certificate is issued', () => {
  const template = new ConsulTemplate('{{ pkiCert "pki/issue/web" "format=der" }}', { env: {} });
  expect(() => template.render(() => undefined)).toThrow('it needs PEM');
});

test('an invalid certificate is reported without its content', () => {
  const broken = '-----BEGIN CERTIFICATE-----\nc2VjcmV0\n-----END CERTIFICATE-----';
  expect(() => rendered(broken)).toThrow('line 1: pkiCert: the response is not a certificate');
  expect(() => rendered(broken)).not.toThrow('c2Vj');
});
