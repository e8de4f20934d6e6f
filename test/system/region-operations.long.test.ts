import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { PIN, pkcs11ToolInstalled, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { inProcess } from '../promises/in-process.ts';

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 500 });

/** Runs command lines with the addresses of these nodes. */
function operatorAt(cluster: TestCluster, ...nodes: number[]) {
  const run = inProcess({
    STRONGROOM_ADDR: nodes.map((node) => cluster.node(node).ready.apiAddress).join(','),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
  });
  return async (line: string) => (await run(line.split(' '), '', {})).text;
}

test('the leader returns to the preferred region, which survives a restore and follows a switch', async () => {
  await using cluster = await TestCluster.start({
    voters: 3,
    hasQuickElections: true,
    voterRegions: ['east', 'west', 'asia'],
  });
  const operator = operatorAt(cluster, 1, 3);
  const regions = () => operator('operator regions');
  const snapshot = join(cluster.folder, 'before.snapshot');
  await operator(`operator snapshot save ${snapshot}`);
  expect(await operator('operator prefer-region mars')).toContain('it has no voter');
  expect(await operator('operator prefer-region west --hold-down 2h')).toContain('1s to 1h');
  await operator('operator prefer-region west --hold-down 1s');
  await poll(regions).toMatch(/n2 +leader/);

  await cluster.node(2).stop('SIGKILL');
  await poll(regions).toMatch(/n[13] +leader/);
  expect(await regions()).toMatch(/n2 +unreachable +- +unknown +\w+ ago/);
  await cluster.node(2).start();
  await poll(regions).toMatch(/n2 +leader/);

  expect(await operator(`operator snapshot restore ${snapshot} --yes`)).toMatch(/restored/i);
  await poll(regions).toContain('leader: west, with a hold-down time of 1s');
  expect(await operator('operator switch-region asia')).toMatch(/asia +voter +leader/);
  expect(await regions()).toContain('leader: asia, with a hold-down time of 1s');
  await operator('operator prefer-region --clear');
  await poll(regions).not.toContain('Preferred');
});

test.skipIf(!softHsmInstalled || !pkcs11ToolInstalled)(
  'a cut-off replica unseals exactly when it says that it is restart-ready',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('main');
    await using cluster = await TestCluster.start({
      voters: 1,
      replicas: ['west', 'west'],
      slots: [
        { name: 'main', kind: 'pkcs11', module, token: label, pinFile: hsm.pinFile(), environment },
      ],
    });
    const west = operatorAt(cluster, 2);
    const status = () => west('status');
    const regions = () => west('operator regions');
    const attempts = (node: number) =>
      readFile(join(cluster.node(node).config.dataDir, 'pin-attempts.json'), 'utf8');
    const gauge = async () => {
      const metrics = await fetch(`http://${cluster.node(2).ready.metricsAddress}/metrics`);
      return /^strongroom_seal_restart_ready_ratio\S* (\d)/m.exec(await metrics.text())?.[1];
    };
    await poll(regions).toMatch(/west +n2 +replica +n1 .*\n +└─ n3 +replica +n2/);
    await poll(() => west('doctor')).toMatch(/^advice +Remote regions/m);

    await cluster.node(1).signal('SIGSTOP');
    await poll(status).toMatch(/^2 +unsealed +no .* n2 +west .*has not allowed outages/m);
    await poll(gauge).toBe('0');
    expect(await regions()).toMatch(/^west +nothing/m);
    expect(await west('doctor')).toContain('Node n2 reaches no leader');
    await cluster.node(1).signal('SIGCONT');
    await poll(regions).toMatch(/^west +reads and writes/m);
    await (await cluster.client()).call('consistency.set', { outageMs: 3_600_000 });
    for (const node of [2, 3]) await poll(() => attempts(node)).toContain('idle');
    await poll(() => west('doctor')).toContain('Region west reports the same HSM token as');

    await cluster.node(1).signal('SIGSTOP');
    await poll(regions).toMatch(/^west +allowed mounts for up to 5\dm/m);
    await poll(status).toMatch(/^2 +unsealed +yes/m);
    await poll(gauge).toBe('1');
    await cluster.node(3).stop();
    await poll(status).toMatch(/^2 +unsealed +no .*n3 of its region does not respond/m);
    await cluster.node(2).stop('SIGKILL');
    await Promise.all([2, 3].map((node) => cluster.node(node).start()));
    await poll(status).toMatch(/^2 +unsealed +yes.*\n3 +unsealed +yes/m);

    await cluster.node(3).stop();
    const change = [
      '--module',
      module,
      '--token-label',
      label,
      '--change-pin',
      '--pin',
      PIN,
      '--new-pin',
      '161803',
    ];
    execFileSync('pkcs11-tool', change, { env: { ...process.env, ...environment }, stdio: 'pipe' });
    await cluster.node(3).start();
    await poll(() => attempts(3)).toContain('refusedTag');
    await poll(status).toMatch(/^2 +unsealed +no/m);
    await cluster.node(1).signal('SIGCONT');
    await poll(() => attempts(3)).not.toContain('refusedTag');
    hsm.pinFile('161803');
    await poll(status).toMatch(/^3 +unsealed +yes/m);

    await (await cluster.client()).call('consistency.set', { outageMs: 0, stalenessMs: 5_000 });
    for (const node of [2, 3]) await poll(() => attempts(node)).not.toContain('acceptedTag');
  },
);
