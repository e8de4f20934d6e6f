import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../src/lib/index.ts';
import type { Cluster } from '../../environments/environment.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import { faultNamed, faults } from '../../faults/catalogue.ts';
import { HealPlan } from '../../heal/heal-plan.ts';
import { History } from '../../history/history.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import { workloadNamed } from '../../workloads/catalogue.ts';
import { canRun } from '../can-run.ts';
import { HealthViews } from './health-views.ts';

/**
 * What a fault does to the nodes that it hits: the leader, unless `on` names others.
 * - `serves`: nothing that a client notices.
 * - `refuses`: clients get no answer, and every check says so.
 * - `suspect`: open connections are still served, but every check sends clients elsewhere.
 * - `reads`: reads are served and probes pass, but the members list and `doctor` name the node.
 */
type Effect = 'serves' | 'refuses' | 'suspect' | 'reads';
type Case = readonly [
  fault: string,
  effect: Effect,
  how?: { with?: object; on?: keyof typeof targets; hitsAll?: true },
];

const voters = ['voter-1', 'voter-2', 'voter-3'];
const replicas = ['replica-1', 'replica-2', 'replica-3'];
const all = [...replicas, ...voters];
const targets = {
  all: () => all,
  follower: (leader: string) => voters.filter((name) => name !== leader).slice(0, 1),
  majority: (leader: string) => voters.filter((name) => name !== leader),
  replica: () => ['replica-3'],
};

const cases: readonly Case[] = [
  ['audit-sink', 'refuses', { with: { is: 'full' } }],
  ['audit-sink', 'refuses', { with: { is: 'hanging' }, on: 'replica' }],
  ['audit-sink', 'refuses', { with: { is: 'full' }, on: 'all' }],
  ['kill', 'refuses'],
  ['pause', 'refuses'],
  ['partition', 'refuses'],
  ['partition', 'refuses', { with: { direction: 'inbound' }, on: 'follower' }],
  ['partition', 'refuses', { on: 'replica' }],
  ['kill', 'refuses', { on: 'majority', hitsAll: true }],
  ['seal', 'refuses', { on: 'all' }],
  ['unseal-storm', 'refuses', { on: 'all' }],
  ['fsync-fails', 'refuses'],
  ['disk-full', 'reads', { with: { free: 8 * 1024 * 1024 }, on: 'follower' }],
  ['clock-jump', 'suspect', { with: { by: '1h' } }],
  ['certificate-expiry', 'suspect', { on: 'follower' }],
  ['clock-skew', 'serves', { with: { drift: 0.05 } }],
  ['clock-strobe', 'serves', { with: { by: '5s', every: '50ms' } }],
  ['delay', 'serves', { with: { by: '20ms' } }],
  ['loss', 'serves', { with: { of: '1%' } }],
  ['corrupt', 'serves', { with: { of: '1%' } }],
  ['bandwidth', 'serves', { with: { to: '4mbit' } }],
  ['fsync-slow', 'serves', { with: { by: '30ms' } }],
  ['hsm-unreachable', 'serves'],
  ['hsm-slow', 'serves', { with: { by: '50ms' } }],
  ['hsm-session-lost', 'serves'],
  ['hsm-token-removed', 'serves'],
  ['hsm-wrong-pin', 'serves'],
  ['break-glass', 'serves', { on: 'follower' }],
  ['rotate', 'serves', { with: { what: 'keyring' } }],
  ['transfer-leadership', 'serves'],
  ['rolling-restart', 'serves'],
  ['rolling-upgrade', 'serves'],
  ['demote', 'serves', { on: 'follower' }],
  ['switch-region', 'serves', { with: { region: 'west' } }],
  ['membership-churn', 'serves', { with: { kind: 'replica' } }],
  ['lease-storm', 'serves', { with: { tokens: 200 } }],
  ['client-storm', 'serves', { with: { clients: 10 } }],
  ['signature-flood', 'serves', { with: { clients: 4 } }],
  ['snapshot-pressure', 'serves'],
  ['backup-store-away', 'serves'],
  ['backups-damaged', 'serves'],
  ['database-away', 'serves'],
  ['database-cut-off', 'serves'],
  ['leaked-login', 'serves'],
  ['leaver', 'serves'],
  ['remove-mount', 'serves'],
  ['agent-killed', 'serves'],
  ['agent-cut-off', 'serves'],
  ['agent-disk-full', 'serves'],
  ['flip-bits', 'serves', { with: { bits: 3 }, on: 'follower' }],
  ['truncate-tail', 'serves', { with: { bytes: 20_000 }, on: 'follower' }],
  ['roll-back-disk', 'serves', { with: { by: '1s' }, on: 'follower' }],
  ['replace-disk', 'serves', { on: 'follower' }],
  ['fill-log', 'serves'],
  ['lose-for-good', 'refuses', { on: 'majority' }],
];

