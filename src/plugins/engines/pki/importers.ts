/** Stores the keys, issuers and certificates of another vault's PKI engine. Keys and issuers keep their ids. */

import { softwareKey } from '../../../formats/key-pairs/index.ts';
import { type ReadCertificate, readCertificate } from '../../../formats/x509/index.ts';
import { equalBytes } from '../../../lib/index.ts';
import { type ImportContext, type Importer, leaseImporter } from '../../../vault/index.ts';
import { certificateLease } from './certificate-lease.ts';
import { continueCrlAfter } from './crl/crl-job.ts';
import { TIDIED } from './crl/crl-state.ts';
import { scheduleCrl } from './crl/schedule-crl.ts';
import { refused } from './errors.ts';
import { firstCertificate, importKey } from './import-bundle.ts';
import { storeCertificate } from './issue-certificate.ts';
import {
  adoptKey,
  allIssuers,
  hasSigned,
  linkChains,
  putIssuer,
  requireIssuer,
} from './issuers.ts';
import { keyFor, putKey } from './keys.ts';
import { deleteRecord, readRecord, writeRecord } from './mount-records.ts';
import { issuersConfig, keysConfig } from './pki-setting.ts';
import type { IssuerRecord, IssuersConfig, KeysConfig } from './records.ts';
import { freeName, refIn } from './references.ts';
import { revocationOf, revoke } from './revocations.ts';
import { pathOfSerial } from './serial-number.ts';
import { FOREIGN_SERIALS } from './tidy/run-tidy.ts';

type Named = 'issuer' | 'key';

interface Pem {
  readonly name: string;
  readonly pem: string;
}

type IssuerSettings = Pick<
  IssuerRecord,
  'usages' | 'leafNotAfter' | 'manualChain' | 'crlSignature' | 'urls' | 'revokedAtMs'
>;

/** The list of certificates whose issuer was deleted. Nobody signs it. */
const NO_CRL = 'none';

const key: Importer<Pem> = {
  async put(c, id, { name, pem }) {
    const wanted = importKey(pem, id, name);
    const { publicKey } = softwareKey(wanted.pkcs8);
    await forget(c, 'key', (await keyFor(c, publicKey))?.id);
    takeName(c, 'key', name);
    // An import has a format that includes all types of keys.
    await putKey(c, wanted);
    await adoptKey(c, id, publicKey);
  },
  remove: (c, id) => forget(c, 'key', id),
};

const issuer: Importer<Pem & IssuerSettings & { readonly crlNumber: number }> = {
  async put(c, id, { name, pem, crlNumber, ...settings }) {
    const certificate = firstCertificate(pem);
    await forget(c, 'issuer', (await allIssuers(c)).find(isOf(certificate))?.id);
    takeName(c, 'issuer', name);
    await putIssuer(c, { id, name, certificate });
    const { record } = requireIssuer(c, id);
    writeRecord(c, 'issuer', [id], { ...record, ...settings });
    await linkChains(c);
    continueCrlAfter(c, record.crlId, crlNumber);
  },
  remove: (c, id) => forget(c, 'issuer', id),
};

/** Certificates, by their serial numbers. */
const certificate: Importer<{ readonly der: string }> = {
  put: async (c, _, { der }) => void (await store(c, der)),
  remove(c, serial) {
    if (revocationOf(c, serial) === undefined) deleteRecord(c, 'certificate', pathOfSerial(serial));
  },
};

const revocation: Importer<{ readonly der: string; readonly revokedAtMs: number }> = {
  async put(c, _, { der, revokedAtMs }) {
    const { serial, notAfterMs, crlId } = await store(c, der);
    revoke(c, { serial, crlId, notAfterMs, revokedAtMs });
  },
  remove(c, serial) {
    const record = revocationOf(c, serial);
    // A certificate never becomes valid again, so only the revocation of an expired one is removed.
    if (record === undefined || record.notAfterMs > c.nowMs) return;
    deleteRecord(c, 'revocation', pathOfSerial(serial));
    deleteRecord(c, 'certificate', pathOfSerial(serial));
    writeRecord(c, 'crlNews', [record.crlId, TIDIED], {});
    scheduleCrl(c, record.crlId, c.nowMs, `tidy ${serial}`);
  },
};

/** Follows the certificates of a mount. It sets the defaults, and has the revocation lists built with all that has come. */
const authority: Importer<{ readonly issuers: IssuersConfig; readonly keys: KeysConfig }> = {
  async put(c, _, { issuers, keys }) {
    issuersConfig.save(c, issuers);
    keysConfig.save(c, keys);
    writeRecord(c, 'config', FOREIGN_SERIALS, {});
    for (const { record } of await allIssuers(c)) continueCrlAfter(c, record.crlId, 0);
  },
  remove() {},
};

const lease = leaseImporter('certificate', certificateLease, (c, serial: string) => {
  if (readRecord(c, 'certificate', pathOfSerial(serial)) === undefined)
    throw refused('Cannot import the lease: its certificate is not stored');
  return { serial };
});

export const importers = { key, issuer, certificate, revocation, authority, lease };

async function store(c: ImportContext, der: string) {
  let read: ReadCertificate;
  try {
    read = readCertificate(Buffer.from(der, 'base64'));
  } catch (error) {
    throw refused(`Cannot read the certificate: ${String(error)}`);
  }
  const signer = (await allIssuers(c)).find(
    (one) => !isOf(read)(one) && hasSigned(one, { certificate: read }),
  );
  const crlId = signer?.record.crlId ?? NO_CRL;
  storeCertificate(c, read.serial, { certificate: der, crlId, issuedAtMs: read.notBeforeMs });
  return { ...read, crlId };
}

const isOf =
  ({ der }: ReadCertificate) =>
  (one: { readonly certificate: ReadCertificate }) =>
    equalBytes(one.certificate.der, der);

/** Frees a name whose holder the newer snapshot has renamed or deleted. */
function takeName(c: ImportContext, kind: Named, name: string): void {
  const holder = name === '' ? undefined : refIn(c, kind, name);
  if (holder === undefined) return;
  const record = readRecord(c, kind, [holder]);
  if (record !== undefined) writeRecord(c, kind, [holder], { ...record, name: '' });
  freeName(c, kind, name);
}

async function forget(c: ImportContext, kind: Named, id: string | undefined): Promise<void> {
  const record = id === undefined ? undefined : readRecord(c, kind, [id]);
  if (id === undefined || record === undefined) return;
  deleteRecord(c, kind, [id]);
  freeName(c, kind, record.name);
  if (kind === 'issuer') return await linkChains(c);
  for (const one of await allIssuers(c)) {
    const { keyId, ...others } = one.record;
    if (keyId === id) writeRecord(c, 'issuer', [one.id], others);
  }
}
