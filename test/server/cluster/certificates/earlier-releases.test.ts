import { createHash, KeyObject, webcrypto, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createServiceCertificate } from '../../../../src/formats/x509/index.ts';
import { type Clock, derInside, hex, type Random, systemClock } from '../../../../src/lib/index.ts';
import {
  type ClusterCa,
  checkCertificate,
  checkRequest,
  createCertificateRequest,
  createClusterCa,
  hostNamesOf,
  issueNodeCertificate,
} from '../../../../src/server/cluster/certificates/index.ts';

/**
 * Written by an earlier release, with the clock, random bytes and names below. Nodes of both releases must
 * work together.
 */
const earlier = (name: string) =>
  readFileSync(join(import.meta.dirname, 'earlier-release', `${name}.pem`), 'utf8');

const clusterId = '0123456789abcdef0123456789abcdef';
const nowMs = Date.UTC(2026, 0, 2, 3, 4, 5, 678);
const clock: Clock = { ...systemClock, wallMs: () => nowMs };
const random: Random = {
  bytes: (count) => new Uint8Array(count).fill(0xab),
  fill: (target) => void target.fill(0xab),
  below: () => 0,
};
const identity = { clusterId, node: 7, role: 'voter' } as const;
const hosts = hostNamesOf(['localhost:1', 'vault.example:2', '[2001:db8::1]:3']);

const issueNode = (ca: ClusterCa, csrPem: string) =>
  issueNodeCertificate(ca, { csrPem, ...identity, ...hosts, clock, random });

const derOf = (pem: string) => Buffer.from(pem.replace(/-----[^-]+-----/g, ''), 'base64');

/** The signed content and its algorithm as hex, with placeholders for the keys and their identifiers. */
function signedPart(pem: string, ...keys: readonly Uint8Array[]): string {
  const [content, algorithm] = derInside(derOf(pem));
  const text = [content, algorithm].map((one) => hex(one?.whole ?? new Uint8Array())).join('');
  return keys.reduce((rest, spki, at) => {
    const bits = derInside(spki)[1]?.content.subarray(1) ?? spki;
    const id = createHash('sha1').update(bits).digest('hex');
    return rest.replaceAll(hex(spki), `(key ${at})`).replaceAll(id, `(key id ${at})`);
  }, text);
}

const spkiOf = (certificatePem: string) =>
  new X509Certificate(certificatePem).publicKey.export({ type: 'spki', format: 'der' });

it('certificates say the same as those of earlier releases, byte for byte', async () => {
  const ca = await createClusterCa({ clusterId, rotation: 1, clock, random });
  const [oldCaKey, caKey] = [spkiOf(earlier('ca')), spkiOf(ca.certificatePem)];
  expect(signedPart(ca.certificatePem, caKey)).toBe(signedPart(earlier('ca'), oldCaKey));

  const node = await issueNode(ca, earlier('request'));
  expect(signedPart(node, caKey)).toBe(signedPart(earlier('node'), oldCaKey));

  const names = ['injector.vault.svc', 'injector.vault.svc.cluster.local'];
  const service = (await createServiceCertificate({ names, days: 365, clock, random }))
    .certificatePem;
  expect(signedPart(service, spkiOf(service))).toBe(
    signedPart(earlier('service'), spkiOf(earlier('service'))),
  );
});

it('requests say the same as those of earlier releases, byte for byte', async () => {
  const { csrPem, privateKeyPem } = await createCertificateRequest({ name: 'node-a' });
  const ca = await createClusterCa({ clusterId, clock, random });
  const certificatePem = await issueNode(ca, csrPem);
  checkCertificate({ certificatePem, privateKeyPem, caPem: ca.certificatePem }, nowMs);
  expect(signedPart(csrPem, spkiOf(certificatePem))).toBe(
    signedPart(earlier('request'), spkiOf(earlier('node'))),
  );
  expect(checkRequest(earlier('request')).keyFingerprint).toBe(
    createHash('sha256')
      .update(spkiOf(earlier('node')))
      .digest('hex'),
  );
});

it('the CA key that an earlier release stored still signs', async () => {
  // Earlier releases generated and exported their keys with WebCrypto.
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256' } as const;
  const pair = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', pair.privateKey));
  const lines = pkcs8.toString('base64').replace(/.{64}/g, '$&\n');
  const privateKeyPem = `-----BEGIN PRIVATE KEY-----\n${lines}\n-----END PRIVATE KEY-----\n`;
  const node = await issueNode(
    { certificatePem: earlier('ca'), privateKeyPem },
    earlier('request'),
  );
  expect(signedPart(node)).toBe(signedPart(earlier('node')));
  expect(new X509Certificate(node).verify(KeyObject.from(pair.publicKey))).toBe(true);
});
