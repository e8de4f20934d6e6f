import { once } from 'node:events';
import { createSecureServer, type ServerHttp2Stream } from 'node:http2';
import { join } from 'node:path';
import { type Clock, RequestPace, readBody, StrongroomError } from '../../../lib/index.ts';
import type { PluginProcess } from './plugin-process.ts';
import { MESSAGE_BYTES_MAX } from './wire.ts';

/** Answers a call of a plug-in. Both messages have the prefix of gRPC. */
export type Callback = (request: Buffer) => Buffer | Promise<Buffer>;

const CALLS_MAX = 32;
const CONNECTIONS_MAX = 4;
/** A plug-in that calls more often has to wait. Each 4 KiB of a message count as another call. */
const PACE = { perSecondMax: 2000, savedMs: 1000 };
const BYTES_OF_CALL = 4096;
const [UNKNOWN, UNIMPLEMENTED] = [2, 12];

/**
 * Serves the calls of one plug-in until it ends. They name no mount, so the socket and its certificate decide which data
 * they reach.
 * @returns the path of the socket.
 */
export async function serveCallbacks(
  process: PluginProcess,
  { clock }: { readonly clock: Clock },
  methods: ReadonlyMap<string, Callback>,
): Promise<string> {
  const pace = new RequestPace(PACE, clock);
  const wait = async (bytes: number) => {
    for (let left = bytes; left > 0 && process.isRunning; left -= BYTES_OF_CALL) await pace.turn();
  };
  const server = createSecureServer({
    ...process.tls,
    requestCert: true,
    rejectUnauthorized: true,
    settings: { maxConcurrentStreams: CALLS_MAX },
  });
  server.maxConnections = CONNECTIONS_MAX;
  let waiting = 0;
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    // Calls that the plug-in has cancelled no longer count for HTTP/2, but may still wait here.
    if (waiting >= CALLS_MAX * CONNECTIONS_MAX) {
      stream.destroy();
      return;
    }
    const name = headers[':path'] ?? '';
    const answer = async () => {
      const request = await readBody(stream, MESSAGE_BYTES_MAX);
      if (request === undefined) return;
      await wait(request.length + 1);
      const method = process.isRunning ? methods.get(name) : undefined;
      if (method === undefined) return fail(stream, UNIMPLEMENTED, `${name} is not supported`);
      const response = await method(request);
      await wait(response.length - BYTES_OF_CALL);
      if (stream.closed || stream.destroyed) return;
      stream.respond(HEADERS, { waitForTrailers: true });
      stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      stream.end(response);
    };
    waiting++;
    answer()
      .catch((error: unknown) =>
        fail(stream, UNKNOWN, error instanceof StrongroomError ? error.message : 'invalid request'),
      )
      .finally(() => waiting--)
      .catch(() => stream.destroy());
  });
  const path = join(process.sockets, 'node');
  server.on('error', () => process.kill('its callbacks could not be served'));
  await once(server.listen(path), 'listening');
  void process.ended.then(() => server.close());
  return path;
}

const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };

function fail(stream: ServerHttp2Stream, status: number, text: string): void {
  if (stream.closed || stream.destroyed) return;
  const trailers = { 'grpc-status': status, 'grpc-message': encodeURIComponent(text) };
  stream.respond({ ...HEADERS, ...trailers }, { endStream: true });
}
