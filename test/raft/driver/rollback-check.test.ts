import { describe, expect, it } from 'vitest';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { encodeMembershipChange } from '../../../src/raft/core/index.ts';
import { NO_PLEDGE } from '../../../src/raft/driver/recovery-records.ts';
import { RollbackCheck } from '../../../src/raft/driver/rollback-check.ts';
import { DEFAULT_TUNING, type LogIndex, type NodeId, type Term } from '../../../src/raft/index.ts';
import {
  appendOf,
  founders,
  LoneDriver,
  snapshotFrom,
  voteRequest,
} from '../../harness/lone-driver.ts';

const nothing = { index: 0, term: 0 };
const first = { index: 1, term: 1 };
const second = { index: 2, term: 1 };

/** Node 3, which has not acknowledged anything yet. */
const unbound = {
  id: 3 as NodeId,
  voters: founders.voters,
  hard: { term: 0 as Term, vote: undefined, commit: 0 as LogIndex },
  end: { lastIndex: 0 as LogIndex, lastTerm: 0 as Term },
  ticks: 12,
  isUnnecessary: false,
  isForgetful: false,
  log: quietLogger,
  onForgotten: () => undefined,
};

/** The node has acknowledged two entries, but all its disks were restored to the time when it had one. */
async function setBack(): Promise<LoneDriver> {
  const driver = new LoneDriver();
  await driver.start(founders);
  await driver.hears(appendOf(1, 1, ['one']), 'append-response');
  await driver.pass(500);
  const putBack = driver.copy();
  await driver.hears(appendOf(1, 1, ['one', 'two']), 'append-response');
  driver.kill();
  putBack();
  await driver.start();
  return driver;
}

