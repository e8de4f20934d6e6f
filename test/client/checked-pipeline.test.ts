import { Metadata, Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/index.ts';
import { utf8Bytes, VERSION_HEADER } from '../../src/lib/index.ts';
import { decodeMessage, encodeMessage, methods } from '../../src/lib/wire/index.ts';

const secret = { mount: 'secret', path: 'a', data: utf8Bytes('{}') };
const refusal = { code: 'node.too-old', message: expect.stringContaining('stop all nodes') };

test.each(['0.1.0', '0.3.0+5d41402abc4b'])(
  'a node that reports version "%s" gets no change and no share, and its reads are refused',
  async (version) => {
    const { client, received } = await clientOfNode({ version });
    await expect(client.call('kv.put', secret)).rejects.toMatchObject(refusal);
    await expect(client.call('seal.unseal', { share: 'a' })).rejects.toMatchObject(refusal);
    await expect(client.call('import.store', {})).rejects.toMatchObject(refusal);
    await expect(client.saveSnapshot()[Symbol.asyncIterator]().next()).rejects.toMatchObject(
      refusal,
    );
    expect(new Set(received)).toEqual(new Set(['seal.status']));
    await expect(client.call('kv.get', secret)).rejects.toMatchObject(refusal);
  },
);

test('a node of the previous release without the header is asked for its version once', async () => {
  const { client, received } = await clientOfNode({ version: '0.4.0+5d41402abc4b' });
  await Promise.all([client.call('kv.put', secret), client.call('kv.put', secret)]);
  await client.call('kv.get', secret);
  expect(received).toEqual(['seal.status', 'kv.put', 'kv.put', 'kv.get']);
});

test('a node that announces its version gets no further request', async () => {
  const { client, received } = await clientOfNode({ version: '0.10.0', announces: 'at once' });
  await client.call('kv.put', secret);
  expect(received).toEqual(['kv.put']);
});

test('a read does not wait for the headers', async () => {
  const { client, received } = await clientOfNode({ version: '1.0.0', announces: 'after a call' });
  await client.call('kv.get', secret, { attemptsMax: 1 });
  expect(received).toEqual(['kv.get']);
});

test('a write that has waited for the headers in vain is reported as not sent', async () => {
  const { client, received } = await clientOfNode({ version: '1.0.0', announces: 'never' });
  await expect(client.call('kv.put', secret, { attemptsMax: 1 })).rejects.toMatchObject({
    code: 'client.unreachable',
    details: { isSent: false },
  });
  expect(received).toEqual(['seal.status']);
});

test('a write passes a proxy that holds the headers back until the first response', async () => {
  const { client, received } = await clientOfNode({ version: '1.0.0', announces: 'after a call' });
  await client.call('kv.put', secret, { attemptsMax: 1 });
  expect(received).toEqual(['seal.status', 'kv.put']);
});

test.each(['kv.put', 'kv.get'] as const)(
  '%s goes past an old node to a recent one',
  async (name) => {
    const old = await startNode({ version: '0.3.0' });
    const recent = await startNode({ version: '1.0.0', announces: 'at once' });
    const client = await clientOf([old, recent]);
    await client.call(name, secret);
    expect(old.received).toContain('seal.status');
    expect(old.received).not.toContain('kv.put');
    expect(recent.received).toContain(name);
  },
);

test('a call fails without waiting once every node has proved too old', async () => {
  const nodes = [await startNode({ version: '0.3.0' }), await startNode({ version: '0.2.0' })];
  const client = await clientOf(nodes);
  await expect(client.call('kv.put', secret, { timeoutMs: 600_000 })).rejects.toMatchObject(
    refusal,
  );
  for (const { received } of nodes) expect(received).toEqual(['seal.status']);
});

interface MockNode {
  readonly version: string;
  readonly announces?: 'at once' | 'after a call' | 'never';
}

async function clientOfNode(options: MockNode) {
  const node = await startNode(options);
  return { client: await clientOf([node]), received: node.received };
}

async function clientOf(nodes: readonly { readonly address: string }[]) {
  const client = await connect({ addresses: nodes.map(({ address }) => address) });
  onTestFinished(() => client.close());
  return client;
}

/** A pipeline as in `pipeline.proto`, which gives every call an empty response, and its status the version. */
async function startNode(node: MockNode) {
  const { path, request, response } = methods['pipeline.open'];
  const status = encodeMessage(methods['seal.status'].response, { version: node.version });
  const headers = new Metadata();
  if (node.announces !== undefined) headers.set(VERSION_HEADER, node.version);
  const received: string[] = [];
  const open = (stream: ServerDuplexStream<Buffer, Buffer>) => {
    if ((node.announces ?? 'at once') === 'at once') stream.sendMetadata(headers);
    stream.on('data', (bytes: Buffer) => {
      const { calls } = decodeMessage(request, bytes);
      received.push(...calls.map(({ operation }) => operation));
      if (node.announces === 'never') return;
      const answers = calls.map(({ id, operation }) =>
        operation === 'seal.status' ? { id, response: status } : { id },
      );
      stream.sendMetadata(headers);
      stream.write(Buffer.from(encodeMessage(response, { answers })));
    });
  };
  const server = new Server();
  const asIs = (bytes: Buffer) => bytes;
  server.register(path, open, asIs, asIs, 'bidi');
  const port = await new Promise<number>((resolve) => {
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, at) => resolve(at));
  });
  onTestFinished(() => server.forceShutdown());
  return { address: `http://127.0.0.1:${port}`, received };
}
