/** Checks the names of a certificate against an authority's constraints, both before signing and at a login. */
import { domainToASCII } from 'node:url';
import {
  addressText,
  type DerValue,
  derInside,
  derValues,
  hex,
  isLike,
  latin1Text,
} from '../../lib/index.ts';
import { readAttributes } from './distinguished-name.ts';
import { dottedId, extensionIds, nameParts } from './object-ids.ts';
import { type ReadCertificate, required } from './read-certificate.ts';

/** A name in a certificate (GeneralName, RFC 5280 4.2.1.6). Its tag says which form it has. */
export interface CertificateName {
  readonly tag: number;
  readonly content: Uint8Array;
}

/** The names of one form at and below a base (RFC 5280 4.2.1.10). */
export interface Subtree {
  readonly tag: number;
  readonly base: Uint8Array;
  /** Its minimum and maximum distance in DER, which RFC 5280 forbids. */
  readonly distances?: Uint8Array;
}

/** The names that an authority may issue for. */
export interface NameConstraints {
  readonly permitted: readonly Subtree[];
  readonly excluded: readonly Subtree[];
}

/** The tags of the name forms. */
export const nameForms = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87, directory: 0xa4 } as const;
const OTHER_NAME = 0xa0;
const USER_PRINCIPAL_NAME = '1.3.6.1.4.1.311.20.2.3';
const EMAIL_ADDRESS = '1.2.840.113549.1.9.1';

/**
 * All names in a certificate. Its authority may be limited to certain names, so all of them have to be checked. If
 * there is no DNS name, a common name that looks like a host counts as one, because it can give people access.
 * One that looks like a URI always counts as one, because both lead to the same entity.
 */
export function constrainedNames({
  subject,
  extensions,
}: Pick<ReadCertificate, 'subject' | 'extensions'>): {
  readonly names: readonly CertificateName[];
  /** The common names that count as hosts or URIs, unless the certificate is an authority's. */
  readonly impliedNames: readonly CertificateName[];
} {
  const others = extensions.get(extensionIds.altNames);
  const names = others === undefined ? [] : derInside(others.value);
  const has = (tag: number) => names.some((name) => name.tag === tag);
  const attributes = readAttributes(subject).flat();
  const asText = (tag: number, wanted: string) =>
    attributes.flatMap(({ id, text: value }) =>
      id === wanted ? [{ tag, content: Buffer.from(value) }] : [],
    );
  const hosts = asText(nameForms.dns, nameParts.commonName).filter(({ content }) =>
    isHostName(text(content)),
  );
  const uris = asText(nameForms.uri, nameParts.commonName).filter(({ content }) =>
    content.includes('://'),
  );
  return {
    names: [
      ...names,
      ...(attributes.length === 0 ? [] : [{ tag: nameForms.directory, content: subject }]),
      ...(has(nameForms.email) ? [] : asText(nameForms.email, EMAIL_ADDRESS)),
    ],
    impliedNames: [...uris, ...(has(nameForms.dns) ? [] : hosts)],
  };
}

/** Returns the first name that the constraints forbid; undefined if there is none. @throws RangeError */
export function forbiddenName(
  { permitted, excluded }: NameConstraints,
  names: readonly CertificateName[],
): CertificateName | undefined {
  return names.find((name) => {
    const kind = kindOf(name);
    const isOfKind = ({ tag, base }: Subtree) => kindOf({ tag, content: base }) === kind;
    const inside = permitted.filter(isOfKind);
    const outside = excluded.filter(isOfKind);
    if (inside.length + outside.length === 0) return false;
    const isWithin = forms.get(name.tag)?.(name.content);
    // A name that cannot be compared may be excluded.
    if (isWithin === undefined || [...inside, ...outside].some(({ distances }) => distances))
      return true;
    if (outside.some(({ base }) => isWithin(base) || mayBeTakenFor(name, text(base)))) return true;
    return inside.length > 0 && !inside.some(({ base }) => isWithin(base));
  });
}

/** Whether all names of a subtree are also in another one of the same form. */
export function isSubtreeIn({ tag, base }: Subtree, outer: Uint8Array): boolean {
  if (hex(base) === hex(outer)) return true;
  if (tag === nameForms.ip) {
    const half = base.length / 2;
    const isNarrower = outer
      .subarray(half)
      .every((mask, at) => (mask & (base[half + at] ?? 0)) === mask);
    return isNarrower && isAddressIn(base.subarray(0, half), outer);
  }
  const isDomainOnly = tag === nameForms.uri || (tag === nameForms.email && !base.includes(0x40));
  if (isDomainOnly) return isHost(text(base), text(outer));
  return forms.get(tag)?.(base)?.(outer) ?? false;
}

/** A name for messages. */
export function describeName({ tag, content }: CertificateName): string {
  if (tag === nameForms.directory) return 'its subject';
  if (tag === nameForms.ip) return addressText(content);
  return tag === OTHER_NAME ? 'its otherName' : latin1Text(content);
}

/**
 * Whether programs use a name for an excluded host, although RFC 5280 doesn't exclude it. They ignore a trailing dot,
 * and match a wildcard with any label. For Go, the host of a mailbox or URI also excludes the hosts below it.
 */
