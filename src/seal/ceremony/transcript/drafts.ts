// A draft is a certificate or CRL with an empty signature. It enters the transcript before people approve, so their
// signatures cover the exact bytes that the HSM signs. Screens and papers describe it from those bytes.

import {
  allowsKeyUsage,
  authorityIn,
  dottedId,
  type Extensions,
  extendedKeyUsages,
  extensionIds,
  isSignedBy,
  keyUsages,
  nameConstraintsIn,
  nameParts,
  readAttributes,
  readCertificate,
  readCrl,
  readCrlDetails,
  readPublicKey,
  required,
  tags,
} from '../../../formats/x509/index.ts';
import {
  addressText,
  derInside,
  derValues,
  equalBytes,
  hex,
  latin1Text,
} from '../../../lib/index.ts';
import { sha256Hex } from './canonical.ts';
import { revocationReasons } from './draft-terms.ts';
import type { Draft, Fact } from './evidence.ts';
import { isDrafting } from './kinds.ts';
import { type CeremonyRecord, recordsOf } from './record.ts';
import { grouped, spoken } from './words.ts';

const CONSTRUCTED = 0x20;
const nameKinds = { email: 0x81, DNS: 0x82, URI: 0x86, IP: 0x87 } as const;

/** The latest draft, unless it has been signed. */
export function pendingDraft(records: readonly CeremonyRecord[]): Draft | undefined {
  const last = recordsOf(records, 'done').findLast(
    ({ action }) => isDrafting(action) || action === 'sign-draft',
  );
  return last !== undefined && isDrafting(last.action) ? (last.evidence as Draft) : undefined;
}

/** The part of a draft that the signature covers. */
export const bytesToSign = ({ unsigned }: Draft): Buffer =>
  Buffer.from(required(derInside(Buffer.from(unsigned, 'base64'))[0]).whole);

/** Whether a certificate or CRL is exactly this draft, signed by its root. */
export function isSignedDraft(signed: Uint8Array, draft: Draft): boolean {
  return (
    equalBytes(required(derInside(signed)[0]).whole, bytesToSign(draft)) &&
    isSignedBy(signed, readPublicKey(Buffer.from(draft.publicKey, 'base64')))
  );
}

/** @throws RangeError for a draft that cannot be read. */
export function describeDraft({ what, unsigned, key, publicKey }: Draft): readonly Fact[] {
  const bytes = Buffer.from(unsigned, 'base64');
  return [
    ...(what === 'crl' ? describeCrl(bytes) : describeCertificate(bytes)),
    [`Signing key ${key}`, spoken(sha256Hex(Buffer.from(publicKey, 'base64')))],
  ];
}

function describeCertificate(bytes: Uint8Array): readonly Fact[] {
  const { subject, issuer, serial, publicKey, notBeforeMs, notAfterMs, extensions } =
    readCertificate(bytes);
  const { asymmetricKeyType = '', asymmetricKeyDetails: details } = readPublicKey(publicKey);
  const { basicConstraints, keyUsage, nameConstraints } = extensionIds;
  const described: readonly string[] = [basicConstraints, keyUsage, nameConstraints];
  const authority = authorityIn(extensions);
  return [
    ['Certificate for', nameText(subject)],
    ['Issuer', nameText(issuer)],
    ['Serial', serial],
    ['Valid', `${timeText(notBeforeMs)} to ${timeText(notAfterMs)}`],
    ['Public key', `${asymmetricKeyType} ${details?.namedCurve ?? details?.modulusLength ?? ''}`],
    ['Public key, SHA-256', grouped(sha256Hex(publicKey))],
    [
      'Levels of CAs below it',
      authority === undefined ? 'it is not a CA' : String(authority.pathLength ?? 'unlimited'),
    ],
    ['Key usage', keyUsages.filter((usage) => allowsKeyUsage(extensions, usage)).join(', ')],
    ...describeConstraints(extensions),
    ...[...extensions]
      .filter(([id]) => !described.includes(id))
      .map(
        ([id, { value, isCritical }]): Fact => [
          `Extension ${extensionName(id)}${isCritical ? ', critical' : ''}`,
          valuesText(value),
        ],
      ),
  ];
}

function describeConstraints(extensions: Extensions): readonly Fact[] {
  const { permitted = [], excluded = [] } = nameConstraintsIn(extensions) ?? {};
  const text = (subtrees: typeof permitted): string =>
    subtrees.map(({ tag, base }) => valueText(tag, base)).join(', ');
  return [
    [
      'Permitted names',
      permitted.length === 0 ? 'any' : `${text(permitted)}; any name of another kind`,
    ],
    ['Excluded names', text(excluded) || 'none'],
  ];
}

function describeCrl(bytes: Uint8Array): readonly Fact[] {
  const { issuer, thisUpdateMs, nextUpdateMs } = readCrl(bytes);
  const { number, entries } = readCrlDetails(bytes);
  return [
    ['CRL of', nameText(issuer)],
    ['CRL number', String(number)],
    ['Valid', `${timeText(thisUpdateMs)} to ${timeText(required(nextUpdateMs))}`],
    ['Revoked certificates', String(entries.length)],
    ...entries.map(
      ({ serial, revokedAtMs, reason }): Fact => [
        'Revoked',
        `${serial} since ${timeText(revokedAtMs)}, reason: ${nameIn(revocationReasons, reason) ?? reason ?? 'none'}`,
      ],
    ),
  ];
}

export const extensionName = (id: string): string => nameIn(extensionIds, id) ?? id;

export const timeText = (ms: number): string =>
  `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

const nameIn = (table: object, value: unknown): string | undefined =>
  Object.entries(table).find(([, candidate]) => candidate === value)?.[0];

/** Values are quoted and invisible characters escaped, so that a request cannot imitate another name. */
const nameText = (name: Uint8Array): string =>
  readAttributes(name)
    .flat()
    .map(({ id, text }) => `${nameIn(nameParts, id) ?? id}=${JSON.stringify(text)}`)
    .join(', ')
    .replace(/\p{C}/gu, (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`);

const valuesText = (bytes: Uint8Array): string =>
  derValues(bytes)
    .map(({ tag, content }) => valueText(tag, content))
    .join(', ');

function valueText(tag: number, content: Uint8Array): string {
  if ((tag & CONSTRUCTED) !== 0) return valuesText(content);
  if (tag === tags.objectId)
    return nameIn(extendedKeyUsages, dottedId(content)) ?? dottedId(content);
  if (tag === nameKinds.IP) {
    // In a constraint, the address is followed by its mask.
    const half = content.length / 2;
    const parts =
      half === 4 || half === 16 ? [content.subarray(0, half), content.subarray(half)] : [content];
    return `IP ${parts.map(addressText).join('/')}`;
  }
  const text = latin1Text(content);
  if (tag === tags.integer || !/^[ -~]*$/.test(text)) return `0x${hex(content)}`;
  return `${nameIn(nameKinds, tag) ?? ''} ${JSON.stringify(text)}`.trim();
}
