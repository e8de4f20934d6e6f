import { X509Certificate } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { newKeyPair, softwareKey } from '../../../../src/formats/key-pairs/index.ts';
import {
  certificatePem,
  extensions,
  orderedName,
  signCertificate,
  signRequest,
  toPem,
} from '../../../../src/formats/x509/index.ts';
import { encode, structure } from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { flagNameOf, servedNames } from '../../../../src/plugins/engines/kmip/served-operations.ts';
import { inRole, mount, servedVault } from './served-vault.ts';
import { creation, named, secretRegistration, uid, WireClient } from './wire-client.ts';

type Served = Awaited<ReturnType<typeof servedVault>>;
const inTeam = { namespace: 'team' };
const signature = { bits: 0, isPss: false };
const deny = (path: string) => ({
  name: 'kmip-clients',
  policy: `path "${path}" { capabilities = ["deny"] }`,
});

test.each<[string, RegExp, (served: Served) => unknown]>([
  [
    'a revocation',
    /revoked/,
    ({ v, credential: { certificate } }) =>
      v.call('kmip.revokeCredential', { ...inRole, certificate }, inTeam),
  ],
  ['expiry', /expired/, ({ v }) => (v.clock.wallErrorMs = 25 * 3_600_000)],
  [
    'a changed role',
    /not allow Get/,
    ({ v }) => v.call('kmip.putRole', { ...inRole, operationGet: false }, inTeam),
  ],
  [
    'a role that was created again',
    /revoked/,
    ({ v, enrol }) => v.call('kmip.deleteRole', inRole, inTeam).then(() => enrol('db')),
  ],
  [
    'a scope that was created again',
    /revoked/,
    ({ v, enrol }) =>
      v
        .call('kmip.deleteScope', { mount, scope: 'db', force: true }, inTeam)
        .then(() => enrol('db')),
  ],
  ['a policy for all paths', /denied/, ({ v }) => v.call('policy.put', deny('*'), inTeam)],
  [
    'a policy for one operation',
    /denied/,
    ({ v }) => v.call('policy.put', deny('+/scope/db/role/+/operation/get/*'), inTeam),
  ],
  ['a locked namespace', /locked/, ({ v }) => v.call('namespace.lock', { path: 'team' })],
  ['an unmount', /mount/, ({ v }) => v.call('namespace.unmount', { path: mount }, inTeam)],
  ['a seal', /sealed/, ({ v }) => (v.set.sealed = true)],
  ['a missing HSM', /HSM/, ({ v }) => (v.set.hsmAway = true)],
  ['a failing audit log', /disk is full/, ({ v }) => (v.set.auditFails = true)],
])(
  '%s stops a client on its open connection, and never looks like a missing key',
  async (_, why, change) => {
    const served = await servedVault({ ...inTeam, sealWrap: true });
    const { id, outcome } = await served.client.batch([creation(), ['get']]);
    expect(outcome).toBe('ok ok');
    await change(served);
    const refused = await served.client.call('get', uid(id));
    expect(refused.message).toMatch(why);
    expect(refused.outcome).not.toMatch(/^ok|ItemNotFound/);
  },
);

test('each flag of a role allows its own operation', async () => {
  const { v, client } = await servedVault();
  for (const name of servedNames) {
    await v.call('kmip.putRole', { ...inRole, operationNone: true });
    expect((await client.call(name, uid('absent'))).outcome).toBe('PermissionDenied');
    await v.call('kmip.putRole', { ...inRole, [`operation${flagNameOf(name)}`]: true });
    expect((await client.call(name, uid('absent'))).outcome).not.toBe('PermissionDenied');
  }
});

test('a policy grants nothing that the role lacks, and a rate quota counts each item', async () => {
  const { v, client } = await servedVault();
  await v.call('policy.put', {
    name: 'kmip-clients',
    policy: 'path "*" { capabilities = ["create", "read"] }',
  });
  await v.call('kmip.putRole', { ...inRole, operationLocate: true });
  expect((await client.batch([['locate'], creation()])).outcome).toBe('ok PermissionDenied');
  await v.call('cluster.putRateQuota', { name: 'kmip', path: 'kmip/', rate: '2' });
  expect((await client.batch([['locate'], ['locate'], ['locate']])).outcome).toBe(
    'ok ok GeneralFailure',
  );
});

test("neither another scope nor a caller of the API reaches a client's keys", async () => {
  const { v, client, credential, enrol } = await servedVault();
  const { id } = await client.call(...creation(named('master')));
  const other = await enrol('db2');
  expect((await other.client.call('get', uid(id))).outcome).toBe('ItemNotFound');
  expect(await other.client.batch([['locate', named('master')], ['locate']])).toMatchObject({
    outcome: 'ok ok',
    ids: [],
  });
  const request = {
    ...inRole,
    id,
    responseBytesMax: 9999,
    payload: encode(structure('RequestPayload', [])),
  };
  const clientCertificates = [new X509Certificate(credential.certificate).raw];
  for (const options of [{}, { clientCertificates }, { clientCertificates, token: undefined }])
    expect(await v.codeOf('kmip.get', request, options)).toBe('auth.permission-denied');
});

