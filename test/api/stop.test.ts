import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, test } from 'vitest';
import { connect as connectClient } from '../../src/client/index.ts';
import { splitAddress } from '../../src/lib/index.ts';
import { LossyProxy } from '../harness/lossy-proxy.ts';
import { ApiFixture } from './fixture.ts';

describe('an API server that stops', () => {
  // Otherwise, the connection would stay open, and nobody would ever serve it.
  test('keeps no connection that has not ended its TLS handshake yet', async () => {
    const fixture = await ApiFixture.start();
    const client = connect(splitAddress(fixture.address));
    await once(client, 'connect');
    client.on('error', () => {});
    const closed = once(client, 'close');
    await fixture.server.stop(1_000);
    await closed;
    expect(client.destroyed).toBe(true);
  });

  // Otherwise, the node would wait forever. It would serve no clients, and nobody would restart it.
  test('ends after its grace period, even if a connection is lost at that moment', async () => {
    const fixture = await ApiFixture.start();
    using way = await LossyProxy.to(fixture.address);
    const { ca } = fixture.identity;
    await using client = await connectClient({ addresses: [way.address], ca, token: 't' });
    await client.call('kv.put', { path: 'x', data: new Uint8Array() });
    way.cut();
    await expect(fixture.server.stop(0)).resolves.toBeUndefined();
  });
});
