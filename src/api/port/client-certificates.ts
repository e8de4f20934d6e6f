import { createHash } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

/** Maximum length of a client's certificate chain. */
const CHAIN_MAX = 8;
const CHAIN_BYTES_MAX = 32 * 1024;
const REMEMBERED_MAX = 1000;

/** The certificates of connected clients. */
export class ClientCertificates {
  /** The certificate chains by the address and port of their connection. */
  readonly #chains = new Map<string, readonly Uint8Array[]>();
  /** Recent chains by their leaf certificate, because a resumed TLS session presents only the leaf (RFC 8446 2.2). */
  readonly #remembered = new Map<string, readonly Uint8Array[]>();

  store(socket: TLSSocket): void {
    const chain = this.#whole(chainOf(socket));
    if (chain.length === 0) return;
    const connection = `${socket.remoteAddress}:${socket.remotePort}`;
    this.#chains.set(connection, chain);
    socket.once('close', () => {
      // The entry is removed only if it is still this connection's, because a new one may have reused the port.
      if (this.#chains.get(connection) === chain) this.#chains.delete(connection);
    });
  }

  #whole(chain: readonly Uint8Array[]): readonly Uint8Array[] {
    const [own] = chain;
    if (own === undefined) return chain;
    const name = createHash('sha256').update(own).digest('base64');
    if (chain.length === 1) return this.#remembered.get(name) ?? chain;
    if (this.#remembered.size >= REMEMBERED_MAX) this.#remembered.clear();
    this.#remembered.set(name, chain);
    return chain;
  }

  /** Returns a connection's certificate chain as DER, leaf first. Undefined if the client presented none. */
  of(connection: string): readonly Uint8Array[] | undefined {
    return this.#chains.size === 0 ? undefined : this.#chains.get(connection);
  }
}

function chainOf(socket: TLSSocket): readonly Uint8Array[] {
  const chain: Uint8Array[] = [];
  let bytes = 0;
  // This links all certificates in the order in which they were sent. `getPeerCertificate` keeps only one for each CA.
  let link = socket.getPeerX509Certificate();
  while (link !== undefined && chain.length < CHAIN_MAX) {
    bytes += link.raw.length;
    // An oversized chain counts as no certificate, because a part of it would be misleading.
    if (bytes > CHAIN_BYTES_MAX) return [];
    chain.push(link.raw);
    link = link.issuerCertificate;
  }
  return chain;
}
