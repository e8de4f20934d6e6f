import type { Socket } from 'node:net';
import type { ClientAddresses } from './client-addresses.ts';
import { readProxyHeader } from './proxy-protocol.ts';

/** The first bytes of an HTTP/2 client (RFC 9113 3.4). No method of HTTP/1.1 begins like this. */
const PREFACE = 'PRI';

/**
 * Recognises HTTP/2 on a plain-text connection by its first bytes, and puts them back. The callback never
 * runs for a silent connection.
 */
export function whenSpoken(socket: Socket, onProtocol: (isHttp2: boolean) => void): void {
  peek(socket, (received) => {
    const start = received.toString('latin1', 0, PREFACE.length);
    if (start.length < PREFACE.length && PREFACE.startsWith(start)) return undefined;
    return { taken: 0, go: () => onProtocol(start === PREFACE) };
  });
}

/** Reads the PROXY header, which names the client, and then lets the client begin. */
export function whenRelayed(socket: Socket, addresses: ClientAddresses, begin: () => void): void {
  const relay = addresses.relayOf(socket);
  if (relay === 'refused') {
    socket.destroy();
    return;
  }
  peek(socket, (received) => {
    const header = readProxyHeader(received);
    if (header.kind === 'unfinished') return undefined;
    if (header.kind === 'none') return { taken: 0, go: begin };
    if (header.kind !== 'read') return { taken: 0, go: () => socket.destroy() };
    const { bytes, client } = header;
    if (relay === 'believed' && client !== undefined) addresses.announce(socket, client);
    return { taken: bytes, go: begin };
  });
}

/**
 * Reads the first bytes of a connection, and puts back those that `judge` doesn't use.
 * @param judge returns undefined if it needs more bytes.
 */
function peek(
  socket: Socket,
  judge: (received: Buffer) => { readonly taken: number; readonly go: () => void } | undefined,
): void {
  let received = Buffer.alloc(0);
  const listen = () => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return;
    received = Buffer.concat([received, bytes]);
    const judged = judge(received);
    if (judged === undefined) return;
    socket.off('readable', listen);
    if (received.length > judged.taken) socket.unshift(received.subarray(judged.taken));
    judged.go();
  };
  socket.on('readable', listen);
}
