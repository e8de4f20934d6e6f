import { createHash, generateKeyPairSync } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { softwareKey } from '../../../../../src/formats/key-pairs/index.ts';
import { noAltNames } from '../../../../../src/formats/x509/alt-names.ts';
import { signCertificate } from '../../../../../src/formats/x509/certificate.ts';
import { octetString } from '../../../../../src/formats/x509/der-writer.ts';
import { distinguishedName } from '../../../../../src/formats/x509/distinguished-name.ts';
import { altNames, extension } from '../../../../../src/formats/x509/extensions.ts';
import { certificatePem } from '../../../../../src/formats/x509/pem.ts';
import type {
  ChallengeType,
  Identifier,
} from '../../../../../src/plugins/engines/pki/acme/acme-records.ts';
import { checkChallenge } from '../../../../../src/plugins/engines/pki/acme/challenges/check-challenge.ts';
import { Outside, outsideDefaults } from '../../../../../src/plugins/engines/pki/acme/outside.ts';
import { AcmeProblem } from '../../../../../src/plugins/engines/pki/acme/problem.ts';
import { closedEgress } from '../../../../../src/vault/egress/egress.ts';
import { ROOT_NAMESPACE } from '../../../../../src/vault/records/record-areas.ts';
import { type DnsServer, startDnsServer } from '../../../../harness/dns-server.ts';

const PROOF = 'token.thumbprint';
const digest = createHash('sha256').update(PROOF).digest();

/** The answers of the web server, by path. */
const answers = new Map<string, readonly [status: number, body: string]>();
const web = createServer((asked, answer) => {
  const [status, body] = answers.get(asked.url ?? '') ?? [404, ''];
  if (status >= 300) answer.writeHead(status, { location: body }).end();
  else answer.end(body);
});
/** Returns the correct answer after five slow redirects. */
const slow = createServer((asked, answer) => {
  const left = /^\/\d$/.test(asked.url ?? '') ? Number(asked.url?.slice(1)) : 5;
  setTimeout(() => {
    if (left === 0) answer.end(PROOF);
    else answer.writeHead(302, { location: `/${left - 1}` }).end();
  }, 100);
});
let tlsContext = { key: '', cert: '' };
const tls = createTlsServer({
  ALPNProtocols: ['acme-tls/1'],
  SNICallback: (_, done) =>
    void import('node:tls').then((one) => done(null, one.createSecureContext(tlsContext))),
});
tls.on('tlsClientError', () => {});
let dns: DnsServer;
let outside: Outside;

const ofRoot = (options: typeof outsideDefaults) =>
  new Outside(options, closedEgress.of(ROOT_NAMESPACE), { dnsResolver: '', isOutsideOnly: false });

beforeAll(async () => {
  await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve));
  await new Promise<void>((resolve) => slow.listen(0, '127.0.0.1', resolve));
  await new Promise<void>((resolve) => tls.listen(0, '127.0.0.1', resolve));
  dns = await startDnsServer();
  dns.records.set('A www.example.com', ['127.0.0.1']);
  outside = ofRoot({
    allowAddresses: ['127.0.0.0/8'],
    httpPort: (web.address() as AddressInfo).port,
    tlsPort: (tls.address() as AddressInfo).port,
  });
});
afterAll(async () => {
  await dns[Symbol.asyncDispose]();
  web.close();
  slow.close();
  tls.close();
});

/** The error for the client; "" if the proof is valid. */
async function shown(
  type: ChallengeType,
  options: {
    readonly identifier?: Identifier;
    readonly by?: Outside;
    readonly tryMs?: number;
  } = {},
): Promise<string> {
  const {
    identifier = { type: 'dns', value: 'www.example.com' },
    by = outside,
    tryMs = 2_000,
  } = options;
  const asked = { identifier, token: 'token', keyAuthorization: PROOF, dnsResolver: dns.address };
  const reach = { outside: by, signal: new AbortController().signal, tryMs };
  try {
    await checkChallenge(type, asked, reach);
    return '';
  } catch (error) {
    if (error instanceof AcmeProblem) return error.document.type.replace(/^.*:/, '');
    throw error;
  }
}

