import { invalidRequest } from '../../../lib/index.ts';
import type { Route } from '../route.ts';

const ISSUER_ID = /^[\da-f]{8}-[\da-f-]{27}$/;

/**
 * An issuer without a key has no CRL, and our API reports that as an empty text. Vault's `pki health-check` fails on
 * that text, and skips the issuer only after an error that says "unable to find". So requests like its own get this
 * error: those of Vault's Go library that name the issuer by id.
 */
export const issuerCrlRoutes: readonly Route[] = [
  crlRoute('pki.getCrl', 'crl'),
  crlRoute('pki.getDeltaCrl', 'crl/delta'),
];

function crlRoute(operation: 'pki.getCrl' | 'pki.getDeltaCrl', tail: string): Route {
  return {
    verb: 'read',
    template: `{mount}/issuer/{issuerRef}/${tail}`,
    type: 'pki',
    isOpen: true,
    async handle(c) {
      const { mount, issuerRef = '' } = c.path;
      const { crl = '', lacksKey } = await c.invoke(operation, { mount, issuerRef });
      if (
        crl === '' &&
        lacksKey === true &&
        c.isFromGoLibrary === true &&
        ISSUER_ID.test(issuerRef)
      )
        throw invalidRequest('unable to find a CRL of this issuer: the mount lacks its key');
      return { data: { crl } };
    },
  };
}
