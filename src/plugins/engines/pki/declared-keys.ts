import { X509Certificate } from 'node:crypto';
import { algorithmName } from '../../../formats/key-pairs/index.ts';
import type { DeclaredKey, DeclaredKeys, KeyScope } from '../../../vault/index.ts';
import { allIssuers, type Issuer } from './issuers.ts';
import { namesIn, readRecord } from './mount-records.ts';
import { otherNamesOf } from './references.ts';

/** Lists the issuers, their keys, and the keys for SCEP. */
export const declaredKeys: DeclaredKeys = async function* (at) {
  const issuers = await allIssuers(at);
  for (const issuer of issuers) {
    const { id, record, certificate } = issuer;
    const key = record.keyId === undefined ? undefined : readRecord(at, 'key', [record.keyId]);
    yield {
      ...pathsOf(at, 'issuer', record.name || id),
      algorithm: key?.type ?? algorithmName(new X509Certificate(certificate.der).publicKey),
      purpose: 'X.509 CA',
      place: key === undefined ? 'Outside: only the certificate is stored' : undefined,
      managedKey: key?.managed?.id,
      state: stateOf(issuer),
      certificate: certificate.der,
    };
    yield* scepKeys(at, id);
  }
  for (const id of await namesIn(at, 'key')) {
    const key = readRecord(at, 'key', [id]);
    if (key === undefined) continue;
    const own = issuers.filter(({ record }) => record.keyId === id);
    const issues = own.some(
      (one) => stateOf(one) === 'active' && one.certificate.notAfterMs > at.nowMs,
    );
    yield {
      ...pathsOf(at, 'key', key.name || id),
      algorithm: key.type,
      purpose: 'Signs certificates and revocation lists',
      managedKey: key.managed?.id,
      ...(own.length === 0
        ? { state: 'pending' }
        : {
            state: issues ? 'active' : 'retired',
            createdAtMs: Math.min(...own.map(({ certificate }) => certificate.notBeforeMs)),
          }),
    };
  }
};

function pathsOf({ storage, mount }: KeyScope, kind: 'issuer' | 'key', ref: string) {
  const others = otherNamesOf(kind)(storage, mount, ref);
  return { seenAt: `${kind}/${ref}`, alsoAt: others.map((other) => `${kind}/${other}`) };
}

function stateOf({ record }: Issuer): 'active' | 'retired' | 'revoked' {
  if (record.revokedAtMs !== undefined) return 'revoked';
  return record.usages.includes('issuing-certificates') ? 'active' : 'retired';
}

function scepKeys(at: KeyScope, issuerId: string): readonly DeclaredKey[] {
  const record = readRecord(at, 'scepAuthority', [issuerId]);
  return (record?.keys ?? []).map(({ certificate }, nth) => {
    const { raw, serialNumber, publicKey } = new X509Certificate(
      Buffer.from(certificate, 'base64'),
    );
    return {
      seenAt: 'config/scep',
      version: serialNumber,
      algorithm: algorithmName(publicKey),
      purpose: 'Decrypts and signs SCEP messages',
      state: nth === 0 ? 'active' : 'retired',
      rotatesAtMs: nth === 0 ? record?.renewAtMs : 0,
      certificate: raw,
    };
  });
}
