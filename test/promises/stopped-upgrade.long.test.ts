import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import { expect, test } from 'vitest';
import type { NodeProcess } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { buildRelease, programIn } from './build-release.ts';
import { parameterTrials, pathTrials } from './comparison/policy-trials.ts';
import { MOUNTS, settingTrials } from './comparison/setting-trials.ts';
import { Dice, times } from './comparison/trial.ts';
import { withoutExceptions } from './exceptions.ts';
import { inProcess } from './in-process.ts';
import { hasSucceeded, http, nameOf, runStep, type Step } from './recording/steps.ts';
import { lastRelease, RELEASE_020 } from './releases.ts';
import { restartAllWith, restartWith } from './restart-with.ts';

const present = programIn('.');
const THE_WAY = 'stop all nodes';
/** Each takes an entry of the migration, so that it lasts until its leader is killed. */
const TENANTS = 40;
/** 0.2.0 read this as KV 2 only, and later releases as both versions. */
const ONLY_KV =
  'path "sys/mounts/*" { capabilities = ["create", "update"], allowed_parameters = { type = ["kv"] } }';
const BATCH = { type: 'batch', policies: ['default'], ttl: '9h' };

async function startOld(voters: number) {
  const program = programIn(await buildRelease(RELEASE_020));
  const cluster = await TestCluster.start({ voters, replicas: ['west'], program });
  setDefaultCACertificates([await readFile(cluster.caFile, 'utf8')]);
  const client = await cluster.client();
  const kept = new Map([['root', cluster.rootToken]]);
  const send = (step: Step, node = cluster.node(1)) => {
    const address = node.ready.apiAddress;
    return runStep(step, kept, { address, scheme: 'https', client, runOne: inProcess({}) });
  };
  const ok = async (line: string, by = present) => {
    const { status, err } = await strongroom(cluster, line.split(' '), {}, by);
    expect({ status, err }).toEqual({ status: 0, err });
  };
  return { program, cluster, client, kept, send, ok };
}

type Old = Awaited<ReturnType<typeof startOld>>;

/** Stores random policies and roles. @returns a function that lists where a node decides differently than 0.2.0 did. */
async function storeTrials({ cluster, kept, send }: Old) {
  const dice = new Dice(42);
  let count = 0;
  const newName = () => `t${count++}`;
  const roles = times(4, () => settingTrials(dice, newName)).flat();
  const trials = [
    ...parameterTrials(dice, newName),
    ...pathTrials(dice, newName),
    ...roles.filter(({ about }) => about.startsWith('AppRole')),
  ];
  for (const step of [...MOUNTS, ...trials.flatMap(({ setUp }) => setUp)]) await send(step);
  const decisions = async (node: NodeProcess) => {
    kept.set('round', newName());
    const made = [];
    for (const { about, sequences } of trials)
      for (const step of sequences.flat()) {
        for (const name of Object.keys(step.keep ?? {})) kept.delete(name);
        made.push({ about: `${about} | ${nameOf(step)} `, answer: await send(step, node) });
      }
    return made;
  };
  const before = await decisions(cluster.node(1));
  expect(new Set(before.map(({ answer }) => hasSucceeded(answer))).size).toBe(2);
  return async (node: NodeProcess) => {
    const lines = (await decisions(node)).flatMap(({ about, answer: { status } }, at) => {
      const was = before[at]?.answer.status;
      return status === was ? [] : `upgraded, old ${about}| status was ${was}, is ${status}`;
    });
    return withoutExceptions(RELEASE_020, lines);
  };
}

async function addTenant(client: StrongroomClient, namespace: string): Promise<void> {
  await client.call('namespace.create', { path: namespace });
  await client.call('policy.put', { name: 'kv', policy: ONLY_KV }, { namespace });
}

async function expectOnlyKv2(client: StrongroomClient, namespace: string): Promise<void> {
  const { token } = await client.call('token.create', { policies: ['kv'] }, { namespace });
  const mount = (type: string) =>
    client.call('namespace.mount', { path: crypto.randomUUID(), type }, { namespace, token });
  await mount('kv');
  await expect(mount('kv1')).rejects.toMatchObject({ code: 'auth.permission-denied' });
}

async function expectRefusedAlone({ cluster, program }: Old, node: NodeProcess): Promise<void> {
  const notes = () =>
    Promise.all(['format.json', 'identity.json'].map((file) => readFile(join(node.dataDir, file))));
  await node.stop();
  const before = await notes();
  node.useProgram(present);
  await expect(node.start()).rejects.toThrow(THE_WAY);
  expect(await notes()).toEqual(before);
  node.useProgram(program);
  await node.start();
  await cluster.untilSettled();
}

