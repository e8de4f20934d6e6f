import { domainToASCII } from 'node:url';
import {
  extensionIds,
  isAddressIn,
  nameParts,
  type ReadCertificate,
  readAttributes,
} from '../../../formats/x509/index.ts';
import { derInside, derValues } from '../../../lib/index.ts';

/** A name in a certificate (GeneralName, RFC 5280 4.2.1.6). Its tag says which form it has. */
export interface CertificateName {
  readonly tag: number;
  readonly content: Uint8Array;
}

/** The tags of the name forms. */
export const nameForms = { email: 0x81, dns: 0x82, uri: 0x86, ip: 0x87, directory: 0xa4 } as const;
const PERMITTED = 0xa0;
const EMAIL_ADDRESS = '1.2.840.113549.1.9.1';

/**
 * All names in a certificate. Its authority may be limited to certain names, so all of them have to be checked. If
 * there is no DNS name, a common name that looks like a host counts as one, because it can give people access.
 * One that looks like a URI always counts as one, because both lead to the same entity.
 */
export function namesOf({
  subject,
  extensions,
}: Pick<ReadCertificate, 'subject' | 'extensions'>): readonly CertificateName[] {
  const others = extensions.get(extensionIds.altNames);
  const names = others === undefined ? [] : derInside(others.value);
  const has = (tag: number) => names.some((name) => name.tag === tag);
  const attributes = readAttributes(subject).flat();
  const asText = (tag: number, wanted: string) =>
    attributes.flatMap(({ id, text: value }) =>
      id === wanted ? [{ tag, content: Buffer.from(value) }] : [],
    );
  return [
    ...names,
    ...(attributes.length === 0 ? [] : [{ tag: nameForms.directory, content: subject }]),
    ...(has(nameForms.email) ? [] : asText(nameForms.email, EMAIL_ADDRESS)),
    ...asText(nameForms.uri, nameParts.commonName).filter(({ content }) => content.includes('://')),
    ...(has(nameForms.dns)
      ? []
      : asText(nameForms.dns, nameParts.commonName).filter(({ content }) =>
          isHostName(text(content)),
        )),
  ];
}

/**
 * Parses the extension that limits which names an authority may certify (RFC 5280 4.2.1.10).
 * @returns a function that checks the names of a certificate.
 */
export function nameConstraints(value: Uint8Array) {
  const trees = derInside(value).map(({ tag, content }) => ({
    isPermitted: tag === PERMITTED,
    bases: derValues(content).flatMap((tree) => derValues(tree.content).slice(0, 1)),
  }));
  const basesOf = (isPermitted: boolean, form: number) =>
    trees
      .filter((tree) => tree.isPermitted === isPermitted)
      .flatMap(({ bases }) => bases.filter(({ tag }) => tag === form));
  return (names: readonly CertificateName[]): boolean =>
    names.every(({ tag, content }) => {
      const [permitted, excluded] = [basesOf(true, tag), basesOf(false, tag)];
      if (permitted.length + excluded.length === 0) return true;
      const within = forms.get(tag);
      // A name that cannot be compared may be excluded.
      if (within === undefined) return false;
      const fits = (base: CertificateName) => within(content, base.content);
      return !excluded.some(fits) && (permitted.length === 0 || permitted.some(fits));
    });
}

const forms = new Map<number, (name: Uint8Array, base: Uint8Array) => boolean>([
  [nameForms.dns, (name, base) => base.length === 0 || isDomain(text(name), text(base))],
  [nameForms.uri, (name, base) => isHost(hostOf(text(name)), text(base))],
  [nameForms.email, isMailbox],
  [nameForms.ip, isAddressIn],
  [nameForms.directory, isInDirectory],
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

function hostOf(uri: string): string {
  return URL.canParse(uri) ? new URL(uri).hostname : '';
}

function isMailbox(name: Uint8Array, base: Uint8Array): boolean {
  const [address, wanted] = [text(name), text(base)];
  if (wanted.includes('@')) return address === wanted;
  return isHost(address.slice(address.lastIndexOf('@') + 1), wanted);
}

function isInDirectory(name: Uint8Array, base: Uint8Array): boolean {
  const [parts, wanted] = [comparableName(name), comparableName(base)];
  return wanted.every((part, at) => part === parts[at]);
}

export function isSameName(one: Uint8Array, other: Uint8Array): boolean {
  return comparableName(one).join() === comparableName(other).join();
}

/** Normalises a name for comparison: ignores letter case, repeated blanks and the type of string (RFC 5280 7.1). */
function comparableName(name: Uint8Array): readonly string[] {
  return readAttributes(name).map((group) =>
    JSON.stringify(group.map(({ id, text: value }) => [id, value]))
      .toLowerCase()
      .replace(/\s+/g, ' '),
  );
}

function isHostName(name: string): boolean {
  return name.includes('.') && !/[\s@/:]/.test(name) && domainToASCII(name) !== '';
}
