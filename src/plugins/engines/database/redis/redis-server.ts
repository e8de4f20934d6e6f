import type { RedisClientType } from '@redis/client';
import { type Server } from '../../../../formats/connection-strings/index.ts';
import { type Reach, serverNameOf } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import type { Details } from '../connection-fields.ts';
import { codeOf, failureOf } from './failures.ts';

const CONNECT_MS = 5_000;

type Client = Pick<RedisClientType, 'sendCommand' | 'isReady' | 'destroy'>;

/** The kinds of replies that the vault's Redis commands can get. */
export type Reply = string | number | null | readonly Reply[];

/** A client for one Redis server, with one open connection. */
export class RedisServer implements Disposable {
  readonly name: string;
  readonly #node: Server;
  readonly #details: Details;
  readonly #isEncrypted: boolean;
  readonly #login: Login;
  readonly #reach: Reach;
  #client: Promise<Client> | undefined;

  constructor(node: Server, isEncrypted: boolean, details: Details, login: Login, reach: Reach) {
    this.#reach = reach;
    this.name = `${node.host}:${node.port}`;
    this.#node = node;
    this.#isEncrypted = isEncrypted;
    this.#details = details;
    this.#login = login;
  }

  /** Sends a command to Redis. @param words its parts that are safe to show. @throws StrongroomError */
  async send(
    what: string,
    command: readonly string[],
    signal: AbortSignal,
    words: readonly string[] = [],
  ): Promise<Reply> {
    try {
      signal.throwIfAborted();
      const stored = await this.#readyClient();
      try {
        if (stored !== undefined) return await answered(stored, command, signal);
      } catch (error) {
        // The server may have closed the idle connection. A retry is safe, because all commands here can run twice.
        if (codeOf(error) !== undefined || signal.aborted) throw error;
      }
      return await answered(await this.#opened(), command, signal);
    } catch (error) {
      throw failureOf(`${what} at ${this.name}`, error, words);
    }
  }

  /** Opens a new connection to test a login. @throws the driver's error. */
  async enter(login: Login): Promise<void> {
    const client = await this.#connect(login);
    client.destroy();
  }

  [Symbol.dispose](): void {
    this.#client?.then((client) => client.destroy()).catch(() => {});
  }

  async #readyClient(): Promise<Client | undefined> {
    const stored = await this.#client?.catch(() => undefined);
    return stored?.isReady === true ? stored : undefined;
  }

  async #opened(): Promise<Client> {
    const client = this.#connect(this.#login);
    this.#client = client;
    return await client;
  }

  async #connect({ username, password }: Login): Promise<Client> {
    const { default: driver } = await import('@redis/client');
    const { host, port } = this.#node;
    const { caCert, tlsCa, insecureTls } = this.#details;
    // `tls_ca` is accepted as well as `ca_cert`, because other databases use that name.
    const ca = caCert || tlsCa;
    const tls = {
      tls: true,
      servername: serverNameOf(host),
      rejectUnauthorized: !insecureTls,
      ...(ca === '' ? {} : { ca }),
    } as const;
    const client = driver.createClient({
      username: username || 'default',
      password,
      // The older protocol RESP2 is used, because logging in with RESP3 needs more rights.
      RESP: 2,
      disableOfflineQueue: true,
      disableClientInfo: true,
      socket: {
        ...this.#reach.to(host),
        port,
        connectTimeout: CONNECT_MS,
        reconnectStrategy: false,
        ...(this.#isEncrypted ? tls : {}),
      },
    });
    client.on('error', () => {});
    // A separate timer covers the login, because the driver's own timeout ends once it is connected, and some servers
    // then never answer.
    const timer = setTimeout(() => client.destroy(), CONNECT_MS);
    try {
      await client.connect();
    } finally {
      clearTimeout(timer);
    }
    return client as unknown as Client;
  }
}

async function answered(
  client: Client,
  command: readonly string[],
  signal: AbortSignal,
): Promise<Reply> {
  // A cancelled request closes the connection, because its late reply would be taken for the next one.
  const stop = () => {
    if (client.isReady) client.destroy();
  };
  signal.addEventListener('abort', stop, { once: true });
  try {
    return (await client.sendCommand([...command])) as Reply;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
