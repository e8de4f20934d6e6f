import { createReadStream, renameSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { inBatches } from '../harness/in-batches.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const GLASS = { name: 'glass', kind: 'shamir', shares: 3, threshold: 2 };

async function slotOf(hsm: SoftHsm, name: string) {
  const { module, label, environment = {} } = await hsm.makeToken(name);
  const token = { module, token: label, pinFile: hsm.pinFile(), environment: { ...environment } };
  return { name, kind: 'pkcs11' as const, ...token };
}

/** Makes the tokens unavailable to all programs, or restores them. */
function move(hsm: SoftHsm, to: 'away' | 'back'): void {
  const there = `${hsm.directory}/tokens`;
  if (to === 'away') renameSync(there, `${there}.away`);
  else renameSync(`${there}.away`, there);
}

const codeOf = (asked: Promise<unknown>): Promise<string> =>
  asked.then(
    () => 'ok',
    (error: unknown) => (error as { code?: string }).code ?? String(error),
  );
const read = (client: StrongroomClient, mount: string, path = 'db', address?: string) =>
  client.kv.get(path, { mount, ...(address === undefined ? {} : { address }) });

test.skipIf(!softHsmInstalled)(
  'the disks and the root key open all mounts without the HSM, except seal-wrapped ones',
  async () => {
    using hsm = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 1,
      slots: [await slotOf(hsm, 'main')],
    });
    const client = await cluster.client();
    const enabled = await strongroom(
      cluster,
      'secrets enable kv --path bank --seal-wrap'.split(' '),
    );
    expect(enabled.err + enabled.out).toContain('seal-wrapped');
    await client.kv.put('db', { a: 1 }, { mount: 'bank' });
    await client.kv.put('db', { a: 2 });
    const { shares } = await client.call('seal.addSlot', GLASS);

    // People unseal the root key, on the same disk with all data.
    await cluster.node(1).stop();
    move(hsm, 'away');
    await cluster.node(1).start();
    for (const share of shares.slice(0, 2)) await client.call('seal.unseal', { share });
    expect((await read(client, 'secret')).data).toEqual({ a: 2 });
    expect(await codeOf(read(client, 'bank'))).toBe('seal.wrap-unavailable');
    expect(await codeOf(client.kv.put('new', { a: 1 }, { mount: 'bank' }))).toBe(
      'seal.wrap-unavailable',
    );

    move(hsm, 'back');
    // The node tries its HSM only about twice a minute.
    await expect
      .poll(async () => (await read(client, 'bank')).data, { interval: 1_000 })
      .toEqual({ a: 1 });
  },
);

test.skipIf(!softHsmInstalled)(
  'a fail-over without the HSM keeps seal-wrapped mounts open on every node',
  async () => {
    using hsm = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 3,
      replicas: ['west'],
      slots: [await slotOf(hsm, 'main')],
    });
    const client = await cluster.client();
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    await client.kv.put('db', { a: 1 }, { mount: 'bank' });
    for (const { ready, name } of cluster.nodes) {
      await insist(() => read(client, 'bank', 'db', ready.apiAddress), `${name} has the key`);
    }
    move(hsm, 'away');
    const { leader } = await client.call('cluster.status', {});
    await cluster.node(Number(leader)).stop('SIGKILL');
    await insist(() => client.kv.put('db', { a: 2 }, { mount: 'bank' }), 'another node leads');
    for (const node of cluster.nodes) {
      if (node === cluster.node(Number(leader))) continue;
      const { data } = await read(client, 'bank', 'db', node.ready.apiAddress);
      expect(data).toEqual({ a: 2 });
    }
    move(hsm, 'back');
  },
);

test.skipIf(!softHsmInstalled)(
  'no secret is lost while the key in the HSM is rotated, a slot is added and the first one removed',
  async () => {
    using hsmA = new SoftHsm();
    using hsmB = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 3,
      slots: [await slotOf(hsmA, 'a'), await slotOf(hsmB, 'b')],
    });
    const client = await cluster.client();
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    const written: number[] = [];
    let isOver = false;
    const writing = (async () => {
      for (let at = 0; !isOver; at++) {
        await client.kv.put(`account/${at}`, { at }, { mount: 'bank' });
        written.push(at);
      }
    })();
    const goesOn = async () => {
      const before = written.length;
      await eventually(() => Promise.resolve(written.length > before), 'writes go on');
    };
    for (const slot of ['a', 'b', 'a']) {
      await client.call('seal.rotateKek', { slot });
      await goesOn();
    }
    await client.call('seal.rotateKeyring', {});
    await goesOn();
    await insist(() => client.call('seal.removeSlot', { name: 'a' }), 'slot b opens everywhere');
    isOver = true;
    await writing;

    // The first HSM is lost permanently, and its keys exist nowhere else.
    move(hsmA, 'away');
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    for (const { ready, name } of cluster.nodes) {
      const there = ready.apiAddress;
      await insist(() => read(client, 'bank', 'account/0', there), `${name} has the key`);
      await inBatches(written, async (at) => {
        expect((await read(client, 'bank', `account/${at}`, there)).data).toEqual({ at });
      });
    }
  },
);

