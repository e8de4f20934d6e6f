import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { issue } from '../harness/certificates.ts';
import { ChartPods } from '../harness/kubernetes/chart-pods.ts';
import { hasHelm } from '../harness/kubernetes/helm.ts';

const [A, B, C] = ['strongroom-0', 'strongroom-1', 'strongroom-2'] as const;
const SLOWLY = { interval: 1_000 };

const logged = (pods: ChartPods, pod: string, words: string | RegExp) =>
  expect.poll(() => pods.node(pod).output).toMatch(words);
const write = (pods: ChartPods, pod: string) =>
  expect.poll(() => pods.exec(pod, 'strongroom kv put secret/db a=1'), SLOWLY).toBeDefined();

async function threeVoters(): Promise<ChartPods> {
  const pods = await ChartPods.open();
  await pods.apply({ server: { seal: [pods.slot] } });
  await pods.create(A, B, C);
  await pods.initialised();
  await pods.expectMembers(A, B, C);
  return pods;
}

describe.runIf(hasHelm)("the chart's pods", () => {
  it('form one cluster from two releases with their own certificate, and no second one beside a surviving replica', async () => {
    const pods = await ChartPods.open();
    const own = await issue({ name: 'CN=vault', dns: ['vault.test'], usages: [] }, Date.now());
    writeFileSync(join(pods.folder, 'files', 'tls.crt'), own.certificate);
    writeFileSync(join(pods.folder, 'files', 'tls.key'), own.privateKey);
    const replica = 'west-replica-0';
    const cluster = {
      regions: [
        { name: 'east', voters: [A, B].map((pod) => `${pod}.strongroom-internal.vault.svc`) },
        { name: 'west', replicas: [`${replica}.west-internal.vault.svc`] },
      ],
      api: { tls: { certificateFile: 'tls.crt', keyFile: 'tls.key' } },
      seal: { slots: [pods.slot] },
      join: { keyFile: 'join-key', hosts: ['strongroom.vault.svc', 'west.vault.svc', 'localhost'] },
      settings: { 'sys/auth/approle': { type: 'approle' } },
    };
    const server = { joinKeySecret: 'join', filesFrom: [{ secret: { name: 'tls' } }] };
    await pods.apply({ cluster, server });
    await pods.apply({ cluster, server: { ...server, region: 'west' } }, 'west');
    await pods.create(A, B, replica);
    await pods.initialised();
    await pods.expectMembers(A, B, replica);
    await expect.poll(() => pods.exec(A, 'strongroom auth list'), SLOWLY).toContain('approle');
    await pods.exec(replica, 'strongroom kv put secret/db a=first');
    for (const read of ['strongroom read', 'strongroom vault read'])
      expect(await pods.exec(replica, `${read} secret/data/db`)).toContain('first');

    // A replica has no log, so after a kill it would need the voters for its last seconds.
    pods.node(replica).terminate();
    expect(await pods.node(replica).ended()).toMatchObject({ status: 0 });
    await pods.loseVolumes(A, B);
    await pods.create(A, B);
    await logged(
      pods,
      A,
      /not ready.*waiting to found or join|waiting to found or join.*not ready/,
    );
    pods.restart(replica);
    await logged(pods, A, 'A cluster already exists');
    expect(existsSync(join(pods.folder, A, 'data', 'identity.json'))).toBe(false);

    const recover = 'strongroom operator recover -c /etc/strongroom/node.yaml --yes';
    await expect.poll(() => pods.exec(replica, recover), SLOWLY).toContain('The cluster continues');
    await pods.expectMembers(replica, A, B);
    expect(await pods.exec(A, 'strongroom kv get secret/db')).toContain('first');
  });

  it('start with corrected values without being replaced, but keep their own while those work', async () => {
    const pods = await ChartPods.open();
    const valuesWith = (log: object) => ({
      server: { ha: { replicas: 1 }, seal: [pods.slot], config: { log } },
    });
    await pods.apply(valuesWith({ level: 'loud' }));
    await pods.create(A);
    expect(await pods.node(A).ended()).toMatchObject({
      status: 1,
      err: expect.stringContaining('log.level'),
    });
    await pods.apply(valuesWith({ level: 'info' }));
    pods.restart(A);
    await pods.initialised();

    pods.node(A).terminate();
    expect(await pods.node(A).ended()).toMatchObject({ status: 0 });
    await pods.create(A);
    await pods.apply(valuesWith({ level: 'loud' }));
    await pods.node(A).kill();
    pods.restart(A);
    await write(pods, A);
  });

  it('say in their log that they are sealed, and why', async () => {
    const pods = await ChartPods.open();
    await pods.apply({ server: { ha: { replicas: 1 } } });
    await pods.create(A);
    await logged(pods, A, 'it is sealed');
    expect(pods.node(A).output).toContain('it is sealed: it knows of no initialisation yet');
  });

  it('stop only while the others are a majority, one at a time', async () => {
    const pods = await threeVoters();
    await pods.node(A).kill();
    pods.node(C).terminate();
    await logged(pods, C, `which is no majority; ${A} is unreachable`);
    await write(pods, B);
    await pods.create(A);
    expect(await pods.node(C).ended()).toMatchObject({ status: 0 });
    await pods.create(C);
    await pods.expectMembers(A, B, C);

    pods.node(B).terminate();
    expect(await pods.node(B).ended()).toMatchObject({ status: 0 });
    pods.node(C).terminate();
    await logged(pods, C, `which is no majority; ${B} is unreachable`);
    await write(pods, A);

    await pods.node(A).kill();
    await logged(pods, C, 'Stopping, although the other voters may lack a majority');
    expect(await pods.node(C).ended()).toMatchObject({ status: 0 });
  });

  it('join again after a removal that they missed, although most voters that they knew are gone', async () => {
    const pods = await threeVoters();
    const scale = (replicas: number) =>
      pods.apply({ server: { seal: [pods.slot], ha: { replicas } } });
    await pods.node(C).kill();
    await scale(2);
    await pods.expectMembers(A, B);
    await scale(1);
    pods.node(B).terminate();
    await pods.node(B).ended();
    await pods.expectMembers(A);

    await scale(3);
    await pods.create(C);
    await logged(pods, C, 'was removed from this cluster');
    await pods.node(C).ended();
    pods.restart(C);
    await pods.expectMembers(A, C);
  });

  it('found no cluster beside voters that are no longer listed, and end their wait at SIGINT', async () => {
    const pods = await threeVoters();
    await pods.loseVolumes(A);
    await pods.apply({ server: { seal: [pods.slot], ha: { replicas: 1 } } });
    pods.node(C).terminate();
    await pods.create(A);
    await logged(pods, A, 'A cluster already exists');

    await logged(pods, C, 'Waiting to stop');
    pods.node(C).interrupt();
    expect(await pods.node(C).ended()).toMatchObject({ status: 0 });
    expect(pods.node(C).output).not.toContain('Stopping, although');

    await Promise.all([A, B].map((pod) => pods.node(pod).kill()));
    await pods.create(A);
    await logged(pods, A, 'A cluster already exists');
    expect(existsSync(join(pods.folder, A, 'data', 'identity.json'))).toBe(false);
  });

  it('shrink to one voter, also during an update, and grow again', async () => {
    const pods = await threeVoters();
    for (const pod of [C, B, A]) pods.node(pod).terminate();
    await pods.node(A).ended();
    await logged(pods, B, 'Waiting to stop');
    await pods.create(A);
    await logged(pods, C, 'the leader may remove them');
    await pods.apply({ server: { seal: [pods.slot], ha: { replicas: 1 } } });
    await Promise.all([B, C].map((pod) => pods.node(pod).ended()));
    for (const pod of [B, C])
      expect(existsSync(join(pods.folder, pod, 'data', 'removed.json'))).toBe(true);
    await pods.expectMembers(A);
    await write(pods, A);
    const audit = [A, B, C]
      .map((pod) => readFileSync(join(pods.folder, pod, 'data', 'audit.log')))
      .join();
    for (const step of ['demote', 'remove'])
      for (const node of [2, 3]) expect(audit).toContain(`sys/cluster/members/${node}/${step}`);
    expect(await pods.exec(A, 'strongroom audit search --format json')).toContain('cluster.remove');

    await pods.apply({ server: { seal: [pods.slot] } });
    await pods.create(B, C);
    await pods.expectMembers(A, B, C);
  });
});