test('the audit log names the client, its address and the object, but no key', async () => {
  const { v, client, credential } = await servedVault();
  const { id } = await client.batch([secretRegistration(Buffer.from('Z'.repeat(48))), ['get']]);
  expect(v.audit.at(-1)?.fields).toMatchObject({
    operation: 'kmip.get',
    path: `kmip/scope/db/role/app/operation/get/${id}`,
    remoteAddress: `127.0.0.1:${client.socket.localPort}`,
    auth: { meta: { scope: 'db', role: 'app', serial_number: credential.serialNumber } },
  });
  await client.call(0x21);
  expect(v.audit.at(-1)?.fields).toMatchObject({
    operation: 'kmip.reject',
    auth: { meta: { serial_number: credential.serialNumber } },
  });
  expect(JSON.stringify(v.audit)).not.toMatch(/ZZZZZZZZ|WlpaWlpa|5a5a5a5a5a5a|PRIVATE KEY/);
});

test('a Create whose result was lost is retried, and makes one key', async () => {
  const { v, client } = await servedVault();
  v.set.loseNextResult = true;
  const answered = vi.fn<() => void>();
  const created = client.call(...creation()).finally(answered);
  await vi.waitFor(() => {
    v.clock.advance(20);
    expect(answered).toHaveBeenCalled();
  });
  expect((await client.call('locate')).ids).toEqual([(await created).id]);
});

test('a signed request gets the role of its path, whatever subject it names', async () => {
  const { v, address } = await servedVault();
  const pkcs8 = await newKeyPair('ecdsa-p256');
  const subject = orderedName(['ou', 'other'], ['commonName', 'admin']);
  const csr = toPem(
    await signRequest({ subject, extensions: [] }, softwareKey(pkcs8), signature),
    'CERTIFICATE REQUEST',
  );
  const signed = await v.call('kmip.signCredential', { ...inRole, csr });
  using client = await WireClient.open(address, {
    ...signed,
    privateKey: toPem(pkcs8, 'PRIVATE KEY'),
  });
  const { ids } = await client.call(...creation());
  expect((await v.call('kmip.listObjects', { mount, scope: 'db' })).keys).toEqual(ids);
});

test("an imported intermediate CA's client is served only by its listener, and until it is revoked", async () => {
  const { v, address, listen, credential } = await servedVault();
  const party = async (name: string) => {
    const pkcs8 = await newKeyPair('ecdsa-p256');
    return { name: orderedName(['commonName', name]), key: softwareKey(pkcs8), signature, pkcs8 };
  };
  const [root, issuer, app] = await Promise.all([party('root'), party('issuer'), party('app')]);
  const validity = {
    serial: '07',
    notBeforeMs: Date.now() - 60_000,
    notAfterMs: Date.now() + 3_600_000,
  };
  const sign = async ({ name, key }: typeof app, signer: typeof app, ...more: Buffer[]) =>
    certificatePem(
      await signCertificate(
        { ...validity, subject: name, publicKey: key.publicKey, extensions: more },
        signer,
      ),
    );
  const caPem = await sign(issuer, root, extensions.ofAuthority(0));
  await v.call('kmip.importCa', { mount, name: 'corp', caPem, scopeName: 'db', roleField: 'CN' });
  const { caChain } = await v.call('kmip.generateCa', {
    mount,
    name: 'own',
    keyType: 'ec',
    keyBits: 256,
  });
  await v.call('kmip.putListener', {
    mount,
    name: 'second',
    ca: 'own',
    address: '127.0.0.1:5697',
    additionalClientCas: { items: ['corp'] },
  });
  const certificate = await sign(app, issuer);
  const identity = {
    certificate,
    privateKey: toPem(app.pkcs8, 'PRIVATE KEY'),
    caChain: [...caChain, ...credential.caChain],
  };
  await expect(
    WireClient.open(address, identity).then((other) => other.call('locate')),
  ).rejects.toThrow(/./);
  using client = await WireClient.open(await listen('second'), identity);
  expect((await client.call('locate')).outcome).toBe('ok');
  expect(await v.codeOf('kmip.deleteCa', { mount, name: 'corp' })).toBe('request.invalid');
  await v.call('kmip.revokeCredential', { ...inRole, certificate });
  expect((await client.call('locate')).message).toContain('revoked');
  await v.call('kmip.putRole', { ...inRole, role: 'other', operationAll: true });
  await v.call('kmip.updateCa', { mount, name: 'corp', roleName: 'other' });
  using remapped = await WireClient.open(await listen('second'), identity);
  expect((await remapped.call('locate')).message).toContain('revoked');
  const own = {
    mount,
    name: 'copy',
    caPem: credential.caChain.join(),
    scopeField: 'OU',
    roleField: 'CN',
  };
  await expect(v.call('kmip.importCa', own)).rejects.toThrow('a CA of this mount');
});

test('keys and clients are not lost by accident, and are in the key register', async () => {
  const { v, client } = await servedVault();
  const { id } = await client.call(...creation());
  await expect(v.call('kmip.deleteScope', { mount, scope: 'db' })).rejects.toThrow('force');
  await expect(v.call('kmip.putConfig', { mount, tlsCaKeyBits: 384 })).rejects.toThrow('lock out');
  const register = JSON.stringify(await v.call('inventory.listKeys', {}));
  for (const text of [id, '"aes256"', 'signs KMIP certificates', 'authenticates a KMIP client'])
    expect(register).toContain(text);
});
