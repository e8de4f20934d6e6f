import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { Decrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { expect, test } from 'vitest';
import { VaultHttp } from '../../../../src/client/vault-http/index.ts';
import { rule } from '../../../cli/export/export-node.ts';
import { TestCluster } from '../../../harness/cluster.ts';
import { strongroom } from '../../../harness/command.ts';
import { VaultApi } from '../../../harness/everything/vault-api.ts';
import { freePort } from '../../../harness/free-port.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { inRole, mount } from './served-vault.ts';
import { creation, named, uid, WireClient } from './wire-client.ts';

const TIMEOUT_MS = 300_000;

async function openPort(cluster: TestCluster, id: number): Promise<string> {
  const node = cluster.node(id);
  const listen = `127.0.0.1:${await freePort()}`;
  await node.stop();
  node.configure({ ...node.config, kmip: { listen } });
  await node.start();
  await cluster.untilSettled();
  return listen;
}

async function setUp(cluster: TestCluster) {
  const root = await cluster.client();
  await root.call('namespace.mount', { path: mount, type: 'kmip' });
  await root.call('kmip.putConfig', { mount });
  await root.call('kmip.putScope', { mount, scope: inRole.scope });
  await root.call('kmip.putRole', { ...inRole, operationAll: true });
  return { root, issue: () => root.call('kmip.generateCredential', inRole) };
}

test(
  "a replica's clients see no fail-over, and a restore brings back keys but no revoked client",
  async () => {
    await using cluster = await TestCluster.start({
      voters: 3,
      replicas: ['far'],
      hasQuickElections: true,
    });
    const address = await openPort(cluster, 4);
    const { root, issue } = await setUp(cluster);
    const [credential, stolen] = [await issue(), await issue()];
    using client = await WireClient.open(address, credential);
    using thief = await WireClient.open(address, stolen);
    const leader = cluster.node((await root.call('cluster.status', {})).leader);
    await root.call('kmip.putScope', { mount: 'kmip', scope: 'db', uniqueNames: false });
    const ids: string[] = [];
    for (let count = 0; count < 12; count++) {
      const [{ outcome, id }] = await Promise.all([
        client.batch([creation(named('k')), ['get']]),
        count === 6 ? leader.stop('SIGKILL') : undefined,
      ]);
      expect(outcome).toBe('ok ok');
      ids.unshift(id);
    }
    expect((await thief.call('locate', named('k'))).ids).toEqual(ids);
    expect((await client.call('activate', uid('absent'))).outcome).toBe('ItemNotFound');

    const snapshot = await buffer(root.saveSnapshot());
    const id = uid(ids[0] ?? '');
    const destroyed = await client.batch([['get', id], ['destroy'], ['get']]);
    expect(destroyed.outcome).toBe('ok ok ItemNotFound');
    await root.call('kmip.revokeCredential', { ...inRole, serialNumber: stolen.serialNumber });
    expect((await thief.call('locate')).message).toContain('revoked');
    await root.restoreSnapshot(Readable.from([snapshot]), { carryForward: false });
    const get = async (identity: typeof credential) => {
      using again = await WireClient.open(address, identity);
      return await again.call('get', id);
    };
    await expect
      .poll(async () => (await get(credential)).bytes('KeyMaterial'), { timeout: 60_000 })
      .toEqual(destroyed.bytes('KeyMaterial'));
    expect((await get(stolen)).message).toContain('revoked');
  },
  TIMEOUT_MS,
);

test(
  'after a total loss, a new cluster with workers serves the same keys to the same certificate',
  async () => {
    const slots = [{ kind: 'dev' as const, name: 'dev', path: join(temporaryFolder(), 'key') }];
    const storeKey = async (cluster: TestCluster) => {
      const address = await openPort(cluster, 1);
      const { root, issue } = await setUp(cluster);
      const credential = await issue();
      using client = await WireClient.open(address, credential);
      return { address, root, credential, key: await client.batch([creation(), ['get']]) };
    };
    await using lost = await TestCluster.start({ voters: 1, slots });
    const { root, credential, key } = await storeKey(lost);
    const snapshot = await buffer(root.saveSnapshot());
    await lost.node(1).stop('SIGKILL');

    await using fresh = await TestCluster.start({ voters: 1, slots, config: { processes: 2 } });
    const replaced = await storeKey(fresh);
    using stranger = await WireClient.open(replaced.address, replaced.credential);
    await replaced.root.restoreSnapshot(Readable.from([snapshot]), {
      foreign: true,
      carryForward: false,
    });
    const get = async () => {
      using client = await WireClient.open(replaced.address, credential);
      return (await client.call('get', uid(key.id))).bytes('KeyMaterial');
    };
    await expect.poll(get, { timeout: 60_000 }).toEqual(key.bytes('KeyMaterial'));
    // Its scope and role have the same names, but its CA is gone.
    expect((await stranger.call('get', uid(key.id))).outcome).toBe('PermissionDenied');
  },
  TIMEOUT_MS,
);

test(
  'a node loads the protocol only if it has the port',
  async () => {
    const folder = temporaryFolder();
    const loadsProtocol = () =>
      readdirSync(folder)
        .flatMap(
          (file) =>
            readFileSync(join(folder, file), 'utf8').match(/file:[^"]+\/dist\/[^"]+\.js(?=")/g) ??
            [],
        )
        .some((url) => /UniqueBatchItemId|binary TTLV/.test(readFileSync(new URL(url), 'utf8')));
    await using cluster = await TestCluster.start({
      voters: 1,
      environment: { NODE_V8_COVERAGE: folder },
    });
    await (await setUp(cluster)).issue();
    // A process reports its files when it exits.
    await openPort(cluster, 1);
    expect(loadsProtocol()).toBe(false);
    await cluster.node(1).stop();
    expect(loadsProtocol()).toBe(true);
  },
  TIMEOUT_MS,
);

test(
  "Vault's API sets the engine up, and its keys leave only with consent and the right to read them",
  async () => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const address = await openPort(cluster, 1);
    using http = new VaultHttp({
      addresses: [`https://${cluster.addresses[0]}`],
      ca: readFileSync(cluster.caFile, 'utf8'),
      token: cluster.rootToken,
    });
    const api = new VaultApi(http);
    const role = 'kmip/scope/db/role/app';
    await api.write('sys/mounts/kmip', { type: 'kmip' });
    const { warnings } = await api.ask('POST kmip/config', {
      listen_addrs: '127.0.0.1:5696,127.0.0.1:5697',
      default_tls_client_ttl: '48h',
    });
    expect(warnings).toEqual([expect.stringContaining('opens no port')]);
    expect(await api.read('kmip/config')).toMatchObject({
      listen_addrs: ['127.0.0.1:5696', '127.0.0.1:5697'],
      tls_ca_key_bits: 521,
      default_tls_client_ttl: 172_800,
    });
    await api.write('kmip/scope/db');
    await api.write(role, {
      operation_get: 'true',
      operation_locate: true,
      operation_all: false,
      tls_client_ttl: 3600,
    });
    await api.write(role, { operation_create: true, operation_locate: false });
    expect(await api.read(role)).toEqual({
      operation_create: true,
      operation_get: true,
      tls_client_ttl: 3600,
    });
    const issued = await api.write(`${role}/credential/generate`, { format: 'pem_bundle' });
    expect(Object.keys(issued).sort()).toEqual([
      'ca_chain',
      'certificate',
      'private_key',
      'serial_number',
    ]);
    expect(await api.read(`${role}/credential?list=true`)).toEqual({
      keys: [issued.serial_number],
    });
    const { certificate } = await api.read(
      `${role}/credential/lookup?serial_number=${issued.serial_number}&format=der`,
    );
    expect(certificate).toBe(new X509Certificate(issued.certificate).raw.toString('base64'));
    const credential = {
      certificate: issued.certificate,
      privateKey: issued.certificate,
      caChain: [(await api.read('kmip/ca')).ca_pem],
    };
    using client = await WireClient.open(address, credential);
    const { id, bytes } = await client.batch([creation(), ['get']]);

    await using target = await TestCluster.start({ voters: 1 });
    const withConsent = async (line: string, token = cluster.rootToken) => {
      const run = () =>
        strongroom(cluster, line.split(' '), { OTHER: target.rootToken, STRONGROOM_TOKEN: token });
      const consent = /\b[0-9a-f]{32}\b/.exec((await run()).err)?.[0] ?? '';
      await strongroom(cluster, [
        'operator',
        'consent',
        consent,
        '--yes',
        '-c',
        cluster.node(1).configFile,
      ]);
      return await run();
    };
    const identity = await generateIdentity();
    const file = join(temporaryFolder(), 'kmip.age');
    await api.write('kmip/scope/db', { unique_names: true });
    const archived = await withConsent(
      `export to-archive ${file} kmip --with-keys --recipient ${await identityToRecipient(identity)}`,
    );
    expect(archived).toMatchObject({ status: 0 });
    const decrypter = new Decrypter();
    decrypter.addIdentity(identity);
    const text = await decrypter.decrypt(readFileSync(file), 'text');
    expect(text).toContain('"unique_names":true');
    const lines = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
      .filter((line) => line.protected);
    expect(lines.map(({ path }) => path)).toEqual(['kmip/ca', `kmip/scope/db/object/${id}`]);
    expect(Buffer.from(lines[1].protected.object, 'base64').includes(bytes('KeyMaterial'))).toBe(
      true,
    );

    const copy = `export to-cluster ${target.addresses[0]} kmip --to-token env:OTHER --to-ca-cert ${target.caFile}`;
    const policy =
      rule('*', 'read', 'list', 'create', 'update', 'delete', 'sudo') +
      rule('kmip/scope/db/object/*', 'deny');
    await api.write('sys/policies/acl/limited', { policy });
    const { auth } = await api.ask('POST auth/token/create', { policies: ['limited'] });
    expect((await withConsent(copy, auth.client_token)).err).toContain('denied');
    expect(await withConsent(copy)).toMatchObject({ status: 0 });
    using moved = await WireClient.open(await openPort(target, 1), credential);
    expect((await moved.call('get', uid(id))).bytes('KeyMaterial')).toEqual(bytes('KeyMaterial'));

    expect((await api.send('DELETE kmip/scope/db')).status).toBe(400);
    expect((await api.send('DELETE kmip/scope/db?force=true')).status).toBe(204);
  },
  TIMEOUT_MS,
);
