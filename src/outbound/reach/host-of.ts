import { isIP } from 'node:net';

/** Stands for all Unix sockets. A driver opens only those in its own settings. */
const SOCKET = '/';

/**
 * The host of an address in its usual spelling, without brackets; undefined if there is none.
 * @param address a URL, "host:port", or the absolute path of a socket.
 */
export function hostOf(address: string): string | undefined {
  if (address.startsWith('/')) return SOCKET;
  const authority = address.trim().replace(/^\w+:\/\//, '');
  // Drivers write IPv6 addresses without brackets. The scheme makes the parser normalise "127.1".
  const url = [`http://${authority}`, `http://[${authority.replace(/(?:%.*)?:\d+$/, '')}]`].find(
    (one) => URL.canParse(one),
  );
  return url && new URL(url).hostname.replace(/^\[|[\].]$/g, '');
}

/** The IP addresses that a host has without a lookup, or `SOCKET`. */
export function fixedAddressesOf(host: string): readonly string[] {
  if (host === 'localhost') return ['127.0.0.1', '::1'];
  return host === SOCKET || isIP(host) !== 0 ? [host] : [];
}
