import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { hsmAgentsOf } from '../harness/hsm-agents.ts';
import { newManagedKey } from '../harness/managed-keys.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

async function configured(hsm: SoftHsm) {
  const { module, label, environment = {} } = await hsm.makeToken('keys');
  return [
    { name: 'hsm', module, token: label, pinFile: hsm.pinFile(), environment: { ...environment } },
  ];
}

test.skipIf(!softHsmInstalled)(
  'a read replica without the HSM has the leader sign, and says what is missing if that has none either',
  async () => {
    using hsm = new SoftHsm();
    const hsms = await configured(hsm);
    await using cluster = await TestCluster.start({
      voters: 1,
      replicas: ['west'],
      config: { hsms },
    });
    const client = await cluster.client();
    await client.call('hsm.putKey', newManagedKey('root'));
    const without = async (node: number) => {
      const at = cluster.node(node);
      await at.stop();
      const { hsms: _, ...rest } = JSON.parse(readFileSync(at.configFile, 'utf8')) as object & {
        readonly hsms: unknown;
      };
      writeFileSync(at.configFile, JSON.stringify(rest));
      await at.start();
    };
    const atReplica = () =>
      client.call('hsm.testKey', { name: 'root' }, { address: cluster.node(2).ready.apiAddress });
    await atReplica();
    await without(2);
    await eventually(async () => {
      await atReplica();
      return true;
    }, 'the leader signs');
    await without(1);
    const codeAtReplica = () =>
      atReplica().then(
        () => 'ok',
        (error: unknown) => (error as { readonly code?: string }).code,
      );
    await expect.poll(codeAtReplica).toBe('hsm.not-configured');
  },
);

test.skipIf(!softHsmInstalled)(
  'an agent that dies or hangs while it signs affects no other request',
  async () => {
    using hsm = new SoftHsm();
    await using cluster = await TestCluster.start({
      voters: 1,
      config: { hsms: await configured(hsm) },
    });
    const client = await cluster.client();
    await client.call('hsm.putKey', newManagedKey('root'));
    const node = cluster.node(1).ready.pid;
    let isOver = false;
    const outcomes = { signed: 0, codes: new Set<string>() };
    const signers = Array.from({ length: 16 }, async () => {
      while (!isOver) {
        try {
          await client.call('hsm.testKey', { name: 'root' });
          outcomes.signed += 1;
        } catch (error) {
          outcomes.codes.add(String((error as { readonly code?: string }).code));
        }
      }
    });
    const writeTimes: number[] = [];
    const writer = (async () => {
      while (!isOver) {
        const began = performance.now();
        await client.kv.put('a', { at: began });
        writeTimes.push(performance.now() - began);
      }
    })();
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      const before = outcomes.signed;
      await eventually(async () => outcomes.signed > before + 50, 'it signs');
      const [agent = 0] = hsmAgentsOf(node);
      process.kill(agent, signal);
      await eventually(async () => !hsmAgentsOf(node).includes(agent), 'it was replaced');
      const after = outcomes.signed;
      await eventually(async () => outcomes.signed > after + 50, 'it signs again');
    }
    isOver = true;
    await Promise.all([...signers, writer]);
    expect(cluster.node(1).ready.pid).toBe(node);
    // Callers of the agent that hung get an error after its deadline, and don't delay others.
    expect([...outcomes.codes].filter((code) => !code.startsWith('hsm.'))).toEqual([]);
    expect(Math.max(...writeTimes)).toBeLessThan(1_500);
  },
);
