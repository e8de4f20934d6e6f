import { type ReadCertificate, readCertificate } from '../../../../formats/x509/index.ts';
import { hex, lengthPrefixed, sha256, utf8Bytes } from '../../../../lib/index.ts';
import { MountRecords, type ProcedureContext } from '../../../../vault/index.ts';
import { kinds } from '../records.ts';
import type { ScepRequest } from './scep-message.ts';

/**
 * How long a request can be repeated after its response was lost. This is long for a first certificate, because its code
 * can't be used again. A later renewal with the same request should get a new certificate.
 */
const REPEATED_MS_MAX = { first: 86_400_000, renewal: 600_000 } as const;
/** Limits the time for repeating a request to a share of the certificate's life, as short ones are renewed soon. */
const REPEATED_SHARE = 1 / 4;

/** The certificate that was issued in a SCEP transaction. */
interface ResponseRecord {
  /** Hash of the signing request. */
  readonly request: string;
  /** The issued certificate, as DER in base64. */
  readonly certificate: string;
  /** When the record expires. It may be deleted later than that. */
  readonly endsAtMs: number;
}

const responses = new MountRecords<ResponseRecord>(kinds.scepAnswer);
const usedMessages = new MountRecords(kinds.scepAnswer);

const isSelfSigned = ({ subject, issuer }: ReadCertificate): boolean =>
  Buffer.from(subject).equals(issuer);

/**
 * Identifies a SCEP transaction. The id from the client isn't enough: many clients use the hash of their key, so a
 * renewal with the same key has the same id. The certificate that signs the renewal is different.
 */
export function transactionOf(role: string, { transactionId, message }: ScepRequest): string {
  const [certificate] = message.certificates;
  const signer = readCertificate(certificate);
  const own = isSelfSigned(signer) ? signer.publicKey : certificate;
  return hex(sha256(lengthPrefixed(utf8Bytes(role), utf8Bytes(transactionId), own)));
}

const pathOf = (transaction: string) => ['transaction', transaction];
const messagePath = ({ message }: ScepRequest) => ['message', hex(sha256(message.signature))];
const requestHash = (csr: Uint8Array) => hex(sha256(csr));

export interface EarlierResponse {
  /** The certificate that the transaction got, in DER; undefined if the request can't be repeated any more. */
  readonly certificate: Uint8Array | undefined;
}

/**
 * Finds the earlier answer to a transaction. A client whose answer was lost repeats its request, and gets the same
 * certificate.
 * @param csr the signing request; undefined for any.
 */
export async function earlierResponse(
  c: ProcedureContext,
  transaction: string,
  request: ScepRequest,
  csr?: Uint8Array,
): Promise<EarlierResponse | undefined> {
  const { result } = await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    const found = responses.read(at, ...pathOf(transaction));
    const isMeant = csr === undefined || found?.request === requestHash(csr);
    if (found !== undefined && isMeant && found.endsAtMs > c.nowMs)
      return { certificate: Buffer.from(found.certificate, 'base64') };
    const isUsed = usedMessages.read(at, ...messagePath(request)) !== undefined;
    return isUsed ? { certificate: undefined } : undefined;
  });
  return result;
}

export async function storeResponse(
  c: ProcedureContext,
  transaction: string,
  request: ScepRequest,
  { csr, certificate }: { readonly csr: Uint8Array; readonly certificate: Uint8Array },
): Promise<void> {
  const signer = readCertificate(request.message.certificates[0]);
  const isFirst = isSelfSigned(signer);
  const lifeMs = readCertificate(certificate).notAfterMs - c.nowMs;
  const repeatedMs = Math.min(
    REPEATED_MS_MAX[isFirst ? 'first' : 'renewal'],
    Math.floor(lifeMs * REPEATED_SHARE),
  );
  const endsAtMs = c.nowMs + repeatedMs;
  const record: ResponseRecord = {
    request: requestHash(csr),
    certificate: Buffer.from(certificate).toString('base64'),
    endsAtMs,
  };
  await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    responses.write(at, pathOf(transaction), record, endsAtMs);
    // The hash of a renewal's message is stored until its signing certificate expires. Unlike a code, a certificate can
    // be used again, so somebody who recorded the message could replay it.
    if (!isFirst) usedMessages.write(at, messagePath(request), {}, signer.notAfterMs);
  });
}
