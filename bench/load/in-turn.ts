import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:tls';
import { type Load, VALUE_BYTES } from '../beside.ts';
import { cpuMicrosecondsOfTree } from '../measure.ts';
import { KEYS } from '../run-load.ts';
import { exchange, requestsOf, secretPath } from './http1-requests.ts';

/** A turn has this many requests at once. */
const IN_FLIGHT = 32;

/** A load over TLS. With `http2`, it reads secrets on one connection, or on a new one for each. */
export interface TurnLoad extends Load {
  readonly caFile: string;
  readonly http2?: 'open' | 'new';
}

interface Client {
  send(key: number, lane: number): Promise<unknown>;
  close(): void;
}

/**
 * Sends the same requests to several servers in turn, for at least this time, and at least `passes` times for each key.
 * @returns the microseconds of processor time that each server takes for a request.
 */
export async function timesInTurn(
  loads: readonly TurnLoad[],
  seconds: number,
  passes = 1,
): Promise<number[]> {
  const sides = loads.map((load) => ({
    pids: load.pids,
    startUs: cpuMicrosecondsOfTree(load.pids),
    client: load.http2 === undefined ? overHttp1(load) : overHttp2(load),
  }));
  const keys = loads[0]?.keys ?? KEYS;
  const endMs = performance.now() + seconds * 1000;
  let sent = 0;
  try {
    for (; sent < keys * passes || performance.now() < endMs; sent += IN_FLIGHT)
      for (const { client } of sides)
        await Promise.all(
          Array.from({ length: IN_FLIGHT }, (_, lane) => client.send((sent + lane) % keys, lane)),
        );
    return sides.map(({ pids, startUs }) => (cpuMicrosecondsOfTree(pids) - startUs) / sent);
  } finally {
    for (const { client } of sides) client.close();
  }
}

function overHttp1(load: TurnLoad): Client {
  const { hostname: host, port } = new URL(load.urls[0] ?? '');
  const ca = readFileSync(load.caFile);
  const open = () =>
    connect({ host, port: Number(port), ca })
      .setNoDelay()
      .setEncoding('latin1');
  const sockets = Array.from({ length: IN_FLIGHT }, open);
  const requestOf = requestsOf({ headers: {}, valueBytes: VALUE_BYTES, ...load });
  return {
    send: (key, lane) => exchange((sockets[lane] ??= open()), requestOf(key)),
    close() {
      for (const socket of sockets) socket.destroy();
    },
  };
}

function overHttp2({ urls: [url = ''], caFile, headers, http2 }: TurnLoad): Client {
  const ca = readFileSync(caFile);
  const shared = http2 === 'open' ? connectHttp2(url, { ca }) : undefined;
  const read = async (session: ClientHttp2Session, key: number) => {
    const stream = session.request({ ':path': secretPath(key), ...headers }).resume();
    const [[response]] = await Promise.all([once(stream, 'response'), once(stream, 'close')]);
    if (response[':status'] !== 200) throw new Error(`A read got status ${response[':status']}`);
    if (session !== shared) session.close();
  };
  return {
    send: (key) => read(shared ?? connectHttp2(url, { ca }), key),
    close: () => shared?.close(),
  };
}
