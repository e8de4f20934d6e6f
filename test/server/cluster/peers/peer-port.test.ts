import { once } from 'node:events';
import { connect } from 'node:http2';
import { Client, type ServerDuplexStream, type ServiceError, status } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { StrongroomError, systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import type { NodeTls } from '../../../../src/server/cluster/certificates/index.ts';
import { selfSigned } from '../../../../src/server/cluster/certificates/self-signed.ts';
import { askAsExpired } from '../../../../src/server/cluster/peers/expired-callers.ts';
import { peerChannelCredentials } from '../../../../src/server/cluster/peers/peer-credentials.ts';
import { PeerGate } from '../../../../src/server/cluster/peers/peer-gate.ts';
import { PeerPort } from '../../../../src/server/cluster/peers/peer-port.ts';
import { NOTICE_HEADER, noticeRecord } from '../../../../src/server/cluster/records/end-notice.ts';
import { memberRecord, NEXT_NODE_RECORD } from '../../../../src/server/cluster/records/members.ts';
import { ca, clusterId, listen, one, tlsOf, two } from './nodes.ts';

const same = (bytes: Buffer) => bytes;

/** Node 1's port, with a method that repeats each message. */
async function openPort() {
  const records = new Map<string, Uint8Array>([
    [NEXT_NODE_RECORD, utf8Bytes('3')],
    [memberRecord(1), utf8Bytes('{}')],
    [memberRecord(2), utf8Bytes('{}')],
  ]);
  const members = new PeerGate(
    {
      get(name) {
        const value = records.get(name);
        return value && { value, revision: 1 as never };
      },
    },
    () => ca.certificatePem,
    () => undefined,
  );
  const port = new PeerPort({ tls: one, members, clock: systemClock });
  port.addService(
    {
      echo: {
        path: '/test/Echo',
        requestStream: true,
        responseStream: true,
        requestSerialize: same,
        requestDeserialize: same,
        responseSerialize: same,
        responseDeserialize: same,
      },
    },
    {
      echo(call: ServerDuplexStream<Buffer, Buffer>) {
        call.on('data', (bytes) => {
          call.write(bytes);
          call.write(bytes);
        });
        call.on('end', () => call.end());
      },
    },
  );
  const address = await listen(port);
  return { port, address, members, records };
}

function clientOf(address: string, tls: NodeTls, callee = { clusterId, node: 1 }): Client {
  const client = new Client(address, peerChannelCredentials(tls, callee));
  onTestFinished(() => client.close());
  return client;
}

const failureOf = (client: Client, path: string) =>
  new Promise<ServiceError | null>((resolve) => {
    client.makeUnaryRequest(path, same, same, Buffer.alloc(0), resolve);
  });

test('a peer is identified only by the node id in its certificate, wherever it is reached', async () => {
  const { address } = await openPort();
  const call = (whom: { readonly clusterId: string; readonly node: number }) =>
    failureOf(clientOf(address, two, whom), '/a/b');
  // The call reached the port, which doesn't have this method.
  expect(await call({ clusterId, node: 1 })).toMatchObject({ code: status.UNIMPLEMENTED });
  const refused = {
    code: status.UNAVAILABLE,
    message: expect.stringContaining('does not belong to'),
  };
  expect(await call({ clusterId, node: 2 })).toMatchObject(refused);
  expect(await call({ clusterId: 'f'.repeat(32), node: 1 })).toMatchObject(refused);
});

test('messages flow both ways for as long as the caller keeps sending', async () => {
  const { address } = await openPort();
  const call = clientOf(address, two).makeBidiStreamRequest('/test/Echo', same, same);
  const heard: number[] = [];
  call.on('data', (bytes: Buffer) => heard.push(bytes.length));
  const large = Buffer.alloc(3 * 1024 * 1024, 1);
  for (const bytes of [Buffer.from('a'), Buffer.alloc(0), large]) call.write(bytes);
  call.end();
  const [end] = await once(call, 'status');
  expect(end).toMatchObject({ code: status.OK });
  expect(heard).toEqual([1, 1, 0, 0, large.length, large.length]);
});

test('a removed node loses its connections, and learns why when it comes back', async () => {
  const { address, members, records } = await openPort();
  const call = clientOf(address, two).makeBidiStreamRequest('/test/Echo', same, same);
  call.write(Buffer.from('a'));
  await once(call, 'data');
  records.delete(memberRecord(2));
  records.set(noticeRecord(2), utf8Bytes('{"atMs":1}'));
  const lost = once(call, 'error');
  members.recheck();
  expect((await lost)[0]).toMatchObject({ code: status.UNAVAILABLE });
  const refused = await failureOf(clientOf(address, two), '/test/Echo');
  expect(refused?.message).toContain('was removed');
  expect(refused?.metadata.get('strongroom-code')).toEqual(['cluster.removed']);
  expect(refused?.metadata.get(NOTICE_HEADER)).toEqual(['{"atMs":1}']);
});

test('an expired certificate gets a statement and no call, and a removed node or an unknown one learns less', async () => {
  const { address, port, records } = await openPort();
  const expired = await tlsOf(2, 365);
  const logins = { 'seal/pin/hsm': { isClaimed: false, rejected: ['a7'] } };
  port.answerExpired(() => ({ wallMs: 5, logins }));
  const statement = { node: 1, isCertified: true, wallMs: 5 };
  expect(await askAsExpired(address, expired)).toEqual({ ...statement, logins });
  const call = await failureOf(clientOf(address, expired), '/a/b');
  expect(call).toMatchObject({ code: status.UNAVAILABLE });

  const certificatePem = await selfSigned(expired.privateKeyPem, 'node-2');
  expect(await askAsExpired(address, { ...expired, certificatePem })).toBeTypeOf('string');
  records.delete(memberRecord(2));
  const refusal = 'cluster.removed';
  expect(await askAsExpired(address, expired)).toEqual({ ...statement, logins: {}, refusal });
  port.renew(await tlsOf(1, 365));
  expect(await askAsExpired(address, expired)).toMatchObject({ isCertified: false });
});

test('a renewed certificate is used from the next connection on', async () => {
  const { address, port } = await openPort();
  port.renew(await tlsOf(3));
  const now = await failureOf(clientOf(address, two, { clusterId, node: 3 }), '/a/b');
  expect(now).toMatchObject({ code: status.UNIMPLEMENTED });
});

test('a node far away may have megabytes on their way to another', async () => {
  const { address } = await openPort();
  const { caPem, certificatePem, privateKeyPem } = two;
  const session = connect(`https://${address}`, {
    ca: caPem,
    cert: certificatePem,
    key: privateKeyPem,
    checkServerIdentity: () => undefined,
  });
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  // Frames arrive in order, so the answer to a ping follows everything that the server has sent before.
  await new Promise<void>((resolve, reject) => {
    session.ping((error) => (error ? reject(error) : resolve()));
  });
  expect(session.remoteSettings.initialWindowSize).toBeGreaterThanOrEqual(4 * 1024 * 1024);
  expect(session.state.remoteWindowSize).toBeGreaterThanOrEqual(4 * 1024 * 1024);
});

test('a call that arrives before its handler is ready waits for it, and one without a handler is refused', async () => {
  const { port, address } = await openPort();
  const complete = port.holdEarlyCalls();
  const client = clientOf(address, two);
  const late = client.makeBidiStreamRequest('/test/Late', same, same);
  late.end(Buffer.from('a'));
  const refused = failureOf(client, '/a/b');
  // A method that already has a handler doesn't wait.
  const echo = client.makeBidiStreamRequest('/test/Echo', same, same);
  echo.write(Buffer.from('b'));
  expect(await once(echo, 'data')).toEqual([Buffer.from('b')]);
  port.answer('/test/Late', (call) =>
    call.fail(new StrongroomError('raft.stopped', 'Answered late')),
  );
  complete();
  late.resume();
  expect(await once(late, 'error')).toMatchObject([{ details: 'Answered late' }]);
  expect(await refused).toMatchObject({ code: status.UNIMPLEMENTED });
  echo.end();
  echo.resume();
  await once(echo, 'status');
});
