import { domainToUnicode } from 'node:url';
import {
  canonicalHost,
  canonicalNetwork,
  hex,
  readAddress,
  readEmail,
  readUri,
} from '../../lib/index.ts';

const DEFAULT_PORTS = new Map(Object.entries({ http: 80, https: 443, ldap: 389, ldaps: 636 }));
const TIME = /^\d{4}-\d\d-\d\dt\d\d:\d\d:\d\d(?:\.\d+)?(?:z|[+-]\d\d:\d\d)$/;

/**
 * The spellings in which a denial compares a text, the plainest one last. Many values are stored or certified as they
 * were sent, and it is another program that ignores their case, a final dot or the form of an address. So these apply
 * to every field, also to one that will be added. Rules that allow never use them, because two such values may differ.
 */
export function spellingsOf(text: string): readonly string[] {
  if (/^[\w-]*$/.test(text)) return [text, text.toLowerCase()];
  const plain = text
    .replace(/\p{Default_Ignorable_Code_Point}/gu, '')
    .normalize('NFKC')
    .replace(/\s+/g, ' ')
    .trim()
    .toLowerCase();
  // A pattern such as "пример*" only matches the letters, and "xn--*" only their encoding.
  return [
    text,
    plain,
    ...inFull(plain),
    withHost(plain, unicodeHost),
    withHost(plain, canonicalHost),
  ];
}

/** An IPv6 address with all its groups, for patterns such as "fd00:0:0:*" and "2001:0db8:*". */
function inFull(text: string): readonly string[] {
  const bytes = readAddress(text);
  if (bytes?.length !== 16) return [];
  const full = hex(bytes).replace(/.{4}(?=.)/g, '$&:');
  return [full, full.replace(/\b0{1,3}/g, '')];
}

/** Rewrites a time, network, URI, e-mail address, host or path. */
function withHost(text: string, hostOf: (host: string) => string): string {
  if (TIME.test(text)) return new Date(text).toJSON() ?? text;
  const uri = readUri(text);
  if (uri?.host !== undefined) {
    const { scheme, user, host, rest } = uri;
    const port = Number(uri.port) === DEFAULT_PORTS.get(scheme) ? 0 : Number(uri.port);
    // URLs have more forms of an address, such as "127.1" and "%61.example".
    const url = `http://${host}`;
    const parsed = host.length <= 512 && URL.canParse(url) ? new URL(url).hostname : host;
    const authority = `${user ? `${user}@` : ''}${hostOf(parsed)}${port ? `:${port}` : ''}`;
    return `${scheme}://${authority}${rest.replace(/\/$/, '')}`;
  }
  const email = readEmail(text);
  if (email !== undefined) return `${email.user}@${hostOf(email.host)}`;
  return canonicalNetwork(text) ?? hostOf(text.replace(/^\/|\/$/g, ''));
}

function unicodeHost(host: string): string {
  const ascii = canonicalHost(host);
  return (/^[\w*.-]{1,253}$/.test(ascii) && domainToUnicode(ascii)) || ascii;
}
