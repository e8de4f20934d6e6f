import { once } from 'node:events';
import { lstatSync } from 'node:fs';
import { chmod, mkdtemp, rename, rm } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream';
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { type Cancellation, CancelSource, errorMessage, StrongroomError } from '../../lib/index.ts';
import { withValidAuthority } from './valid-authority.ts';

export const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;

/** A unary method with encoded messages. The caller sees the message of its error. */
export type GrpcMethod = (request: Buffer, signal: Cancellation) => Promise<Uint8Array>;

/**
 * Serves methods on a Unix socket that only this user can open. It replaces the socket of a previous process.
 * Disposal waits for the calls in progress.
 * @throws StrongroomError `node.address-unavailable`
 */
export async function serveGrpc(
  socket: string,
  service: string,
  methods: Readonly<Record<string, GrpcMethod>>,
): Promise<AsyncDisposable> {
  const server = new Server({ 'grpc.max_receive_message_length': MESSAGE_BYTES_MAX });
  const same = (bytes: Buffer) => bytes;
  for (const [name, method] of Object.entries(methods))
    server.register(`/${service}/${name}`, handlerOf(method), same, same, 'unary');
  const listener = createServer();
  let folder: string | undefined;
  const stop = async () => {
    listener.close();
    await new Promise<void>((resolve) => server.tryShutdown(() => resolve()));
    if (folder !== undefined) await rm(folder, { recursive: true, force: true });
  };
  try {
    if (lstatSync(socket, { throwIfNoEntry: false })?.isFile() === true)
      throw new Error('it is a file, not a socket');
    // gRPC gets a socket of its own, because Node's HTTP/2 can crash if it is closed over a stream in JavaScript.
    folder = await mkdtemp(`${dirname(socket)}/.`);
    const inner = `${folder}/a`;
    const outer = `${folder}/b`;
    await new Promise<void>((resolve, reject) =>
      server.bindAsync(`unix:${inner}`, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      ),
    );
    // After a failure, both connections are closed, and the client connects again.
    listener.on('connection', (client) =>
      pipeline(client, withValidAuthority, connect(inner), client, () => client.destroy()),
    );
    // Node removes the path that it has bound when it stops. By then, the socket may be that of the next provider.
    await once(listener.listen(outer), 'listening');
    await chmod(outer, 0o600);
    await rename(outer, socket);
    return { [Symbol.asyncDispose]: stop };
  } catch (cause) {
    await stop();
    const message = `Cannot listen on ${socket}: ${errorMessage(cause)}`;
    throw new StrongroomError('node.address-unavailable', message, { cause });
  }
}

function handlerOf(method: GrpcMethod): handleUnaryCall<Buffer, Buffer> {
  return (call, respond) => {
    const cancel = new CancelSource();
    call.once('cancelled', () => cancel.abort('Cancelled by the caller'));
    method(call.request, cancel).then(
      (response) => respond(null, Buffer.from(response)),
      (error: unknown) =>
        respond({ code: status.FAILED_PRECONDITION, details: errorMessage(error) }),
    );
  };
}
