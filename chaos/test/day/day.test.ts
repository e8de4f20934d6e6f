import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { factsFrom } from '../../day/cluster-facts.ts';
import type { DayRecord } from '../../day/day-record.ts';
import { latestDay, readDay } from '../../day/earlier-day.ts';
import type { Lacks } from '../../day/exercises.ts';
import { judgeDay } from '../../day/judge-day.ts';
import { planDay } from '../../day/plan-day.ts';
import { type AlertEpisode, type AlertRule, Prometheus } from '../../day/prometheus.ts';
import { reportPage } from '../../report/page.ts';
import { summaryOf } from '../../report/summary.ts';
import { fitScenario } from '../../runner/fit-scenario.ts';
import type { RunRecord } from '../../runner/record.ts';
import { killAt, sampleRecord, staleRead } from '../report/sample-record.ts';
import { newFolder, staging, targetOf } from '../target-files.ts';

const ALL = 'kill, pause, partition, bandwidth, hsm-unreachable, rolling-restart';
const HOOKS = 'process.kill process.pause process.stop network.cut network.bandwidth hsm.link';
const name = 'StrongroomNodeDown';
const rule: AlertRule = { name, forMs: 60_000, lagMs: 0, intervalMs: 5_000, slackMs: 20_000 };
const factsOf = (lacks: Partial<Lacks> = {}) => ({
  lacks: { replica: undefined, hsm: undefined, autoUnseal: undefined, ...lacks },
  slotKinds: ['pkcs11'],
});

/** Plans without contacting anything. @returns each exercise's step, or why it is skipped. */
async function steps(allow: string, lacks: Partial<Lacks> = {}, rules: AlertRule[] = []) {
  const hooks = HOOKS.split(' ').map((hook) => `${hook}: { inject: [a], heal: [b] }`);
  const target = await targetOf(
    newFolder(),
    staging(`allow: [${allow}]\nhooks: {${hooks.join()}}`),
  );
  const { scenario, exercises } = planDay({ facts: factsOf(lacks), target, rules });
  fitScenario(scenario, target);
  return exercises.map((one) =>
    'skipped' in one
      ? one.skipped
      : `${one.variant.step.fault} ${one.variant.step.on} ${one.holdMs / 1_000}`,
  );
}

const evidence = {
  injection: { seen: true, what: 'voter-1 did not respond', at: 11_000 },
  heal: { seen: true, what: 'voter-1 was back', at: 110_000 },
};

/** Judges a day whose only exercise killed the leader at 10 s. */
function dayOf(
  heldMs: number,
  alerts?: Parameters<typeof judgeDay>[2],
  changes: Partial<RunRecord> = {},
) {
  const faults = [killAt(10_000, 'voter-1', { healedAt: 10_020 + heldMs, evidence })];
  const { exercises } = planDay({ facts: factsOf(), target: undefined, rules: [] });
  const planned = [...exercises.slice(0, 1), { title: 'HSM outage', skipped: 'no <HSM>' }];
  return judgeDay(sampleRecord({ faults }, changes), planned, alerts);
}

const textOf = (record: DayRecord) =>
  summaryOf(record)
    .flatMap((part) => part.sentences)
    .join('\n');

test('a cluster with everything plays five exercises, on one node at a time', async () => {
  expect(await steps(ALL)).toEqual([
    'kill leader 20',
    'partition leader 20',
    'partition random replica 20',
    'hsm-unreachable leader 50',
    'rolling-restart follower 0',
  ]);
});

test('a cluster that needs shares has no node ended, and one without replicas lets a follower lag', async () => {
  expect(await steps(ALL, { replica: 'none', hsm: 'no HSM', autoUnseal: 'shares' })).toEqual([
    'pause leader 20',
    'partition leader 20',
    'bandwidth follower 20',
    'no HSM',
    'shares',
  ]);
});

test('restarts are left out for shares, but broken or hidden auto-unseal refuses the day', async () => {
  const target = await targetOf(newFolder(), staging('allow: [kill]'));
  const nodes = target.nodes.map((one) => ({
    ...one,
    restartReady: one.name !== 'a2',
    reason: 'wrong PIN',
  }));
  const facts = (...kinds: string[]) =>
    factsFrom({ slots: kinds.map((kind) => ({ kind })), nodes }, target);
  expect(facts('shamir').lacks.autoUnseal).toContain('needs shares');
  expect(() => facts('shamir', 'pkcs11')).toThrow(/a2 could not unseal itself.*wrong PIN/);
  expect(() => facts()).toThrow('path "sys/seal-status"');
});

test('the day stays within what the target allows, and is refused if that is nothing', async () => {
  const [failOver, partition] = await steps('{ fault: kill, longest: 15s }', {}, [rule]);
  expect(failOver).toBe('kill leader 10');
  expect(partition).toMatch(/^"staging" does not allow partition/);
  await expect(steps('seal')).rejects.toThrow('no exercise can be played');
});

test('a fault lasts until its alert is due, or only until it is pending if its rule waits long', async () => {
  expect(await steps(ALL, {}, [rule])).toContain('kill leader 90');
  expect(await steps(ALL, {}, [{ ...rule, forMs: 900_000 }])).toContain('kill leader 30');
});

