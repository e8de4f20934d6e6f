import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { json } from 'node:stream/consumers';
import type { LocalOutput } from '../checkers/within-limits.ts';

/** The fields of Vault's responses that workloads use. */
export interface ResponseBody {
  readonly auth?: { readonly client_token: string };
  readonly data?: { readonly plaintext?: string; readonly metadata?: { readonly version: number } };
}

const KINDS: Readonly<Record<number, LocalOutput['kind']>> = {
  200: 'served',
  403: 'denied',
  503: 'refused',
};

/** A program that uses Vault's HTTP API at one node. Unlike our client, it never retries, and sees every age. */
export class HttpProgram implements Disposable {
  token = '';
  readonly #address: string;
  readonly #agent: Agent;

  constructor(address: string, ca: string | undefined) {
    this.#address = address;
    this.#agent = new Agent({ ca, keepAlive: true });
  }

  /** Sends a POST if there is a payload, and otherwise a GET. */
  async send(
    path: string,
    payload: object | undefined,
    timeoutMs: number,
  ): Promise<{ readonly output: LocalOutput; readonly body: ResponseBody }> {
    const options = {
      method: payload === undefined ? 'GET' : 'POST',
      agent: this.#agent,
      headers: this.token === '' ? {} : { 'x-vault-token': this.token },
      signal: AbortSignal.timeout(timeoutMs),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(`https://${this.#address}/v1/${path}`, options, resolve);
      sent.on('error', reject).end(JSON.stringify(payload));
    });
    const body = (await json(response)) as ResponseBody;
    const { statusCode = 0, headers } = response;
    const kind = KINDS[statusCode];
    if (kind === undefined) throw new Error(`status ${statusCode}`);
    const age = headers['x-strongroom-state-age-ms'];
    const outage = headers['x-strongroom-outage'] === 'true';
    return { body, output: { kind, outage, ...(age === undefined ? {} : { ageMs: Number(age) }) } };
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}
