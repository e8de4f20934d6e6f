import type { VaultHttp, VaultHttpRequest } from '../../../src/client/vault-http/index.ts';

/** The responses of any server, which the checks themselves examine. */
export type Json = ReturnType<typeof JSON.parse>;

/** Requests to any server with Vault's HTTP API, with one token in one namespace. */
export class VaultApi {
  readonly #http: VaultHttp;
  readonly #as: Pick<VaultHttpRequest, 'token' | 'namespace'>;

  constructor(http: VaultHttp, as: Pick<VaultHttpRequest, 'token' | 'namespace'> = {}) {
    this.#http = http;
    this.#as = as;
  }

  /** The same server with another token; "" for none. */
  as(token: string): VaultApi {
    return new VaultApi(this.#http, { ...this.#as, token });
  }

  in(namespace: string): VaultApi {
    const above = this.#as.namespace;
    return new VaultApi(this.#http, {
      ...this.#as,
      namespace: above ? `${above}/${namespace}` : namespace,
    });
  }

  /** Sends a request such as "GET secret/data/a?version=1", and returns any response. */
  send(line: string, body?: unknown, headers: Record<string, string> = {}) {
    const [method, target] = line.split(' ') as [VaultHttpRequest['method'], string];
    const [path = '', query] = target.split('?');
    const parameters = Object.fromEntries(new URLSearchParams(query));
    return this.#http.send({ ...this.#as, method, path, query: parameters, body, headers });
  }

  /** Returns the whole JSON response. @throws Error if the request is refused. */
  async ask(line: string, body?: unknown, headers?: Record<string, string>): Promise<Json> {
    const response = await this.send(line, body, headers);
    if (response.status < 300) return response.body;
    throw new Error(`${line}: ${response.status} ${response.bytes.toString().trim()}`);
  }

  async read(path: string): Promise<Json> {
    return (await this.ask(`GET ${path}`)).data;
  }

  async write(path: string, body: object = {}): Promise<Json> {
    return (await this.ask(`POST ${path}`, body))?.data;
  }

  async login(path: string, body: object): Promise<Json> {
    return (await this.as('').ask(`POST auth/${path}`, body)).auth;
  }
}