function mayBeTakenFor({ tag, content }: CertificateName, excluded: string): boolean {
  const name = text(content);
  const hosts: Readonly<Record<number, string | undefined>> = {
    [nameForms.dns]: name,
    [nameForms.email]: name.slice(name.lastIndexOf('@') + 1),
    [nameForms.uri]: URI_HOST.exec(name)?.[1],
  };
  const host = hosts[tag]?.replace(/\.$/, '');
  if (host === undefined) return false;
  const label = excluded.slice(0, Math.max(0, excluded.indexOf('.')));
  const [first = '', ...rest] = host.split('.');
  const isCovered = label !== '' && isLike(first, label) && [label, ...rest].join('.') === excluded;
  return isCovered || isDomain(host, excluded);
}

/** A constraint applies to the names of its form, and for an otherName only to those of its type. */
function kindOf({ tag, content }: CertificateName): string {
  return tag === OTHER_NAME ? hex(derValues(content)[0]?.whole ?? content) : `form ${tag}`;
}

/** Returns a function that compares a name with constraints; undefined if the name is malformed. */
type Form = (name: Uint8Array) => ((base: Uint8Array) => boolean) | undefined;

const forms = new Map<number, Form>([
  [nameForms.dns, (name) => (base) => isDomain(text(name), text(base))],
  [nameForms.uri, uriForm],
  [nameForms.email, mailboxForm],
  [
    nameForms.ip,
    (name) => ([4, 16].includes(name.length) ? (base) => isAddressIn(name, base) : undefined),
  ],
  [nameForms.directory, directoryForm],
  [OTHER_NAME, principalForm],
]);

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1').toLowerCase();
}

/** Whether a host is in a domain, including its subdomains. */
function isDomain(host: string, base: string): boolean {
  return isHost(host, base) || host.endsWith(`.${base}`);
}

/** Whether a host matches a constraint. One that begins with a dot includes only the subdomains, and an empty one all. */
function isHost(host: string, base: string): boolean {
  return base === '' || base.startsWith('.') ? host.endsWith(base) : host === base;
}

/** The host of a URI. It matches none for which parsers disagree, such as one with a backslash or an escaped host. */
const URI_HOST = /^[a-z][a-z\d+.-]*:\/\/(?:[^/?#@\\]*@)?([\w.*-]+)(?::\d*)?(?:[/?#]|$)/;

function uriForm(name: Uint8Array): ReturnType<Form> {
  const host = URI_HOST.exec(text(name))?.[1];
  return host === undefined ? undefined : (base) => isHost(host, text(base));
}

/** Letter case counts before the "@" (RFC 5280 7.5). */
function mailboxForm(name: Uint8Array): ReturnType<Form> {
  const partsOf = (bytes: Uint8Array) => {
    const at = bytes.lastIndexOf(0x40);
    return { at, local: latin1Text(bytes.subarray(0, at + 1)), host: text(bytes.subarray(at + 1)) };
  };
  const { at, local, host } = partsOf(name);
  if (at < 0) return undefined;
  return (base) => {
    const wanted = partsOf(base);
    return wanted.at > 0
      ? local === wanted.local && host === wanted.host
      : isHost(host, wanted.host);
  };
}

/** Windows constrains a user principal name like a mailbox. No other type of otherName can be compared. */
function principalForm(name: Uint8Array): ReturnType<Form> {
  const [id, wrapped] = derValues(name);
  if (id === undefined || dottedId(id.content) !== USER_PRINCIPAL_NAME) return undefined;
  const lowerCase = (value: DerValue | undefined) =>
    Buffer.from(text(required(derValues(required(value).content)[0]).content), 'latin1');
  const isWithin = mailboxForm(lowerCase(wrapped));
  return isWithin && ((base) => isWithin(lowerCase(derValues(base)[1])));
}

/** Whether an IP address is within a name constraint, which is an address followed by its mask. */
function isAddressIn(address: Uint8Array, base: Uint8Array): boolean {
  if (base.length !== 2 * address.length) return false;
  return address.every((byte, at) => {
    const mask = base[address.length + at] ?? 0;
    return (byte & mask) === ((base[at] ?? 0) & mask);
  });
}

function directoryForm(name: Uint8Array): ReturnType<Form> {
  const parts = comparableName(name);
  return (base) => comparableName(base).every((part, at) => part === parts[at]);
}

export function isSameName(one: Uint8Array, other: Uint8Array): boolean {
  return comparableName(one).join() === comparableName(other).join();
}

/**
 * Normalises a name for comparison. It ignores letter case, outer and repeated blanks, the type of string, and the order
 * within a group (RFC 5280 7.1).
 */
function comparableName(name: Uint8Array): readonly string[] {
  const normalised = (value: string) => value.toLowerCase().replace(/\s+/g, ' ').trim();
  return readAttributes(name).map((group) =>
    JSON.stringify(group.map(({ id, text: value }) => `${id}=${normalised(value)}`).sort()),
  );
}

function isHostName(name: string): boolean {
  return name.includes('.') && !/[\s@/:]/.test(name) && domainToASCII(name) !== '';
}
