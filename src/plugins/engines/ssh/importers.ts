import type { Importer } from '../../../vault/index.ts';
import { deleteIssuer, newIssuer, replaceIssuer } from './issuers.ts';
import { readPrivateKey } from './openssh/private-key.ts';

interface ImportedIssuer {
  readonly name: string;
  readonly publicKey: string;
  readonly privateKey: string;
  readonly isDefault: boolean;
}

/** Authorities of another vault, by their ids. */
export const issuerImporter: Importer<ImportedIssuer> = {
  put(c, id, { name, publicKey, privateKey, isDefault }) {
    const issuer = newIssuer(readPrivateKey(privateKey), name, c.nowMs, publicKey);
    replaceIssuer(c, { ...issuer, id }, isDefault);
  },
  remove: deleteIssuer,
};