async function killMigrating(nodes: readonly NodeProcess[]): Promise<NodeProcess> {
  const migrating = async () => {
    for (const node of nodes) if ((await node.log()).includes('Migrating the data')) return node;
    return undefined;
  };
  await expect.poll(migrating, { interval: 5, timeout: 120_000 }).toBeDefined();
  const leader = await migrating();
  if (leader === undefined) throw new Error('The log has lost a line');
  await leader.stop('SIGKILL');
  return leader;
}

test('three voters and a replica of 0.2.0 are stopped and upgraded, and decide as before, also after a kill and a restore', async () => {
  const old = await startOld(3);
  const { cluster, client, program, send, ok } = old;
  const differencesAt = await storeTrials(old);
  for (let at = 0; at < TENANTS; at++) await addTenant(client, `tenant-${at}`);
  await send(http('POST auth/token/create', BATCH, { keep: { batch: 'auth.client_token' } }));
  await send(http('POST auth/apps/role/leaver', { token_ttl: '1h' }));
  const snapshot = join(cluster.folder, 'before.snap');
  await ok(`operator snapshot save ${snapshot}`, program);
  for (const node of [cluster.node(2), cluster.node(4)]) await expectRefusedAlone(old, node);

  await Promise.all(cluster.nodes.map((node) => node.stop()));
  const [replica, voters] = [cluster.node(4), cluster.nodes.slice(0, 3)];
  for (const node of voters) node.useProgram(present);
  const [killed] = await Promise.all([killMigrating(voters), ...voters.map((one) => one.start())]);
  await killed.start();

  // A node that was forgotten gets nothing, and can still be upgraded.
  await client.kv.put('later', { a: 1 });
  await replica.start();
  await expect.poll(() => killed.log()).toContain(THE_WAY);
  expect(await send(http('GET secret/data/later'), replica)).not.toSatisfy(hasSucceeded);
  await replica.stop();
  replica.useProgram(present);
  await replica.start();
  await cluster.untilSettled();

  const lookUpBatch = http('GET auth/token/lookup-self', undefined, { token: 'batch' });
  for (const node of cluster.nodes) {
    expect(await differencesAt(node)).toEqual([]);
    expect(await send(lookUpBatch, node)).toSatisfy(hasSucceeded);
  }
  for (let at = 0; at < TENANTS; at++) await expectOnlyKv2(client, `tenant-${at}`);

  await ok(`restore namespace tenant-0 --as copy --yes --from ${snapshot}`);
  await expectOnlyKv2(client, 'copy');
  await send(http('DELETE auth/apps/role/leaver'));
  await ok(`operator snapshot restore --yes ${snapshot}`);
  await cluster.untilSettled();
  expect(await differencesAt(replica)).toEqual([]);
  await expectOnlyKv2(client, 'tenant-0');
  expect(await send(http('GET auth/apps/role/leaver'))).toMatchObject({ status: 404 });

  await replica.stop();
  replica.useProgram(program);
  await expect(replica.start()).rejects.toThrow('knows formats up to 4');
}, 1_200_000);

test('a replica that is updated first says what it waits for, and a state that the last release replaced is migrated, too', async () => {
  const { cluster, client, ok } = await startOld(1);
  const [voter, replica] = [cluster.node(1), cluster.node(2)];
  await addTenant(client, 'tenant');
  const last = programIn(await buildRelease(lastRelease));
  await restartAllWith(cluster, last);
  const snapshot = join(cluster.folder, 'last.snap');
  await ok('operator finish-upgrade --yes', last);
  await ok('deleted waiting-time --set 7d', last);
  await ok(`operator snapshot save ${snapshot}`, last);
  await ok(`operator snapshot restore --yes ${snapshot}`, last);

  await replica.stop();
  replica.useProgram(present);
  await replica.start();
  const outputAt = async ({ ready }: NodeProcess, line: string) =>
    Object.values(
      await strongroom(cluster, line.split(' '), { STRONGROOM_ADDR: ready.apiAddress }),
    ).join();
  await expect.poll(() => outputAt(replica, 'status')).toContain('update a voter');
  expect(await outputAt(voter, 'operator members list')).toContain('update a voter');
  await restartWith(cluster, voter, present);
  await expectOnlyKv2(client, 'tenant');

  const [state] = (await client.call('cluster.replacedStates', {})).states;
  await ok(`restore namespace tenant --as copy --yes --from cluster:state-${state?.id}`);
  await expectOnlyKv2(client, 'copy');
  await ok(`operator snapshot take-back ${state?.id} --yes`);
  await expectOnlyKv2(client, 'tenant');
});
