import { isoTime, type KeyRegister, type RegisteredKey } from './key-register.ts';

/** The states of NIST SP 800-57, which CycloneDX uses. All others are "deactivated". */
const STATES: Readonly<Record<string, string>> = { active: 'active', pending: 'pre-activation' };
const SYMMETRIC = /^(?:aes|x?chacha|hmac|blake|shamir)/;

/** Formats the register as a cryptography bill of materials in CycloneDX 1.6. */
export function cycloneDxOf({ keys, unseen }: KeyRegister, nowMs: number): string {
  const strengths = new Map(keys.map(({ algorithm, strengthBits }) => [algorithm, strengthBits]));
  const algorithms = [...strengths].map(([name, bits]) =>
    asset(`algorithm:${name}`, name, {
      assetType: 'algorithm',
      algorithmProperties: { classicalSecurityLevel: bits || undefined },
    }),
  );
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: {
      timestamp: isoTime(nowMs),
      component: { type: 'application', name: 'Strongroom', 'bom-ref': 'strongroom' },
      properties: unseen.flatMap((text) => property('not-seen', text)),
    },
    components: [...algorithms, ...keys.flatMap(componentsOf)],
    compositions: [{ aggregate: 'incomplete', assemblies: ['strongroom'] }],
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

function componentsOf(key: RegisteredKey): readonly object[] {
  const id = `${key.path}#${key.version}`;
  const material = {
    ...asset(`key:${id}`, key.path, {
      assetType: 'related-crypto-material',
      relatedCryptoMaterialProperties: {
        type: SYMMETRIC.test(key.algorithm) ? 'secret-key' : 'private-key',
        state: STATES[key.state] ?? 'deactivated',
        algorithmRef: `algorithm:${key.algorithm}`,
        activationDate: isoTime(key.createdAtMs),
        expirationDate: isoTime(key.endsAtMs),
        securedBy: { mechanism: key.place },
      },
    }),
    version: key.version || undefined,
    description: key.purpose,
    properties: [
      ...property('next-rotation', isoTime(key.rotatesAtMs)),
      ...key.flags.flatMap((flag) => property('flag', flag)),
    ],
  };
  if (key.issuer === '') return [material];
  const certificate = asset(`certificate:${id}`, key.path, {
    assetType: 'certificate',
    certificateProperties: {
      subjectName: key.subject,
      issuerName: key.issuer,
      notValidBefore: isoTime(key.createdAtMs),
      notValidAfter: isoTime(key.endsAtMs),
      subjectPublicKeyRef: `key:${id}`,
      certificateFormat: 'X.509',
    },
  });
  return [material, certificate];
}

function asset(ref: string, name: string, cryptoProperties: object) {
  return { type: 'cryptographic-asset', 'bom-ref': ref, name, cryptoProperties };
}

function property(name: string, value: string | undefined) {
  return value === undefined ? [] : [{ name: `strongroom:${name}`, value }];
}
