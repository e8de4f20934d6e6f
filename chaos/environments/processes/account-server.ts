import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

interface Account {
  readonly password: string;
  readonly until: string;
  readonly statements: string;
}

/** The server at which the plug-ins in `plugin/` create accounts. It listens on loopback. */
export class AccountServer implements AsyncDisposable {
  readonly accounts = new Map<string, Account>();
  /** Makes the change of each request that it matches, and then drops the connection instead of answering. */
  losesAnswer: ((method: string) => boolean) | undefined;
  /** Refuses each request that it matches. */
  refuses: ((method: string) => boolean) | undefined;
  readonly #server = createServer((request, response) => {
    text(request).then(
      (body) => {
        const refusal = this.#handle(request, body);
        if (this.losesAnswer?.(request.method ?? '') === true) response.destroy();
        else response.writeHead(refusal === undefined ? 200 : 400).end(refusal);
      },
      () => response.destroy(),
    );
  });

  static async start(): Promise<AccountServer> {
    const server = new AccountServer();
    server.add('admin', 'first-password');
    await once(server.#server.listen(0, '127.0.0.1'), 'listening');
    return server;
  }

  /** The settings with which a plug-in logs in at first. */
  get settings() {
    const { port } = this.#server.address() as AddressInfo;
    return { url: `http://127.0.0.1:${port}`, username: 'admin', password: 'first-password' };
  }

  add(name: string, password: string): void {
    this.accounts.set(name, { password, until: '', statements: '' });
  }

  /** @returns why the request is refused. Like some real servers, it repeats what was sent. */
  #handle({ method = '', url = '', headers }: IncomingMessage, body: string): string | undefined {
    const login = Buffer.from(headers.authorization?.slice('Basic '.length) ?? '', 'base64');
    const [user = '', password] = login.toString().split(':');
    if (this.accounts.get(user)?.password !== password) return 'wrong login';
    if (this.refuses?.(method) === true) return `refused by rule: ${body}`;
    const { pathname, searchParams: query } = new URL(url, 'http://localhost');
    const name = pathname.slice(1);
    const [until, statements] = [query.get('until') ?? '', query.get('statements') ?? ''];
    const account = this.accounts.get(name);
    if (method === 'POST') this.accounts.set(name, { password: body, until, statements });
    else if (method === 'DELETE') this.accounts.delete(name);
    else if (account === undefined) return method === 'GET' ? undefined : 'no such account';
    else if (method === 'PUT') this.accounts.set(name, { ...account, password: body });
    else if (method === 'PATCH') this.accounts.set(name, { ...account, until });
    return undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), 'close');
  }
}
