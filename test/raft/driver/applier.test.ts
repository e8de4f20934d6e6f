import { describe, expect, it } from 'vitest';
import { deferred } from '../../../src/lib/index.ts';
import { Applier } from '../../../src/raft/driver/applier.ts';
import type { Entry, LogIndex, NodeId, StateMachine, Term } from '../../../src/raft/index.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };

function entryAt(index: number): Entry {
  return { index: index as LogIndex, term: 1 as Term, kind: 'command', data: new Uint8Array() };
}

describe('applying entries', () => {
  it('pauses while the state machine has too much unwritten data, and continues afterwards', async () => {
    const written = deferred<void>();
    const woken = deferred<void>();
    let full = true;
    const stateMachine: Pick<StateMachine, 'apply' | 'applied' | 'whenWritable'> = {
      applied: () => ({ index: 0 as LogIndex, term: 0 as Term, membership }),
      apply: (entries) => entries.map(() => undefined),
      whenWritable: () => (full ? written.promise : undefined),
    };
    const applier = new Applier(
      stateMachine as StateMachine,
      { applied: 0 as LogIndex, membership },
      () => undefined,
      () => woken.resolve(),
    );
    applier.enqueue([entryAt(1)]);
    applier.enqueue([entryAt(2)]);
    expect(applier.run()).toHaveLength(1);
    expect(applier.hasWork).toBe(false);
    full = false;
    written.resolve();
    await woken.promise;
    expect(applier.hasWork).toBe(true);
    expect(applier.run()).toHaveLength(1);
    expect(applier.applied).toBe(2);
  });

  it('waits until their records are preloaded, and applies each once and in order', async () => {
    const steps: string[] = [];
    let woken = deferred<void>();
    const stateMachine: Pick<StateMachine, 'apply' | 'preload'> = {
      apply: (entries) => entries.map(({ index }) => steps.push(`apply ${index}`)),
      async preload(entries) {
        for (const { index } of entries) steps.push(`preload ${index}`);
      },
    };
    const start = { applied: 0 as LogIndex, membership };
    const applier = new Applier(
      stateMachine as StateMachine,
      start,
      () => undefined,
      () => woken.resolve(),
    );
    applier.enqueue([entryAt(1), entryAt(2)]);
    applier.enqueue([entryAt(3)]);
    for (const count of [2, 1]) {
      woken = deferred();
      expect(applier.run()).toEqual([]);
      expect(applier.hasWork).toBe(false);
      await woken.promise;
      expect(applier.run()).toHaveLength(count);
    }
    expect(steps).toEqual(['preload 1', 'preload 2', 'apply 1', 'apply 2', 'preload 3', 'apply 3']);
    expect(applier.hasWork).toBe(false);
  });
});
