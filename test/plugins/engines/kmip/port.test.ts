import { expect, test, vi } from 'vitest';
import { encode, item, structure } from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { withoutLeader } from '../../../harness/outage.ts';
import { inRole, mount, servedVault } from './served-vault.ts';
import {
  attribute,
  creation,
  grouped,
  named,
  requestOf,
  secretRegistration,
  uid,
  WireClient,
} from './wire-client.ts';

test('TLS 1.2 works with RSA, resumes no session, and can be turned off', async () => {
  const { v, address, credential } = await servedVault({
    config: { tlsCaKeyType: 'rsa', defaultTlsClientKeyType: 'rsa' },
  });
  const old = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES128-GCM-SHA256' } as const;
  using first = await WireClient.open(address, credential, old);
  using second = await WireClient.open(address, credential, {
    ...old,
    session: first.socket.getSession(),
  });
  expect((await second.call('locate')).outcome).toBe('ok');
  expect(second.socket.isSessionReused()).toBe(false);
  await v.call('kmip.putConfig', { mount, tlsMinVersion: 'tls13' });
  await expect(WireClient.open(address, credential, old)).rejects.toThrow(/version|disconnected/);
});

test("the server's certificate follows the settings, and renews itself", async () => {
  const { v, address, credential } = await servedVault({ config: {} });
  await v.call('kmip.putConfig', { mount, serverHostnames: { items: ['kmip.example'] } });
  using before = await WireClient.open(address, credential, { servername: 'kmip.example' });
  v.clock.wallErrorMs = 100 * 86_400_000;
  using after = await WireClient.open(address, credential, { rejectUnauthorized: false });
  const expiryOf = ({ socket }: WireClient) => Date.parse(socket.getPeerCertificate().valid_to);
  expect(expiryOf(after) - expiryOf(before)).toBe(v.clock.wallErrorMs);
});

test('messages may arrive in pieces or together, and one that is too deep leaves the connection usable', async () => {
  const { client } = await servedVault();
  let deep = item('Data', 'integer', 1);
  for (let depth = 0; depth < 12; depth++) deep = structure('Data', [deep]);
  const create = encode(requestOf([creation()]));
  for (const byte of create)
    await new Promise((sent) => client.socket.write(Buffer.of(byte), sent));
  client.socket.write(Buffer.concat([encode(requestOf([['get', deep]])), create]));
  for (const outcome of ['ok', 'InvalidMessage', 'ok'])
    expect((await client.next()).outcome).toBe(outcome);
});

test.each([
  ['over 262144 bytes', Buffer.from('420078017fffffff', 'hex')],
  ['binary TTLV', Buffer.from('POST /kmip HTTP/1.1\r\n\r\n')],
])('a message is refused by its first bytes: %s', async (why, bytes) => {
  const { client } = await servedVault();
  expect((await client.send(bytes)).message).toContain(why);
  await expect(client.next()).rejects.toThrow('closed');
});

test('clients that stop sending or reading lose their connections, while an idle one stays', async () => {
  const { v, address, credential, client } = await servedVault();
  const { id } = await client.call(...secretRegistration(Buffer.alloc(60_000)));
  const get = encode(requestOf(Array.from({ length: 16 }, () => ['get', uid(id)])));
  using slow = await WireClient.open(address, credential);
  using deaf = await WireClient.open(address, credential);
  slow.socket.resume().write(get.subarray(0, 20));
  await vi.waitFor(() => {
    deaf.socket.write(Buffer.concat([get, get, get, get]));
    v.clock.advance(4_000);
    expect([slow.socket.destroyed, deaf.socket.destroyed]).toEqual([true, true]);
  });
  expect((await client.call('locate')).ids).toEqual([id]);
});

test("a revoked client's connections cannot fill the port", async () => {
  const { v, address, credential, enrol } = await servedVault();
  const revoked = await enrol('old');
  await v.call('kmip.deleteScope', { mount, scope: 'old' });
  for (let count = 0; count < 8; count++) {
    const client = await WireClient.open(address, revoked.credential);
    expect((await client.call('locate')).outcome).toBe('PermissionDenied');
  }
  using client = await WireClient.open(address, credential);
  expect((await client.call('locate')).outcome).toBe('ok');
});

test('a node that is cut off sends its clients away, so that they try another', async () => {
  const { v, address, credential, client } = await servedVault();
  v.set.cutOff = true;
  v.set.stateAge = { ageMs: 20_000, inOutage: true };
  expect((await client.call('locate')).outcome).toBe('GeneralFailure');
  await expect(client.next()).rejects.toThrow('closed');
  await expect(WireClient.open(address, credential)).rejects.toMatchObject({ code: 'ECONNRESET' });
});