describe('http-01', () => {
  const path = '/.well-known/acme-challenge/token';

  it('finds the text on the web server of a name or an address, also after a redirect', async () => {
    answers.set(path, [200, `${PROOF}\r\n`]);
    expect(await shown('http-01')).toBe('');
    expect(await shown('http-01', { identifier: { type: 'ip', value: '127.0.0.1' } })).toBe('');
    answers.set('/elsewhere', [200, PROOF]);
    answers.set(path, [302, '/elsewhere']);
    expect(await shown('http-01')).toBe('');
  });

  it('refuses another text, one that is too long, and endless redirects', async () => {
    answers.set(path, [200, 'token.other']);
    expect(await shown('http-01')).toBe('unauthorized');
    answers.set(path, [200, PROOF.padEnd(5_000)]);
    expect(await shown('http-01')).toBe('connection');
    answers.set(path, [307, path]);
    expect(await shown('http-01')).toBe('connection');
  });

  it('gives a chain of slow redirects no more time than one answer', async () => {
    const { port } = slow.address() as AddressInfo;
    const by = ofRoot({ allowAddresses: ['127.0.0.0/8'], httpPort: port, tlsPort: port });
    expect(await shown('http-01', { by, tryMs: 20_000 })).toBe('');
    expect(await shown('http-01', { by, tryMs: 300 })).toBe('connection');
  });

  it('never connects to loopback or link-local addresses, even after a redirect, nor to other ports', async () => {
    answers.set(path, [200, PROOF]);
    const { httpPort } = outside;
    const usual = ofRoot({ ...outsideDefaults, httpPort });
    expect(await shown('http-01', { by: usual })).toBe('connection');
    for (const value of ['127.0.0.1', '::1', '169.254.169.254', '::ffff:127.0.0.1', '0.0.0.0'])
      expect(await shown('http-01', { identifier: { type: 'ip', value }, by: usual })).toBe(
        'connection',
      );
    for (const place of [
      'http://169.254.169.254/',
      'http://www.example.com:8200/',
      'file:///etc/passwd',
    ]) {
      answers.set(path, [302, place]);
      expect(await shown('http-01')).toBe('connection');
    }
  });
});

describe('dns-01', () => {
  it('finds the digest among the texts of the name', async () => {
    expect(await shown('dns-01')).toBe('dns');
    dns.records.set('TXT _acme-challenge.www.example.com', ['older', digest.toString('base64url')]);
    expect(await shown('dns-01')).toBe('');
    dns.records.set('TXT _acme-challenge.www.example.com', ['older']);
    expect(await shown('dns-01')).toBe('incorrectResponse');
  });
});

describe('tls-alpn-01', () => {
  /** Serves a self-signed certificate. */
  async function show(names: readonly string[], proof: Buffer, isCritical = true): Promise<void> {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = softwareKey(new Uint8Array(privateKey.export({ format: 'der', type: 'pkcs8' })));
    const name = distinguishedName({ commonName: ['proof'] });
    const ofNames = altNames({ ...noAltNames, dns: names }, true);
    const certificate = await signCertificate(
      {
        serial: '01',
        subject: name,
        publicKey: key.publicKey,
        notBeforeMs: Date.UTC(2020),
        notAfterMs: Date.UTC(2049),
        extensions: [
          ...(ofNames === undefined ? [] : [ofNames]),
          extension('1.3.6.1.5.5.7.1.31', octetString(proof), { isCritical }),
        ],
      },
      { name, key, signature: { bits: 0, isPss: false } },
    );
    const pem = privateKey.export({ format: 'pem', type: 'pkcs8' }).toString();
    tlsContext = { key: pem, cert: certificatePem(certificate) };
  }

  it('accepts a certificate that is for this name alone and has the digest', async () => {
    await show(['www.example.com'], digest);
    expect(await shown('tls-alpn-01')).toBe('');
  });

  it.each([
    ['another digest', ['www.example.com'], Buffer.alloc(32), true],
    ['another name', ['other.example.com'], digest, true],
    ['more names', ['www.example.com', 'other.example.com'], digest, true],
    ['a digest that programs may pass over', ['www.example.com'], digest, false],
  ])('refuses one with %s', async (_, names, proof, isCritical) => {
    await show(names, proof, isCritical);
    expect(await shown('tls-alpn-01')).toBe('unauthorized');
  });

  it('refuses a server that speaks another protocol', async () => {
    const { httpPort } = outside;
    const plain = ofRoot({ allowAddresses: ['127.0.0.0/8'], httpPort, tlsPort: httpPort });
    expect(await shown('tls-alpn-01', { by: plain })).toMatch(/^(?:tls|connection)$/);
  });
});
