import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { FORMAT_MIN, programVersion } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import {
  type Identity,
  readIdentity,
  writeIdentity,
} from '../../../../src/server/cluster/records/identity.ts';
import { NEXT_NODE_RECORD } from '../../../../src/server/cluster/records/members.ts';
import {
  finishUpgrade,
  formatNote,
  noteFormatsInUse,
  requireReadsAll,
} from '../../../../src/server/cluster/upgrades/formats-in-use.ts';
import type { NodeConfig } from '../../../../src/server/config/index.ts';
import { ALLOWED_FORMAT_RECORD, DATA_FORMAT, FEATURES } from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { signal, startKeeper } from '../../backups/snapshots/keeper-fixture.ts';

const version = programVersion();
const reportOf = (dataFormat: number) => ({ version, details: { dataFormat } }) as NodeReport;

test('a node is not admitted if its release is too old, or lacks the format of the cluster', async () => {
  const { records } = await startKeeper();
  expect(() => requireReadsAll(records, { version: '0.3.0', dataFormat: DATA_FORMAT })).toThrow(
    'stop all nodes',
  );
  expect(() => requireReadsAll(records, { version, dataFormat: DATA_FORMAT - 1 })).toThrow(
    `has data format ${DATA_FORMAT}`,
  );
});

test('an admission conflicts with a change of the format since it was checked', async () => {
  const { records } = await startKeeper();
  const expected = requireReadsAll(records, { version, dataFormat: DATA_FORMAT });
  await records.update(new Map([formatNote(DATA_FORMAT + 1)]), signal);
  const member = new Map([['members/2', Uint8Array.of(1)]]);
  expect(await records.write(member, expected, signal)).toBe(false);
});

test('finishing an upgrade notices an older node that joins while the others are checked', async () => {
  const { records } = await startKeeper();
  await records.update(new Map([formatNote(DATA_FORMAT - 1)]), signal);
  const nodes = [reportOf(DATA_FORMAT)];
  const reports = async () => {
    const seen = new Map(nodes.entries());
    nodes.push(reportOf(DATA_FORMAT - 1));
    await records.update(new Map([[NEXT_NODE_RECORD, Uint8Array.of(0x33)]]), signal);
    return seen;
  };
  await expect(finishUpgrade({ records, reports }, signal)).rejects.toThrow('older release: 1 (');
});

test('a data directory keeps older releases out once its data is migrated', async () => {
  const { records, folder: dataDir } = await startKeeper();
  await records.update(new Map([[ALLOWED_FORMAT_RECORD, undefined]]), signal);
  const identity: Identity = {
    clusterId: CLUSTER_ID,
    node: 1,
    name: 'a',
    region: 'local',
    kind: 'voter',
    founder: true,
    contacts: [],
  };
  await writeIdentity(dataDir, identity);
  const config = { dataDir } as NodeConfig;
  using _noting = noteFormatsInUse({ records, config, version, log: quietLogger, end() {} });
  expect(await readIdentity(dataDir)).toEqual(identity);
  await records.update(new Map([formatNote(FORMAT_MIN)]), signal);
  await vi.waitFor(async () => {
    expect(await readIdentity(dataDir)).toEqual({ ...identity, dataFormat: FORMAT_MIN });
    const note: unknown = JSON.parse(await readFile(join(dataDir, 'format.json'), 'utf8'));
    expect(note).toEqual({ version: FORMAT_MIN, program: version });
  });
});

test('a restore takes over the record that a feature is in use', async () => {
  const { records, save, restore } = await startKeeper();
  const { record } = FEATURES.kmip;
  await records.update(new Map([[record, Uint8Array.of(1)]]), signal);
  const file = await save();
  await records.update(new Map([[record, undefined]]), signal);
  await restore(file);
  expect(records.get(record)).toBeDefined();
});
