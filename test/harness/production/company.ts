import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo, isIP } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Terminal } from './terminal.ts';

const NEW_KEY = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
const CA_DAYS = 3650;
const SERVER_DAYS = 397;

/** A program that accepts audit records at port 443, for networks that `Company`'s own server is not in. */
export const logServerScript = (
  folder: string,
): string => `const { readFileSync: read } = require('node:fs');
const tls = { cert: read('${folder}/fullchain.pem'), key: read('${folder}/key.pem') };
require('node:https').createServer(tls, (request, response) => request.resume().on('end', () => response.end())).listen(443);`;

/** What the cluster's owner already has: a CA, and a log server. */
export class Company implements AsyncDisposable {
  /** The sequence numbers of the audit records that have arrived, by the path that their node posts to. */
  readonly records = new Map<string, Set<number>>();
  /** While this is true, the log server refuses records. */
  isLogServerFull = false;
  readonly #terminal: Terminal;
  readonly #server = createServer((request, response) => {
    text(request).then(
      (body) => {
        if (!this.isLogServerFull) this.#store(request.url ?? '', body);
        response.writeHead(this.isLogServerFull ? 507 : 204).end();
      },
      () => response.destroy(),
    );
  });

  private constructor(terminal: Terminal) {
    this.#terminal = terminal;
  }

  /** Writes `company-ca.pem` into the terminal's folder. */
  static async start(folder: string, terminal: Terminal): Promise<Company> {
    const company = new Company(terminal);
    await terminal.type(
      `${NEW_KEY} -days ${CA_DAYS} -subj /CN=Company -keyout company-ca.key -out company-ca.pem`,
    );
    await company.certify('.', '127.0.0.1', CA_DAYS);
    company.#server.setSecureContext({
      cert: readFileSync(join(folder, 'fullchain.pem')),
      key: readFileSync(join(folder, 'key.pem')),
    });
    await once(company.#server.listen(0, '127.0.0.1'), 'listening');
    return company;
  }

  get logServer(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Writes a server's `fullchain.pem` and `key.pem`, and the CA's certificate, into a folder. */
  async certify(folder: string, address: string, days = SERVER_DAYS): Promise<void> {
    await this.#terminal.type(`${NEW_KEY} -days ${days} -subj /CN=${address} \\
      -CA company-ca.pem -CAkey company-ca.key -addext subjectAltName=${isIP(address) ? 'IP' : 'DNS'}:${address} \\
      -addext basicConstraints=critical,CA:FALSE -keyout ${folder}/key.pem -out ${folder}/fullchain.pem
      [ -e ${folder}/company-ca.pem ] || cp company-ca.pem ${folder}`);
  }

  #store(path: string, lines: string): void {
    const sequences = this.records.get(path) ?? new Set();
    this.records.set(path, sequences);
    for (const line of lines.split('\n').filter(Boolean)) sequences.add(JSON.parse(line).sequence);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await this.#server[Symbol.asyncDispose]();
  }
}
