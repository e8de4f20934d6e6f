import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

type Json = ReturnType<typeof JSON.parse>;

/** Sends a request such as "POST sys/mounts/kv" once, without retries. @throws Refusal */
export type Send = (line: string, body?: object, headers?: Record<string, string>) => Promise<Json>;

/** Where a tenant sends its requests, and as whom. */
export interface TenantAccess {
  readonly url: string;
  readonly ca?: string;
  readonly namespace: string;
  readonly token: string;
}

export class Refusal extends Error {
  /** The node's error code, such as "namespace.over-limit". */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Without a limit, a short stall would open hundreds of connections, whose handshakes prolong it. */
const POOL = { keepAlive: true, maxSockets: 50, timeout: 60_000 };
const plain = { request: http.request, agent: new http.Agent(POOL) };
const secure = { request: https.request, agent: new https.Agent(POOL) };

export function tenantSender({ url, ca, namespace, token }: TenantAccess): Send {
  const { request, agent } = ca === undefined ? plain : secure;
  return async (line, body, more) => {
    const [verb = '', path = ''] = line.split(' ');
    const [method, query] = verb === 'LIST' ? ['GET', '?list=true'] : [verb, ''];
    const headers = { 'x-vault-token': token, 'x-vault-namespace': namespace, ...more };
    const sent = request(`${url}/v1/${path}${query}`, {
      method,
      headers,
      agent,
      ...(ca && { ca }),
    });
    sent.end(body && JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const answer = await text(response);
    const { statusCode = 0 } = response;
    if (statusCode < 300) return answer === '' ? undefined : JSON.parse(answer);
    const code = String(response.headers['x-strongroom-error']);
    throw new Refusal(code, `${line}: ${statusCode} ${answer.slice(0, 300)}`);
  };
}
