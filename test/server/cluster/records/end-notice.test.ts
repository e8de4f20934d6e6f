import { expect, test } from 'vitest';
import { SeededRandom, systemClock } from '../../../../src/lib/index.ts';
import { createClusterCa } from '../../../../src/server/cluster/certificates/index.ts';
import {
  decodeNotice,
  encodeNotice,
  isSigned,
  signNotice,
} from '../../../../src/server/cluster/records/end-notice.ts';

const clusterId = '0f'.repeat(16);
const ended = { clusterId, node: 2 };

test('a node trusts only end notices that its own CA has signed for itself', async () => {
  const random = new SeededRandom(1);
  const ca = await createClusterCa({ clusterId, clock: systemClock, random });
  const other = await createClusterCa({ clusterId, clock: systemClock, random });
  const notice = signNotice(ended, { atMs: 5 }, ca.privateKeyPem);
  const read = decodeNotice(Buffer.from(encodeNotice(notice)).toString());
  expect(read).toEqual(notice);
  expect(isSigned(ended, notice, `${other.certificatePem}${ca.certificatePem}`)).toBe(true);
  expect(isSigned(ended, notice, other.certificatePem)).toBe(false);
  expect(isSigned({ clusterId, node: 3 }, notice, ca.certificatePem)).toBe(false);
  expect(isSigned({ ...ended, clusterId: 'f0'.repeat(16) }, notice, ca.certificatePem)).toBe(false);
  expect(isSigned(ended, { ...notice, atMs: 6 }, ca.certificatePem)).toBe(false);
  expect(isSigned(ended, { atMs: 5 }, ca.certificatePem)).toBe(false);
  expect(decodeNotice('{"atMs":"soon"}')).toBeUndefined();
  expect(decodeNotice('no JSON')).toBeUndefined();
});
