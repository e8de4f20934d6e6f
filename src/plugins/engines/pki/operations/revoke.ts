import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { anyKeyPairTypeOf, isKeyPair } from '../../../../formats/key-pairs/index.ts';
import { type ReadCertificate, readCertificate } from '../../../../formats/x509/index.ts';
import { equalBytes } from '../../../../lib/index.ts';
import {
  defineOperation,
  message,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../../vault/index.ts';
import { quotedName } from '../allowed-names.ts';
import { crlConfig } from '../crl/crl-config.ts';
import { refreshCrl } from '../crl/crl-job.ts';
import { refused } from '../errors.ts';
import { firstCertificate } from '../import-bundle.ts';
import { storeCertificate } from '../issue-certificate.ts';
import { allIssuers, hasSigned, type Issuer } from '../issuers.ts';
import { mount, sentPem, unixSeconds, warnings } from '../messages.ts';
import { readRecord, type WriteIn } from '../mount-records.ts';
import type { RevocationRecord } from '../records.ts';
import { revoke } from '../revocations.ts';
import { formatSerial, pathOfSerial, serialDigits, serialIn } from '../serial-number.ts';

const request = {
  mount,
  serial: {
    type: 'string',
    max: 128,
    httpName: 'serial_number',
    folded: (text: string) => serialIn(text) ?? serialDigits(text),
    about: 'Its serial number, such as "4f:01:…"',
  },
  certificate: sentPem("The certificate itself in PEM, for one that isn't stored"),
} as const;

const revocation = message(
  'PkiRevocation',
  {
    revision,
    revokedAtMs: {
      type: 'uint64',
      httpName: 'revocation_time',
      toHttp: unixSeconds,
      about: 'When it was revoked',
    },
    state: { type: 'string', httpUnset: 'left-out', about: '"revoked"' },
    warnings,
  },
  ({ revokedAtMs }) =>
    revokedAtMs ? { revocation_time_rfc3339: new Date(Number(revokedAtMs)).toISOString() } : {},
);

export const revokeCertificate: Operation = defineOperation({
  name: 'pki.revoke',
  summary: 'Revokes a certificate',
  pathTemplate: '{mount}/revoke',
  capability: 'update',
  onlyRemoves: true,
  engine: 'pki',
  makesNew: true,
  request,
  response: revocation,
  run: { kind: 'procedure', handle: (c, request) => revokeRequested(c, request) },
});

export const revokeWithKey: Operation = defineOperation({
  name: 'pki.revokeWithKey',
  summary: 'Revokes a certificate for a caller who has its private key',
  pathTemplate: '{mount}/revoke-with-key',
  capability: 'update',
  onlyRemoves: true,
  engine: 'pki',
  makesNew: true,
  request: {
    ...request,
    privateKey: {
      type: 'string',
      sensitive: true,
      max: 16 * 1024,
      about: 'The private key of the certificate, in PEM',
    },
  },
  response: revocation,
  run: {
    kind: 'procedure',
    handle: (c, request) => revokeRequested(c, request, publicKeyOf(request.privateKey)),
  },
});

async function revokeRequested(
  c: ProcedureContext,
  request: { readonly serial: string; readonly certificate: string },
  /** The public key of the private key that the caller sent, which proves that they hold the certificate. */
  publicKey?: Uint8Array,
) {
  const { serial, certificate } = request;
  if (serial === '' && certificate === '')
    throw refused('serial_number or certificate is required');
  if (serial !== '' && certificate !== '')
    throw refused('Send serial_number or certificate, not both');
  const provided = certificate === '' ? undefined : firstCertificate(certificate);
  c.requireCarried({ serial: provided?.serial });
  const responseOf = (record: RevocationRecord | undefined) =>
    record === undefined
      ? { warnings: [EXPIRED] }
      : { revokedAtMs: record.revokedAtMs, state: 'revoked' };
  const { result } = await c.transact(
    async (storage) => {
      const at = { storage, mount: c.mount, nowMs: c.nowMs };
      const found = provided === undefined ? storedOne(at, serial) : await ownOne(at, provided);
      if (publicKey !== undefined && !equalBytes(publicKey, found.read.publicKey))
        throw refused('This private key does not match the certificate');
      const { notAfterMs } = found.read;
      if (notAfterMs <= c.nowMs && !crlConfig.current(at).allowExpiredCertRevocation)
        return undefined;
      const issuer = (await allIssuers(at)).find((candidate) => isSame(candidate, found.read));
      if (issuer !== undefined)
        throw refused(
          `This is the certificate of issuer ${issuer.id}: revoke it at issuer/${issuer.id}/revoke`,
        );
      if (found.isNew)
        storeCertificate(at, found.read.serial, {
          certificate: Buffer.from(found.read.der).toString('base64'),
          crlId: found.crlId,
          issuedAtMs: found.read.notBeforeMs,
        });
      return revoke(at, { serial: found.read.serial, crlId: found.crlId, notAfterMs });
    },
    { answer: responseOf },
  );
  if (result !== undefined) await refreshCrl(c, result.crlId);
  return responseOf(result);
}

const EXPIRED =
  'The certificate has expired, and was not added to the CRL. Set allow_expired_cert_revocation to revoke expired certificates.';

interface FoundCertificate {
  readonly read: ReadCertificate;
  readonly crlId: string;
  readonly isNew: boolean;
}

function storedOne(at: WriteIn, text: string): FoundCertificate {
  const serial = serialIn(text);
  const record =
    serial === undefined ? undefined : readRecord(at, 'certificate', pathOfSerial(serial));
  if (record === undefined) throw refused(`certificate with serial ${quotedName(text)} not found`);
  const read = readCertificate(Buffer.from(record.certificate, 'base64'));
  return { read, crlId: record.crlId, isNew: false };
}

/** Accepts any certificate that an issuer of this mount has signed, even if it was not stored. */
async function ownOne(at: WriteIn, read: ReadCertificate): Promise<FoundCertificate> {
  const stored = readRecord(at, 'certificate', pathOfSerial(read.serial));
  if (stored !== undefined) {
    if (!equalBytes(Buffer.from(stored.certificate, 'base64'), read.der))
      throw refused('Another certificate with this serial number is stored here');
    return { read, crlId: stored.crlId, isNew: false };
  }
  const issuer = (await allIssuers(at)).find((candidate) =>
    hasSigned(candidate, { certificate: read }),
  );
  if (issuer === undefined)
    throw refused(`No issuer of this mount has signed certificate ${formatSerial(read.serial)}`);
  return { read, crlId: issuer.record.crlId, isNew: true };
}

const isSame = ({ certificate }: Issuer, read: ReadCertificate) =>
  equalBytes(certificate.der, read.der);

function publicKeyOf(pem: string): Uint8Array {
  if (pem === '')
    throw refused('Send the private key of the certificate, to prove that you may revoke it');
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    // The error has no cause, because parsers quote their input, which may contain a key.
    throw refused('Cannot read the private key: it is not in PEM, or is encrypted');
  }
  const isUsable = key.asymmetricKeyType === 'rsa' || anyKeyPairTypeOf(key) !== undefined;
  if (!isUsable || !isKeyPair(key.export({ type: 'pkcs8', format: 'der' })))
    throw refused('This private key does not match the certificate');
  return createPublicKey(key).export({ type: 'spki', format: 'der' });
}
