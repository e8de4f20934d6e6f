import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import type { TraceEvent } from '../../src/raft/core/index.ts';
import { encodeMembershipChange } from '../../src/raft/core/membership.ts';
import type { Entry, LogIndex, NodeId, RaftStatus, Term } from '../../src/raft/index.ts';
import { cases } from '../../test/harness/all-cases.ts';
import { Checker, Violation } from '../simulation/checker.ts';
import { MembershipChecker } from '../simulation/membership-checker.ts';
import { simulate, TRACEABLE } from '../simulation/simulation.ts';
import { checkTrace } from '../trace/check-trace.ts';

describe('whole clusters from one seed', () => {
  it('give no stale read from a lease with the maximum allowed clock drift', async () => {
    let reads = 0;
    for (let seed = 1; seed <= cases(6, 60); seed++) {
      const config = {
        nodes: seed % 2 === 0 ? 3 : 5,
        leaseReads: true,
        clockSkewPercent: 11,
        readEveryMs: 20,
        activeMs: 8_000,
        faults: { partition: 3, pause: 2, kill: 1, transfer: 1 },
        faultEveryMs: 1_000,
        faultMsMean: 1_500,
      };
      reads += (await simulate({ seed, config })).reads;
    }
    expect(reads).toBeGreaterThan(cases(500, 5_000));
  }, 240_000);

  it('catch up lagging nodes during writes, and feed replicas only committed entries', async () => {
    let acked = 0;
    for (let seed = 1; seed <= cases(4, 12); seed++) {
      const config = {
        nodes: 3,
        activeMs: 4_000,
        compacts: true,
        installMs: 800,
        writesGoOn: true,
        feedsReplicas: true,
        proposeEveryMs: 4,
        faults: { partition: 1, kill: 1 },
        faultEveryMs: 1_000,
        faultMsMean: 1_000,
      };
      acked += (await simulate({ seed, config })).acked;
    }
    expect(acked).toBeGreaterThan(cases(100, 1_000));
  });

  it('have a leader soon, though every handshake takes longer than the pauses between attempts', async () => {
    for (let seed = 1; seed <= cases(4, 12); seed++) {
      const config = {
        nodes: 3,
        activeMs: 15_000,
        handshakeMs: 3_000,
        faults: { 'lost connections': 1 },
      };
      const { simulatedMs } = await simulate({ seed, config });
      // Enough for three consecutive handshakes and the elections between them.
      expect(simulatedMs - config.activeMs, `seed ${seed}`).toBeLessThan(15_000);
    }
  });

  it('replay exactly: the same seed gives the same trace, another seed another', async () => {
    const hashOf = async (seed: number) => {
      const hash = createHash('sha256');
      const result = await simulate({
        seed,
        trace: (event) => void hash.update(JSON.stringify(event)),
      });
      return { hash: hash.digest('hex'), ...result };
    };
    for (const seed of [3, 77, 1234].slice(-cases(1, 3)))
      expect(await hashOf(seed)).toEqual(await hashOf(seed));
    expect((await hashOf(3)).hash).not.toBe((await hashOf(77)).hash);
  });

  it('take only steps that the reference model of Raft allows', async () => {
    let events = 0;
    for (let seed = 1; seed <= cases(8, 40); seed++) {
      const trace: TraceEvent[] = [];
      await simulate({
        seed,
        faults: TRACEABLE.faults.filter((name) => name !== 'change of members'),
        config: { ...TRACEABLE.config, activeMs: 3_000 },
        trace: (event) => trace.push(event),
      });
      expect(checkTrace(trace), `seed ${seed}`).toEqual({ accepted: true });
      events += trace.length;
    }
    expect(events).toBeGreaterThan(cases(2_000, 10_000));
  });
});

