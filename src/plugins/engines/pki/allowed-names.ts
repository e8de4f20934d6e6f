import { isIP } from 'node:net';
import type { AltNames, OtherName } from '../../../formats/x509/index.ts';
import {
  asciiHost,
  canonicalAddress,
  invalidRequest,
  isLike,
  Networks,
  readHostName,
  StrongroomError,
} from '../../../lib/index.ts';
import { filledTemplate, type ProcedureContext } from '../../../vault/index.ts';
import type { Role } from './role-fields.ts';

/** The requester of a certificate, for roles that allow names based on who asks. */
export interface Requester {
  readonly displayName: string;
  readonly identity: ProcedureContext['caller']['identity'];
}

/** The names that a request wants in a certificate, before the role has allowed them. */
export interface WantedNames {
  /** The requested common name; "" for none. */
  readonly commonName: string;
  /** Whether the common name is added to the alternative names, where most programs look for it. */
  readonly isCommonNameAlt: boolean;
  readonly altNames: AltNames;
}

/** The names exactly as they were checked and will appear in the certificate. */
export interface AllowedNames {
  readonly commonName: string;
  readonly altNames: AltNames;
}

/**
 * Checks each name against the role. Host names are compared and written in the form of the domain name system:
 * lowercase, with other alphabets encoded in ASCII.
 *
 * @throws StrongroomError `request.invalid` naming the first one that is not allowed.
 */
export function allowNames(role: Role, wanted: WantedNames, requester: Requester): AllowedNames {
  const domains = new Domains(role, requester);
  const { commonName, altNames } = wanted;
  if (commonName === '' && role.requireCn)
    throw invalidRequest(
      'The role requires a common name: send common_name, or a signing request that has one',
    );
  if (/\p{Cc}/u.test(commonName)) throw refused(`common name ${quotedName(commonName)}`);
  if (commonName !== '' && !isCommonNameAllowed(role, commonName, domains))
    throw refused(`common name ${quotedName(commonName)}${isValidName(commonName) ? '' : INVALID}`);
  const inSans = wanted.isCommonNameAlt ? [commonName] : [];
  const isAddress = (name: string) => isIP(name) !== 0;
  const isEmail = (name: string) => name.includes('@') && !/\s/.test(name);
  // Only a common name may be free text. It is then left out of the alternative names.
  const dns = [...inSans.filter((name) => readHostName(name) !== undefined), ...altNames.dns]
    .filter((name) => !isAddress(name))
    .map((name) => {
      const host = role.enforceHostnames ? readHostName(name) : readDnsName(name);
      if (host !== undefined && domains.allow(host)) return host;
      throw refused(`host name ${quotedName(name)}${host === undefined ? INVALID : ''}`);
    });
  const emails = [...inSans.filter(isEmail), ...altNames.emails].map((name) => {
    const address = emailOf(name);
    if (address !== undefined && domains.allow(address)) return address;
    throw refused(`email address ${quotedName(name)}${address === undefined ? INVALID : ''}`);
  });
  // Some programs would accept an IP address among the host names, so it is checked as an address.
  const ips = [...inSans, ...altNames.dns].filter(isAddress).concat(altNames.ips);
  if (isAddress(commonName)) allowAddresses(role, [commonName]);
  return {
    commonName,
    altNames: {
      dns: unique(dns),
      emails: unique(emails),
      ips: allowAddresses(role, unique(ips.map(canonicalAddress))),
      uris: allowUris(role, unique(altNames.uris), requester),
      others: allowOthers(role, altNames.others),
    },
  };
}

const INVALID = ': it is not valid in a certificate, so programs would read it differently';

/** Whether a common name is valid in a certificate, or is free text that no program takes for a host, mailbox or address. */
const isValidName = (name: string): boolean =>
  /\s/.test(name) ||
  !/[.@]|^\d+$/.test(name) ||
  Boolean(readHostName(name) ?? emailOf(name) ?? isIP(name));

function isCommonNameAllowed(role: Role, name: string, domains: Domains): boolean {
  const kinds = role.cnValidations;
  if (kinds.length === 1 && kinds[0] === 'disabled') return true;
  const isEmail = name.includes('@');
  if (kinds.length > 0 && !kinds.includes(isEmail ? 'email' : 'hostname')) return false;
  const known = isEmail ? emailOf(name) : isIP(name) === 0 ? readHostName(name) : name;
  if (known !== undefined) return domains.allow(known);
  // A common name with free text is harmless, because no program accepts it as a host name.
  return !role.enforceHostnames && !name.includes('*') && domains.allow(name.toLowerCase());
}

