import type { OutgoingHttpHeaders } from 'node:http2';
import { Duplex } from 'node:stream';
import type { PeerCertificate } from 'node:tls';
import { Metadata, type MethodDefinition, type StatusObject, status } from '@grpc/grpc-js';
import type { StreamingCall } from '../../../api/index.ts';
import { refusalStatus } from '../../../raft/index.ts';

/** The address and port of a caller, and its certificate, which TLS has verified. */
export interface PeerConnection {
  readonly address: string;
  readonly certificate: PeerCertificate | undefined;
}

/** A call of another node on this node's own HTTP/2 port, with the interface that gRPC's servers offer. */
export class IncomingCall extends Duplex {
  readonly #call: StreamingCall;
  readonly #method: MethodDefinition<unknown, unknown>;
  readonly #from: PeerConnection;
  readonly #messages;
  #trailers: OutgoingHttpHeaders | undefined;

  constructor(
    call: StreamingCall,
    method: MethodDefinition<unknown, unknown>,
    from: PeerConnection,
  ) {
    super({ objectMode: true });
    this.#call = call;
    this.#method = method;
    this.#from = from;
    this.#messages = call.messages();
    this.#messages.on('data', (bytes: Buffer) => this.#take(bytes));
    this.#messages.on('end', () => this.push(null));
    this.#messages.on('error', (error) => this.emit('error', refusalStatus(error)));
    // As in gRPC's servers, an error becomes the status of the call, and does not destroy the call before that is sent.
    this.on('error', (error) => {
      this.#trailers ??= trailersOf(error);
      this.end();
    });
    call.onClose(() => this.destroy());
  }

  getPeer(): string {
    return this.#from.address;
  }

  getAuthContext(): { readonly sslPeerCertificate?: PeerCertificate } {
    const { certificate } = this.#from;
    return certificate === undefined ? {} : { sslPeerCertificate: certificate };
  }

  override _read(): void {
    this.#messages.resume();
  }

  override _write(message: unknown, _: BufferEncoding, done: () => void): void {
    this.#call.send(this.#method.responseSerialize(message), () => done());
  }

  override _final(done: () => void): void {
    if (this.#trailers === undefined) this.#call.end();
    else this.#call.endWith(this.#trailers);
    done();
  }

  #take(bytes: Buffer): void {
    try {
      if (!this.push(this.#method.requestDeserialize(bytes))) this.#messages.pause();
    } catch {
      const details = 'The message of a node cannot be read; are the versions too far apart?';
      this.emit('error', { code: status.INTERNAL, details });
    }
  }
}

/** The trailers for an error. An error without a status is a bug, so its text is not sent. */
export function trailersOf(error: unknown): OutgoingHttpHeaders {
  const { code, details, metadata } = error as Partial<StatusObject>;
  const hasStatusCode = typeof code === 'number';
  return {
    ...(metadata ?? new Metadata()).getMap(),
    'grpc-status': hasStatusCode ? code : status.UNKNOWN,
    'grpc-message': encodeURI(hasStatusCode ? (details ?? '') : 'Unknown error'),
  };
}