describe('the checker of simulated clusters', () => {
  const entry = (index: number, term: number, text: string): Entry => ({
    index: index as LogIndex,
    term: term as Term,
    kind: 'command',
    data: utf8Bytes(text),
  });
  const one = 1 as NodeId;
  const two = 2 as NodeId;
  const leading = (node: NodeId, term: number) =>
    ({ node, term, role: 'leader', applied: 0, commit: 0, lastIndex: 0 }) as RaftStatus;

  it('notices two leaders of one term', () => {
    const checker = new Checker();
    checker.status(leading(one, 4));
    expect(() => checker.status(leading(two, 4))).toThrow(Violation);
  });

  it('notices a new leader that lacks a committed entry', () => {
    const checker = new Checker();
    checker.applied(one, entry(1, 1, 'a'), 11);
    expect(() => checker.status(leading(two, 2))).toThrow(Violation);
  });

  it('notices a majority of the previous voters, unless the write came before the change was applied', () => {
    const checker = new MembershipChecker({ voters: [one], learners: [two], removed: [] });
    const data = encodeMembershipChange({ kind: 'promote', node: two });
    checker.committed({ ...entry(2, 1, ''), kind: 'membership', data });
    checker.synced(3, 1, (node) => node === one);
    expect(() => checker.synced(3, 2, (node) => node === one)).toThrow(Violation);
    const membership = { voters: [one, two], learners: [], removed: [] };
    const elected = { ...leading(one, 2), commit: 2 as LogIndex, membership };
    expect(() => checker.status(elected)).toThrow(/without a majority/);
  });

  it('notices replicas that apply different entries', () => {
    const checker = new Checker();
    checker.applied(one, entry(1, 1, 'a'), 11);
    expect(() => checker.applied(two, entry(1, 1, 'b'), 12)).toThrow(Violation);
  });

  it('notices a write that is applied twice, or applied although its client got a refusal', () => {
    const checker = new Checker();
    checker.applied(one, entry(1, 1, 'a'), 11);
    expect(() => checker.applied(one, entry(2, 1, 'a'), 12)).toThrow(Violation);
    expect(() => checker.refusedForCertain(utf8Bytes('a'))).toThrow(Violation);
    checker.refusedForCertain(utf8Bytes('c'));
    expect(() => checker.applied(one, entry(3, 1, 'c'), 13)).toThrow(Violation);
  });

  it('notices a stale read, and an acknowledged write that is gone', () => {
    const checker = new Checker();
    checker.applied(one, entry(1, 1, 'a'), 11);
    checker.acknowledged(utf8Bytes('a'), { index: 1 as LogIndex, term: 1 as Term, result: 11 });
    expect(() => checker.read(1, 0)).toThrow(Violation);
    expect(() => checker.finalState(two, 0, 0)).toThrow(Violation);
  });

  it('notices a stale read index between nodes, and a stale confirmation', () => {
    const checker = new Checker();
    checker.applied(one, entry(1, 1, 'a'), 11);
    checker.acknowledged(utf8Bytes('a'), { index: 1 as LogIndex, term: 1 as Term, result: 11 });
    const read = { term: 1 as Term, context: 7 };
    checker.sent({ kind: 'read-index', from: two, to: one, ...read });
    const response = { kind: 'read-index-response', from: one, to: two, ...read } as const;
    checker.sent({ ...response, index: 1 as LogIndex });
    expect(() => checker.sent({ ...response, index: 0 as LogIndex })).toThrow(Violation);
    expect(() => checker.confirmed(1, 0)).toThrow(Violation);
  });

  it('notices a second vote in one term, and a term that is forgotten', () => {
    const checker = new Checker();
    const vote = {
      kind: 'vote-response',
      from: one,
      term: 3 as Term,
      reject: false,
      commit: 0 as LogIndex,
      commitTerm: 0 as Term,
    } as const;
    checker.sent({ ...vote, to: two });
    expect(() => checker.sent({ ...vote, to: 3 as NodeId })).toThrow(Violation);
    expect(() => checker.started(leading(one, 2))).toThrow(Violation);
  });
});
