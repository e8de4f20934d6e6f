import { isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { canonicalAddress, withoutBrackets } from './ip-address.ts';

const LABEL = /^(?!-)[a-z0-9-]{1,63}(?<!-)$/;
/** Matches a label with one "*", which is only allowed as the leftmost label (RFC 6125 6.4.3). */
const WILDCARD_LABEL = /^(?!-)[a-z0-9-]*\*[a-z0-9-]*(?<!-)$/;

/** A name as the DNS has it: in lower case, with other alphabets encoded in ASCII (UTS 46); "" if it can't be encoded. */
export function asciiHost(name: string): string {
  if (/^[\x21-\x7e]*$/.test(name)) return name.toLowerCase();
  // Node reads its input as the host of a URL, so it would drop or decode these. Encoding takes quadratic time.
  return name.length > 512 || /[\s/\\?#%]/.test(name) ? '' : domainToASCII(name);
}

/** The one spelling of a host name or IP address, for comparisons. It accepts any text, also a pattern with "*". */
export function canonicalHost(text: string): string {
  return canonicalAddress((asciiHost(text) || text.toLowerCase()).replace(/(?<=[^.])\.$/, ''));
}

/** Whether a host always means this machine. An IPv6 address may have brackets. */
export function isLoopback(host: string): boolean {
  const plain = canonicalAddress(withoutBrackets(host));
  return (
    plain === 'localhost' || plain === '::1' || (isIP(plain) === 4 && plain.startsWith('127.'))
  );
}

/** Reads a host name for a certificate, which may have a wildcard but no final dot; undefined if it is invalid. */
export function readHostName(name: string): string | undefined {
  // The name is validated after its conversion to ASCII, because other alphabets may be mapped to any ASCII text.
  const ascii = asciiHost(name);
  const [first = '', ...rest] = ascii.split('.');
  const isFirst = LABEL.test(first) || WILDCARD_LABEL.test(first);
  // Programs treat a name that ends in a number as an IP address (URL standard, "ends in a number").
  const isNumber = /^(?:\d+|0x[0-9a-f]*)$/.test(rest.at(-1) ?? first);
  const isHost = isFirst && !isNumber && rest.every((label) => LABEL.test(label));
  return isHost && ascii.length <= 253 ? ascii : undefined;
}

/** Splits an e-mail address into its parts as they are written; undefined without "@". A quoted user may contain one. */
export function readEmail(text: string): { user: string; host: string } | undefined {
  const at = text.lastIndexOf('@');
  return at < 0 ? undefined : { user: text.slice(0, at), host: text.slice(at + 1) };
}

/** The parts of a URI as they are written (RFC 3986 3). */
export interface Uri {
  readonly scheme: string;
  /** With its password. */
  readonly user: string | undefined;
  /** Undefined without "//", as in "urn:a". An IPv6 address has its brackets. */
  readonly host: string | undefined;
  readonly port: string | undefined;
  /** The path, query and fragment. */
  readonly rest: string;
}

const URI = /^([a-z][a-z\d+.-]*):(?:\/\/(?:([^/?#]*)@)?([^/?#]*?)(?::(\d*))?(?=[/?#]|$))?(.*)$/is;

/** Splits an absolute URI; undefined if it has no scheme. Unlike `URL`, it rewrites nothing. */
export function readUri(text: string): Uri | undefined {
  const [, scheme, user, host, port, rest = ''] = URI.exec(text) ?? [];
  return scheme === undefined ? undefined : { scheme, user, host, port, rest };
}
