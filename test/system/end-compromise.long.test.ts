import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { OWN_KEYS } from '../../src/barrier/index.ts';
import { connect } from '../../src/client/index.ts';
import { hex, SystemRandom, systemClock, utf8Text } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import { catchUpRecord } from '../../src/seal/records.ts';
import {
  createCertificateRequest,
  issueNodeCertificate,
  namesForHosts,
} from '../../src/server/cluster/certificates/index.ts';
import { KeyProof } from '../../src/server/cluster/peers/key-proof.ts';
import { peerChannelCredentials } from '../../src/server/cluster/peers/peer-credentials.ts';
import { PeerCalls } from '../../src/server/cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../../src/server/cluster/peers/peer-links.ts';
import type { PeerRequest } from '../../src/server/cluster/peers/peer-request.ts';
import { caKey, nextCaKey, opens } from '../../src/server/cluster/records/ca-key.ts';
import { TestCluster } from '../harness/cluster.ts';
import { openedSnapshot } from '../harness/opened-snapshot.ts';
import { inProcess } from '../promises/in-process.ts';
import { foundGuarded, SLOWLY } from '../server/keys/dual-control/guarded-cluster.ts';

type Keys = Awaited<ReturnType<typeof openedSnapshot>>;

const REPLICA = 4;
const poll = <T>(read: () => Promise<T>) => expect.poll(read, SLOWLY);
const outcomeOf = (request: Promise<unknown>) =>
  request.then(
    () => 'accepted',
    (error: { readonly code: string }) => error.code,
  );
const slotsIn = (folder: string) => [
  { name: 'dev', kind: 'dev' as const, path: join(folder, 'dev.key') },
];

const caFileOf = (cluster: TestCluster) => join(cluster.node(1).dataDir, 'tls', 'ca.pem');

function toolsOf(cluster: TestCluster) {
  const ca = () => readFileSync(caFileOf(cluster), 'utf8');
  const firstCa = ca();
  const operator = async (line: string, caFile = caFileOf(cluster)) => {
    const run = inProcess({
      STRONGROOM_ADDR: cluster.addresses.slice(0, 3).join(','),
      STRONGROOM_CACERT: caFile,
      STRONGROOM_TOKEN: cluster.rootToken,
    });
    return (await run(line.split(' '), '', {})).text;
  };
  return {
    operator,
    async save(this: void, name: string) {
      const file = join(cluster.folder, name);
      await operator(`operator snapshot save ${file}`);
      return { file, ...(await openedSnapshot(readFileSync(file), slotsIn(cluster.folder))) };
    },
    async batchToken(this: void) {
      const created = await operator('token create --type batch --policy default --format json');
      return (JSON.parse(created) as { readonly token: string }).token;
    },
    /** The distinct outcomes of a token at all nodes. */
    async everywhere(this: void, token: string) {
      await using client = await connect({ addresses: cluster.addresses, ca: ca(), token });
      const outcomes = cluster.addresses.map((address) =>
        outcomeOf(client.call('token.lookupSelf', {}, { address })),
      );
      return [...new Set(await Promise.all(outcomes))];
    },
    /** Sends a request with a certificate of the old CA, and with the proofs of the old keyring. */
    async asNode(this: void, old: Keys, node: number, to: number, request: PeerRequest | 'renew') {
      const { clusterId, barrier } = old;
      const key = utf8Text(
        barrier.openValue(caKey.place, old.read(caKey.name) ?? new Uint8Array()),
      );
      const { csrPem, privateKeyPem } = await createCertificateRequest({ name: 'copy' });
      const role = node === REPLICA ? 'replica' : 'voter';
      const certificatePem = await issueNodeCertificate(
        { certificatePem: firstCa, privateKeyPem: key },
        {
          clusterId,
          node,
          role,
          csrPem,
          ...namesForHosts([]),
          clock: systemClock,
          random: new SystemRandom(),
        },
      );
      const tls = { certificatePem, privateKeyPem, caPem: firstCa + ca() };
      using keys = new KeyProof();
      keys.use(barrier);
      await using links = new PeerLinks({
        self: { clusterId, node: node as NodeId, incarnation: 99 },
        credentials: (peer) => peerChannelCredentials(tls, { clusterId, node: peer }),
        addressOf: () => cluster.node(to).ready.peerAddress,
        keys,
        clock: systemClock,
        log: quietLogger,
      });
      const renewal = {
        kind: 'renew-certificate',
        csr: csrPem,
        proof: keys.vouchFor(node, csrPem),
      } as const;
      return await outcomeOf(
        new PeerCalls(links).request(to, request === 'renew' ? renewal : request),
      );
    },
  };
}

