import { expect, test, vi } from 'vitest';
import { encode, item, structure } from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { mount, servedVault } from './served-vault.ts';
import { creation, requestOf, secretRegistration, uid, WireClient } from './wire-client.ts';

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
