import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { splitAddress, TcpPort } from '../../../src/lib/index.ts';

describe('a TCP port', () => {
  test('binds any port if 0 is requested, and says which', async () => {
    using port = await TcpPort.open('127.0.0.1:0', 'a test', () => {});
    expect(port.address).toMatch(/^127\.0\.0\.1:[1-9]\d*$/);
    await once(connect(splitAddress(port.address)), 'connect');
  });

  test('accepts an IPv6 address in brackets', async () => {
    using port = await TcpPort.open('[::1]:0', 'a test', () => {});
    expect(port.address).toMatch(/^\[::1\]:[1-9]\d*$/);
    await once(connect(splitAddress(port.address)), 'connect');
  });

  test('that is in use is named in the error, with its purpose', async () => {
    using first = await TcpPort.open('127.0.0.1:0', 'a test', () => {});
    await expect(TcpPort.open(first.address, 'other nodes', () => {})).rejects.toMatchObject({
      code: 'node.address-unavailable',
      message: expect.stringMatching(
        /^Cannot listen for other nodes on 127\.0\.0\.1:\d+: .*EADDRINUSE/,
      ),
    });
  });

  test('loses only the connection that is reset, even without an error listener', async () => {
    const closed: Promise<unknown>[] = [];
    using port = await TcpPort.open('127.0.0.1:0', 'a test', (socket) => {
      closed.push(new Promise((resolve) => socket.once('close', resolve)));
      socket.resume();
    });
    const client = connect(splitAddress(port.address));
    await once(client, 'connect');
    await expect.poll(() => closed.length).toBe(1);
    client.resetAndDestroy();
    await closed[0];
    await once(connect(splitAddress(port.address)), 'connect');
  });

  test('keeps its connections when it stops accepting, and drops them when it closes', async () => {
    const port = await TcpPort.open('127.0.0.1:0', 'a test', (socket) => socket.write('hello'));
    const client = connect(splitAddress(port.address));
    await once(client, 'data');
    port.stopAccepting();
    const refused = connect(splitAddress(port.address));
    await expect(once(refused, 'connect')).rejects.toThrow('ECONNREFUSED');
    expect(client.destroyed).toBe(false);
    port[Symbol.dispose]();
    await once(client, 'close');
  });
});
