import { domainToASCII } from 'node:url';
import {
  extensionIds,
  isAddressIn,
  nameParts,
  type ReadCertificate,
  readAttributes,
} from '../../../formats/x509/index.ts';
import { derInside, derValues, hex, latin1Text } from '../../../lib/index.ts';

/** A name in a certificate (GeneralName, RFC 5280 4.2.1.6). Its tag says which form it has. */
export interface CertificateName {
  readonly tag: number;
  readonly content: Uint8Array;
}

/** The tags of the name forms. */
export const nameForms = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87, directory: 0xa4 } as const;
const OTHER_NAME = 0xa0;
const PERMITTED = 0xa0;
const EMAIL_ADDRESS = '1.2.840.113549.1.9.1';

/**
 * All names in a certificate. Its authority may be limited to certain names, so all of them have to be checked. If
 * there is no DNS name, a common name that looks like a host counts as one, because it can give people access.
 * One that looks like a URI always counts as one, because both lead to the same entity.
 */
export function namesOf({ subject, extensions }: Pick<ReadCertificate, 'subject' | 'extensions'>) {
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

/**
 * Parses the extension that limits which names an authority may certify (RFC 5280 4.2.1.10).
 * @returns a function that checks the names of a certificate.
 */
export function nameConstraints(value: Uint8Array) {
  const subtrees = derInside(value).flatMap(({ tag, content }) =>
    derValues(content).flatMap((subtree) => {
      const [base, ...distances] = derValues(subtree.content);
      if (base === undefined) return [];
      // RFC 5280 forbids a minimum or maximum distance, but some programs write the default minimum of 0.
      const isPlain = distances.every(({ whole }) => hex(whole) === '800100');
      return [{ isPermitted: tag === PERMITTED, kind: kindOf(base), base: base.content, isPlain }];
    }),
  );
  return (names: readonly CertificateName[]): boolean =>
    names.every((name) => {
      const kind = kindOf(name);
      const own = subtrees.filter((subtree) => subtree.kind === kind);
      if (own.length === 0) return true;
      const isWithin = forms.get(name.tag)?.(name.content);
      // A name that cannot be compared may be excluded.
      if (isWithin === undefined || !own.every(({ isPlain }) => isPlain)) return false;
      const permitted = own.filter(({ isPermitted }) => isPermitted);
      if (own.some(({ isPermitted, base }) => !isPermitted && isWithin(base))) return false;
      return permitted.length === 0 || permitted.some(({ base }) => isWithin(base));
    });
}

/** A constraint applies to the names of its form, and for an otherName only to those of its type. */
function kindOf({ tag, content }: CertificateName): string {
  return tag === OTHER_NAME ? hex(derValues(content)[0]?.whole ?? content) : `form ${tag}`;
}

/** Returns a function that compares a name with constraints; undefined if the name is malformed. */
type Form = (name: Uint8Array) => ((base: Uint8Array) => boolean) | undefined;

const forms = new Map<number, Form>([
  [nameForms.dns, (name) => (base) => base.length === 0 || isDomain(text(name), text(base))],
  [nameForms.uri, uriForm],
  [nameForms.email, mailboxForm],
  [
    nameForms.ip,
    (name) => ([4, 16].includes(name.length) ? (base) => isAddressIn(name, base) : undefined),
  ],
  [nameForms.directory, directoryForm],
]);

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('latin1').toLowerCase();
}

/** Whether a host is in a domain, including its subdomains. */
function isDomain(host: string, base: string): boolean {
  return isHost(host, base) || host.endsWith(`.${base}`);
}

/** Whether a host matches a constraint. One that begins with a dot includes only the subdomains. */
function isHost(host: string, base: string): boolean {
  return base.startsWith('.') ? host.endsWith(base) : host === base;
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
