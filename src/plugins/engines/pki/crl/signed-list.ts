import { type CrlContent, signCrl } from '../../../../formats/x509/index.ts';
import { derInside, derValues, hex } from '../../../../lib/index.ts';
import type { SigningIssuer } from '../issuers.ts';
import { signatureNamed } from '../issuers.ts';
import { issuerKeyId } from '../plan-certificate.ts';

export const entriesIn = (part: Uint8Array): readonly Uint8Array[] =>
  derValues(part).map(({ whole }) => whole);

export const serialOfEntry = (entry: Uint8Array): string =>
  hex(derInside(entry)[0]?.content ?? entry).replace(/^(?:00)+(?=.)/, '');

export function signList(issuer: SigningIssuer, content: CrlContent): ReturnType<typeof signCrl> {
  return signCrl(content, {
    name: issuer.certificate.subject,
    key: issuer.key,
    keyId: issuerKeyId(issuer),
    signature: signatureNamed(issuer.record.crlSignature),
  });
}
