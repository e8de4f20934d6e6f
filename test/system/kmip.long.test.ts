import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { freePort } from '../harness/free-port.ts';
import {
  buildGoClient,
  GO_CLIENT,
  hasKmipClients,
  KmipSite,
  pythonEnv,
  SOURCES,
} from '../harness/kmip-clients/programs.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from '../harness/loopback-network.ts';
import { hasMongodb, startMongodb } from '../harness/servers/mongodb.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

const VERSIONS = '1.0\n1.1\n1.2\n1.3\n1.4';
const VOTERS = [1, 2, 3];
const REPLICA = 4;
const PYKMIP = `${SOURCES}/pykmip_client.py`;
const CARD = '4111 1111 1111 1111';

let cluster: TestCluster;
let network: LoopbackNetwork;
let site: KmipSite;
let folders = 0;

describe.runIf(hasKmipClients() && hasLoopbackNetwork() && softHsmInstalled)(
  'real KMIP clients at a seal-wrapped mount',
  () => {
    // oxlint-disable-next-line no-restricted-globals -- tests run on Node 24
    const stack = new AsyncDisposableStack();
    afterAll(() => stack.disposeAsync());
    beforeAll(async () => {
      await buildGoClient();
      const hsm = stack.use(new SoftHsm());
      const { module, label: token, environment } = await hsm.makeToken('main');
      const slot = { module, token, pinFile: hsm.pinFile(), environment: { ...environment } };
      site = new KmipSite(await freePort());
      cluster = stack.use(
        await TestCluster.start({
          voters: 3,
          replicas: ['west'],
          site,
          slots: [{ name: 'main', kind: 'pkcs11', ...slot }],
        }),
      );
      network = stack.use(await LoopbackNetwork.start());
      await network.reach(...[...VOTERS, REPLICA].map((id) => site.addressOf(id)));
      await command('secrets', 'enable', 'kmip', '--seal-wrap');
    }, 600_000);

    test('PyKMIP uses its operations in each version, through a follower', async () => {
      const client = await connect('pykmip', 'python', (await voters()).follower);
      expect(await pykmip(client, 'operations')).toBe(VERSIONS);
    });

    test('the Go client uses all operations in each version, through the replica', async () => {
      expect(await go(await connect('other', 'go', REPLICA), 'operations')).toBe(VERSIONS);
    });

    test.each([
      'mongodb',
      'percona-mongodb',
      'percona-mysql',
      'pg-tde ceph',
      'vsphere',
      'synology',
      'veeam',
      'netapp',
    ])('the requests of %s succeed with the role for that product', async (names) => {
      for (const name of names.split(' ')) {
        const client = await connect(name === 'netapp' ? 'other' : name, names.replace(' ', '-'));
        expect(await go(client, 'sequence', name)).toBe('');
      }
    });

    test('a revoked client is refused on its open connection to another node', async () => {
      const { leader, follower } = await voters();
      const operator = await cluster.client({ addresses: [cluster.node(leader).ready.apiAddress] });
      for (const node of [follower, REPLICA]) {
        const scope = `revoked-${node}`;
        const client = await connect('pykmip', scope, node);
        await pykmip(client, 'store', 'card', CARD);
        const child = network.spawn('python3', [PYKMIP, client.configuration, 'hold', 'card'], {
          env: pythonEnv,
        });
        const lines = createInterface(child.stdout as Readable)[Symbol.asyncIterator]();
        child.stdin?.write('\n');
        expect((await lines.next()).value).toBe(CARD);
        const { serialNumber } = client;
        await operator.call('kmip.revokeCredential', {
          mount: 'kmip',
          scope,
          role: 'pykmip',
          serialNumber,
        });
        child.stdin?.end('\n');
        expect((await lines.next()).value).toMatch(
          /PERMISSION_DENIED|AUTHENTICATION_NOT_SUCCESSFUL/,
        );
      }
    });

    test.runIf(hasMongodb)(
      'restarted clients read their data after the leader was killed',
      async () => {
        await using mongod = await startMongodb();
        await network.reach(mongod.hosts);
        const url = `mongodb://tester:tester@${mongod.hosts}/`;
        const mongodb: typeof pykmip = (client, ...args) =>
          run('python3', `${SOURCES}/mongodb_client.py`, client.configuration, url, ...args);
        const { leader, follower } = await voters();
        const clients = [
          [pykmip, await connect('pykmip', 'python-data', leader, REPLICA)],
          [go, await connect('other', 'go-data', leader, follower)],
          // A driver has only one address.
          [mongodb, await connect('mongodb-driver', 'cards', follower)],
        ] as const;
        await Promise.all(
          clients.map(([program, client]) => program(client, 'store', 'card', CARD)),
        );
        await cluster.node(leader).stop('SIGKILL');
        for (const [program, client] of clients)
          expect(await insist(() => program(client, 'read', 'card'), 'another node leads')).toBe(
            CARD,
          );
        // BSON's subtype 6 is ciphertext.
        expect(await mongod.run('shop', { find: 'cards' })).toMatchObject({
          cursor: { firstBatch: [{ values: [{ sub_type: 6 }, { sub_type: 6 }] }] },
        });
        await cluster.node(leader).start();
        await cluster.untilSettled();
      },
    );

    test("under its mount's rule, a replica without voters serves keys, also after a restart", async () => {
      const client = await connect('pykmip', 'outage', REPLICA);
      await command('operator', 'consistency', 'set', '--mount', 'kmip', '--outage', '1h');
      await pykmip(client, 'store', 'card', CARD);
      const replica = cluster.node(REPLICA);
      await expect.poll(() => existsSync(join(replica.dataDir, 'state-age.json'))).toBe(true);
      for (const id of VOTERS) await cluster.node(id).signal('SIGSTOP');
      try {
        expect(await pykmip(client, 'read', 'card')).toBe(CARD);
        await replica.stop('SIGKILL');
        await replica.start();
        expect(await insist(() => pykmip(client, 'read', 'card'), 'the replica unseals')).toBe(
          CARD,
        );
        await expect(pykmip(client, 'store', 'new', CARD)).rejects.toThrow(
          /OPERATION_FAILED: GENERAL_FAILURE/,
        );
      } finally {
        for (const id of VOTERS) await cluster.node(id).signal('SIGCONT');
      }
      await cluster.untilSettled();
      await command('operator', 'consistency', 'reset');
    }, 180_000);

    test('a restore brings back the keys of a deleted scope, but not its revoked client', async () => {
      const before = await connect('other', 'restored');
      await go(before, 'store', 'card', CARD);
      const snapshot = join(cluster.folder, 'snapshot');
      await command('operator', 'snapshot', 'save', snapshot);
      expect(readFileSync(snapshot).includes(CARD)).toBe(false);
      const operator = await cluster.client();
      await operator.call('kmip.deleteScope', { mount: 'kmip', scope: 'restored', force: true });
      await command('operator', 'snapshot', 'restore', snapshot, '--no-carry-forward', '--yes');
      await cluster.untilSettled();
      const after = await connect('other', 'restored', REPLICA);
      expect(await insist(() => go(after, 'read', 'card'), 'the replica is restored')).toBe(CARD);
      await expect(go(before, 'read', 'card')).rejects.toThrow(/PermissionDenied|Authentication/);
    });
  },
);

