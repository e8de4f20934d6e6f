import { requireResponse, type VaultHttp } from '../../client/vault-http/index.ts';
import type { Payload } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { withNameInBody } from './pathless-names.ts';
import { bodyOf, dataOf } from './source-vault.ts';

/** Asks for the ignored fields that change nothing, and names them in the response. */
const NEEDLESS = 'x-strongroom-needless-fields';

/** The HTTP API of the target cluster, for settings, which have the same format on both sides. */
export class TargetVault {
  readonly #http: Pick<VaultHttp, 'send'>;
  readonly #namespace: string;
  readonly #signal: AbortSignal | undefined;

  constructor(http: Pick<VaultHttp, 'send'>, namespace: string, signal?: AbortSignal) {
    this.#http = http;
    this.#namespace = namespace;
    this.#signal = signal;
  }

  async clusterId(): Promise<string | undefined> {
    return bodyOf<http.SealStatus>(await this.#send('GET', 'sys/seal-status')).cluster_id;
  }

  /** Reads the data at a path. @returns undefined if there is none. */
  async read<Data = Payload>(path: string): Promise<Data | undefined> {
    const response = await this.#send('GET', path);
    if (response.status === 404) return undefined;
    return dataOf(requireResponse(response, `Cannot read ${path} here`));
  }

  async write(path: string, body: Payload): Promise<Payload> {
    const response = requireResponse(await this.#send('POST', path, body), `Cannot write ${path}`);
    return dataOf(response) ?? {};
  }

  /** Writes, and returns the names of the fields that the cluster doesn't know. */
  async writeAll(path: string, body: Payload): Promise<readonly string[]> {
    const response = requireResponse(await this.#send('POST', path, body), `Cannot write ${path}`);
    const inHeader = decodeURIComponent(String(response.headers['x-strongroom-warning'] ?? ''));
    const inBody = (response.body as { readonly warnings?: string[] | null } | undefined)?.warnings;
    const ignored = /unrecognized parameters: \[(.*?)\]/.exec(
      `${inHeader} ${inBody?.join() ?? ''}`,
    )?.[1];
    const needless = String(response.headers[NEEDLESS] ?? '').split(' ');
    return ignored?.split(' ').filter((name) => !needless.includes(name)) ?? [];
  }

  async delete(path: string): Promise<void> {
    const response = await this.#send('DELETE', path);
    if (response.status !== 404) requireResponse(response, `Cannot delete ${path}`);
  }

  #send(method: 'GET' | 'POST' | 'DELETE', path: string, body?: Payload) {
    const request = withNameInBody({
      method,
      path,
      namespace: this.#namespace,
      signal: this.#signal,
      headers: { [NEEDLESS]: 'list' },
      ...(body === undefined ? {} : { body }),
    });
    return this.#http.send(request);
  }
}
