import type { Socket } from 'node:net';
import { jsonValue } from './calls.ts';
import type { LoadPlan } from './measured-load.ts';

export type HttpCall = 'http.echo' | 'http.get' | 'http.put' | 'http.post';

export interface HttpPlan extends LoadPlan<HttpCall> {
  /** Path below "/v1/" and body that `http.post` sends. */
  readonly post?: { readonly path: string; readonly body: string };
}

export const HEAD_END = '\r\n\r\n';

export const secretPath = (key: number) => `/v1/secret/data/bench/${key % 997}/k${key}`;

/** Creates the request for a key. The parts that all requests share are joined only once. */
export function requestsOf(
  plan: Pick<HttpPlan, 'call' | 'headers' | 'post' | 'valueBytes'>,
): (key: number) => string {
  const head = headOf(plan);
  if (plan.call === 'http.get') return (key) => `GET ${secretPath(key)}${head}${HEAD_END}`;
  if (plan.call === 'http.post') {
    const { path: fixed = '', body = '{}' } = plan.post ?? {};
    const request = `POST /v1/${fixed}${withBody(head, body)}`;
    return () => request;
  }
  const value = new TextDecoder().decode(jsonValue(plan.valueBytes));
  const rest = withBody(head, `{"data":${value}}`);
  return (key) => `POST ${secretPath(key)}${rest}`;
}

/** One request for a path below "/v1/". */
export function requestText(
  method: string,
  path: string,
  headers: HttpPlan['headers'],
  body?: string,
): string {
  const head = `${method} /v1/${path}${headOf({ headers })}`;
  return body === undefined ? `${head}${HEAD_END}` : withBody(head, body);
}

function headOf({ headers }: Pick<HttpPlan, 'headers'>): string {
  const lines = Object.entries(headers).map(([name, value]) => `\r\n${name}: ${value}`);
  return ` HTTP/1.1\r\nhost: bench${lines.join('')}`;
}

/** Only for ASCII, so that each character is one byte. */
function withBody(head: string, body: string): string {
  const type = 'content-type: application/json';
  return `${head}\r\n${type}\r\ncontent-length: ${body.length}${HEAD_END}${body}`;
}

/** The status of a complete answer. */
export function statusOfWhole(heard: string): string | undefined {
  const end = heard.indexOf(HEAD_END);
  if (end < 0) return undefined;
  const [, length = '0'] = /\r\ncontent-length: (\d+)/i.exec(heard.slice(0, end)) ?? [];
  return heard.length < end + HEAD_END.length + Number(length) ? undefined : heard.slice(9, 12);
}

/** Sends a request on a socket that reads latin1. @returns the whole response. @throws Error unless it succeeds */
export function exchange(socket: Socket, request: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = '';
    const onClose = () => reject(new Error('The server has closed a connection'));
    const onData = (text: string) => {
      received += text;
      const status = statusOfWhole(received);
      if (status === undefined) return;
      socket.off('data', onData).off('close', onClose);
      if (status.startsWith('2')) resolve(received);
      else reject(new Error(`A request has failed with status ${status}`));
    };
    socket.on('data', onData).on('close', onClose);
    socket.write(request, 'latin1', (error) => error && reject(error));
  });
}
