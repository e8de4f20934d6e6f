import {
  certificatePem,
  type ReadCertificate,
  readCertificate,
} from '../../../../formats/x509/index.ts';
import { equalBytes, hex } from '../../../../lib/index.ts';
import { refreshCrl } from '../crl/crl-job.ts';
import { allIssuers } from '../issuers.ts';
import { type ReadIn, readRecord } from '../mount-records.ts';
import { chainOf } from '../plan-certificate.ts';
import { revoke as putRevocation, revocationOf } from '../revocations.ts';
import { pathOfSerial } from '../serial-number.ts';
import { holderOf, requireOrder } from './orders.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { accountOf } from './sender.ts';
import type { AcmeReadRequest, AcmeReply, AcmeRequest } from './serve.ts';
import { bytesOf } from './signed-message.ts';

/**
 * The certificate of an order, with its chain. If there are several chains, the request chooses one (RFC 8555 7.4.2).
 */
export async function getCertificate(q: AcmeReadRequest): Promise<AcmeReply> {
  const { at, directory, sender, id, part } = q;
  const { order } = requireOrder(at, accountOf(sender).id, id);
  const { serial = '', issuerId = '' } = order;
  const found = stored(at, serial);
  if (found === undefined)
    throw new AcmeProblem('orderNotReady', 'The order has no certificate yet');
  const same = (await allIssuers(at)).filter(({ record }) => record.crlId === found.crlId);
  const issuer = same.find((candidate) => candidate.id === (part || issuerId)) ?? same[0];
  const chain = issuer === undefined ? [] : chainOf(at, issuer);
  const others = same.filter((candidate) => candidate !== issuer);
  const links = others.map(
    (candidate) => `<${directory.base}order/${id}/cert/${candidate.id}>;rel="alternate"`,
  );
  return {
    text: {
      type: 'application/pem-certificate-chain',
      body: `${[found.der, ...chain].map(certificatePem).join('\n')}\n`,
    },
    ...(links.length === 0 ? {} : { headers: { link: links.join(', ') } }),
  };
}

function stored(at: ReadIn, serial: string) {
  const found = serial === '' ? undefined : readRecord(at, 'certificate', pathOfSerial(serial));
  return found && { ...found, der: new Uint8Array(Buffer.from(found.certificate, 'base64')) };
}

/** The revocation reasons that a holder may state. The others are for authorities, or undo a revocation. */
const REASONS = [0, 1, 3, 4, 5, 9] as const;

/** Revokes a certificate for the account that ordered it, or for the holder of its key (RFC 8555 7.6). */
export async function revoke(r: AcmeRequest): Promise<AcmeReply> {
  const { sender, nowMs } = r;
  const fields = sender.fields ?? {};
  const presented = certificateIn(bytesOf(fields['certificate']));
  if (presented.notAfterMs <= nowMs) throw malformed('The certificate has already expired');
  const { reason = 0 } = fields;
  const code = REASONS.find((candidate) => candidate === reason);
  if (code === undefined)
    throw new AcmeProblem(
      'badRevocationReason',
      `The reason can be ${REASONS.join(', ')}, as RFC 5280 5.3.1 numbers them`,
    );
  const { crlId } = await r.transact((at) => {
    const found = stored(at, presented.serial);
    if (found === undefined || !equalBytes(found.der, presented.der))
      throw malformed('The certificate was not issued here');
    const isOwn =
      sender.account === undefined
        ? equalBytes(sender.key.key.export({ format: 'der', type: 'spki' }), presented.publicKey)
        : found.holder === holderOf(sender.account.id);
    if (!isOwn)
      throw new AcmeProblem(
        'unauthorized',
        'The certificate is neither of this account nor of this key',
        { status: 403 },
      );
    if (revocationOf(at, presented.serial) !== undefined)
      throw new AcmeProblem('alreadyRevoked', 'The certificate was revoked before');
    const { serial, notAfterMs } = presented;
    const { crlId: listId } = found;
    return putRevocation({ ...at, nowMs }, { serial, notAfterMs, crlId: listId, reason: code });
  });
  await refreshCrl(r.procedure, crlId);
  return {};
}

function certificateIn(der: Uint8Array): ReadCertificate {
  try {
    return readCertificate(der);
  } catch (error) {
    if (error instanceof RangeError) throw malformed('"certificate" is not a certificate');
    throw error;
  }
}

/** The number of seconds after which an ACME client should request renewal information again. */
const RETRY_AFTER_SECONDS = 21_600;

/**
 * The suggested time for a renewal (RFC 9773): the first half of the last third of a certificate's life, or at once if
 * it was revoked.
 *
 * @param name the id of the issuer's key and the serial number, in the format of RFC 9773.
 */
export function renewalInfo(at: ReadIn, name: string): AcmeReply {
  const [, , serial = ''] = /^([\w-]+)\.([\w-]+)$/.exec(name) ?? [];
  const number = hex(Buffer.from(serial, 'base64url')).replace(/^(?:00)+(?=.)/, '');
  const found = stored(at, number);
  if (found === undefined)
    throw new AcmeProblem('malformed', 'There is no such certificate', { status: 404 });
  const { notBeforeMs, notAfterMs } = readCertificate(found.der);
  const thirdMs = (notAfterMs - notBeforeMs) / 3;
  const isRevoked = revocationOf(at, number) !== undefined;
  const startMs = isRevoked ? notBeforeMs : notAfterMs - thirdMs;
  const window = {
    start: new Date(startMs).toISOString(),
    end: new Date(isRevoked ? notBeforeMs + 1000 : startMs + thirdMs / 2).toISOString(),
  };
  return {
    json: { suggestedWindow: window },
    headers: { 'retry-after': String(RETRY_AFTER_SECONDS) },
  };
}
