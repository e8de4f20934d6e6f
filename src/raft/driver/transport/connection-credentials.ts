import { ChannelCredentials } from '@grpc/grpc-js';

/** The part of a socket that this file needs. */
interface Connection {
  readonly bytesRead: number;
  destroy(): void;
}

/** Credentials of one channel that also give access to its connection, which gRPC does not expose. */
export class ConnectionCredentials extends ChannelCredentials {
  readonly #credentials: ChannelCredentials;
  readonly #sockets = new Set<Connection>();
  #hasEnded = false;

  constructor(credentials: ChannelCredentials) {
    super();
    this.#credentials = credentials;
  }

  /** The bytes that the peer has sent, which show progress before a large response is complete. */
  get bytesRead(): number {
    let bytes = 0;
    for (const socket of this.#sockets) bytes += socket.bytesRead;
    return bytes;
  }

  /**
   * Ends a connection attempt. gRPC would continue an abandoned one through the whole handshake. After a partition
   * there are many such attempts, and they would delay the one that both nodes need.
   */
  end(): void {
    this.#hasEnded = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  override _isSecure(): boolean {
    return this.#credentials._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    ...channel: Parameters<ChannelCredentials['_createSecureConnector']>
  ): ReturnType<ChannelCredentials['_createSecureConnector']> {
    const connector = this.#credentials._createSecureConnector(...channel);
    return {
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => connector.destroy(),
      connect: (socket) => {
        this.#sockets.add(socket);
        if (!this.#hasEnded) return connector.connect(socket);
        socket.destroy();
        return Promise.reject(new Error('The connection attempt was abandoned'));
      },
    };
  }
}
