import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  freePortRow,
  type LocalDocument,
  type LocalNode,
} from '../../../../src/cli/local-cluster/index.ts';
import { layOutCluster } from '../../../../src/cli/local-cluster/layout.ts';
import { connect, type StrongroomClient } from '../../../../src/client/index.ts';
import type { NodeConfigInput } from '../../../../src/server/config/index.ts';
import { requirement } from '../../../../test/harness/requirements.ts';
import { Strongroom } from '../../../../test/harness/strongroom-process.ts';
import { policyFor } from '../../../environments/live/token-policy.ts';
import { HsmServer, missingForHsmLink } from '../../../environments/processes/hsm-link.ts';
import { missingForSeal } from '../../../environments/processes/seal-slots.ts';
import type { Entry } from '../../../history/history.ts';
import { readRecord } from '../../../runner/read-record.ts';

const missing = missingForSeal('pkcs11') ?? missingForHsmLink;
requirement(
  'hooks at an HSM',
  missing === undefined,
  'install softhsm2, p11-kit and p11-kit-modules',
);

const hand = fileURLToPath(new URL('./hsm-hand.mjs', import.meta.url));
const VOTERS = ['voter-1', 'voter-2', 'voter-3'];
const PORTS_A_NODE = 3;

/** `p11-kit server` provides one token. Each node reaches it through a relay in a separate process. */
describe.skipIf(missing !== undefined)(
  "an HSM whose connections an operator's hooks control",
  () => {
    let folder = '';
    let server: HsmServer | undefined;
    let client: StrongroomClient;
    const file = (name: string) => join(folder, name);
    const handOf = (...words: readonly string[]) => {
      const { status, stderr } = spawnSync(process.execPath, [hand, ...words], {
        encoding: 'utf8',
      });
      if (status !== 0) throw new Error(stderr);
    };

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'sr-hsm-'));
      const { nodes } = await layOutCluster({
        data: file('data'),
        voters: VOTERS.length,
        replicas: [],
        basePort: await freePortRow(VOTERS.length * PORTS_A_NODE),
        seal: 'pkcs11',
        insecurePlaintext: false,
        tickMs: undefined,
      });
      await putRelaysBetween(nodes);
      const up = await Strongroom.run('up', '--detach', '--data', file('data'), '--format', 'json');
      if (up.status !== 0) throw new Error(up.err);
      const cluster = JSON.parse(up.out) as LocalDocument;
      client = await connect({
        addresses: cluster.nodes.map((node) => node.grpcAddress),
        ca: readFileSync(cluster.caFile, 'utf8'),
        token: readFileSync(cluster.rootTokenFile, 'utf8').trim(),
      });
      await client.call('policy.put', { name: 'game-day', policy: policyFor(['break-glass']) });
      const { token } = await client.call('token.create', { policies: ['game-day'] });
      writeFileSync(file('token'), token, { mode: 0o600 });
    });

    afterAll(async () => {
      await client?.close();
      await Strongroom.run('down', '--data', file('data'));
      for (const node of VOTERS) handOf('inject', folder, node, 'refuse');
      await server?.[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true, force: true });
    });

    async function putRelaysBetween(nodes: readonly LocalNode[]): Promise<void> {
      for (const { name, configFile } of nodes) {
        const config = JSON.parse(readFileSync(configFile, 'utf8')) as NodeConfigInput;
        const [slot] = config.seal.slots;
        if (slot?.kind !== 'pkcs11') throw new Error('There is no slot for an HSM');
        const { module, token: label, environment = {} } = slot;
        server ??= await HsmServer.start({ module, label, environment } as never, folder);
        handOf('heal', folder, name);
        const through = {
          ...slot,
          module: server.clientModule,
          // p11-kit does not transmit AES-GCM parameters.
          mechanism: 'rsa-oaep-sha1' as const,
          environment: { P11_KIT_SERVER_ADDRESS: `unix:path=${file(`${name}.sock`)}` },
        };
        writeFileSync(configFile, JSON.stringify({ ...config, seal: { slots: [through] } }));
      }
      rmSync(file('hand.log'), { force: true });
    }

    function storm(name: string, step: string, durationMs: number): readonly string[] {
      writeFileSync(
        file(`${name}.yaml`),
        `name: ${name}
title: All nodes restart while the HSM is away
purpose: To see hooks of an operator felt and healed.
cluster: { voters: 3 }
grounds: [live]
steady: { for: 3s, expect: [leaders == 1, sealed-nodes == 0] }
duration: ${durationMs}ms
settle: 2s
timeline:
  - ${step}
workloads: [{ use: register, with: { clients: 2, keys: 2 } }]
checks: [linearizable, seal-sound]
`,
      );
      writeFileSync(
        file('target.yaml'),
        `name: trial
local: data
may-harm-majority: true
token-file: token
allow: [unseal-storm, break-glass]
hooks:
  hsm.link:
    inject: [${process.execPath}, ${hand}, inject, ${folder}, "{node}", "{how}"]
    heal: [${process.execPath}, ${hand}, heal, ${folder}, "{node}"]
`,
      );
      const target = ['--on', 'live', '--target', file('target.yaml'), '--yes', 'trial'];
      return ['chaos', 'run', file(`${name}.yaml`), ...target, '--out', file(name)];
    }

    /** Asks every node separately, because a sealed node knows nothing about the others. */
    async function sealStates(): Promise<readonly string[]> {
      const { nodes } = await client.call('seal.status', {});
      return nodes.map((node) => node.state);
    }

    /** Waits until every node is unsealed and one leads. Only the leader can list the namespaces. */
    async function becomesOpen(): Promise<void> {
      await expect.poll(sealStates).toEqual(VOTERS.map(() => 'unsealed'));
      const namespaces = () =>
        client.call('namespace.list', {}).then((answer) => answer.namespaces);
      await expect.poll(namespaces).toEqual([]);
    }
    const nodeLogs = () =>
      VOTERS.map((node) => readFileSync(join(file('data'), node, 'node.log'), 'utf8'));
    const handLog = () => readFileSync(file('hand.log'), 'utf8').trim().split('\n');

    beforeEach(becomesOpen, 90_000);

    test('keeps all nodes sealed while it refuses them, and they unseal themselves after the heal', async () => {
      const step = '{ at: 200ms, for: 4s, fault: unseal-storm, with: { refuse: true } }';
      const before = nodeLogs();
      const result = await Strongroom.run(...storm('refused', step, 9_000));
      expect(result.out + result.err).toContain('Verdict: PASSED');
      expect(handLog().sort()).toEqual(
        ['heal', 'refuse'].flatMap((what) => VOTERS.map((node) => `${what} ${node}`)),
      );
      const { faults, checks } = await readRecord(file('refused'));
      const [fault] = faults;
      expect(fault).toMatchObject({ fault: 'unseal-storm' });
      for (const [at, log] of nodeLogs().entries())
        expect(log.slice(before[at]?.length)).toContain('Waiting to unseal');
      // No write succeeds until the nodes can reach the HSM again.
      const history = readFileSync(file('refused/histories/register.ndjson'), 'utf8').trim();
      const written = history
        .split('\n')
        .map((line) => JSON.parse(line) as Entry)
        .filter(({ effect, outcome }) => effect === 'write' && outcome === 'ok');
      const { effectiveAt = 0, healedAt = 0 } = fault ?? {};
      expect(written.length).toBeGreaterThan(0);
      expect(
        written.filter((one) => one.calledAt > effectiveAt && one.returnedAt < healedAt),
      ).toEqual([]);
      expect(checks.map((check) => check.kind)).toEqual(['ok', 'ok']);
      await becomesOpen();
    });

    test("is replaced by shares, and those by new ones, with the policy of a game day's token", async () => {
      const step = '{ at: 200ms, for: 1s, fault: break-glass, on: all, with: { lost: 2 } }';
      const result = await Strongroom.run(...storm('glass', step, 2_000));
      expect(result.out + result.err).toContain('Verdict: PASSED');
      await becomesOpen();
      expect((await client.call('seal.status', {})).slots).toMatchObject([{ kind: 'pkcs11' }]);
    });

    test('is reconnected from the state file of a runner that died', async () => {
      rmSync(file('hand.log'), { force: true });
      const step = '{ at: 200ms, for: 60s, fault: unseal-storm, with: { refuse: false } }';
      const runner = Strongroom.start(...storm('silent', step, 70_000));
      await runner.said('sealed voter-1, voter-2, voter-3');
      await runner.kill();
      expect(handLog().sort()).toEqual(VOTERS.map((node) => `drop ${node}`));
      const healed = await Strongroom.run('chaos', 'heal', file('silent'));
      expect(healed.out + healed.err).toContain('done: heal hsm.link of voter-1');
      await becomesOpen();
    });
  },
);
