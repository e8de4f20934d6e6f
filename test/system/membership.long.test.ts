import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { ChannelCredentials, Client, Metadata } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { NodeProcess } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { systemClock } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import { internal, methods } from '../../src/lib/wire/index.ts';
import { helloMessage, type NodeId } from '../../src/raft/index.ts';
import { chainOf, createCertificateRequest } from '../../src/server/cluster/certificates/index.ts';
import { peerChannelCredentials } from '../../src/server/cluster/peers/peer-credentials.ts';
import { PeerCalls } from '../../src/server/cluster/peers/peer-exchange.ts';
import { HELLO_HEADER } from '../../src/server/cluster/peers/peer-link.ts';
import { PeerLinks } from '../../src/server/cluster/peers/peer-links.ts';
import { DATA_FORMAT } from '../../src/vault/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

const place = { mount: 'secret', path: 'team/db' };
const data = new TextEncoder().encode('{"value":"there"}');

describe('membership', () => {
  let cluster: TestCluster;
  let client: StrongroomClient;
  const tokenFor = async (kind: 'voter' | 'replica', ttlMs: number) => {
    const answer = await client.call('cluster.createJoinToken', { kind, region: 'local', ttlMs });
    return String(answer.joinToken);
  };
  beforeAll(async () => {
    cluster = await TestCluster.start({ voters: 3 });
    client = await cluster.client();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test('a join token admits one node, and no second one', async () => {
    const token = await tokenFor('replica', 600_000);
    const replica = await cluster.join({ token, kind: 'replica' });
    expect(replica.ready.node).toBe(4);
    await expect(cluster.join({ token, kind: 'replica' })).rejects.toThrow(
      /cluster\.join-refused.*it was already used by another node/,
    );
  });

  test('an expired or forged join token admits no node', async () => {
    const token = await tokenFor('voter', 1_000);
    const madeAt = performance.now();
    await eventually(() => Promise.resolve(performance.now() > madeAt + 1_001), 'it has expired');
    await expect(cluster.join({ token })).rejects.toThrow(/cluster\.join-refused.*it expired at/);
    // One character of its secret is wrong.
    const good = await tokenFor('voter', 600_000);
    const forged = `${good.slice(0, -4)}${good.endsWith('AAAA') ? 'BBBB' : 'AAAA'}`;
    await expect(cluster.join({ token: forged })).rejects.toThrow(/cluster\.join-refused/);
  });

  test('a join token for another region or kind than configured admits no node, and stays valid', async () => {
    const asked = { kind: 'replica', region: 'west', ttlMs: 600_000 };
    const token = String((await client.call('cluster.createJoinToken', asked)).joinToken);
    await expect(cluster.join({ token, kind: 'replica', region: 'east' })).rejects.toThrow(
      /cluster\.join-refused.*for the region \W+west.*says \W+east/,
    );
    await expect(cluster.join({ token, kind: 'voter', region: 'west' })).rejects.toThrow(
      /cluster\.join-refused.*for the kind \W+replica.*says \W+voter/,
    );
    const { members } = await client.call('cluster.status', {});
    expect(members.map((one) => one.region)).not.toContain('west');
    const replica = await cluster.join({ token, kind: 'replica', region: 'west' });
    await client.call('cluster.remove', { node: replica.ready.node });
  });

  test('a revoked join token admits no node', async () => {
    const listed = async () => (await client.call('cluster.listJoinTokens', {})).joinTokens;
    for (const { id } of await listed()) await client.call('cluster.withdrawJoinToken', { id });
    const token = await tokenFor('replica', 600_000);
    const joinTokens = await listed();
    expect(joinTokens).toMatchObject([{ kind: 'replica', region: 'local' }]);
    for (const { id } of joinTokens) await client.call('cluster.withdrawJoinToken', { id });
    expect(await listed()).toEqual([]);
    await expect(cluster.join({ token, kind: 'replica' })).rejects.toThrow(
      /cluster\.join-refused.*no longer has it/,
    );
  });

  test("a join token gets no certificate for another's host, unless it allows that", async () => {
    const csr = await createCertificateRequest({ name: 'thief' });
    const join = async (hosts: readonly string[]) => {
      const asked = { kind: 'replica', region: 'local', ttlMs: 600_000, hosts: [...hosts] };
      const { joinToken } = await client.call('cluster.createJoinToken', asked);
      const answer = await client.call('cluster.join', {
        joinToken,
        certificateRequest: csr.csrPem,
        name: 'thief',
        dataFormat: DATA_FORMAT,
        apiAddress: 'vault.invalid:8200',
        peerAddress: '127.0.0.1:1',
      });
      await client.call('cluster.remove', { node: answer.node });
      return new X509Certificate(answer.certificate).subjectAltName;
    };
    await expect(join([])).rejects.toMatchObject({
      code: 'cluster.join-refused',
      message: expect.stringContaining('--host vault.invalid'),
    });
    expect(await join(['vault.invalid'])).toContain('DNS:vault.invalid');
  });

  test("a node's new host name is in its certificate at once", async () => {
    const node = cluster.node(2);
    const hosts = async () => {
      const [own] = await chainOf(node.ready.apiAddress, AbortSignal.timeout(60_000));
      return own?.subjectAltName ?? '';
    };
    expect(await hosts()).toContain('DNS:localhost');
    expect(await hosts()).not.toContain('vault.invalid');
    await client.call('cluster.allowHosts', { node: 2, hosts: ['vault.invalid'] });
    await eventually(async () => (await hosts()).includes('DNS:vault.invalid'), 'it has the host');
    const { members } = await client.call('cluster.status', {});
    expect(members.every((one) => one.certificateEndsMs > Date.now())).toBe(true);
  });

  test("a replica's key changes nothing that other nodes unseal with, and cannot make them do work", async () => {
    const thief = cluster.node(4);
    const pem = await readFile(join(thief.dataDir, 'tls', 'node.pem'), 'utf8');
    const caPem = await readFile(cluster.caFile, 'utf8');
    const { clusterId } = thief.ready;
    await using links = new PeerLinks({
      self: { clusterId, node: 4 as NodeId, incarnation: 1_000_000 },
      credentials: (node) =>
        peerChannelCredentials(
          { certificatePem: pem, privateKeyPem: pem, caPem },
          { clusterId, node },
        ),
      addressOf: (node) => cluster.node(node).ready.peerAddress,
      clock: systemClock,
      log: quietLogger,
    });
    const caller = new PeerCalls(links);
    const { leader } = await client.call('cluster.status', {});
    const denied = { code: 'auth.permission-denied' };
    for (const record of ['seal/layout', 'seal/slots/main']) {
      const write = { kind: 'seal-records', changes: { [record]: null }, expected: {} } as const;
      await expect(caller.request(leader, write)).rejects.toMatchObject(denied);
    }
    const digests = { kind: 'digests', format: 1, revision: 1, scrub: 0 } as const;
    await expect(caller.request(leader, digests)).rejects.toMatchObject(denied);
    expect(await caller.request(leader, { kind: 'report' })).toMatchObject({ node: leader });
  });

  test('a node speaks to another under its own certificate only', async () => {
    const to = cluster.node(1);
    expect(await greet({ as: cluster.node(2), from: 2, to })).toBe('accepted');
    expect(await greet({ as: cluster.node(2), from: 3, to })).toMatch(/does not carry the name/);
  });

  test('a node of another cluster is refused by its certificate', async () => {
    await using other = await TestCluster.start({ voters: 1 });
    const stranger = other.node(1);
    const to = cluster.node(1);
    // Its greeting even contains this cluster's id, and it trusts this cluster's CA.
    const refusal = await greet({ as: stranger, from: 2, to, caOf: cluster.node(1) });
    expect(refusal).not.toBe('accepted');
    expect(await greet({ as: cluster.node(2), from: 2, to })).toBe('accepted');
  });

  test('a removed node is served by no other from that moment on, and exits permanently', async () => {
    const removed = cluster.node(4);
    // The files that a thief of its disk has.
    const thief = { dataDir: join(cluster.folder, 'copy') };
    await cp(join(removed.dataDir, 'tls'), join(thief.dataDir, 'tls'), { recursive: true });
    const voters = [1, 2, 3].map((id) => cluster.node(id));
    const standing = voters.map((to) => open({ as: thief, from: 4, to }));
    expect(await Promise.all(standing.map(({ answer }) => answer))).toEqual(
      voters.map(() => 'accepted'),
    );
    await client.call('cluster.remove', { node: 4 });
    await Promise.all(standing.map(({ closed }) => closed));
    for (const to of voters) {
      expect(await greet({ as: thief, from: 4, to })).toMatch(/was removed from this cluster/);
    }

    await eventually(() => Promise.resolve(!removed.running), 'the removed replica ends');
    for (const key of ['tls/node.pem', 'audit-signing.key'])
      expect(existsSync(join(removed.dataDir, key))).toBe(false);
    await expect(removed.start()).rejects.toThrow(/cluster\.removed/);
    // It was refused before it could unseal.
    const log = await readFile(removed.logFile, 'utf8');
    expect(log.slice(log.lastIndexOf('cluster.removed'))).not.toContain('Unsealed');
  });

  test('a removed voter ends by itself and stays out when it is started again', async () => {
    const removed = cluster.node(3);
    await client.call('cluster.remove', { node: 3 });
    await eventually(() => Promise.resolve(!removed.running), 'the removed voter ends');
    await expect(removed.start()).rejects.toThrow(/cluster\.removed/);
    const status = await client.call('cluster.status', {});
    const members = status.members;
    expect(members.map((member) => member.node)).toEqual([1, 2]);
    await client.call('kv.put', { ...place, data });
  });
});

interface Greeting {
  /** The node whose certificate is used. */
  readonly as: Pick<NodeProcess, 'dataDir'>;
  readonly from: number;
  readonly to: NodeProcess;
  readonly caOf?: NodeProcess;
}

/**
 * Opens a peer stream and closes it.
 * @returns "accepted", or the reason for the refusal.
 */
async function greet(greeting: Greeting): Promise<string> {
  const { answer, close } = open(greeting);
  try {
    return await answer;
  } finally {
    close();
  }
}

/** Opens a peer stream that stays open. */
function open({ as, from, to, caOf }: Greeting) {
  const pem = readFileSync(join(as.dataDir, 'tls', 'node.pem'), 'utf8');
  const ca = readFileSync(join((caOf ?? as).dataDir, 'tls', 'ca.pem'), 'utf8');
  const credentials = ChannelCredentials.createFromSecureContext(
    createSecureContext({ cert: pem, key: pem, ca, minVersion: 'TLSv1.3' }),
  );
  const { clusterId, node } = to.ready;
  const self = { clusterId, node: from as NodeId, incarnation: 1_000_000 };
  const hello = internal.internal.v1.Hello.encode(helloMessage(self, node as NodeId)).finish();
  const metadata = new Metadata();
  metadata.set(HELLO_HEADER, Buffer.from(hello));
  const client = new Client(to.ready.peerAddress, credentials);
  const same = (bytes: Buffer) => bytes;
  const stream = client.makeBidiStreamRequest(methods['pipeline.open'].path, same, same, metadata);
  stream.on('data', () => undefined);
  const answer = new Promise<string>((resolve) => {
    stream.on('metadata', () => resolve('accepted'));
    stream.on('error', (error: Error) => resolve(error.message));
    stream.on('end', () => resolve('ended without a word'));
  });
  const closed = new Promise<void>((resolve) => {
    stream.on('error', () => resolve());
    stream.on('end', () => resolve());
  });
  const close = () => {
    stream.cancel();
    client.close();
  };
  return { answer, closed, close };
}
