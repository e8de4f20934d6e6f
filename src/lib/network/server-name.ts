/**
 * The server name that a TLS client sends (SNI). Node sends none by itself, and servers that share an address need it.
 * It is never an IP address, and has no final dot (RFC 6066 3).
 */
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import { asciiHost } from './host-name.ts';
import { withoutBrackets } from './ip-address.ts';

/** The value of `servername` for a host; "" for an IP address, so that Node sends none and checks `host`. */
export function serverNameOf(host: string): string {
  return /:|^[\d.]+$/.test(host) ? '' : asciiHost(host).replace(/\.$/, '');
}

/** Asks for the certificate of one name, and checks it for another. Either may be an IP address. */
export function serverNameOptions(requested: string, checked = requested): ConnectionOptions {
  const host = serverNameOf(checked) || withoutBrackets(checked);
  return {
    servername: serverNameOf(requested),
    checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate),
  };
}

/** gRPC always sends a name, so an IP address gets a placeholder. The credentials must check the certificate themselves. */
export function grpcServerName(host: string): { 'grpc.ssl_target_name_override': string } {
  const name = serverNameOf(host) || 'localhost';
  return { 'grpc.ssl_target_name_override': name };
}
