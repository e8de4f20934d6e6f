import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DATA_FORMAT } from '../../src/vault/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { programIn } from './build-release.ts';
import { NEXT_FORMAT, nextRelease } from './next-release.ts';
import { restartWith } from './restart-with.ts';

const present = programIn('.');
const NEW_FEATURE = 'write kmip/config default_tls_client_ttl=1h';
const FINISH = 'operator finish-upgrade --yes';

function operatorOf(cluster: TestCluster) {
  const run = (line: string) => strongroom(cluster, line.split(' '));
  return {
    ok: async (line: string) => {
      const { status, out, err } = await run(line);
      expect({ status, err }).toEqual({ status: 0, err });
      return out;
    },
    refused: async (line: string) => {
      const { status, err } = await run(line);
      expect(status).not.toBe(0);
      return err;
    },
    doctor: async () => (await run('doctor --day 0')).out,
  };
}

test('an upgraded cluster stores a new format only after the upgrade is finished, and can go back until then', async () => {
  const next = await nextRelease(temporaryFolder());
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
  const { ok, refused, doctor } = operatorOf(cluster);
  const [voter, replica] = [cluster.node(1), cluster.node(2)];
  const older = join(cluster.folder, 'older.snap');
  const newer = join(cluster.folder, 'newer.snap');
  {
    // A new cluster needs no step.
    await using fresh = await TestCluster.start({ voters: 1, program: next });
    for (const line of ['secrets enable kmip', NEW_FEATURE, `operator snapshot save ${newer}`])
      await operatorOf(fresh).ok(line);
  }
  const restoreNewer = `operator snapshot restore --yes --foreign ${newer}`;
  await ok('secrets enable kmip');
  expect(await ok(FINISH)).toContain('Nothing to finish');
  expect(await refused(restoreNewer)).toContain(`knows formats up to ${DATA_FORMAT}`);

  await restartWith(cluster, replica, next);
  expect(await refused(FINISH)).toContain('an older release: 1 (');
  await restartWith(cluster, voter, next);
  for (const line of [NEW_FEATURE, restoreNewer])
    expect(await refused(line)).toMatch(/needs data format .+ operator finish-upgrade/);
  expect(await ok('status')).toMatch(/upgrade +not finished/);
  expect(await doctor()).toMatch(/advice +An upgrade is not finished/);
  await ok(`operator snapshot save ${older}`);

  // The previous release still joins, and starts on the data of a node that has led.
  await replica.stop();
  expect(await refused(FINISH)).toContain('2 (unreachable)');
  replica.useProgram(present);
  await cluster.replace(replica);
  await restartWith(cluster, voter, present);

  for (const node of [replica, voter]) await restartWith(cluster, node, next);
  expect(await refused('operator finish-upgrade')).toContain('--yes');
  expect(await ok(FINISH)).toContain(`now has data format ${NEXT_FORMAT}`);
  // A snapshot from before does not undo it.
  await ok(`operator snapshot restore --yes ${older}`);
  await ok(NEW_FEATURE);
  await cluster.untilSettled();
  expect(await doctor()).toMatch(/ok +No data format waits/);

  await expect(restartWith(cluster, replica, present)).rejects.toThrow(`in format ${NEXT_FORMAT}`);
  // A node that was stopped before it could mark its directory finds the format in its state.
  writeFileSync(join(replica.dataDir, 'format.json'), '{"version":1,"program":"old"}');
  await replica.start().catch(() => undefined);
  await expect.poll(() => replica.running).toBe(false);
  expect(await replica.log()).toContain('Cannot run in this cluster');
  await expect(cluster.replace(replica)).rejects.toThrow(
    `the cluster has data format ${NEXT_FORMAT}`,
  );
});
