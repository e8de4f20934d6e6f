import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { text } from 'node:stream/consumers';
import { connect } from '../../src/client/index.ts';
import { type Payload, utf8Text } from '../../src/lib/index.ts';
import {
  type AnyMethod,
  anyMethods,
  decodeMessage,
  encodeMessage,
} from '../../src/lib/wire/index.ts';
import type { Operation } from '../../src/vault/index.ts';
import { defaultHttpName } from '../../src/vault/plugin/messages/http-names.ts';
import { messageJson } from '../../src/vault/plugin/messages/message-json.ts';
import type { VaultFixture } from '../harness/vault.ts';
import type { FakeVault } from './fake-vault.ts';
import { ApiFixture } from './fixture.ts';

export interface Asking {
  readonly operation: Operation;
  readonly payload: Payload;
  /** The path for HTTP. The body may name something else. */
  readonly path: string;
  readonly token: string;
}

/**
 * Sends a request in one way.
 * @returns the answer as JSON.
 * @throws the error that the caller gets
 */
export type Face = (asking: Asking) => Promise<string>;

export interface Faces extends AsyncDisposable {
  readonly unary: Face;
  readonly pipeline: Face;
  readonly http: Face;
  /** With a token whose requests need the approval of others, who approve them. */
  readonly approval: Face;
}

const METHODS: Readonly<Record<string, string>> = {
  read: 'GET',
  list: 'LIST',
  scan: 'SCAN',
  delete: 'DELETE',
  patch: 'PATCH',
};

/** Opens a connection for each way to send requests to a vault. */
export async function openFaces(vault: VaultFixture, approver: string): Promise<Faces> {
  const api = await ApiFixture.start({}, { vault: vault.vault as unknown as FakeVault });
  const client = await connect({ addresses: [api.address], ca: api.identity.ca });
  const agent = new Agent({ keepAlive: true, ca: api.identity.ca });
  return {
    async unary({ operation, payload, token }) {
      const { path, request, response } = anyMethods.get(operation.name) as AnyMethod;
      const by = { authorization: `Bearer ${token}` };
      const answer = await api.call(path, encodeMessage(request, payload), by).answer;
      return JSON.stringify(messageJson(decodeMessage(response, answer)));
    },
    async pipeline({ operation, payload, token }) {
      const answer: unknown = await client.call(operation.name as 'kv.get', payload, { token });
      return JSON.stringify(messageJson(answer));
    },
    async approval({ operation, payload, token }) {
      const request = JSON.stringify(messageJson(payload));
      const asked = { operation: operation.name, request, reason: 'It is needed' };
      const waiting = await client.call('approval.ask', asked, { token });
      const { accessor } = waiting;
      await client.call('approval.approve', { accessor }, { token: approver });
      return (await client.call('wrapping.unwrap', { token: waiting.token })).body;
    },
    async http({ operation, payload, path, token }) {
      const method = METHODS[operation.capability] ?? 'POST';
      const fields = Object.fromEntries(
        Object.entries(payload).map(([name, value]) => [
          defaultHttpName(name),
          shownValue(name, value),
        ]),
      );
      const hasBody = method === 'POST' || method === 'PATCH';
      const query = hasBody
        ? ''
        : `?${new URLSearchParams(fields as Record<string, string>).toString()}`;
      const place = path.split('/').map(encodeURIComponent).join('/');
      const type = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {};
      const asked = httpsRequest(`https://${api.address}/v1/${place}${query}`, {
        method,
        headers: { 'x-vault-token': token, ...type },
        agent,
      });
      asked.end(hasBody ? JSON.stringify(fields) : '');
      const [answer] = (await once(asked, 'response')) as [IncomingMessage];
      const shown = await text(answer);
      if ((answer.statusCode ?? 0) >= 400) throw new Error(shown);
      return shown;
    },
    async [Symbol.asyncDispose]() {
      agent.destroy();
      await client.close();
      await api[Symbol.asyncDispose]();
    },
  };
}

/** The value of a field in JSON. */
function shownValue(name: string, value: unknown): unknown {
  if (value instanceof Uint8Array)
    return name === 'data' ? JSON.parse(utf8Text(value)) : Buffer.from(value).toString('base64');
  if (Array.isArray(value)) return value;
  if (name.endsWith('Ms')) return `${Number(value) / 1000}s`;
  const { items, entries } = Object(value) as { items?: unknown; entries?: unknown };
  return items ?? entries ?? value;
}
