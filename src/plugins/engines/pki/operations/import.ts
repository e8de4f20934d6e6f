import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { createMissingCrls } from '../crl/crl-job.ts';
import { refused } from '../errors.ts';
import { readBundle, storeBundle } from '../import-bundle.ts';
import { followLatest, type Issuer, requireIssuer } from '../issuers.ts';
import { mount, sentPem, warnings } from '../messages.ts';

const texts = (about: string) => ({ type: { list: 'string' }, httpUnset: 'null', about }) as const;

const response = {
  revision,
  importedIssuers: texts('Ids of the new issuers'),
  importedKeys: texts('Ids of the new keys'),
  existingIssuers: texts('Ids of issuers that existed already'),
  existingKeys: texts('Ids of keys that existed already'),
  mapping: { type: 'map', about: 'The key of each issuer; empty: not in this mount' },
  warnings,
} as const;

const BUNDLE_MAX = 512 * 1024;

function importing(
  face: Pick<Operation, 'name' | 'summary' | 'pathTemplate'> & {
    readonly http?: { readonly alsoAt: readonly string[] };
  },
  mayHaveKeys: boolean,
): Operation {
  return defineOperation({
    ...face,
    capability: 'update',
    engine: 'pki',
    addsData: true,
    request: {
      mount,
      pemBundle: sentPem('Certificates and private keys, in PEM', BUNDLE_MAX),
      certificate: sentPem('Only certificates, in PEM', BUNDLE_MAX),
    },
    response,
    run: {
      kind: 'procedure',
      async handle(c, request) {
        if (request.pemBundle !== '' && request.certificate !== '')
          throw refused('Send pem_bundle or certificate, not both');
        const text = request.pemBundle || request.certificate;
        if (text === '')
          throw refused('There is nothing to import: send pem_bundle or certificate');
        const bundle = readBundle(text, c.random, mayHaveKeys && request.certificate === '');
        const { result } = await c.transact(
          async (storage) => {
            const at = { storage, mount: c.mount, nowMs: c.nowMs };
            const stored = await storeBundle(at, bundle);
            return {
              ...stored,
              warnings: [
                ...stored.importedIssuers.flatMap((id) =>
                  warningsOf(requireIssuer(at, id), c.nowMs),
                ),
                ...followLatest(at, stored.importedIssuers),
              ],
            };
          },
          { answer: (result) => result },
        );
        await createMissingCrls(c);
        return result;
      },
    },
  });
}

/** Says what an imported issuer cannot do. */
function warningsOf({ id, record, certificate }: Issuer, nowMs: number): readonly string[] {
  return [
    record.keyId === undefined && `The mount has no key for issuer ${id}`,
    !record.usages.includes('issuing-certificates') &&
      `Issuer ${id} cannot issue certificates: its certificate lacks the key usage CertSign`,
    !record.usages.includes('crl-signing') &&
      `Issuer ${id} has no revocation list, so only OCSP reports revocations: its certificate lacks the key usage CRLSign`,
    certificate.notAfterMs <= nowMs && `The certificate of issuer ${id} has expired`,
  ].filter((warning) => warning !== false);
}

export const importBundle: Operation = importing(
  {
    name: 'pki.importBundle',
    summary: 'Imports CAs with their keys',
    pathTemplate: '{mount}/issuers/import/bundle',
    http: { alsoAt: ['{mount}/config/ca'] },
  },
  true,
);

export const importCertificates: Operation = importing(
  {
    name: 'pki.importCertificates',
    summary: 'Imports CA certificates that another CA has signed, or that are above one of these',
    pathTemplate: '{mount}/issuers/import/cert',
    http: { alsoAt: ['{mount}/intermediate/set-signed'] },
  },
  false,
);
