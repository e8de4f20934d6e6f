import { isIP } from 'node:net';

/** The PROXY protocol, versions 1 and 2 (haproxy.org/download/2.8/doc/proxy-protocol.txt). */

const TEXT = 'PROXY ';
const TEXT_BYTES_MAX = 107;
const SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1');
const HEAD_BYTES = 16;
/** Maximum size of a version 2 header, with the optional fields that proxies add. */
const BODY_BYTES_MAX = 4096;
const VERSION_2 = 0x20;
const PROXIED = 0x21;
const TCP4 = 0x11;
const TCP6 = 0x21;

/** The result of parsing the PROXY header at the start of a connection. */
export type ProxyHeader =
  | { readonly kind: 'unfinished' | 'none' | 'malformed' }
  /**
   * `client` is the client's address and port, or undefined if the proxy connects on its own behalf, such as for a
   * health check.
   */
  | { readonly kind: 'read'; readonly bytes: number; readonly client: string | undefined };

export function readProxyHeader(bytes: Buffer): ProxyHeader {
  const start = bytes.toString('latin1', 0, TEXT.length);
  if (start === TEXT) return readText(bytes);
  const signature = bytes.subarray(0, SIGNATURE.length);
  if (signature.equals(SIGNATURE)) return readBinary(bytes);
  const isBegun =
    TEXT.startsWith(start) || SIGNATURE.subarray(0, signature.length).equals(signature);
  return { kind: isBegun ? 'unfinished' : 'none' };
}

function readText(bytes: Buffer): ProxyHeader {
  const line = bytes.toString('latin1', 0, TEXT_BYTES_MAX);
  const end = line.indexOf('\r\n');
  if (end < 0) return { kind: line.length < TEXT_BYTES_MAX ? 'unfinished' : 'malformed' };
  const [, family = '', source = '', , port = ''] = line.slice(0, end).split(' ');
  const read = { kind: 'read', bytes: end + 2 } as const;
  if (family === 'UNKNOWN') return { ...read, client: undefined };
  const isFit = family === `TCP${isIP(source)}` && /^\d{1,5}$/.test(port);
  return isFit ? { ...read, client: `${source}:${port}` } : { kind: 'malformed' };
}

function readBinary(bytes: Buffer): ProxyHeader {
  if (bytes.length < HEAD_BYTES) return { kind: 'unfinished' };
  const [command = 0, family] = [bytes[12], bytes[13]];
  const length = bytes.readUInt16BE(14);
  if ((command & 0xf0) !== VERSION_2 || length > BODY_BYTES_MAX) return { kind: 'malformed' };
  if (bytes.length < HEAD_BYTES + length) return { kind: 'unfinished' };
  const body = bytes.subarray(HEAD_BYTES, HEAD_BYTES + length);
  const read = { kind: 'read', bytes: HEAD_BYTES + length } as const;
  if (command !== PROXIED) return { ...read, client: undefined };
  if (family === TCP4 && length >= 12)
    return { ...read, client: `${body.subarray(0, 4).join('.')}:${body.readUInt16BE(8)}` };
  if (family === TCP6 && length >= 36) {
    const groups = Array.from({ length: 8 }, (_, at) => body.readUInt16BE(at * 2).toString(16));
    return { ...read, client: `${groups.join(':')}:${body.readUInt16BE(32)}` };
  }
  // The header has an address family other than IPv4 and IPv6, so the client is unknown.
  return { ...read, client: undefined };
}
