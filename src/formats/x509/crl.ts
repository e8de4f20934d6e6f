import { fromHex } from '../../lib/index.ts';
import type { Signer } from './certificate.ts';
import { bitString, der, explicit, integer, sequence, tags, time } from './der-writer.ts';
import * as extensions from './extensions.ts';
import { extensionIds } from './object-ids.ts';
import { algorithmOf } from './signature.ts';

/** An entry of a revocation list (RFC 5280 5.1.2.6). */
export function crlEntry(
  serial: string,
  { revokedAtMs, reason }: { readonly revokedAtMs: number; readonly reason?: number | undefined },
): Buffer {
  const written = [integer(fromHex(serial)), time(revokedAtMs)];
  if (reason === undefined) return sequence(...written);
  const code = der(tags.enumerated, Buffer.of(reason));
  return sequence(...written, sequence(extensions.extension(extensionIds.crlReason, code)));
}

export interface CrlContent {
  readonly number: number;
  /** The number of the complete list that a delta list is based on. */
  readonly baseNumber?: number;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number;
  readonly entries: readonly Uint8Array[];
}

const VERSION_2 = integer(1);

/** Signs a revocation list, and returns the bytes around its entries, so that a long list can be stored in parts. */
export async function signCrl(
  { number, baseNumber, thisUpdateMs, nextUpdateMs, entries }: CrlContent,
  issuer: Signer & { readonly keyId: Uint8Array },
): Promise<{ readonly head: Buffer; readonly tail: Buffer }> {
  const algorithm = algorithmOf(issuer.key.type, issuer.signature);
  const about = [VERSION_2, algorithm.id, issuer.name, time(thisUpdateMs), time(nextUpdateMs)];
  const listExtensions = explicit(
    0,
    sequence(
      extensions.authorityKeyId(issuer.keyId),
      extensions.extension(extensionIds.crlNumber, integer(number)),
      ...(baseNumber === undefined
        ? []
        : [extensions.extension(extensionIds.deltaCrl, integer(baseNumber), { isCritical: true })]),
    ),
  );
  // A list without entries omits the field revokedCertificates (RFC 5280 5.1.2.6).
  const revoked = entries.length === 0 ? [] : [sequence(...entries)];
  const content = sequence(...about, ...revoked, listExtensions);
  const signature = bitString(await issuer.key.sign(content, algorithm.form));
  const whole = sequence(content, algorithm.id, signature);
  const tail = Buffer.concat([listExtensions, algorithm.id, signature]);
  const entryBytes = entries.reduce((sum, { length }) => sum + length, 0);
  return { head: Buffer.from(whole.subarray(0, whole.length - tail.length - entryBytes)), tail };
}
