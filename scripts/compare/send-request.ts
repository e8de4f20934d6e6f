import { request } from 'node:http';
import { type RequestOptions, request as requestWithTls } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { StrongroomError } from '../../src/lib/index.ts';

export interface Answer {
  /** 0 if the server has closed the connection, as after a crash or for a client certificate that it rejects. */
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Parsed JSON; a text if it isn't JSON, and undefined if it is empty. */
  readonly body: unknown;
}

const RESPONSE_MS = 120_000;
const CLOSED = /^(?:ECONNRESET|EPIPE|EPROTO|ERR_SSL_\w+)$/;
/** Vault prepares a versioned mount, moves a mount and tidies in the background. */
const UNFINISHED = /from non-versioned to versioned|"status":"in-progress"|"state":"Running"/;

/**
 * Sends a request, and repeats it while the server's work is unfinished.
 * @throws StrongroomError `client.unreachable`
 */
export async function sendRequest(url: string, options: RequestOptions, body: string) {
  const deadlineMs = Date.now() + RESPONSE_MS;
  let answer = await sendOnce(url, options, body);
  while (isUnfinished(options.method, answer) && Date.now() < deadlineMs) {
    await sleep(20);
    answer = await sendOnce(url, options, body);
  }
  return answer;
}

export const contentType = (method: string) =>
  method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';

/** A read that generates an RSA key can also miss its deadline on a busy machine. */
function isUnfinished(method: string | undefined, { status, body }: Answer): boolean {
  return (method === 'GET' && status === 504) || UNFINISHED.test(JSON.stringify(body ?? ''));
}

/** `fetch` follows redirects in its own way, and refuses some methods. */
function sendOnce(url: string, options: RequestOptions, body: string): Promise<Answer> {
  const start = url.startsWith('https:') ? requestWithTls : request;
  return new Promise((resolve, reject) => {
    const sent = start(url, { ...options, timeout: RESPONSE_MS }, (answer) => {
      const parts: Buffer[] = [];
      answer.on('data', (part: Buffer) => parts.push(part));
      answer.on('error', reject);
      answer.on('end', () => {
        const shown = Object.entries(answer.headers).map(([name, value]) => [name, String(value)]);
        resolve({
          status: answer.statusCode ?? 0,
          headers: Object.fromEntries(shown),
          body: parsed(Buffer.concat(parts).toString()),
        });
      });
    });
    sent.on('timeout', () => sent.destroy(new Error(`no answer within ${RESPONSE_MS} ms`)));
    sent.on('error', (cause: NodeJS.ErrnoException) => {
      if (CLOSED.test(cause.code ?? '')) resolve({ status: 0, headers: {}, body: undefined });
      else reject(new StrongroomError('client.unreachable', `${url} does not answer`, { cause }));
    });
    sent.end(body);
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
