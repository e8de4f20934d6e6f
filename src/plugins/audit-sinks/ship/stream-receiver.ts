import { connect as connectPlain, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { connect as connectTls } from 'node:tls';
import { caOption, serverNameOf } from '../../../lib/index.ts';
import { type Ending, type Receiver, type ReceiverAddress, undelivered } from './receiver.ts';

const CONNECT_MS_MAX = 5_000;
const CLOSE_MS_MAX = 1_000;
const NEWLINE = 0x0a;
/** Facility authpriv, severity informational (RFC 5424 6.2.1). */
const PRIORITY = 10 * 8 + 6;
const TIME = /"time":"([^"]{20,30})"/;

/** Sends records unchanged over a connection, one per line. */
export function socketReceiver(address: ReceiverAddress): Receiver {
  return new StreamReceiver(address, (lines) => lines);
}

/** Sends each record as a syslog message (RFC 5424), preceded by its length (RFC 6587 3.4.1). */
export function syslogReceiver(address: ReceiverAddress): Receiver {
  const host = hostname().replace(/[^\x21-\x7e]/g, '') || '-';
  return new StreamReceiver(address, (lines) => {
    const messages: Buffer[] = [];
    for (let start = 0; start < lines.length; ) {
      const end = lines.indexOf(NEWLINE, start);
      const line = lines.subarray(start, end);
      const [, time = '-'] = TIME.exec(line.toString('latin1', 0, 512)) ?? [];
      const head = `<${PRIORITY}>1 ${time} ${host} strongroom ${process.pid} audit - `;
      messages.push(Buffer.from(`${head.length + line.length} ${head}`), line);
      start = end + 1;
    }
    return Buffer.concat(messages);
  });
}

class StreamReceiver implements Receiver {
  readonly confirms = false;
  readonly #address: ReceiverAddress;
  readonly #framed: (lines: Buffer) => Buffer;
  #socket: Socket | undefined;
  #hadError = false;

  constructor(address: ReceiverAddress, framed: (lines: Buffer) => Buffer) {
    this.#address = address;
    this.#framed = framed;
  }

  get isLost(): boolean {
    return this.#socket?.writable === false;
  }

  async deliver(lines: Buffer): Promise<void> {
    this.#socket ??= await this.#connect();
    const socket = this.#socket;
    if (!socket.writable) throw undelivered('the connection was lost');
    // The bytes are copied, because the next records overwrite them before the system has sent them.
    const bytes = Buffer.from(this.#framed(lines));
    await new Promise<void>((resolve, reject) => {
      const lost = () => reject(undelivered('the connection was lost'));
      socket.once('close', lost);
      socket.write(bytes, (error) => {
        socket.off('close', lost);
        if (error === null || error === undefined) resolve();
        else reject(undelivered('the connection was lost', error));
      });
    });
  }

  async close(): Promise<Ending> {
    const socket = this.#socket;
    this.#socket = undefined;
    if (socket === undefined) return 'arrived';
    const whenWell = socket.writable ? 'arrived' : 'closed';
    if (!socket.closed) {
      const timer = setTimeout(
        () => socket.destroy(new Error('Timed out closing the connection')),
        CLOSE_MS_MAX,
      );
      socket.end();
      await new Promise((resolve) => socket.once('close', resolve));
      clearTimeout(timer);
    }
    return this.#hadError ? 'broken' : whenWell;
  }

  #connect(): Promise<Socket> {
    const url = new URL(this.#address.to);
    this.#hadError = false;
    return new Promise((resolve, reject) => {
      const socket = begin(url, this.#address.ca);
      const failed = (error: Error) => reject(undelivered(error.message, error));
      const ready = url.protocol === 'tls:' ? 'secureConnect' : 'connect';
      const timer = setTimeout(() => socket.destroy(new Error('No response')), CONNECT_MS_MAX);
      socket.once('error', failed);
      socket.once(ready, () => {
        clearTimeout(timer);
        socket.off('error', failed);
        // A pending write gets the error itself; later writes find the socket closed.
        socket.on('error', () => undefined);
        socket.setKeepAlive(true, CONNECT_MS_MAX);
        // The received data does not matter, but it must be read to notice the end of the connection.
        socket.resume();
        resolve(socket);
      });
      socket.once('close', (hadError) => {
        clearTimeout(timer);
        this.#hadError = hadError;
      });
    });
  }
}

function begin(url: URL, ca: ReceiverAddress['ca']): Socket {
  if (url.protocol === 'unix:') return connectPlain({ path: decodeURIComponent(url.pathname) });
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const port = Number(url.port);
  if (url.protocol === 'tcp:') return connectPlain({ host, port });
  return connectTls({ host, port, servername: serverNameOf(host), ...caOption(ca) });
}
