import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eventually } from '../../../../src/cli/local-cluster/index.ts';
import { requirement } from '../../../../test/harness/requirements.ts';
import { capabilities } from '../../../environments/capabilities.ts';
import {
  containerCapabilities,
  containerEnvironment,
} from '../../../environments/containers/container-environment.ts';
import { answeringSocket, openEngine } from '../../../environments/containers/engine.ts';
import { hasImage } from '../../../environments/containers/image.ts';
import { nodeAddresses } from '../../../environments/node-addresses.ts';
import { HealPlan } from '../../../heal/heal-plan.ts';
import type { ClusterShape } from '../../../scenario/scenario.ts';
import { vocabulary } from '../../../vocabulary.ts';

test('containers support every fault except power cuts, and those of HSM keys, backup storage, databases, plug-ins and agents', () => {
  const lacking = Object.keys(capabilities).filter(
    (one) => !containerCapabilities.has(one as keyof typeof capabilities),
  );
  expect(lacking).toEqual([
    'process.power',
    'hsm.keys',
    'backups.store',
    'database.server',
    'plugin.program',
    'agent.files',
  ]);
});

test('a power cut in containers is refused by name', () => {
  expect(vocabulary.impossible('power-cut', {}, 'containers')).toContain(
    '"containers" cannot do power-cut: it lacks process.power',
  );
  expect(vocabulary.impossible('kill', {}, 'containers')).toBeUndefined();
});

test('a cluster whose faults need a missing HSM is refused before the container engine is called', async () => {
  const shape: ClusterShape = { nodes: [], seal: 'dev', betweenRegions: undefined };
  expect(await containerEnvironment.unavailable(shape, new Set(['hsm.link']))).toContain(
    'need "seal: pkcs11"',
  );
});

/** Runs only if an engine and the image already exist. `npm run chaos -- containers` creates both. */
async function whyNot(): Promise<string | undefined> {
  const shape: ClusterShape = { nodes: [], seal: 'dev', betweenRegions: undefined };
  const why = await containerEnvironment.unavailable(shape, new Set());
  if (why !== undefined) return why;
  if ((await answeringSocket()) === undefined) return 'no container engine is running';
  await using engine = await openEngine(() => undefined);
  return (await hasImage(engine))
    ? undefined
    : 'its image is not made yet: npm run chaos -- containers';
}

const why = await whyNot();

describe.runIf(requirement('a cluster in containers', why === undefined, String(why)))(
  'a cluster in containers',
  () => {
    const shape: ClusterShape = {
      nodes: [
        { name: 'voter-1', kind: 'voter', region: 'east' },
        { name: 'west-1', kind: 'replica', region: 'west' },
      ],
      seal: 'dev',
      betweenRegions: { delayMs: 80, jitterMs: 0, lossRatio: 0 },
    };

    test('has the requested delay between regions, can be partitioned, and leaves nothing behind', async () => {
      const folder = mkdtempSync(join(tmpdir(), 'strongroom-containers-test-'));
      const healPlan = new HealPlan(folder, {
        scenario: 's',
        ground: 'containers',
        startedAt: 'now',
      });
      try {
        const cluster = await containerEnvironment.start(shape, {
          healPlan,
          seed: 1,
          needs: new Set(['network.cut']),
          signal: new AbortController().signal,
        });
        try {
          const client = await cluster.client();
          const address = (await nodeAddresses(client)).get('west-1');
          const far = { mount: 'secret', path: 'far' };
          const data = new TextEncoder().encode('{"a":"b"}');
          await client.call('kv.put', { ...far, data });
          // The request goes to the replica, which asks the leader, so the delay applies in both directions.
          const readThere = async (timeoutMs: number) => {
            const startMs = performance.now();
            const options = { consistency: { kind: 'linearizable' as const }, timeoutMs };
            await client.call('kv.get', far, { ...options, ...(address && { address }) });
            return performance.now() - startMs;
          };
          expect(await readThere(10_000)).toBeGreaterThan(155);
          const cut = { shape: { blocked: 'drop' } } as const;
          await cluster.controls.network?.addLayer('cut', [
            { from: 'voter-1', to: 'west-1', ...cut },
            { from: 'west-1', to: 'voter-1', ...cut },
          ]);
          await expect(readThere(1_500)).rejects.toThrow('in time');
          await cluster.heal();
          await eventually(
            () => readThere(2_000).then(() => true),
            'the replica reaches the leader',
          );
        } finally {
          await cluster[Symbol.asyncDispose]();
        }
        expect(healPlan.steps).toEqual([]);
      } finally {
        rmSync(folder, { recursive: true, force: true });
      }
    });
  },
);
