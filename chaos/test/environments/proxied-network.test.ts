import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, test } from 'vitest';
import { ProxiedNetwork } from '../../environments/processes/proxied-network.ts';
import { TcpProxy } from '../../environments/processes/tcp-proxy.ts';

/** Two nodes that reach each other through proxies. Node b echoes everything that it receives. */
async function twoNodes() {
  const heard: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      heard.push(chunk.toString());
      socket.write(chunk);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const proxies = {
    'a b': await TcpProxy.listen({ port }),
    'b a': await TcpProxy.listen({ port }),
  };
  const network = new ProxiedNetwork((from, to) => proxies[`${from} ${to}` as 'a b']);
  return {
    network,
    heard,
    proxies,
    async [Symbol.asyncDispose]() {
      for (const proxy of Object.values(proxies)) await proxy[Symbol.asyncDispose]();
      server.close();
    },
  };
}

async function opened(proxy: TcpProxy): Promise<Socket> {
  const socket = connect(proxy.port, '127.0.0.1');
  socket.write('hello');
  await once(socket, 'data');
  return socket;
}

test('one direction of a link can be cut, so requests arrive and responses do not', async () => {
  await using nodes = await twoNodes();
  const { network, heard, proxies } = nodes;
  const socket = await opened(proxies['a b']);
  let answers = '';
  socket.on('data', (chunk: Buffer) => {
    answers += chunk.toString();
  });
  await network.addLayer('1', [{ from: 'b', to: 'a', shape: { blocked: 'drop' } }]);
  socket.write('question');
  // When this later message arrives on another connection, an answer on the first one would have arrived, too.
  const witness = connect(proxies['a b'].port, '127.0.0.1');
  witness.write('later');
  while (!heard.includes('later')) await new Promise((resolve) => setImmediate(resolve));
  expect(heard).toContain('question');
  expect(answers).toBe('');
  await network.removeLayer('1');
  while (answers === '') await once(socket, 'data');
  expect(answers).toBe('question');
  socket.destroy();
  witness.destroy();
});

test('a layer that is lifted, even twice, leaves the other layers as they were', async () => {
  await using nodes = await twoNodes();
  const { network, proxies } = nodes;
  const link = { from: 'a', to: 'b' };
  await network.addLayer('slow', [{ ...link, shape: { delayMs: 40 } }]);
  await network.addLayer('cut', [{ ...link, shape: { blocked: 'refuse' } }]);
  await network.removeLayer('slow');
  const refused = connect(proxies['a b'].port, '127.0.0.1');
  refused.on('error', () => undefined);
  // `events.once` would reject at the reset that this test expects.
  await new Promise<void>((resolve) => refused.once('close', () => resolve()));
  expect(proxies['a b'].state('forth')).toEqual({ kind: 'cut' });
  await network.removeLayer('cut');
  await network.removeLayer('cut');
  expect(proxies['a b'].state('forth')).toEqual({ kind: 'pass' });
  const socket = await opened(proxies['a b']);
  socket.destroy();
});

test('delays of two layers add up, and bytes stay in order', async () => {
  await using nodes = await twoNodes();
  const { network, heard, proxies } = nodes;
  const socket = await opened(proxies['a b']);
  for (const layer of ['one', 'two'])
    await network.addLayer(layer, [{ from: 'a', to: 'b', shape: { delayMs: 60, jitterMs: 20 } }]);
  const sentAt = performance.now();
  socket.setNoDelay(true);
  for (let count = 0; count < 20; count++) socket.write(`${count} `);
  const expected = `hello${Array.from({ length: 20 }, (_, at) => `${at} `).join('')}`;
  while (heard.join('') !== expected) await once(socket, 'data');
  expect(performance.now() - sentAt).toBeGreaterThan(75);
  socket.destroy();
});
