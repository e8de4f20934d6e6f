import { connect, type Socket } from 'node:net';
import { type Load, VALUE_BYTES } from '../beside.ts';
import { cpuMicrosecondsOfTree } from '../measure.ts';
import { KEYS } from '../run-load.ts';
import { requestsOf, statusOfWhole } from './http1-requests.ts';

/** A turn has one request on each connection. */
const CONNECTIONS = 32;

/**
 * Sends the same requests to several servers in turn, for at least this time, and at least once for each key.
 * @returns the microseconds of processor time that each server takes for a request.
 */
export async function timesInTurn(loads: readonly Load[], seconds: number): Promise<number[]> {
  const sides = loads.map((load) => {
    const { hostname, port } = new URL(load.urls[0] ?? '');
    const open = () =>
      connect({ host: hostname, port: Number(port), noDelay: true }).setEncoding('latin1');
    return {
      pids: load.pids,
      startUs: cpuMicrosecondsOfTree(load.pids),
      requestOf: requestsOf({ headers: {}, valueBytes: VALUE_BYTES, ...load }),
      sockets: Array.from({ length: CONNECTIONS }, open),
    };
  });
  const keys = loads[0]?.keys ?? KEYS;
  const endMs = performance.now() + seconds * 1000;
  let sent = 0;
  try {
    for (; sent < keys || performance.now() < endMs; sent += CONNECTIONS)
      for (const { sockets, requestOf } of sides)
        await Promise.all(sockets.map((socket, at) => send(socket, requestOf((sent + at) % keys))));
    return sides.map(({ pids, startUs }) => (cpuMicrosecondsOfTree(pids) - startUs) / sent);
  } finally {
    for (const socket of sides.flatMap(({ sockets }) => sockets)) socket.destroy();
  }
}

function send(socket: Socket, request: string): Promise<void> {
  return new Promise((resolve, reject) => {
    let received = '';
    const onClose = () => reject(new Error('The server has closed a connection'));
    const onData = (text: string) => {
      received += text;
      const status = statusOfWhole(received);
      if (status === undefined) return;
      socket.off('data', onData).off('close', onClose);
      if (status === '200') resolve();
      else reject(new Error(`A request has failed with status ${status}`));
    };
    socket.on('data', onData).on('close', onClose);
    socket.write(request, 'latin1', (error) => error && reject(error));
  });
}