function expectWorthless(old: Keys, now: Keys): void {
  expect(() => now.keyringUnder(old.root.key)).toThrow('another root key');
  for (const generation of [1, 2, 3]) expect(now.read(catchUpRecord(generation))).toBeUndefined();
  const materialOf = ({ keyring, barrier, read }: Keys) =>
    [
      ...keyring.reveal().epochKeys.values(),
      ...keyring.reveal().wrappingKeys.values(),
      ...Object.values(OWN_KEYS)
        .flatMap((key) => ('labels' in key && 'replacedIn' in key ? [...key.labels] : []))
        .map((label) => barrier.deriveSecret(label).reveal()),
      ...[caKey, nextCaKey].flatMap(({ name, place }) => {
        const sealed = read(name);
        return sealed === undefined ? [] : [barrier.openValue(place, sealed)];
      }),
    ].map((key) => hex(key));
  expect(materialOf(now).filter((key) => materialOf(old).includes(key))).toEqual([]);
  const readableBy = ({ barrier }: Keys) =>
    now.values.filter(({ key, value }) => opens(barrier, now.barrier.openLocation(key), value))
      .length;
  expect(readableBy(now)).toBe(now.values.length);
  expect(readableBy(old)).toBe(0);
  expect(now.barrier.deriveSecret('audit').reveal()).toEqual(
    old.barrier.deriveSecret('audit').reveal(),
  );
}

test('no key of an old backup is accepted or decrypts a value, also at a replica that was cut off, and after a restore', async () => {
  await using cluster = await TestCluster.start({
    voters: 3,
    replicas: ['west'],
    slots: async (folder) => slotsIn(folder),
  });
  const { operator, save, batchToken, everywhere, asNode } = toolsOf(cluster);
  const status = () => operator('operator compromise status');
  await operator('namespace create team');
  await operator('kv put secret/db password=first');
  const oldToken = await batchToken();
  for (const key of ['root', 'keyring', 'ca']) await operator(`operator rotate ${key}`);
  await poll(() => everywhere(oldToken)).toEqual(['accepted']);
  const old = await save('old.snapshot');
  const needsProof: PeerRequest = { kind: 'keep-traces', traceIds: [] };
  expect(await asNode(old, 2, 1, needsProof)).toBe('accepted');
  expect(await asNode(old, REPLICA, 1, 'renew')).toBe('accepted');

  await cluster.node(REPLICA).signal('SIGSTOP');
  expect(await operator('operator end-compromise')).toContain('without --yes');
  const begun = await operator('operator end-compromise --yes --wait 1s');
  expect(begun).toMatch(/Not finished.*\nRegions that have not confirmed the new keys: .*west/);
  await cluster.node(1).stop('SIGKILL');
  await cluster.node(1).start();
  // The old CA is still trusted for the replica's sake, but gives no voter's identity, no proof and no new certificate.
  await poll(() => asNode(old, 2, 3, { kind: 'alive' })).toBe('replication.unreachable');
  expect(await asNode(old, REPLICA, 3, needsProof)).toBe('seal.sealed');
  expect(await asNode(old, REPLICA, 3, 'renew')).toBe('seal.sealed');

  await cluster.node(REPLICA).signal('SIGCONT');
  const continued = await operator('operator end-compromise');
  expect(continued).toMatch(/Finished: every node.*secret\/data\/db/s);
  const newToken = await batchToken();
  const expectEnded = async (name: string) => {
    await operator('kv put secret/db password=second');
    expect(await status()).toMatch(/Still to replace(?!.*secret\/data\/db)/s);
    await poll(() => everywhere(newToken)).toEqual(['accepted']);
    expect(await everywhere(oldToken)).toEqual(['auth.permission-denied']);
    for (const to of [1, 3, REPLICA])
      expect(await asNode(old, 2, to, { kind: 'alive' })).not.toBe('accepted');
    expectWorthless(old, await save(name));
  };
  await expectEnded('ended.snapshot');
  await operator('operator compromise dismiss *');
  expect(await operator('doctor')).toContain('is replaced or dismissed');

  expect(await operator(`operator snapshot restore ${old.file} --yes`)).toMatch(/Restored/);
  await poll(status).toMatch(/Finished: every node.*secret\/data\/db/s);
  expect(await operator('doctor')).toMatch(/TROUBLE +Work is left after a leaked root key/);
  await expectEnded('restored.snapshot');

  expect(await operator('operator rotate root --compromise --format json')).toContain(
    'All batch tokens are invalid',
  );
  await poll(() => everywhere(newToken)).toEqual(['auth.permission-denied']);
  // The command finishes although its own file has only the CA that it replaces.
  const copy = join(cluster.folder, 'copy.pem');
  writeFileSync(copy, readFileSync(caFileOf(cluster)));
  expect(await operator('operator end-compromise --yes --again', copy)).toContain('Finished');
});

