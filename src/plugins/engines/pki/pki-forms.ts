import { type Form } from '../../../vault/index.ts';

export const pkiForms: Readonly<Record<string, Form>> = {
  putRole: {
    derived: ['keyBits', 'signatureBits'],
    common: [
      'allowedDomains',
      'allowSubdomains',
      'allowBareDomains',
      'ttlMs',
      'maxTtlMs',
      {
        name: 'keyType',
        options: {
          rsa: 'RSA',
          ec: 'Elliptic curve',
          ed25519: 'Ed25519',
          mldsa: 'ML-DSA',
          any: 'Any (only for CSRs)',
        },
      },
    ],
  },
  putIssuer: {
    title: 'Issuer',
    common: [
      'issuerName',
      'usage',
      {
        name: 'leafNotAfterBehavior',
        label: 'Certificates that would outlive it',
        options: { err: 'Refuse', truncate: 'Shorten', permit: 'Allow' },
      },
    ],
  },
  putUrls: { title: 'URLs in certificates' },
  putCluster: { title: 'Public address' },
  putIssuersConfig: { title: 'Default issuer' },
  putKeysConfig: { title: 'Default key' },
  putCrlConfig: { title: 'Revocation lists' },
  putAutoTidy: { title: 'Automatic clean-up' },
  putAcmeConfig: {
    title: 'ACME',
    common: [
      'enabled',
      'allowedRoles',
      'defaultDirectoryPolicy',
      {
        name: 'eabPolicy',
        label: 'External account binding',
        options: {
          'not-required': 'Not required',
          'new-account-required': 'Required for new accounts',
          'always-required': 'Always required',
        },
      },
    ],
  },
  putEstConfig: { title: 'EST' },
  putScepConfig: { title: 'SCEP' },
  issue: {
    title: 'Issue a certificate',
    of: 'putRole',
    common: ['commonName', 'altNames', 'ttlMs'],
  },
  sign: { title: 'Sign a CSR', of: 'putRole', common: ['csr', 'commonName', 'ttlMs'] },
  generateRoot: {
    title: 'Create a root CA',
    proposed: { exported: 'internal' },
    common: ['commonName', 'issuerName', 'ttlMs'],
  },
  generateIntermediate: {
    title: 'Request an intermediate CA',
    proposed: { exported: 'internal' },
    common: ['commonName'],
  },
  signIntermediate: {
    title: 'Sign an intermediate CA',
    common: [
      'csr',
      'commonName',
      'ttlMs',
      { name: 'issuerRef', label: 'Issuer', suggests: 'pki.putIssuer' },
    ],
  },
  importBundle: {
    title: 'Import a CA',
    common: [{ name: 'pemBundle', label: 'Certificates and keys' }],
  },
};
