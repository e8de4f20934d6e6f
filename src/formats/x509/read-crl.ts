import { type DerValue, derInside, derValues } from '../../lib/index.ts';
import { tags } from './der-writer.ts';
import { extensionIds } from './object-ids.ts';
import { readExtensions, readSerial, readTime, required } from './read-certificate.ts';

/** A certificate revocation list (RFC 5280 5.1). */
export interface ReadCrl {
  /** The issuer's name, in DER. */
  readonly issuer: Uint8Array;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | undefined;
  /** Serial numbers of the revoked certificates, in the form of `ReadCertificate.serial`. */
  readonly serials: ReadonlySet<string>;
}

const isTime = ({ tag }: DerValue) => tag === tags.utcTime || tag === tags.generalizedTime;

/** Parses a revocation list in DER. @throws RangeError if `bytes` are not a revocation list. */
export function readCrl(bytes: Uint8Array): ReadCrl {
  const [content] = derInside(bytes);
  const values = derValues(required(content).content);
  // A revocation list of version 1 has no version field, so its algorithm comes first.
  const [, issuer, thisUpdate, ...others] =
    values[0]?.tag === tags.integer ? values.slice(1) : values;
  const nextUpdate = others.find(isTime);
  const revoked = others.find(({ tag }) => tag === tags.sequence);
  return {
    issuer: required(issuer).whole,
    thisUpdateMs: readTime(required(thisUpdate)),
    nextUpdateMs: nextUpdate && readTime(nextUpdate),
    serials: new Set(
      derValues(revoked?.content ?? new Uint8Array()).map((entry) =>
        readSerial(required(derValues(entry.content)[0])),
      ),
    ),
  };
}

interface ReadCrlEntry {
  /** The whole entry, in DER. */
  readonly whole: Uint8Array;
  readonly serial: string;
  readonly revokedAtMs: number;
  readonly reason: number | undefined;
}

/** Parses what an issuer needs to continue a list of version 2. @throws RangeError also if it has no number. */
export function readCrlDetails(bytes: Uint8Array): {
  readonly number: number;
  readonly entries: readonly ReadCrlEntry[];
} {
  const [, , , ...others] = derValues(required(derInside(bytes)[0]).content);
  const extensions = readExtensions(derInside(required(others.at(-1)).content));
  const [number] = derValues(required(extensions.get(extensionIds.crlNumber)).value);
  const revoked = others.find(({ tag }) => tag === tags.sequence);
  return {
    number: Number.parseInt(readSerial(required(number)), 16),
    entries: derValues(revoked?.content ?? new Uint8Array()).map(readEntry),
  };
}

function readEntry({ whole, content }: DerValue): ReadCrlEntry {
  const [serial, revokedAt, extensions] = derValues(content);
  const reason = readExtensions(extensions && derValues(extensions.content)).get(
    extensionIds.crlReason,
  );
  return {
    whole,
    serial: readSerial(required(serial)),
    revokedAtMs: readTime(required(revokedAt)),
    reason: reason?.value.at(-1),
  };
}
