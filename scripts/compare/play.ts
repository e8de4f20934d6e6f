import { request } from 'node:http';
import { request as requestWithTls } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { StrongroomError } from '../../src/lib/index.ts';
import type { Step } from './step.ts';

export interface Side {
  /** Without a final "/". */
  readonly address: string;
  readonly token: string;
}

export interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Parsed JSON; a text if it isn't JSON, and undefined if it is empty. */
  readonly body: unknown;
}

const RESPONSE_MS = 120_000;
/** Vault prepares a versioned mount, moves a mount and tidies in the background. */
const UNFINISHED = /from non-versioned to versioned|"status":"in-progress"|"state":"Running"/;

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
    const isPatch = method === 'PATCH';
    const headers = {
      'content-type': isPatch ? 'application/merge-patch+json' : 'application/json',
      ...(token === undefined ? {} : { 'x-vault-token': token }),
      ...step.headers,
    };
    const send = () => ask(`${this.#side.address}/v1/${path}`, method, headers, body);
    const deadlineMs = Date.now() + RESPONSE_MS;
    let answer = await send();
    while (isUnfinished(method, answer) && Date.now() < deadlineMs) {
      await sleep(20);
      answer = await send();
    }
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

/** A read that generates an RSA key can also miss its deadline on a busy machine. */
function isUnfinished(method: string, { status, body }: Answer): boolean {
  return (method === 'GET' && status === 504) || UNFINISHED.test(JSON.stringify(body ?? ''));
}

/** `fetch` follows redirects in its own way, and refuses some methods. */
function ask(
  url: string,
  method: string,
  headers: Readonly<Record<string, string>>,
  body: string,
): Promise<Answer> {
  const start = url.startsWith('https:') ? requestWithTls : request;
  return new Promise((resolve, reject) => {
    const asked = start(url, { method, headers, timeout: RESPONSE_MS }, (answer) => {
      const parts: Buffer[] = [];
      answer.on('data', (part: Buffer) => parts.push(part));
      answer.on('error', reject);
      answer.on('end', () => {
        const shown = Object.entries(answer.headers).map(([name, value]) => [name, String(value)]);
        const text = Buffer.concat(parts).toString();
        resolve({
          status: answer.statusCode ?? 0,
          headers: Object.fromEntries(shown),
          body: parsed(text),
        });
      });
    });
    asked.on('timeout', () => asked.destroy(new Error(`no answer within ${RESPONSE_MS} ms`)));
    asked.on('error', (cause: NodeJS.ErrnoException) => {
      // A server that crashes on a request resets the connection, which counts as an answer, too.
      if (cause.code === 'ECONNRESET') resolve({ status: 0, headers: {}, body: undefined });
      else reject(new StrongroomError('client.unreachable', `${url} does not answer`, { cause }));
    });
    asked.end(body);
  });
}

function parsed(text: string): unknown {
  if (text.trim() === '') return undefined;
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** @param at such as "auth.client_token", or "data.keys.0" */
function valueAt(body: unknown, at: string): unknown {
  return at
    .split('.')
    .reduce((inner, name) => (inner as Record<string, unknown> | undefined)?.[name], body);
}
