import { createHash, X509Certificate } from 'node:crypto';
import { derInside, derValues, fromHex } from '../../src/lib/index.ts';

const SEQUENCE = 0x30;
const INTEGER = 0x02;
const OCTETS = 0x04;
/** SHA-1. All responders can identify an issuer by it (RFC 6960 4.3). */
const SHA1 = Buffer.from('300906052b0e03021a0500', 'hex');

/**
 * Builds OCSP requests, which identify a certificate by its issuer's name and key and its serial number (RFC 6960
 * 4.1.1).
 */
export class OcspRequests {
  readonly #issuer: Uint8Array;

  /** @param issuer certificate of the issuer, in PEM. */
  constructor(issuer: string) {
    const fields = derInside(
      derInside(new X509Certificate(issuer).raw)[0]?.whole ?? new Uint8Array(0),
    );
    // Version, serial number, algorithm, issuer, validity, subject, key (RFC 5280 4.1).
    const [subject, key] = [fields[5], fields[6]];
    const bits = derInside(key?.whole ?? new Uint8Array(0))[1]?.content.subarray(1);
    const hashes = [subject?.whole, bits].map((bytes) =>
      der(
        OCTETS,
        createHash('sha1')
          .update(bytes ?? '')
          .digest(),
      ),
    );
    this.#issuer = Buffer.concat([SHA1, ...hashes]);
  }

  /** @param serial in hex. */
  about(serial: string): Uint8Array {
    const even = serial.length % 2 === 0 ? serial : `0${serial}`;
    const number = Number.parseInt(even.slice(0, 2), 16) > 0x7f ? `00${even}` : even;
    const id = der(SEQUENCE, this.#issuer, der(INTEGER, fromHex(number)));
    return der(SEQUENCE, der(SEQUENCE, der(SEQUENCE, der(SEQUENCE, id))));
  }
}

const statuses: Readonly<Record<number, 'good' | 'revoked'>> = { 0x80: 'good', 0xa1: 'revoked' };

/**
 * Returns the status of the single certificate in a response.
 * @throws RangeError if the response is a refusal.
 */
export function statusIn(answer: Uint8Array): 'good' | 'revoked' | 'unknown' {
  const response = derInside(answer)[1];
  if (response === undefined) throw new RangeError('The responder answers nothing');
  const [, basic] = derInside(response.content);
  const responses = derInside(
    derInside(basic?.content ?? new Uint8Array(0))[0]?.whole ?? new Uint8Array(0),
  );
  const [single] = derValues(
    responses.find(({ tag }) => tag === SEQUENCE)?.content ?? new Uint8Array(0),
  );
  const status = derValues(single?.content ?? new Uint8Array(0))[1]?.tag ?? 0;
  return statuses[status] ?? 'unknown';
}

const TIMES: readonly number[] = [0x17, 0x18];

/** Returns the serial numbers in a revocation list, in hex without leading zeros (RFC 5280 5.1). */
export function serialsIn(list: Uint8Array): readonly string[] {
  const fields = derInside(derInside(list)[0]?.whole ?? new Uint8Array(0));
  const next = fields[fields.findLastIndex(({ tag }) => TIMES.includes(tag)) + 1];
  // If there are no revocations, the list is missing and the next field follows directly.
  if (next?.tag !== SEQUENCE) return [];
  return derValues(next.content).map(({ content }) =>
    plainSerial(Buffer.from(derValues(content)[0]?.content ?? []).toString('hex')),
  );
}

export const plainSerial = (text: string): string =>
  text
    .replaceAll(':', '')
    .toLowerCase()
    .replace(/^0+(?=.)/, '');

function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  // A request is so short that its length needs at most one additional byte.
  const length = content.length < 128 ? [content.length] : [0x81, content.length];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}