test.skipIf(!softHsmInstalled)(
  'every secret that was written while the keyring was rotated again and again can be read',
  async () => {
    using hsm = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 1,
      slots: [await slotOf(hsm, 'main')],
    });
    const client = await cluster.client();
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    const written: string[] = [];
    let isOver = false;
    const writing = Array.from({ length: 40 }, async (_, writer) => {
      for (let at = 0; !isOver; at++) {
        const path = `${writer}/${at}`;
        await client.kv.put(path, { path }, { mount: 'bank' });
        written.push(path);
      }
    });
    for (let rotation = 0; rotation < 12; rotation++) {
      const before = written.length;
      await client.call('seal.rotateKeyring', {});
      await eventually(() => Promise.resolve(written.length > before), 'writes go on');
    }
    isOver = true;
    await Promise.all(writing);
    await inBatches(written, async (path) => {
      expect((await read(client, 'bank', path)).data).toEqual({ path });
    });
  },
);

test.skipIf(!softHsmInstalled)(
  'a cluster that has lost its only HSM works fully again with a new one',
  async () => {
    using lost = new SoftHsm();
    using next = new SoftHsm();
    const to = temporaryFolder();
    const old = await slotOf(lost, 'old');
    await using cluster = await TestCluster.start({
      voters: 1,
      slots: [old],
      config: { backups: { to } },
    });
    const run = (line: string) => strongroom(cluster, line.split(' '));
    const client = await cluster.client();
    const node = cluster.node(1);
    const mount = async (path: string) => {
      await client.call('namespace.mount', { path, type: 'kv', sealWrap: true });
      await client.kv.put('db', { a: 1 }, { mount: path });
      await read(client, path);
    };
    await mount('bank');
    const { shares } = await client.call('seal.addSlot', GLASS);
    await client.call('seal.addSlot', { ...GLASS, name: 'spare' });
    expect((await run('operator backup')).out).toContain('compared but not decrypted');
    const before = (await client.call('cluster.backups', {})).proved?.name ?? '';

    await node.stop();
    move(lost, 'away');
    node.configure({ ...node.config, seal: { slots: [old, await slotOf(next, 'new')] } });
    await node.start();
    for (const share of shares.slice(0, 2)) await client.call('seal.unseal', { share });
    await client.call('seal.addSlot', { name: 'new', kind: 'pkcs11' });
    expect((await run('operator backup')).out).toContain('no HSM opens');
    expect((await run('operator damaged list')).out).toContain('all seal-wrapped records in bank/');
    await client.call('seal.removeSlot', { name: 'spare' });
    // The old HSM may still return, so its key stays while a value needs it.
    expect(await codeOf(client.call('seal.removeSlot', { name: 'old' }))).toBe('seal.last-slot');

    await client.call('namespace.unmount', { path: 'bank' });
    await client.call('deleted.purge', { items: ['bank'] });
    await client.call('seal.removeSlot', { name: 'old' });
    await mount('second');
    for (let round = 0; round < 2; round++) await client.call('seal.rotateKeyring', {});
    await client.call('seal.rotateKek', { slot: 'new' });
    await client.call('seal.rotateRoot', {});
    expect(await run('operator backup')).toMatchObject({ status: 0, err: '' });
    expect(await run(`operator snapshot restore ${to} --yes`)).toMatchObject({ status: 0 });
    await node.stop();
    await node.start();
    expect((await insist(() => read(client, 'second'), 'the new HSM opens it')).data).toEqual({
      a: 1,
    });

    // An earlier backup brings the lost mount and its key back.
    await client.restoreSnapshot(createReadStream(`${to}/${before}`), {
      carryForward: false,
      shares: shares.slice(0, 2),
    });
    await client.call('namespace.unmount', { path: 'bank' });
    await client.call('deleted.purge', { items: ['bank'] });
    await mount('third');
  },
);
