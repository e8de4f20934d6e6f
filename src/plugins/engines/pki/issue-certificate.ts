import { extensionIds, objectId, signCertificate } from '../../../formats/x509/index.ts';
import { asBuffer, hex, type Payload, sha256 } from '../../../lib/index.ts';
import type { MountRef, ProcedureContext, StorageTransaction } from '../../../vault/index.ts';
import type { Requester } from './allowed-names.ts';
import { failure } from './errors.ts';
import { readIssuer } from './issuers.ts';
import { type WriteIn, writeRecord } from './mount-records.ts';
import { requireWithinConstraints } from './name-constraints.ts';
import {
  type PlannedCertificate,
  planCertificate,
  type RequestedCertificate,
} from './plan-certificate.ts';
import type { CertificateRecord } from './records.ts';
import type { NamedRole } from './roles.ts';
import { newSerial, pathOfSerial } from './serial-number.ts';

/** The parts of a procedure's context that issuing needs, and the requester. */
export interface IssuingContext extends Pick<ProcedureContext, 'transact' | 'nowMs' | 'random'> {
  readonly mount: MountRef;
  readonly requester: Requester;
  /** Runs in the last transaction, after the certificate was signed. If it throws, nobody gets the certificate. */
  readonly commit?: ((storage: StorageTransaction) => void) | undefined;
}

export interface IssuedCertificate {
  /** The certificate's serial number, in hex. */
  readonly serial: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The certificate, in DER. */
  readonly certificate: Uint8Array;
  /** Certificates of the issuer and those above it, in DER, nearest first. */
  readonly chain: readonly Uint8Array[];
  readonly warnings: readonly string[];
}

/**
 * Issues a certificate for a public key with the rules of a role.
 *
 * @param responseOf the response. It is stored with the certificate, so that a retry of the request gets the same one.
 * @throws StrongroomError `request.invalid` for what the role does not allow, `pki.issuer-not-found`
 */
export async function issueCertificate(
  c: IssuingContext,
  request: RequestedCertificate & { readonly role: NamedRole },
  responseOf?: (issued: IssuedCertificate) => Payload,
): Promise<IssuedCertificate> {
  return await signPlanned(c, await planFor(c, request), responseOf);
}

/** Plans a certificate without changing anything. @throws StrongroomError like `issueCertificate` */
export async function planFor(
  { transact, mount, nowMs, requester }: IssuingContext,
  request: RequestedCertificate & { readonly role: NamedRole },
): Promise<PlannedCertificate> {
  const { result } = await transact((storage) => {
    const at = { storage, mount, nowMs, requester };
    return planCertificate(at, request.role, request);
  });
  return result;
}

/** Signs and stores the certificate. Signing is outside of any transaction, because a key in an HSM may be slow. */
export async function signPlanned(
  c: IssuingContext,
  plan: PlannedCertificate,
  responseOf?: (issued: IssuedCertificate) => Payload,
  serial = newSerial(c.random, plan.life.notAfterMs),
): Promise<IssuedCertificate> {
  const { issuer, life, signature, chain } = plan;
  requireWithinConstraints(plan);
  const signer = { name: issuer.certificate.subject, key: issuer.key, signature };
  const certificate = await signCertificate({ ...plan, ...life, serial }, signer);
  const issued = {
    serial,
    notBeforeMs: life.notBeforeMs,
    notAfterMs: life.notAfterMs,
    certificate,
    chain,
    warnings: life.warnings,
  };
  if (!plan.isStored) {
    if (c.commit !== undefined) await c.transact(c.commit);
    return issued;
  }
  await c.transact(
    (storage) => {
      const at = { storage, mount: c.mount };
      // Reading the issuer makes the transaction fail if the mount is deleted at the same time, so nothing is left
      // behind.
      if (readIssuer(at, issuer.id) === undefined)
        throw failure('pki.issuer-not-found', 'The issuer was deleted while it signed');
      c.commit?.(storage);
      storeCertificate(at, serial, {
        certificate: certificate.toString('base64'),
        crlId: issuer.record.crlId,
        issuedAtMs: c.nowMs,
        namesId: namesIdOf(plan),
        ...(plan.role === '' ? {} : { role: plan.role }),
        ...(c.requester.displayName === '' ? {} : { holder: c.requester.displayName }),
      });
    },
    responseOf && { answer: () => responseOf(issued) },
  );
  return issued;
}

export function storeCertificate(at: WriteIn, serial: string, record: CertificateRecord): void {
  writeRecord(at, 'certificate', pathOfSerial(serial), record);
  if (record.namesId !== undefined) writeRecord(at, 'latest', [record.namesId], { serial });
}

const ALT_NAMES = objectId(extensionIds.altNames);

/** Identifies certificates for the same names, of which a newer one replaces the older ones. */
export function namesIdOf({
  subject,
  extensions,
}: Pick<PlannedCertificate, 'subject' | 'extensions'>): string {
  const altNames = extensions.find((extension) => asBuffer(extension).indexOf(ALT_NAMES) === 2);
  return hex(sha256(subject, altNames ?? '')).slice(0, 32);
}
