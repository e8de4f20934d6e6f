import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

const TEXT = 'This port of Strongroom needs TLS. Use https:// instead of http://\n';
const RESPONSE = `HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: ${TEXT.length}\r\nconnection: close\r\n\r\n${TEXT}`;

/**
 * Answers a client whose handshake has failed because it sent plain HTTP. OpenSSL detects that anyway, so TLS clients
 * pay nothing. There is no redirect, because a program that followed it would keep sending its token unencrypted.
 */
export function refusePlainHttp(socket: TLSSocket & { readonly _parent?: Socket }): void {
  // Node keeps the TCP socket open during `tlsClientError`, but has no public name for it.
  socket._parent?.write(RESPONSE);
}
