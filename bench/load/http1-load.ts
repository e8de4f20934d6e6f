/**
 * A load generator for the HTTP API on bare sockets. Each connection has one request in flight. Requests and
 * answers are plain text, because an HTTP client would cost more than the server. It takes the same plan as
 * http2-load.ts, and prints the same result.
 *
 * Usage: echo '{"urls":…,"call":"http.get","connections":64,"seconds":5,…}' | node http1-load.ts
 */
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { connect as connectSecurely } from 'node:tls';
import { type HttpCall, type HttpPlan, requestsOf, statusOfWhole } from './http1-requests.ts';
import { runProgram, type Tally } from './measured-load.ts';

/** Sends the next request as soon as the last one is answered. */
function keepAsking(plan: HttpPlan, tally: Tally, socket: Socket): Promise<void> {
  const requestOf = requestsOf(plan);
  return new Promise((resolve) => {
    let heard = '';
    let askedAt = 0;
    const ask = () => {
      if (tally.stopped) {
        socket.destroy();
        return;
      }
      askedAt = performance.now();
      socket.write(requestOf(tally.nextKey()), 'latin1');
    };
    socket.setNoDelay(true);
    socket.setEncoding('latin1');
    socket.on('data', (text: string) => {
      heard += text;
      const status = statusOfWhole(heard);
      if (status === undefined) return;
      heard = '';
      tally.note(performance.now() - askedAt, status === '200' ? undefined : `status ${status}`);
      ask();
    });
    socket.on('error', (error) => tally.fail(error.message));
    socket.on('close', () => resolve());
    ask();
  });
}

await runProgram<HttpCall, Socket>({
  connect(url, { caFile }) {
    const { hostname: host, port, protocol } = new URL(url);
    const ca = caFile === undefined ? {} : { ca: readFileSync(caFile) };
    return new Promise((resolve, reject) => {
      const socket: Socket =
        protocol === 'https:'
          ? connectSecurely({ host, port: Number(port), ...ca }, () => resolve(socket))
          : connect(Number(port), host, () => resolve(socket));
      socket.once('error', reject);
    });
  },
  generate: (plan, tally, sockets) =>
    Promise.all(sockets.map((socket) => keepAsking(plan, tally, socket))),
});