test("a cut-off node serves keys only within the mount's own outage limit", async () => {
  const { v, address, credential, client } = await servedVault();
  const { id } = await client.call(...creation(named('master')));
  const isTurnedAway = () =>
    expect(WireClient.open(address, credential)).rejects.toMatchObject({ code: 'ECONNRESET' });
  await v.call('consistency.set', { outageMs: 3_600_000 });
  await v.call('consistency.set', { mount, stalenessMs: 3_600_000 });
  await withoutLeader(v, isTurnedAway);
  await v.call('consistency.set', { mount, outageMs: 120_000 });
  await withoutLeader(v, async () => {
    using restarted = await WireClient.open(address, credential);
    expect((await restarted.call(...creation())).outcome).toBe('GeneralFailure');
    expect((await restarted.batch([['locate', named('master')], ['get']])).ids).toEqual([id, id]);
    expect((await restarted.call('get', uid('newer'))).outcome).toBe('GeneralFailure');
    expect((await restarted.call('locate', named('newer'))).outcome).toBe('GeneralFailure');
    expect((await restarted.call('locate', grouped('empty'))).outcome).toBe('ok');
    v.set.stateAge = { ...v.set.stateAge, ageMs: 120_001 };
    expect((await restarted.call('get', uid(id))).outcome).toBe('GeneralFailure');
    await isTurnedAway();
  });
  v.set.onFreshen = vi.fn<() => void>();
  expect((await client.call('get', uid(id))).outcome).toBe('ok');
  expect(v.set.onFreshen).toHaveBeenCalledOnce();
  expect((await client.call('get', uid('newer'))).outcome).toBe('ItemNotFound');
  await v.call('kmip.revokeCredential', { ...inRole, serialNumber: credential.serialNumber });
  expect((await withoutLeader(v, () => client.call('get', uid(id)))).outcome).toBe(
    'PermissionDenied',
  );
});

test("the server's key is ready before the first client, and outlasts a change of its names", async () => {
  const { v, address, credential, client, ports } = await servedVault();
  const certificateOf = ({ socket }: WireClient) => socket.getPeerCertificate();
  ports[0]?.forget();
  await ports[0]?.prepare();
  v.clock.wallErrorMs = 60_000;
  using first = await WireClient.open(address, credential);
  expect(certificateOf(first).valid_from).toBe(certificateOf(client).valid_from);
  expect(certificateOf(first).pubkey).not.toEqual(certificateOf(client).pubkey);
  await v.call('kmip.putConfig', { mount, serverHostnames: { items: ['kmip.example'] } });
  using second = await WireClient.open(address, credential, { servername: 'kmip.example' });
  expect(certificateOf(second).pubkey).toEqual(certificateOf(first).pubkey);
});

test('a client without a valid certificate gets no response, and the log says who it was', async () => {
  const { v, address, credential, log } = await servedVault();
  await v.call('kmip.putRole', { ...inRole, tlsClientTtlMs: 60_000 });
  v.clock.wallErrorMs = -120_000;
  const expired = await v.call('kmip.generateCredential', inRole);
  const foreign = { ...(await servedVault()).credential, caChain: credential.caChain };
  for (const [identity, logged] of [
    [
      expired,
      { error: 'CERT_HAS_EXPIRED', scope: 'db', role: 'app', serialNumber: expired.serialNumber },
    ],
    [foreign, { error: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }],
    [
      { ...credential, certificate: '', privateKey: '' },
      { error: 'The client has sent no certificate' },
    ],
  ] as const) {
    const call = WireClient.open(address, identity).then((client) => client.call('locate'));
    await expect(call).rejects.toThrow(/closed|ECONNRESET|EPIPE/);
    expect(log.warn.mock.lastCall?.[0]).toMatchObject({ from: '127.0.0.1', ...logged });
    v.clock.advance(10_000);
  }
});

test("Check compares an intended use with the key's usage mask", async () => {
  const { client } = await servedVault();
  const { id } = await client.call(
    ...creation(attribute('Cryptographic Usage Mask', 'integer', 4)),
  );
  const check = (mask: number) =>
    client.call('check', uid(id), item('CryptographicUsageMask', 'integer', mask));
  expect(await check(4)).toMatchObject({ outcome: 'ok', id });
  expect((await check(12)).outcome).toBe('PermissionDenied');
});