async function voters() {
  const { leader } = await (await cluster.client()).call('cluster.status', {});
  return { leader, follower: (leader % VOTERS.length) + 1 };
}

async function command(...args: readonly string[]): Promise<string> {
  const { status, out, err } = await strongroom(cluster, args);
  if (status !== 0) throw new Error(err);
  return out;
}

/** Saves what `kmip connect` prints, in a folder whose name needs quoting. Without `nodes`, the command finds them. */
async function connect(product: string, scope: string, ...nodes: readonly number[]) {
  const out = join(cluster.folder, `Ann's "100%" #${++folders}`);
  const servers =
    nodes.length === 0 ? [] : ['--server', nodes.map((id) => site.addressOf(id)).join()];
  const text = await command(
    'kmip',
    'connect',
    product,
    scope,
    '--out',
    out,
    ...servers,
    '--format=json',
  );
  const printed = JSON.parse(text) as Record<'configuration' | 'serialNumber', string>;
  const files = { json: join(out, 'json'), configuration: join(out, 'configuration') };
  writeFileSync(files.json, text);
  writeFileSync(files.configuration, printed.configuration);
  return { ...files, serialNumber: printed.serialNumber };
}

type Client = Awaited<ReturnType<typeof connect>>;

function pykmip(client: Client, ...args: readonly string[]): Promise<string> {
  return run('python3', PYKMIP, client.configuration, ...args);
}

function go(client: Client, ...args: readonly string[]): Promise<string> {
  return run(GO_CLIENT, client.json, ...args);
}

async function run(program: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await network.run(program, args, { env: pythonEnv });
  if (status !== 0) throw new Error(stdout + stderr);
  return stdout.trim();
}
