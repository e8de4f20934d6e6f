import { expect, it, onTestFinished, vi } from 'vitest';
import { inSlices, sliceCount } from '../../../src/lib/index.ts';
import {
  groupUndelete,
  reclaimedId,
} from '../../../src/vault/core-operations/identity/group-undelete.ts';
import type { WriteContext } from '../../../src/vault/index.ts';
import { rootNamespace } from '../../../src/vault/namespaces/index.ts';
import { range } from '../../harness/heavy-requests.ts';

it('an undelete pauses while it reads the members of a group', async () => {
  // Each read takes a millisecond, and notes its slice.
  const slices: number[] = [];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => slices.length);
  onTestFinished(() => clock.mockRestore());
  const storage = { get: () => void slices.push(sliceCount()) };
  const ids = range(200).map(String);
  const undeleted = { id: 'id', type: 'internal', memberEntityIds: ids, memberGroupIds: ids };
  const c = { storage, namespace: rootNamespace, undeleted } as unknown as WriteContext;
  await groupUndelete.adapt?.(c, undeleted, {});
  await inSlices(reclaimedId(c));
  const reads = slices.map((slice, at) => at - slices.indexOf(slice));
  expect(slices.length).toBeGreaterThan(600);
  expect(Math.max(...reads)).toBeLessThan(50);
});
