import { X509Certificate } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { requirement } from '../../../test/harness/requirements.ts';
import { Strongroom } from '../../../test/harness/strongroom-process.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import type { Capability } from '../../environments/capabilities.ts';
import type { Cluster } from '../../environments/environment.ts';
import { nodeAddresses } from '../../environments/node-addresses.ts';
import { missingForShim } from '../../environments/processes/fault-shim.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import { control } from '../../faults/fault.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import { readRecord } from '../../runner/read-record.ts';
import { atAnyRate } from './at-any-rate.ts';
import { missingEvidence } from './missing-evidence.ts';

const DAY_MS = 86_400_000;
const ONE = 'voter-1';
const REPLICA = 'replica-1';

const missing = missingForShim();
requirement('wrong clocks on real processes', missing === undefined, String(missing));

function start(
  voters: number,
  { replicas = 0, needs = [] }: { replicas?: number; needs?: readonly Capability[] } = {},
): Promise<Cluster> {
  const some = (kind: 'voter' | 'replica', length: number) =>
    Array.from({ length }, (_, at) => ({ name: `${kind}-${at + 1}`, kind, region: 'local' }));
  const nodes = [...some('voter', voters), ...some('replica', replicas)];
  const about = { scenario: 'test', ground: 'processes', startedAt: '' };
  return processEnvironment.start(
    { nodes, seal: 'dev', betweenRegions: undefined },
    {
      healPlan: new HealPlan(temporaryFolder(), about),
      seed: 1,
      needs: new Set(['clock.offset', ...needs]),
      signal: new AbortController().signal,
    },
  );
}

const setClock = (cluster: Cluster, node: string, days: number) =>
  control(cluster, 'clock').addLayer('test', [node], { offsetMs: days * DAY_MS });

async function dataDirOf(cluster: Cluster, node: string): Promise<string> {
  const [audit = ''] = (await cluster.auditFiles?.(node)) ?? [];
  return dirname(audit);
}

test.skipIf(missing !== undefined)(
  'wrong-clock: backups, certificates and tokens outlast clocks that went wrong and came back',
  async () => {
    const folder = temporaryFolder();
    await Strongroom.run('chaos', 'run', atAnyRate('wrong-clock'), '--seed', '7', '--out', folder);
    const record = await readRecord(folder);
    expect(missingEvidence(record)).toEqual([]);
    // The objectives are rates, which a busy machine may miss.
    expect(record.checks).toMatchObject(
      ['linearizable', 'outlasts-clock', 'backups-go-on'].map((name) => ({ name, kind: 'ok' })),
    );
  },
);

test.skipIf(missing !== undefined)(
  'a leader whose clock is wrong acts on the right time, hands over and is reported, also after a restart',
  async () => {
    await using cluster = await start(3);
    const client = await cluster.client();
    const { leader: wrong = '' } = await cluster.observe();
    const address = (await nodeAddresses(client)).get(wrong);
    const make = () =>
      client.call('token.create', { policies: ['default'], ttlMs: DAY_MS }, { address });
    const before = await make();
    const expectSound = async (reason: string) => {
      for (const { token } of [before, await make()]) {
        const { expiresAtMs } = await client.call('token.lookupSelf', {}, { token, address });
        expect(Math.abs(expiresAtMs - Date.now() - DAY_MS)).toBeLessThan(DAY_MS / 2);
      }
      await expect.poll(async () => (await cluster.observe()).leader ?? wrong).not.toBe(wrong);
      await expect.poll(member).toMatchObject({ healthy: false, reason });
    };
    const member = async () =>
      (await client.call('cluster.status', {})).members.find(({ name }) => name === wrong);

    await setClock(cluster, wrong, 400);
    await expectSound("its clock is 400 days ahead of the cluster's time");
    const { node = 0 } = (await member()) ?? {};
    await expect(client.call('cluster.stepDown', { node })).rejects.toThrow(/its clock is/);

    await control(cluster, 'process').kill(wrong);
    await setClock(cluster, wrong, 30);
    await control(cluster, 'process').start(wrong);
    const reason = "its clock is 30 days ahead of the cluster's time";
    await expect.poll(member).toMatchObject({ reason, sealState: 'unsealed' });
    await expectSound(reason);

    await setClock(cluster, wrong, 0);
    await expect.poll(member).toMatchObject({ healthy: true });
  },
);