test('under dual control one consent ends a compromise, and only the new shares count', async () => {
  const { root, anybody, holders, consented, shares } = await foundGuarded();
  const [oldShare = ''] = await shares();
  await consented(() => root.call('cluster.createJoinToken', {}));
  await expect(root.call('seal.endCompromise', {})).rejects.toThrow('--holder');
  const { epoch, boxes, dropped } = await consented(() =>
    root.call('seal.endCompromise', { holders }),
  );
  expect([boxes.length, dropped]).toEqual([3, []]);
  expect(await root.call('seal.endCompromise', { holders })).toMatchObject({ epoch, boxes: [] });
  await poll(() => root.call('seal.getCompromise', {})).toMatchObject({ finished: true });
  expect(await outcomeOf(anybody.call('seal.unseal', { share: oldShare }))).toBe(
    'seal.share-foreign',
  );
  expect(await root.call('cluster.listJoinTokens', {})).toMatchObject({ joinTokens: [] });
  expect((await root.call('seal.status', {})).slots.map(({ health }) => health)).not.toContain(
    'stale',
  );
  await consented(() => root.call('cluster.createJoinToken', {}));
});

test('with shares alone, the other nodes seal until they get the new shares', async () => {
  const { root, holders, consented, shares, start, target, file } = await foundGuarded();
  const [, address = ''] = target.addresses;
  const other = () => root.call('seal.status', {}, { address });
  const { joinToken } = await consented(() =>
    root.call('cluster.createJoinToken', { kind: 'replica' }),
  );
  start(1, {
    kind: 'replica',
    join: { tokenFile: file('join-token', joinToken), addresses: target.addresses.slice(0, 1) },
  });
  await poll(other).toMatchObject({ sealed: false });
  await consented(() => root.call('seal.removeSlot', { name: 'hsm' }));
  const { boxes } = await consented(() => root.call('seal.endCompromise', { holders }));
  expect(boxes).toHaveLength(3);
  await poll(other).toMatchObject({ sealed: true });
  const status = () => root.call('seal.getCompromise', {});
  await poll(status).toMatchObject({
    finished: false,
    awaited: [{ name: 'n1', state: 'old-keys' }],
  });
  for (const share of await shares()) await root.call('seal.unseal', { share }, { address });
  await poll(status).toMatchObject({ finished: true });
});
