import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Strongroom } from '../../../test/harness/strongroom-process.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import type { HealState } from '../../heal/heal-plan.ts';
import { isRunning, processIdentity } from '../../heal/process-identity.ts';
import { readRecord } from '../../runner/read-record.ts';
import { atAnyRate } from './at-any-rate.ts';
import { missingEvidence } from './missing-evidence.ts';

const chaos = (...args: readonly string[]) => Strongroom.start('chaos', ...args);

test('the loss of a leader is survived by real processes, and the command says so', async () => {
  const folder = temporaryFolder();
  const run = chaos('run', atAnyRate('leader-loss'), '--seed', '3', '--out', folder);
  const { out } = await run.ended();
  // The objectives are times, which a busy machine may miss. The test only checks what must hold on any machine.
  expect(out).toContain('Verdict: ');
  const record = await readRecord(folder);
  expect(record.faults.map((one) => one.fault)).toEqual(['kill', 'kill', 'kill']);
  expect(missingEvidence(record)).toEqual([]);
  expect(record.faults.every((one) => typeof one.recovery?.injection === 'number')).toBe(true);
  expect(record.checks).toMatchObject([{ name: 'linearizable', kind: 'ok' }]);
  // The seed is odd.
  expect(record.workers?.perNode).toBe(1);
  expect(record.workers?.reads).toBeGreaterThan(0);
  expect(out).toContain('Workers: 1 on each node, which answered at least');
  const terms = record.samples.map((sample) => sample.observation.term);
  expect(Math.max(...terms)).toBeGreaterThanOrEqual(4);
});

test('real processes are linearizable under kills, pauses, partitions and delays', async () => {
  const folder = temporaryFolder();
  const run = chaos('run', atAnyRate('mixed-faults'), '--seed', '20261124', '--out', folder);
  expect((await run.ended()).out).toContain('Verdict: ');
  const record = await readRecord(folder);
  const { faults, workloads, checks } = record;
  expect(checks).toMatchObject([{ name: 'linearizable', kind: 'ok' }]);
  expect(missingEvidence(record)).toEqual([]);
  expect(new Set(faults.map((one) => one.fault))).toEqual(
    new Set(['kill', 'pause', 'partition', 'delay']),
  );
  expect(workloads[0]?.ok).toBeGreaterThan(100);
});

test('Ctrl-C heals, and chaos heal undoes what a killed runner has left', async () => {
  const interrupted = temporaryFolder();
  const one = chaos('run', atAnyRate('leader-loss'), '--out', interrupted);
  await one.said('>>> kill');
  one.interrupt();
  expect((await one.ended()).status).toBe(130);
  expect((await readRecord(interrupted)).verdict).toEqual({ kind: 'interrupted' });
  expect(existsSync(join(interrupted, 'state.json'))).toBe(false);

  const killed = temporaryFolder();
  const two = chaos('run', atAnyRate('leader-loss'), '--out', killed);
  await two.said('>>> kill');
  await two.kill();
  const state = JSON.parse(readFileSync(join(killed, 'state.json'), 'utf8')) as HealState;
  const data = state.steps.find((step) => step.kind === 'remove-folder')?.folder ?? '';
  const left = nodesOf(data).map(processIdentity);
  expect(left.length).toBeGreaterThanOrEqual(2);
  expect((await chaos('heal', killed).ended()).status).toBe(0);
  expect(left.filter(isRunning)).toEqual([]);
  expect(existsSync(data)).toBe(false);
  // The second heal finds nothing to undo and says so.
  expect((await chaos('heal', killed).ended()).err).toContain('Nothing to heal');
});

/** Ids of the processes that run from a folder. */
function nodesOf(folder: string): readonly number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .filter((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(`${folder}/`);
      } catch {
        return false;
      }
    });
}