test.skipIf(missing !== undefined)(
  'a cluster that resumes after five days does not renew a token of one day',
  async () => {
    await using cluster = await start(3);
    const client = await cluster.client();
    const { token } = await client.call('token.create', { policies: ['default'], ttlMs: DAY_MS });
    const voters = [ONE, 'voter-2', 'voter-3'];
    await Promise.all(voters.map((node) => control(cluster, 'process').pause(node)));
    await control(cluster, 'clock').addLayer('test', voters, { offsetMs: 5 * DAY_MS });
    await Promise.all(voters.map((node) => control(cluster, 'process').resume(node)));
    const renewal = client.call('token.renewSelf', { incrementMs: 30 * DAY_MS }, { token });
    await expect(renewal).rejects.toThrow(/denied/);
  },
);

test.skipIf(missing !== undefined)(
  'a single node loses no backup, token or certificate to its clock',
  async () => {
    await using cluster = await start(1, { needs: ['backups.store'] });
    const client = await cluster.client();
    const store = control(cluster, 'backups');
    const { token } = await client.call('token.create', { policies: ['default'], ttlMs: DAY_MS });
    const provedAtMs = async () =>
      (await client.call('cluster.backups', {})).proved?.takenAtMs ?? 0;
    await eventually(async () => (await provedAtMs()) > 0, 'a backup is proved');
    const backups = await store.list();
    const pem = join(await dataDirOf(cluster, ONE), 'tls', 'node.pem');
    const certificate = () => new X509Certificate(readFileSync(pem));

    await setClock(cluster, ONE, 400);
    const farMs = Date.now() + 399 * DAY_MS;
    await expect(client.call('token.lookupSelf', {}, { token })).rejects.toThrow(/denied/);
    await eventually(async () => (await provedAtMs()) > farMs, 'a backup is proved in the future');
    await expect.poll(() => Date.parse(certificate().validTo)).toBeGreaterThan(farMs);
    // The doubt outlasts a restart.
    await control(cluster, 'process').kill(ONE);
    await control(cluster, 'process').start(ONE);
    const restartMs = Date.now() + 400 * DAY_MS;
    await eventually(async () => (await provedAtMs()) > restartMs, 'another one is proved');

    await setClock(cluster, ONE, 0);
    const fresh = await cluster.client({ token });
    await fresh.call('token.lookupSelf', {});
    expect(await store.list()).toEqual(expect.arrayContaining([...backups]));
    await eventually(async () => (await provedAtMs()) < farMs, 'backups go on');
    const year = new Date(farMs + DAY_MS).toISOString().slice(0, 7).replace('-', '');
    expect(await store.inspect()).not.toContain(`-${year}`);
  },
);

test.skipIf(missing !== undefined)(
  'a single node starts with a certificate that is not valid yet, and replaces it',
  async () => {
    await using cluster = await start(1);
    const dataDir = await dataDirOf(cluster, ONE);
    const certificate = () => new X509Certificate(readFileSync(join(dataDir, 'tls', 'node.pem')));
    const restartAt = async (days: number) => {
      const { serialNumber } = certificate();
      await control(cluster, 'process').kill(ONE);
      // Without its note of the time, the node believes its clock, as it does once a doubt is over.
      rmSync(join(dataDir, 'time'), { force: true });
      await setClock(cluster, ONE, days);
      await control(cluster, 'process').start(ONE);
      await expect.poll(() => certificate().serialNumber).not.toBe(serialNumber);
      return Date.parse(certificate().validFrom);
    };
    expect(await restartAt(70)).toBeLessThan(Date.now());
    expect(await restartAt(140)).toBeGreaterThan(Date.now());
    expect(await restartAt(0)).toBeLessThan(Date.now());
    await (await cluster.client()).call('cluster.status', {});
  },
);

test.skipIf(missing !== undefined)(
  'a replica whose clock is wrong accepts valid tokens, and its health check says why it fails',
  async () => {
    await using cluster = await start(1, { replicas: 1 });
    const client = await cluster.client();
    const { token } = await client.call('token.create', { policies: ['default'], ttlMs: DAY_MS });
    const address = (await nodeAddresses(client)).get(REPLICA);
    const { members } = await client.call('cluster.status', {});
    const { metricsAddress } = members.find(({ name }) => name === REPLICA) ?? {};
    const health = async () => (await fetch(`http://${metricsAddress}/healthz`)).text();
    await expect.poll(health).toBe('healthy\n');

    await setClock(cluster, REPLICA, 400);
    await expect
      .poll(health)
      .toBe("not healthy\nits clock is 400 days ahead of the cluster's time\n");
    await client.call('token.lookupSelf', {}, { token, address });

    await setClock(cluster, REPLICA, 0);
    await expect.poll(health).toBe('healthy\n');
  },
);
