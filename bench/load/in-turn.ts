import { connect } from 'node:net';
import { type Load, VALUE_BYTES } from '../beside.ts';
import { cpuMicrosecondsOfTree } from '../measure.ts';
import { KEYS } from '../run-load.ts';
import { exchange, requestsOf } from './http1-requests.ts';

/** A turn has one request on each connection. */
const CONNECTIONS = 32;

/**
 * Sends the same requests to several servers in turn, for at least this time, and at least `passes` times for each key.
 * @returns the microseconds of processor time that each server takes for a request.
 */
export async function timesInTurn(
  loads: readonly Load[],
  seconds: number,
  passes = 1,
): Promise<number[]> {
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
    for (; sent < keys * passes || performance.now() < endMs; sent += CONNECTIONS)
      for (const { sockets, requestOf } of sides)
        await Promise.all(
          sockets.map((socket, at) => exchange(socket, requestOf((sent + at) % keys))),
        );
    return sides.map(({ pids, startUs }) => (cpuMicrosecondsOfTree(pids) - startUs) / sent);
  } finally {
    for (const socket of sides.flatMap(({ sockets }) => sockets)) socket.destroy();
  }
}