const pending: AlertEpisode = { name, activeAt: 15_000, lastAt: 100_000 };
test.each([
  [90, [{ ...pending, firedAt: 75_000 }], 'passed', 'fired after 1 min 5 s'],
  [90, [pending], 'failed', 'should have fired within 1 min 21 s, and did not'],
  [90, [{ ...pending, activeAt: -9_000, firedAt: 51_000 }], 'failed', 'it was active before'],
  [30, [pending], 'passed', 'but its rule waits 1 min before it fires'],
  [30, [], 'failed', 'should have noticed the fault within 21.0 s'],
  [10, [], 'passed', 'was not tested'],
])('a fault of %i s with the alerts %j has %s: %s', (seconds, episodes, verdict, words) => {
  const record = dayOf(seconds * 1_000, { rules: [rule], episodes });
  expect(record.verdict.kind).toBe(verdict);
  expect(textOf(record)).toContain(words);
});

test('a missing rule, unreadable alerts, and a fault that is absent or unproven each fail the day', () => {
  const days = [
    dayOf(90_000, { rules: [], episodes: [] }),
    dayOf(90_000, new Error('Cannot query Prometheus')),
    dayOf(90_000, undefined, { faults: [] }),
    dayOf(90_000, undefined, { faults: [killAt(10_000, 'voter-1')] }),
  ];
  expect(days.map(({ verdict }) => verdict.kind)).toEqual(Array(4).fill('failed'));
});

test.each([
  ['undone early', { evidence, error: 'undone early' }],
  ['still down', { evidence: { ...evidence, heal: { seen: false, what: 'still down', at: 0 } } }],
])('an exercise whose node is %s does not count as played', (why, fault) => {
  const record = dayOf(0, undefined, { faults: [killAt(10_000, 'voter-1', fault)] });
  expect(record.verdict.kind).toBe('failed');
  expect(textOf(record)).toContain(`was not seen to end as planned (${why})`);
});

test('the report says before any chart what was not played, and that alerts were not checked', () => {
  const [top] = reportPage(dayOf(20_000), 'day').split('<svg');
  expect(top).toContain('1 of 2 exercises played');
  expect(top).toContain('HSM outage was not played: no &lt;HSM&gt;.');
  expect(top).toContain('2,421 requests, of which 4 failed');
  expect(top).toContain('Nothing was lost');
  expect(top).toContain('Alerts were not checked');
});

test('a report says that nothing was lost only if a check has shown it', () => {
  const lost = textOf(sampleRecord({ checks: [staleRead()] }));
  expect(lost).toContain('a confirmed change was lost');
  expect(lost + textOf(sampleRecord({ checks: [] }))).not.toContain('Nothing was lost');
});

test('a comparison names longer waits and alerts that no longer fire', () => {
  const before = dayOf(90_000, { rules: [rule], episodes: [{ ...pending, firedAt: 75_000 }] });
  const latency = { median: 5, p99: 9, max: 4_000 };
  const samples = before.samples.map((one) => ({ ...one, writes: { ...one.writes, latency } }));
  const now = dayOf(90_000, { rules: [rule], episodes: [] }, { samples });
  const text = textOf({ ...now, earlierDay: before.day });
  expect(text).toMatch(/Fail-over: the longest wait rose from \d+ ms to 4.00 s/);
  expect(text).toContain(`${name} fired before, but not this time`);
  expect(textOf({ ...now, earlierDay: now.day })).toContain('No exercise went noticeably');
});

test('times are not compared if the machine was too busy on either day', async () => {
  const quiet = dayOf(90_000);
  const slow = { latency: { median: 5, p99: 9, max: 4_000 } };
  const processor = { usedMs: 100, waitedMs: 400 };
  const samples = quiet.samples.map((one) => ({
    ...one,
    processor,
    writes: { ...one.writes, ...slow },
  }));
  const busy = dayOf(90_000, undefined, { samples });
  const folder = newFolder();
  writeFileSync(join(folder, 'run.json'), JSON.stringify(busy));
  for (const record of [
    { ...busy, earlierDay: quiet.day },
    { ...quiet, earlierDay: await readDay(folder) },
  ]) {
    expect(textOf(record)).toContain('Times are not compared');
    expect(textOf(record)).not.toContain('the longest wait');
  }
});

test('a comparison names an alert that no longer becomes pending', () => {
  const before = dayOf(30_000, { rules: [rule], episodes: [pending] });
  const now = dayOf(30_000, { rules: [rule], episodes: [] });
  expect(textOf({ ...now, earlierDay: before.day })).toContain(
    'did not. Before, it noticed the fault',
  );
});

test('the earlier day is the latest complete one of the same cluster', async () => {
  const runs = newFolder();
  const records = [
    dayOf(1),
    dayOf(1, undefined, { startedAt: 'wanted' }),
    dayOf(1, undefined, { verdict: { kind: 'interrupted' } }),
    dayOf(1, undefined, { target: { name: 'other', cluster: '0a' } }),
    sampleRecord(),
  ];
  for (const [at, record] of records.entries()) {
    mkdirSync(`${runs}/standard-day-${at}`);
    writeFileSync(`${runs}/standard-day-${at}/run.json`, JSON.stringify(record));
  }
  expect(await latestDay(runs, '')).toMatchObject({ startedAt: 'wanted' });
  await expect(readDay(`${runs}/standard-day-4/report.html`)).rejects.toThrow('not the result of');
});

test('a password in the address of Prometheus and a malformed token are refused, and not repeated', async () => {
  const tokenFile = join(newFolder(), 'token');
  writeFileSync(tokenFile, 's3cret\nmore');
  for (const options of [
    { url: 'http://a:s3cret@127.0.0.1:0' },
    { url: 'http://127.0.0.1:0', tokenFile },
  ])
    await expect(Prometheus.open(options)).rejects.toThrow(
      /^(?!.*s3cret).*(?:password|one token)/s,
    );
});
