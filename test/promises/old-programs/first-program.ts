import type {
  CallOptions,
  ClientOptions,
  Consistency,
  KvFacade,
  RequestOf,
  SecretRead,
  StrongroomClient,
  UnaryName,
  WatchBatch,
} from '../../../src/client/public.ts';

type Module = typeof import('../../../src/client/public.ts');

/**
 * A program that follows the last release's manual. Half of the test is that it still compiles.
 */
export async function firstProgram(
  { connect }: Module,
  options: ClientOptions,
): Promise<Readonly<Record<string, unknown>>> {
  await using client: StrongroomClient = await connect({
    ...options,
    region: 'local',
    timeoutMs: 20_000,
  });
  const kv: KvFacade = client.kv;
  const first = await kv.put('old/program', { a: 1 });
  const second = await kv.put('old/program', { a: 2 }, { mount: 'secret', cas: first.version });
  const consistency: Consistency = { kind: 'at-least', revision: second.revision };
  const read: SecretRead = await kv.get('old/program', { consistency, version: 1 });
  const name: UnaryName = 'kv.put';
  const request: RequestOf<'kv.put'> = {
    mount: 'secret',
    path: 'old/call',
    data: new TextEncoder().encode('{"b":true}'),
    cas: 0,
  };
  const call: CallOptions = { requestId: new Uint8Array(16).fill(7), correlationId: 'old' };
  const put = await client.call(name, request, call);
  const again = await client.call('kv.put', request, call);
  const fresh = await client.call('kv.get', { mount: 'secret', path: 'old/call' });
  const stale: Consistency = { kind: 'eventual' };
  const list = await client.call(
    'kv.list',
    { mount: 'secret', path: 'old' },
    { consistency: stale },
  );
  const missing = await client.call('kv.get', { mount: 'secret', path: 'old/none' }).then(
    () => 'found',
    (error: Error & { readonly code?: string }) => error.code,
  );
  const self = await client.call('token.lookupSelf', {});
  const changes = await firstChange(client);
  let snapshotBytes = 0;
  for await (const chunk of client.saveSnapshot()) snapshotBytes += chunk.length;
  return {
    versions: [first.version, second.version, read.version],
    data: read.data,
    isSame: String(put['revision']) === String(again['revision']),
    text: new TextDecoder().decode(fresh.data as Uint8Array),
    names: list.names,
    missing,
    policies: self.policies,
    changes,
    hasSnapshot: snapshotBytes > 0,
    hasRevision: client.revision > 0,
  };
}

async function firstChange(client: StrongroomClient): Promise<readonly unknown[]> {
  const stop = new AbortController();
  const request = { mount: 'secret', path: 'old', afterRevision: client.revision };
  const batches: AsyncIterable<WatchBatch> = client.watch(request, { signal: stop.signal });
  const put = client.kv.put('old/watched', { c: null });
  for await (const batch of batches) {
    if (batch.events.length === 0) continue;
    await put;
    stop.abort();
    return batch.events.map((event) => event.path);
  }
  return [];
}
