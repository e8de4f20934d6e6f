import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { hsmAgentsOf } from '../harness/hsm-agents.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

test.skipIf(!softHsmInstalled)(
  'the agent of an HSM starts while the state is being opened',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('start');
    const slot = { name: 'hsm', kind: 'pkcs11' as const, module, token: label };
    const slots = [{ ...slot, pinFile: hsm.pinFile(), environment }];
    await using cluster = await TestCluster.start({ voters: 1, slots });
    const node = cluster.node(1);
    await node.stop('SIGKILL');
    const state = join(node.dataDir, 'state');
    const file = join(state, readFileSync(join(state, 'current'), 'utf8').trim(), 'CURRENT');
    // Opening the state blocks until somebody writes to the pipe, and nobody does.
    rmSync(file);
    execFileSync('mkfifo', [file]);
    const started = node.start().then(
      () => 'serves',
      () => 'ended',
    );
    await eventually(
      () => Promise.resolve(node.running && hsmAgentsOf(node.pid).length === 1),
      'an agent',
    );
    await node.stop('SIGKILL');
    expect(await started).toBe('ended');
  },
  120_000,
);
