import { expect, test } from 'vitest';
import { restoreSnapshot } from '../../../src/cli/backups/restore-snapshot.ts';
import { StrongroomError } from '../../../src/lib/index.ts';

async function* file(): AsyncGenerator<Uint8Array> {
  yield Uint8Array.of(1, 2, 3);
}

/** A cluster whose nodes answer in order. */
function answering(...refusals: readonly StrongroomError[]) {
  const got: number[] = [];
  const left = [...refusals];
  return {
    got,
    async restoreSnapshot(chunks: AsyncIterable<Uint8Array>) {
      for await (const { length } of chunks) got.push(length);
      const refusal = left.shift();
      if (refusal !== undefined) throw refusal;
      return 7;
    },
  };
}

const { signal } = new AbortController();

test('a snapshot is sent again in full to the new leader if the leader changes', async () => {
  const moved = answering(new StrongroomError('raft.not-leader', 'Node 2 leads'));
  expect(await restoreSnapshot(moved, file, signal, {})).toBe(7);
  expect(moved.got).toEqual([3, 3]);
});

test('a restore that waits for a leader reports the reason once', async () => {
  const noLeader = new StrongroomError('raft.no-leader', 'There is no leader');
  const reasons: Error[] = [];
  const onWait = (because: Error) => reasons.push(because);
  await restoreSnapshot(answering(noLeader, noLeader, noLeader), file, signal, { onWait });
  expect(reasons).toEqual([noLeader]);
});

test('a snapshot is not sent again if the outcome of the restore is unknown', async () => {
  const unknown = answering(new StrongroomError('raft.outcome-unknown', 'The leader is gone'));
  await expect(restoreSnapshot(unknown, file, signal, {})).rejects.toThrow('The leader is gone');
  expect(unknown.got).toEqual([3]);
});
