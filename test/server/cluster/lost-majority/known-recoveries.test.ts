import { expect, test } from 'vitest';
import { SeededRandom, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { createClusterCa } from '../../../../src/server/cluster/certificates/index.ts';
import { KnownRecoveries } from '../../../../src/server/cluster/lost-majority/known-recoveries.ts';
import { NoticeFile } from '../../../../src/server/cluster/lost-majority/notice-file.ts';
import {
  forkBefore,
  jumpFrom,
  type Recoveries,
} from '../../../../src/server/cluster/lost-majority/recoveries.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';
import { encodeJson } from '../../../../src/server/cluster/records/system-records.ts';
import type { Revision } from '../../../../src/store/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const clusterId = '0f'.repeat(16);
const newCa = (seed: number) =>
  createClusterCa({ clusterId, clock: systemClock, random: new SeededRandom(seed) });
const ca = await newCa(1);
const first = { node: 2, forkRevision: 70, firstRevision: 1e9, gone: [1] };
const second = { node: 3, forkRevision: 1e9 + 5, firstRevision: 2e9, gone: [2] };
const addresses = { apiAddress: '', peerAddress: '', metricsAddress: '' };
const member: Member = {
  node: 4,
  name: 'n4',
  region: 'asia',
  kind: 'replica',
  version: '',
  ...addresses,
};

const noFile = { read: async () => undefined, write() {} };

/** A node whose state has these recoveries. */
function nodeWith(
  stored: Recoveries,
  node = member.node,
  file: Pick<NoticeFile, 'read' | 'write'> = noFile,
): KnownRecoveries {
  const revision = (stored.at(-1)?.firstRevision ?? 75) as Revision;
  return new KnownRecoveries({
    identity: { clusterId, node, kind: 'replica' },
    file,
    store: { revision },
    records: { get: () => ({ value: encodeJson(stored), revision }), onChange: () => () => {} },
    members: { all: () => [member], override() {} },
    trusted: () => ca.certificatePem,
    log: quietLogger,
  });
}

const noticeOf = (...recoveries: Recoveries) => nodeWith(recoveries).sign(ca.privateKeyPem);

test('a survivor accepts only an unchanged notice of its own CA', async () => {
  const survivor = nodeWith([]);
  survivor.receive(nodeWith([first]).sign((await newCa(2)).privateKeyPem));
  survivor.receive({ ...noticeOf(first), notice: noticeOf(first, second).notice });
  expect(survivor.all).toEqual([]);
  survivor.receive(noticeOf(first));
  expect(survivor.all).toEqual([first]);
});

test('an older notice does not take a survivor back', () => {
  const survivor = nodeWith([]);
  survivor.receive(noticeOf(first, second));
  survivor.receive(noticeOf(first));
  expect(survivor.all).toEqual([first, second]);
});

test.each([
  ['has the recovered state', nodeWith([first, second])],
  ['is of a competing recovery', nodeWith([{ ...first, node: 5 }])],
  ['is not a member any more', nodeWith([], 1)],
])('a node that %s ignores the notice', (_, node) => {
  node.receive(noticeOf(first, second));
  expect(node.isPending).toBe(false);
});

test('exactly the revisions between a fork and its jump are lost', () => {
  const revisions = [70, 71, 1e9 - 1, 1e9, 1e9 + 5, 1e9 + 6, 2e9];
  const lost = revisions.filter((revision) => forkBefore([first, second], revision) !== undefined);
  expect(lost).toEqual([71, 1e9 - 1, 1e9 + 6]);
  expect([70, 1e9 - 1, 1e9].map((revision) => jumpFrom(revision, 1))).toEqual([1e9, 2e9, 2e9]);
  expect(jumpFrom(70, 3)).toBe(3e9);
});

test('a replica retains a notice over restarts, until its state has the recovery', async () => {
  const folder = temporaryFolder();
  const start = async (stored: Recoveries, notice?: ReturnType<typeof noticeOf>) => {
    await using file = new NoticeFile(folder, quietLogger);
    const replica = nodeWith(stored, member.node, file);
    await replica.resume();
    if (notice !== undefined) replica.receive(notice);
    return replica;
  };
  await start([], noticeOf(first));
  expect((await start([])).firstRevision).toBe(first.firstRevision);
  expect((await start([first])).isPending).toBe(false);
  expect(await new NoticeFile(folder, quietLogger).read()).toBeUndefined();
});
