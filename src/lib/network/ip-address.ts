import { isIP, SocketAddress } from 'node:net';

/** Reads an IP address as 4 or 16 bytes. One with a zone ("fe80::1%eth0") is invalid, because the bytes would lose it. */
export function readAddress(text: string): Uint8Array | undefined {
  const version = text.includes('%') ? 0 : isIP(text);
  if (version === 0) return undefined;
  if (version === 4) return Uint8Array.from(text.split('.'), Number);
  // The URL parser leaves at most one "::", and no dots.
  const [head = '', tail = ''] = withoutBrackets(new URL(`http://[${text}]`).hostname).split('::');
  const hexOf = (groups: string) =>
    groups.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, '0'));
  const last = hexOf(tail);
  return new Uint8Array(Buffer.from(hexOf(head).padEnd(32 - last.length, '0') + last, 'hex'));
}

/** Writes an address as RFC 5952 recommends. @throws RangeError */
export function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.length !== 16) throw new RangeError('An address has neither 4 nor 16 bytes');
  const groups = Buffer.from(bytes).toString('hex').match(/.{4}/g) ?? [];
  return new SocketAddress({ address: groups.join(':'), family: 'ipv6' }).address;
}

/** The one spelling of an address, in which IPv4 inside IPv6 is IPv4. Any other text stays as it is. */
export function canonicalAddress(text: string): string {
  const bytes = text.includes(':') ? readAddress(text) : undefined;
  return bytes === undefined ? text : unmapped(addressText(bytes));
}

/** An address from the system in its usual form. A socket for both versions reports IPv4 as IPv6 (RFC 4291 2.5.5.2). */
export function unmapped(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

/** The host of a URL as sockets take it. */
export function withoutBrackets(host: string): string {
  return host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host;
}

/** A host as it is written in a URL, or before a port. */
export function withBrackets(host: string): string {
  return isIP(host) === 6 ? `[${host}]` : host;
}
