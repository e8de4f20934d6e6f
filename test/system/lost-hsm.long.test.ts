import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { inBatches } from '../harness/in-batches.ts';
import { PIN, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

const SECRETS = Array.from({ length: 300 }, (_, at) => at);
const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));
const valueOf = (answer: { readonly data?: unknown }) =>
  (JSON.parse(new TextDecoder().decode(answer.data as Uint8Array)) as { value: unknown }).value;
const locationOf = (at: number) => ({ mount: 'secret', path: `team-${at % 7}/secret-${at}` });

async function slotOf(hsm: SoftHsm, name: string) {
  const { module, label, environment = {} } = await hsm.makeToken(name);
  return {
    name,
    kind: 'pkcs11' as const,
    module,
    token: label,
    pinFile: hsm.pinFile(PIN),
    environment,
  };
}

test.skipIf(!softHsmInstalled)(
  'with every HSM token and every machine gone, the last backup and three shares bring all secrets back',
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'strongroom-lost-'));
    const backups = join(folder, 'backups');
    const shares: string[] = [];
    let oldToken = '';
    let clusterId = '';
    {
      using hsm = new SoftHsm();
      const slot = await slotOf(hsm, 'main');
      await using cluster = await TestCluster.start({
        voters: 3,
        slots: [slot],
        config: { backups: { to: backups, everyMs: 2_000 } },
      });
      const client = await cluster.client();
      const people = { name: 'people', kind: 'shamir', shares: 5, threshold: 3 };
      shares.push(...(await client.call('seal.addSlot', people)).shares.map(String));
      let revision = 0;
      await inBatches(SECRETS, async (at) => {
        const answer = await client.call('kv.put', { ...locationOf(at), data: bytes(at) });
        revision = Math.max(revision, Number(answer.revision));
      });
      oldToken = cluster.rootToken;
      clusterId = cluster.node(1).ready.clusterId;
      await eventually(async () => {
        // Starting a command for each attempt would take the processor from the backup.
        const { proved } = await client.call('cluster.backups', {});
        if ((proved?.revision ?? 0) < revision) return false;
        const { out } = await strongroom(cluster, [
          'operator',
          'snapshot',
          'inspect',
          backups,
          '--format',
          'json',
        ]);
        return (JSON.parse(out) as { index: number }).index >= revision;
      }, 'a backup of all secrets is proved');
    }

    // New machines and another HSM: only the backups and people's shares are left.
    using hsm = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 3,
      slots: [await slotOf(hsm, 'fresh')],
    });
    const files = await Promise.all(
      [4, 0, 2].map(async (at) => {
        const file = join(folder, `share-${at}`);
        await writeFile(file, `${shares[at]}\n`, { mode: 0o600 });
        return `@${file}`;
      }),
    );
    const shown = await strongroom(cluster, ['operator', 'snapshot', 'inspect', backups]);
    expect(shown.out).toMatch(/main +pkcs11 +1 /);
    expect(shown.out).toMatch(/people +shamir .* 3 of 5 shares of set [0-9a-f]{8}/);
    expect(shown.out).toContain(clusterId);
    const { leader } = await (await cluster.client()).call('cluster.status', {});
    const address = cluster.node(Number(leader)).ready.apiAddress;
    const restore = ['operator', 'snapshot', 'restore', backups, '--yes', '--address', address];
    const few = await strongroom(cluster, [
      ...restore,
      '--foreign',
      '--shares-from',
      ...files.slice(1),
    ]);
    expect(few).toMatchObject({ status: 2, err: expect.stringContaining('seal.foreign-closed') });
    const done = await strongroom(cluster, [...restore, '--foreign', '--shares-from', ...files]);
    expect(done).toMatchObject({ status: 0, err: expect.stringContaining('Using strongroom-') });

    const client = await cluster.client({ token: oldToken });
    for (const node of cluster.nodes) {
      const there = { address: node.ready.apiAddress };
      await eventually(
        async () => valueOf(await client.call('kv.get', locationOf(0), there)) === 0,
        `${node.name} serves what was restored`,
      );
    }
    await inBatches(SECRETS, async (at) => {
      expect(valueOf(await client.call('kv.get', locationOf(at)))).toBe(at);
    });
    await rm(folder, { recursive: true, force: true });
  },
);
