import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { prepareGameDay } from '../harness/production/game-day.ts';
import { ProductionCluster } from '../harness/production/production-cluster.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const INSIDE = '--namespace chaos-000000000000';
/** Its workloads create an auth method, policies and tokens. */
const SCENARIO = `name: busy
title: More than secrets
purpose: To see the namespace emptied.
cluster: { voters: 3 }
grounds: [live]
steady: { for: 2s, expect: [leaders == 1] }
duration: 3s
timeline: [{ at: 200ms, fault: transfer-leadership }]
workloads: [{ use: register }, { use: logins }, { use: tokens }]
checks: [linearizable]
`;

test.runIf(softHsmInstalled)(
  'under dual control, an administrator plays game days without custodians, and they leave nothing',
  async () => {
    await using cluster = await ProductionCluster.start(temporaryFolder());
    await using _hooks = await prepareGameDay(cluster);
    // Nobody consents to what is typed here.
    const { terminal } = cluster;
    const json = async (command: string) =>
      JSON.parse(await terminal.type(`strongroom ${command} --format json`));
    const token = 'STRONGROOM_TOKEN=$(cat production.token)';
    const inside = (command: string) => terminal.type(`${token} strongroom ${command} ${INSIDE}`);
    const target = '--target production.yaml --yes production';

    const day = await terminal.type(`strongroom chaos day ${target}`);
    expect(day).toContain('Verdict: PASSED, 2 of 5 exercises played');
    const contents = () =>
      Promise.all(['secrets list', 'auth list', 'policy list', 'deleted list'].map(inside));
    const emptied = await contents();
    expect(emptied.join()).not.toMatch(/secret\b(?! storage)/);

    writeFileSync(join(cluster.folder, 'busy.yaml'), SCENARIO);
    const play = () => terminal.run(`strongroom chaos run busy.yaml --on live ${target}`);
    await inside('secrets enable kv --path secret');
    expect((await play()).err).toContain('another run uses the namespace');
    await inside('secrets disable secret --yes');
    expect((await play()).out).toContain('Verdict: PASSED');
    expect(await contents()).toEqual(emptied);
    const rotation = 'for: 1s, fault: rotate, with: { what: kek, slot: hsm }';
    writeFileSync(
      join(cluster.folder, 'busy.yaml'),
      SCENARIO.replace('fault: transfer-leadership', rotation),
    );
    expect((await play()).err).toContain('needs the custodians');
    expect(await json('operator dual-control requests')).toMatchObject({ requests: [] });
    expect(await json('namespace list')).toMatchObject({ namespaces: [expect.anything()] });
  },
  1_200_000,
);