describe('a voter that starts', () => {
  it('takes part in nothing before the others have reported its earlier promises', async () => {
    const driver = await setBack();
    expect(driver.saidOf('read-index').map(({ to }) => to)).toEqual([1, 2]);
    expect(await driver.hears(voteRequest(2, 2, second), 'vote-response')).toEqual([]);
    expect(await driver.hears(appendOf(1, 1, ['one']), 'append-response')).toEqual([]);
    driver.isReminded(2, first);
    driver.isReminded(1, first);
    expect(await driver.hears(appendOf(1, 1, ['one']), 'append-response')).toHaveLength(1);
  });

  it('does not vote for a node that lacks what it once acknowledged, even if its own disk has lost that', async () => {
    const driver = await setBack();
    driver.isReminded(2, first, nothing);
    expect(driver.node.status().role).toBe('follower');
    driver.isReminded(1, second);
    expect(driver.node.status().role).toBe('recovering');
    expect(await driver.hears(voteRequest(2, 2, first), 'vote-response')).toEqual([]);
    const granted = [{ to: 1, reject: false }];
    expect(await driver.hears(voteRequest(1, 2, second), 'vote-response')).toMatchObject(granted);
  });

  it('does not vote again in a term in which it has voted', async () => {
    const driver = await setBack();
    driver.isReminded(2, first, nothing);
    driver.isReminded(1, first, nothing, { pledge: { votedIn: 4, ackedIn: 0, index: 0 } });
    await driver.pass(60);
    const refused = [{ reject: true }];
    expect(await driver.hears(voteRequest(2, 4, second), 'vote-response')).toMatchObject(refused);
    const granted = [{ reject: false }];
    expect(await driver.hears(voteRequest(2, 5, second), 'vote-response')).toMatchObject(granted);
  });

  it('greets a node before it listens to it, however long ago it started', async () => {
    const driver = await setBack();
    const { tickMs, electionTicks } = DEFAULT_TUNING;
    driver.isReminded(2, first, nothing);
    await driver.pass(10 * electionTicks * tickMs);
    const heartbeat = { kind: 'heartbeat', from: 1, term: 1, commit: 0, context: 7 } as const;
    expect(await driver.hears(heartbeat, 'heartbeat-response')).toEqual([]);
    expect(driver.saidOf('read-index')).toMatchObject([{ to: 1 }]);
    const vote = { ...voteRequest(1, 2, second), transfer: true };
    expect(await driver.hears(vote, 'vote-response')).toEqual([]);
    const { message } = snapshotFrom(1, 1, 2, 1);
    await expect(
      driver.handlers.snapshot(message, (async function* () {})()),
    ).rejects.toMatchObject({ code: 'raft.overloaded' });
    expect(driver.node.status()).toMatchObject({ term: 1, applied: 0 });
  });

  it('is recovering if it has lost a vote, because it may have lost more', async () => {
    const driver = await setBack();
    driver.isReminded(1, first, nothing, { pledge: { votedIn: 2, ackedIn: 0, index: 0 } });
    expect(driver.node.status().role).toBe('recovering');
  });

  it.each([
    ['has lost entries of the term in which it acknowledged them', 2, 'recovering'],
    ['has only acknowledged entries of an earlier term', 1, 'follower'],
  ])('can tell from a log that is long enough that it %s', async (_name, indexTerm, role) => {
    const driver = new LoneDriver();
    await driver.start(founders);
    await driver.hears(appendOf(1, 1, ['one', 'two']), 'append-response');
    const heartbeat = { kind: 'heartbeat', from: 2, term: 2, commit: 0, context: 0 } as const;
    await driver.hears(heartbeat, 'heartbeat-response');
    driver.kill();
    await driver.start();
    driver.isReminded(2, { index: 3, term: 2 }, { index: 2, term: 2 }, { indexTerm });
    expect(driver.node.status().role).toBe(role);
  });

  it('reports the term of the entry that another node has acknowledged', async () => {
    const driver = new LoneDriver();
    await driver.start(founders);
    await driver.hears(appendOf(1, 4, ['one', 'two']), 'append-response');
    for (const index of [1, 9]) {
      const pledge = { node: 2, incarnation: index, votedIn: 0, ackedIn: 4, index };
      driver.handlers.receivePledges(1 as NodeId, [pledge as never]);
      const reminder = driver.handlers.greeted(2 as NodeId, index + 1);
      expect(reminder).toMatchObject({ pledge: { index }, indexTerm: 4 });
    }
  });

  it.each([
    ['a learner', [1, 2]],
    ['not yet a member', []],
  ])('waits for the voters if it was %s when its disk was copied', (_name, known) => {
    const rollbackCheck = new RollbackCheck({ ...unbound, voters: known as NodeId[] });
    expect(rollbackCheck.mayElect).toBe(false);
    const reminder = { pledge: NO_PLEDGE, ...unbound.end, voters: founders.voters };
    rollbackCheck.answered(1 as NodeId, reminder);
    rollbackCheck.tick(known as NodeId[], []);
    expect(rollbackCheck.mayElect).toBe(false);
    rollbackCheck.answered(2 as NodeId, reminder);
    expect(rollbackCheck.mayElect).toBe(true);
  });

  it('greets and waits for the voters that joined after its disk was copied', async () => {
    const driver = await setBack();
    for (const node of [1, 2]) driver.isReminded(node, first, nothing, { voters: [1, 2, 3, 4, 5] });
    const vote = { ...voteRequest(1, 2, first), transfer: true };
    expect(await driver.hears(vote, 'vote-response')).toEqual([]);
    expect(new Set(driver.saidOf('read-index').map(({ to }) => to))).toEqual(new Set([4, 5]));
  });

  it('reports a voter whose promotion it has not applied, because that one may have led since', async () => {
    const driver = new LoneDriver();
    await driver.start({ ...founders, learners: [4 as NodeId] });
    const data = encodeMembershipChange({ kind: 'promote', node: 4 as NodeId });
    const entries = [{ term: 1, index: 1, kind: 'membership', data }];
    const append = { ...appendOf(1, 1, []), entries };
    await driver.hears(append, 'append-response');
    expect(driver.node.status().membership.voters).toEqual([1, 2, 3]);
    expect(driver.handlers.greeted(2 as NodeId, 9).voters).toEqual([1, 2, 3, 4]);
  });

  it('has forgotten nothing when it never promised anything', () => {
    const forgotten: string[] = [];
    const rollbackCheck = new RollbackCheck({
      ...unbound,
      onForgotten: (because) => void forgotten.push(because),
    });
    const end = { lastIndex: 9 as LogIndex, lastTerm: 1 as Term, voters: founders.voters };
    rollbackCheck.answered(1 as NodeId, { pledge: NO_PLEDGE, ...end });
    expect(forgotten).toEqual([]);
  });

  it('elects nobody before a majority including itself has answered, however long that takes', async () => {
    const driver = await setBack();
    const { tickMs, electionTicks } = DEFAULT_TUNING;
    await driver.pass(10 * electionTicks * tickMs);
    const transfer = { ...voteRequest(2, 3, second), transfer: true };
    expect(await driver.hears(transfer, 'vote-response')).toEqual([]);
    driver.isReminded(2, first, nothing);
    expect(await driver.hears(transfer, 'vote-response')).toHaveLength(1);
  });

  it('queries the current voters if those that it knew are gone', () => {
    const rollbackCheck = new RollbackCheck({ ...unbound, voters: founders.voters });
    const after = [3, 4, 5] as NodeId[];
    const gone = [1, 2] as NodeId[];
    for (let tick = 0; tick < 10 * unbound.ticks; tick++) rollbackCheck.tick(after, gone);
    expect(rollbackCheck.missing).toEqual([4, 5]);
    expect(rollbackCheck.mayElect).toBe(false);
    rollbackCheck.answered(4 as NodeId, undefined);
    expect(rollbackCheck.mayElect).toBe(true);
  });

  it.each([
    ['votes once a majority of the later voters has answered', second, [1, 3], 1],
    ['waits while most of the later voters are silent', second, [1, 3, 6, 7], 0],
    ['does not take other voters from a log that is not ahead', first, [1, 3], 0],
  ])('and has missed the removal of half of its voters %s', async (_name, end, voters, votes) => {
    const driver = new LoneDriver();
    await driver.start({ ...founders, voters: [2, 3, 4, 5] as NodeId[], learners: [1 as NodeId] });
    await driver.hears(appendOf(2, 1, ['one']), 'append-response');
    driver.kill();
    await driver.start();
    for (const node of [1, 2]) driver.isReminded(node, end, first, { voters });
    const request = voteRequest(1, 2, end);
    expect(await driver.hears(request, 'vote-response')).toEqual([]);
    await driver.pass(3 * DEFAULT_TUNING.electionTicks * DEFAULT_TUNING.tickMs);
    const responses = await driver.hears(request, 'vote-response');
    expect(responses).toMatchObject(Array(votes).fill({ to: 1, reject: false }));
  });

  it('waits for a silent voter one election timeout to follow a leader, and three to vote', async () => {
    const driver = await setBack();
    driver.isReminded(2, first);
    const { tickMs, electionTicks } = DEFAULT_TUNING;
    await driver.pass((electionTicks - 2) * tickMs);
    const append = appendOf(2, 2, ['one']);
    expect(await driver.hears(append, 'append-response')).toEqual([]);
    await driver.pass(2 * tickMs);
    expect(await driver.hears(append, 'append-response')).toHaveLength(1);
    const transfer = { ...voteRequest(2, 3, second), transfer: true };
    expect(await driver.hears(transfer, 'vote-response')).toEqual([]);
    await driver.pass(2 * electionTicks * tickMs);
    expect(await driver.hears(transfer, 'vote-response')).toHaveLength(1);
  });
});
