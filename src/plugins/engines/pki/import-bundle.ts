import { createPrivateKey, type KeyObject } from 'node:crypto';
import {
  anyKeyPairTypeOf,
  isKeyPair,
  requireAlgorithmOf,
  softwareKey,
} from '../../../formats/key-pairs/index.ts';
import {
  type PemBlock,
  pemBlocks,
  type ReadCertificate,
  readCertificate,
  toPem,
} from '../../../formats/x509/index.ts';
import type { Random } from '../../../lib/index.ts';
import { newUuid } from '../../../lib/index.ts';
import { refused } from './errors.ts';
import { adoptKey, type NewIssuer, putIssuer, readIssuer } from './issuers.ts';
import { type NewKey, putKey } from './keys.ts';
import type { WriteIn } from './mount-records.ts';

/** Certificates of authorities and private keys from an import. */
export interface Bundle {
  readonly issuers: readonly NewIssuer[];
  readonly keys: readonly NewKey[];
}

const CERTIFICATES = ['CERTIFICATE', 'X509 CERTIFICATE'];
const isCertificate = ({ label }: PemBlock) => CERTIFICATES.includes(label);
/** The labels of PEM blocks that other programs add to a bundle, and that an import ignores. */
const IGNORED = ['CRL', 'X509 CRL', 'EC PARAMS', 'EC PARAMETERS'];

/** @throws StrongroomError `request.invalid` */
export function readBundle(text: string, random: Random, mayHaveKeys: boolean): Bundle {
  const blocks = pemBlocks(text).filter(({ label }) => !IGNORED.includes(label));
  if (blocks.length === 0)
    throw refused(
      'The input contains no PEM data: did you send a file name instead of its contents?',
    );
  const keys = blocks.filter((block) => !isCertificate(block));
  if (keys.length > 0 && !mayHaveKeys)
    throw refused('The certificates include a private key: import it with issuers/import/bundle');
  return {
    issuers: blocks.filter(isCertificate).map(({ der }) => ({
      id: newUuid(random),
      name: '',
      certificate: certificateIn(der),
    })),
    keys: keys.map((block) => keyIn(block, newUuid(random), '')),
  };
}

/** Parses the only private key in a PEM text. @throws StrongroomError `request.invalid` */
export function importKey(text: string, id: string, name: string): NewKey {
  const blocks = pemBlocks(text).filter(({ label }) => !IGNORED.includes(label));
  const [first] = blocks;
  if (first === undefined || blocks.length > 1)
    throw refused('Send exactly one private key in pem_bundle');
  return keyIn(first, id, name);
}

/** Parses the first certificate in a PEM text, and ignores other blocks. @throws StrongroomError `request.invalid` */
export function firstCertificate(text: string): ReadCertificate {
  const block = pemBlocks(text).find(isCertificate);
  if (block === undefined) throw refused('The input contains no PEM certificate');
  return certificateIn(block.der);
}

function certificateIn(der: Uint8Array): ReadCertificate {
  try {
    return readCertificate(der);
  } catch (error) {
    throw refused(`Cannot read a certificate: ${String(error)}`);
  }
}

function keyIn({ label, der }: PemBlock, id: string, name: string): NewKey {
  requireAlgorithmOf(der);
  let key: KeyObject;
  try {
    key = createPrivateKey(toPem(der, label));
  } catch {
    // The error has no cause, because parsers quote their input, which may contain a key.
    throw refused('Cannot read the private key: it is not in PEM, or is encrypted');
  }
  const type = anyKeyPairTypeOf(key);
  if (type === undefined)
    throw refused(
      'Cannot use the private key: its type must be RSA 2048, 3072 or 4096, P-256, P-384, P-521, Ed25519 or ML-DSA',
    );
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  if (!isKeyPair(pkcs8)) throw refused('The private key does not match the public key inside it');
  return { id, name, type, pkcs8 };
}

/** Stores the new keys and issuers of a bundle. Keys come first, so that the issuers can be linked to them. */
export async function storeBundle(
  at: WriteIn & { readonly nowMs: number },
  { issuers, keys }: Bundle,
) {
  const ofKeys = [];
  for (const key of keys) {
    const stored = await putKey(at, key);
    await adoptKey(at, stored.id, softwareKey(key.pkcs8).publicKey);
    ofKeys.push(stored);
  }
  const ofIssuers = [];
  for (const issuer of issuers) ofIssuers.push(await putIssuer(at, issuer));
  const ids = (all: readonly { id: string; isNew: boolean }[], isNew: boolean) =>
    all.filter((imported) => imported.isNew === isNew).map(({ id }) => id);
  return {
    importedIssuers: ids(ofIssuers, true),
    importedKeys: ids(ofKeys, true),
    existingIssuers: ids(ofIssuers, false),
    existingKeys: ids(ofKeys, false),
    mapping: Object.fromEntries(
      ofIssuers.map(({ id }) => [id, readIssuer(at, id)?.record.keyId ?? '']),
    ),
  };
}
