import { type Answer, contentType, sendRequest } from './send-request.ts';
import type { Step } from './step.ts';

export interface Side {
  /** Without a final "/". */
  readonly address: string;
  readonly token: string;
}

/** Sends requests to one server, and stores values of its answers for later steps. */
export class Player {
  readonly #side: Side;
  readonly #kept: Map<string, string>;

  /** @param known placeholders with values from the start. */
  constructor(side: Side, known: Readonly<Record<string, string>> = {}) {
    this.#side = side;
    this.#kept = new Map(Object.entries(known));
  }

  async play(step: Step): Promise<Answer> {
    const [method = '', path = ''] = this.#filled(step.line).split(' ');
    const token = step.as === undefined ? this.#side.token : this.#kept.get(step.as);
    const text = typeof step.body === 'string' ? step.body : JSON.stringify(step.body ?? '');
    const body = step.body === undefined ? '' : this.#filled(text);
    const headers = {
      'content-type': contentType(method),
      ...(token === undefined ? {} : { 'x-vault-token': token }),
      ...step.headers,
    };
    const answer = await sendRequest(`${this.#side.address}/v1/${path}`, { method, headers }, body);
    for (const [name, at] of Object.entries(step.keep ?? {})) {
      const value = valueAt(answer.body, at);
      if (typeof value === 'string') this.#kept.set(name, value);
    }
    return answer;
  }

  #filled(text: string): string {
    return text.replace(/\{(\w+)\}/g, (whole, name: string) => this.#kept.get(name) ?? whole);
  }
}

/** @param at such as "auth.client_token", or "data.keys.0" */
function valueAt(body: unknown, at: string): unknown {
  return at
    .split('.')
    .reduce((inner, name) => (inner as Record<string, unknown> | undefined)?.[name], body);
}