const parametersOf = ([name, , how]: Case) => faultNamed(name).parameters.parse(how?.with ?? {});
const needs = new Set(cases.flatMap((one) => faultNamed(one[0]).needs(parametersOf(one))));
const shape: ClusterShape = {
  nodes: [
    ...voters.map((name) => ({ name, kind: 'voter', region: 'local' }) as const),
    ...replicas.map((name) => ({ name, kind: 'replica', region: 'west' }) as const),
  ],
  seal: 'pkcs11',
  betweenRegions: undefined,
};
const isRunnable = canRun('every fault on real processes', shape.seal, needs);

test('every fault of the catalogue has a case, unless real processes cannot have it or it needs Go', () => {
  const without = faults.filter(({ name }) => !cases.some(([fault]) => fault === name));
  expect(without.map(({ name }) => name)).toEqual([
    'power-cut',
    'duplicate',
    'reorder',
    'plugin-fault',
    'plugin-missing',
  ]);
});

describe.runIf(isRunnable)('all health checks agree with what a client sees', () => {
  let folder: string;
  const random = new SeededRandom(1);
  let cluster: Cluster;
  let views: HealthViews;

  beforeAll(async () => {
    const { signal } = new AbortController();
    folder = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
    const healPlan = new HealPlan(folder, { scenario: 'test', ground: 'processes', startedAt: '' });
    cluster = await processEnvironment.start(shape, { healPlan, seed: 1, needs, signal });
    for (const label of ['database-logins', 'agent-files']) {
      const workload = workloadNamed(label);
      const history = new History(cluster.clock, 0);
      const parameters = workload.parameters.parse({});
      await workload.prepare?.({ cluster, parameters, label, history, random, signal });
    }
    views = await HealthViews.of(cluster);
    await views.findNodes(all);
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    await rm(folder, { recursive: true, force: true });
  });

  async function expectProbes(effect: Effect, hit: readonly string[]) {
    const failing = effect === 'refuses' || effect === 'suspect' ? hit : [];
    await expect
      .poll(() => views.probes(), { interval: 300, timeout: 60_000 })
      .toEqual({
        client: effect === 'refuses' ? hit : [],
        sysHealth: failing,
        healthz: failing,
        grpc: failing,
      });
    return failing;
  }

  test.each(cases.map((one) => [one[0], one[2]?.on ?? 'leader', one[1], one] as const))(
    '%s (%s): %s',
    async (name, _on, effect, one) => {
      await expect.poll(async () => (await cluster.observe()).leader).toBeDefined();
      const { leader = '' } = await cluster.observe();
      const nodes = one[2]?.on === undefined ? [leader] : targets[one[2].on](leader);
      const hit = one[2]?.hitsAll ? all : nodes;
      const fault = faultNamed(name);
      const over = new AbortController();
      const undos: (() => Promise<void>)[] = [];
      try {
        await fault.inject({
          id: `${cases.indexOf(one)}-${name}`,
          cluster,
          nodes: fault.targets === 'none' ? [] : nodes,
          parameters: parametersOf(one),
          random,
          leader,
          signal: over.signal,
          note: () => {},
          undo: (_, action) => undos.unshift(action),
        });
        const failing = await expectProbes(effect, hit);
        const [about = leader] = hit;
        const via = voters.find((voter) => !hit.includes(voter)) ?? about;
        const named = effect === 'serves' ? [] : hit;
        await expect
          .poll(() => views.commands(about, via), { timeout: 60_000 })
          .toEqual({ status: failing.slice(0, 1), members: named, doctor: named });
      } finally {
        for (const undo of undos) await undo();
        over.abort();
      }
      await expect.poll(() => views.findNodes(all)).toBeUndefined();
      await expectProbes('serves', []);
    },
  );
});