/** Like `readHostName`, but also for the names with "_" that Windows domains and services have. */
export function readDnsName(name: string): string | undefined {
  return readHostName(name.replaceAll('_', 'x')) && (asciiHost(name) || undefined);
}

/** Normalizes the host of an e-mail address; undefined if the address is invalid. */
export function emailOf(name: string): string | undefined {
  const [user = '', domain = '', ...more] = name.split('@');
  const host = readHostName(domain);
  const isUser = /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}$/.test(user);
  return isUser && more.length === 0 && host !== undefined && !host.includes('*')
    ? `${user}@${host}`
    : undefined;
}

/** Matches host names and e-mail addresses against a role. */
class Domains {
  readonly #role: Role;
  readonly #requester: Requester;

  constructor(role: Role, requester: Requester) {
    this.#role = role;
    this.#requester = requester;
  }

  /** Whether the role allows a host name or e-mail address, which must already be normalized. */
  allow(name: string): boolean {
    const role = this.#role;
    const host = name.slice(name.indexOf('@') + 1);
    const isWildcard = host.includes('*');
    if (isWildcard && !role.allowWildcardCertificates) return false;
    if (role.allowAnyName) return true;
    // A wildcard is only below a domain if all names that it matches are.
    const covered = isWildcard ? host.slice(host.indexOf('.') + 1) : host;
    const isBelow = (domain: string) =>
      host.endsWith(`.${domain}`) && (!isWildcard || `.${covered}`.endsWith(`.${domain}`));
    const isOf = (domain: string) =>
      (role.allowBareDomains && (host === domain || name.toLowerCase() === domain)) ||
      (role.allowSubdomains && isBelow(domain));
    const isLocal = ['localhost', 'localdomain'].some(
      (local) => host === local || (role.allowSubdomains && isBelow(local)),
    );
    if (role.allowLocalhost && isLocal) return true;
    const { displayName } = this.#requester;
    const hasName = role.allowTokenDisplayname && displayName !== '';
    if (hasName && (name === displayName || isOf(displayName.toLowerCase()))) return true;
    const listed = role.allowedDomains.map(dnsFormOf);
    return filled(listed, role.allowedDomainsTemplate, this.#requester)
      .map((domain) => domain.toLowerCase())
      .some((domain) => domain !== '' && (isOf(domain) || this.#isLike(domain, name, host)));
  }

  #isLike(pattern: string, name: string, host: string): boolean {
    const isPattern = this.#role.allowGlobDomains && pattern.includes('*');
    return isPattern && isLike(pattern, pattern.includes('@') ? name : host);
  }
}

/** Converts a role's domain, unless that could change what a template or a "*" matches. */
function dnsFormOf(domain: string): string {
  const ascii = asciiHost(domain);
  const written = domain.split('.');
  const keepsPatterns = ascii
    .split('.')
    .every((one) => !one.includes('*') || written.includes(one));
  return ascii !== '' && keepsPatterns && !domain.includes('{{') ? ascii : domain;
}

/** Fills in the identity templates of a role's patterns. A template without a value allows nothing. */
function filled(
  patterns: readonly string[],
  isTemplate: boolean,
  requester: Requester,
): readonly string[] {
  if (!isTemplate) return patterns;
  return patterns.flatMap((pattern) => filledTemplate(pattern, requester.identity) ?? []);
}

function allowAddresses(role: Role, addresses: readonly string[]): readonly string[] {
  if (addresses.length === 0) return [];
  if (!role.allowIpSans) throw invalidRequest('The role allows no IP addresses');
  const networks = new Networks(role.allowedIpSansCidr);
  for (const address of addresses) {
    // An IPv6 address with a zone index is rejected, because the index only has a meaning on one machine.
    if (isIP(address) === 0 || address.includes('%'))
      throw invalidRequest(`${JSON.stringify(address)} is not an IP address`);
    if (role.allowedIpSansCidr.length > 0 && !networks.has(address))
      throw invalidRequest(`The role does not allow the IP address ${address}`);
  }
  return addresses;
}

function allowUris(role: Role, uris: readonly string[], requester: Requester): readonly string[] {
  if (uris.length === 0) return [];
  if (role.allowedUriSans.length === 0) throw invalidRequest('The role allows no URIs');
  const patterns = filled(role.allowedUriSans, role.allowedUriSansTemplate, requester);
  for (const uri of uris) {
    requirePlainUri(uri);
    const isAllowed = patterns.some(
      // A URI with a user name needs a pattern with one, because otherwise a pattern for the host could match the user
      // name.
      (pattern) =>
        isLikeUri(pattern, uri) && (pattern === '*' || pattern.includes('@') || !hasUser(uri)),
    );
    if (!isAllowed) throw invalidRequest('The role does not allow this URI');
  }
  return uris;
}

/** Programs may read "a/../b" as another path than the one that was allowed. @throws StrongroomError `request.invalid` */
export function requirePlainUri(uri: string): void {
  const isWritten = /^[a-z][a-z0-9+.-]*:[\x21-\x7e]+$/i.test(uri) && !/["<>\\^`{|}]/.test(uri);
  if (!isWritten || /(?:^|[/:])(?:\.|%2e){1,2}(?:[/?#]|$)/i.test(uri))
    throw invalidRequest(
      `${JSON.stringify(uri)} is not an absolute URI without relative parts and in ASCII, so programs would read it differently`,
    );
}

/**
 * Whether a URI matches a pattern. The host is compared separately, because "https://*.example.com" must not allow
 * "https://example.org/?.example.com".
 */
function isLikeUri(pattern: string, uri: string): boolean {
  const host = /^[^/?#]*\/\/[^/?#]*/.exec(uri)?.[0];
  if (host === undefined) return isLike(pattern, uri);
  const [ofHost = ''] = /^(?:[^/?#]*\/\/)?[^/?#]*/.exec(pattern) ?? [];
  const rest = pattern.slice(ofHost.length);
  // A "*" at the end of the host also matches the beginning of the path.
  const ofRest = ofHost.endsWith('*') ? `*${rest}` : rest;
  return isLike(ofHost, host) && isLike(ofRest, uri.slice(host.length));
}

const hasUser = (uri: string) => /^[^/]*\/\/[^/?#]*@/.test(uri);

function allowOthers(role: Role, names: readonly OtherName[]): readonly OtherName[] {
  requireTexts(names);
  const { allowedOtherSans: allowed } = role;
  if (allowed.length === 1 && allowed[0] === '*') return names;
  const patterns = allowed.map(otherNameOf);
  for (const { id, value } of names) {
    const ofId = patterns.filter((pattern) => pattern.id === id);
    if (ofId.length === 0) throw invalidRequest(`The role allows no other names of type ${id}`);
    if (!ofId.some((pattern) => isLike(pattern.value, value)))
      throw invalidRequest(
        `The role does not allow the other name ${quotedName(value)} of type ${id}`,
      );
  }
  return names;
}

/** @throws StrongroomError `request.invalid` for an other name that no role or policy could compare. */
export function requireTexts(names: readonly OtherName[]): void {
  const binary = names.find(({ isBinary }) => isBinary);
  if (binary !== undefined)
    throw invalidRequest(
      `The other name of type ${binary.id} is not a string, so it cannot be checked`,
    );
}

/** Parses a name such as "1.2.3;UTF8:text". @throws StrongroomError `request.invalid` */
export function otherNameOf(text: string): OtherName {
  const [, id = '', kind = '', value = ''] = /^([^;]*);([^:]*):(.*)$/s.exec(text) ?? [];
  if (!/^\d+(?:\.\d+)+$/.test(id) || !/^utf-?8$/i.test(kind))
    throw invalidRequest(`An other name must have the form OID;UTF8:TEXT, not ${quotedName(text)}`);
  return { id, value };
}

/** Whether a text matches one of the patterns, where "*" is any text. */
export function isListed(patterns: readonly string[], text: string): boolean {
  return patterns.some((pattern) => pattern !== '' && isLike(pattern, text));
}

const unique = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

/** Makes a name from a request safe to print in a message and on a terminal. */
export function quotedName(name: string): string {
  return name.slice(0, 256).replace(/[\p{Cc}\p{Cf}]/gu, '?');
}

function refused(what: string): StrongroomError {
  return invalidRequest(`The role does not allow the ${what}`);
}
