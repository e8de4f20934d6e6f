import { randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { VaultHttpRequest, VaultResponse } from '../../../client/vault-http/index.ts';
import { invariant, jsonObjectIn, stringifyExactly, utf8Bytes } from '../../../lib/index.ts';
import {
  anyMethods,
  decodeMessage,
  encodeMessage,
  type RequestOf,
  type UntypedCall,
} from '../../../lib/wire/index.ts';
import type { SnapshotRun } from './mount-import.ts';

const RATE_LIMITED_MS = 1000;

/** Lets the leader copy its state, and returns connections to that copy, which take the place of the cluster's. */
export async function openRehearsal(
  { call, signal }: Pick<SnapshotRun, 'call' | 'signal'>,
  token: string,
): Promise<Pick<SnapshotRun, 'call' | 'http'> & AsyncDisposable> {
  const id = randomUUID();
  const rehearse = (request: RequestOf<'import.rehearse'>) =>
    call('import.rehearse', { ...request, id, token }, { signal });
  const callCopy: UntypedCall<[options?: { namespace?: string }]> = async (
    path,
    request,
    options,
  ) => {
    const method = anyMethods.get(path);
    invariant(method !== undefined, 'An import calls only declared operations');
    const body = encodeMessage(method.request, request);
    const response = await rehearse({
      step: 'call',
      path,
      body,
      inNamespace: options?.namespace ?? '',
    });
    return decodeMessage(method.response, response.body);
  };
  const send = async ({
    method: step,
    path,
    namespace = '',
    body,
  }: VaultHttpRequest): Promise<VaultResponse> => {
    const sent = utf8Bytes(body === undefined ? '' : stringifyExactly(body));
    for (;;) {
      const response = await rehearse({ step, path, body: sent, inNamespace: namespace });
      const bytes = Buffer.from(response.body);
      if (response.status !== 429)
        return { ...response, bytes, body: jsonObjectIn(bytes.toString()) };
      await setTimeout(RATE_LIMITED_MS, undefined, { signal });
    }
  };
  while ((await rehearse({ step: 'open' })).status === 202);
  return {
    call: callCopy as SnapshotRun['call'],
    http: { send },
    async [Symbol.asyncDispose]() {
      // The leader also deletes a copy that is no longer used.
      await call('import.rehearse', { id, step: 'close' }).catch(() => undefined);
    },
  };
}
