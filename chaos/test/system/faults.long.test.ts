import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { Strongroom } from '../../../test/harness/strongroom-process.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import { readRecord } from '../../runner/read-record.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import { canRun } from '../can-run.ts';
import { missingEvidence } from './missing-evidence.ts';

const shape: ClusterShape = {
  nodes: ['voter-1', 'voter-2', 'voter-3'].map((name) => ({
    name,
    kind: 'voter',
    region: 'local',
  })),
  seal: 'dev',
  betweenRegions: undefined,
};

const hasDiskFaults = canRun('faults of disks on real processes', shape.seal, [
  'disk.full',
  'disk.sync',
  'audit.sink',
]);

test.runIf(hasDiskFaults)(
  'no disk that is full, slow or lying, and no audit log that cannot be written, loses a write',
  async () => {
    const folder = temporaryFolder();
    const { err } = await Strongroom.run(
      'chaos',
      'run',
      'disk-faults',
      '--seed',
      '7',
      '--out',
      folder,
    );
    expect(err).toContain('>>> audit-sink');
    const record = await readRecord(folder);
    const { faults, checks } = record;
    // The objectives are times and rates, which a busy machine may miss.
    expect(checks.map(({ name, kind }) => `${name} ${kind}`)).toEqual(['linearizable ok']);
    expect(missingEvidence(record)).toEqual([]);
    // A node that cannot sync its log exits and logs the reason.
    expect(faults.find((one) => one.fault === 'fsync-fails')).toMatchObject({ felt: true });
  },
);

test.runIf(hasDiskFaults)(
  'a leader whose audit log is full hands over, so writes continue before the heal',
  async () => {
    await using cluster = await processEnvironment.start(shape, {
      healPlan: new HealPlan(temporaryFolder(), {
        scenario: 'test',
        ground: 'processes',
        startedAt: '',
      }),
      seed: 1,
      needs: new Set(['audit.sink']),
      signal: new AbortController().signal,
    });
    const client = await cluster.client();
    const { leader: full = '' } = await cluster.observe();
    await cluster.controls.audit?.addLayer('full', [full], { writes: 'full' });
    const data = new TextEncoder().encode(JSON.stringify({ value: 'x' }));
    await eventually(
      () =>
        client.call('kv.put', { mount: 'secret', path: 'after', data }).then(
          () => true,
          () => false,
        ),
      'a write is acknowledged',
    );
    const leaderNow = async () => (await cluster.observe()).leader ?? full;
    await expect.poll(leaderNow).not.toBe(full);
    const others = await cluster.client({ prefer: await leaderNow() });
    const memberOf = async (name: string) => {
      const { members } = await others.call('cluster.status', {});
      return members.find((member) => member.name === name);
    };
    await expect
      .poll(() => memberOf(full))
      .toMatchObject({
        healthy: false,
        reason: 'it refuses every request: its audit log cannot be written ("file")',
      });
    const { node = 0 } = (await memberOf(full)) ?? {};
    await expect(others.call('cluster.stepDown', { node })).rejects.toMatchObject({
      code: 'cluster.change-refused',
    });
    await cluster.controls.audit?.removeLayer('full');
    await eventually(async () => (await memberOf(full))?.healthy === true, 'it is well again');
  },
);

test('a node that was away while the log was compacted is brought back by a snapshot', async () => {
  const folder = temporaryFolder();
  const about = { scenario: 'test', ground: 'processes', startedAt: '' };
  const healPlan = new HealPlan(folder, about);
  await using cluster = await processEnvironment.start(shape, {
    healPlan,
    seed: 1,
    needs: new Set(['log.short']),
    signal: new AbortController().signal,
  });
  const client = await cluster.client();
  const data = new TextEncoder().encode(JSON.stringify({ value: 'x'.repeat(100_000) }));
  const logs = async () => {
    await cluster.collect(folder);
    return ['voter-1', 'voter-2'].map((name) => readFileSync(join(folder, `${name}.log`), 'utf8'));
  };
  // The sender logs the end of the transfer a moment after the node has received it.
  const isSent = async () =>
    (await logs()).some((log) => log.includes('Sent a snapshot to a peer'));
  const isSentSoon = () =>
    vi.waitUntil(isSent, { timeout: 10_000, interval: 500 }).catch(() => false);
  // The log is compacted in the background, possibly only after the node has come back.
  for (let round = 0; round === 0 || !(await isSentSoon()); round++) {
    expect(round).toBeLessThan(10);
    await cluster.controls.process?.kill('voter-3');
    for (let count = 0; count < 60; count++)
      await client.call('kv.put', { mount: 'secret', path: 'filler', data });
    const { commit } = await cluster.observe();
    await cluster.controls.process?.start('voter-3');
    await eventually(async () => {
      const { nodes } = await cluster.observe();
      return nodes.some((one) => one.name === 'voter-3' && one.applied >= commit);
    }, 'voter-3 has what it missed');
  }
});
