import { describe, expect, it } from 'vitest';
import { systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import type { Revision } from '../../../../src/store/index.ts';
import { open, put } from '../../../store/harness.ts';
import { writeWithoutSums } from '../../../store/state-files.ts';
import { alterRecord, compared } from './compared.ts';

const poll = { interval: 5 };
const key = utf8Bytes('a');
/** Simulates a node that once applied something else, so that its sums fit and only a comparison can find it. */
async function otherRevision(directory: string) {
  await alterRecord(directory, key, (record) => ({ ...record, revision: 1 as Revision }));
  await writeWithoutSums(directory);
  await using store = await open(directory);
  await store.verify(new AbortController().signal);
  store.trustSums();
  await store.scrub(new AbortController().signal);
}
const otherValue = (directory: string) =>
  alterRecord(directory, key, (record) => ({ ...record, value: utf8Bytes('altered') }));

describe('comparing the states of voters', () => {
  it('writes nothing to the log while all are equal', async () => {
    await using nodes = await compared(3);
    nodes.commit({ writes: [put('a', '1')] });
    const { revision } = nodes.store(1);
    for (let round = 0; round < 3; round++) await nodes.rounds.round();
    expect(nodes.store(1).revision).toBe(revision);
    expect(nodes.out.size).toBe(0);
  });

  for (const wrong of [1, 3]) {
    const who = wrong === 1 ? 'the leader itself' : 'a follower';
    it(`takes only the one of three that differs out of service, ${who}`, async () => {
      await using nodes = await compared(3);
      nodes.commit({ writes: [put('b', '1')] });
      nodes.commit({ writes: [put('a', '1')] });
      await nodes.restart((directoryOf) => otherRevision(directoryOf(wrong)));
      await nodes.rounds.round();
      expect(nodes.out.size).toBe(0);
      nodes.commit({ writes: [put('a', '2')] });
      await nodes.rounds.round();
      expect([...nodes.out.keys()]).toEqual([wrong]);
      expect(nodes.out.get(wrong)).toMatchObject({
        code: 'store.diverged',
        details: { node: wrong, of: 'history' },
      });
    });
  }

  it('takes no node out of service on the word of a minority of all voters', async () => {
    await using nodes = await compared(3, { silent: [2] });
    nodes.commit({ writes: [put('b', '1')] });
    nodes.commit({ writes: [put('a', '1')] });
    await nodes.restart((directoryOf) => otherRevision(directoryOf(3)));
    nodes.commit({ writes: [put('a', '2')] });
    const before = nodes.store(1).revision;
    await nodes.rounds.round();
    expect(nodes.store(1).revision).toBe(before + 1);
    // The dispute is reported once, and not in each round.
    nodes.commit({ writes: [put('a', '3')] });
    await nodes.rounds.round();
    expect(nodes.store(1).revision).toBe(before + 2);
    expect(nodes.out.size).toBe(0);
  });

  it('takes the one of two that cannot read its own state out of service', async () => {
    await using nodes = await compared(2);
    nodes.commit({ writes: [put('b', '1'), put('c', '1')] });
    nodes.commit({ writes: [put('a', '1')] });
    await nodes.restart(async (directoryOf) => {
      await otherRevision(directoryOf(2));
      await alterRecord(directoryOf(2), utf8Bytes('c'), undefined);
    });
    nodes.commit({ writes: [put('a', '2')] });
    await nodes.rounds.round();
    await expect.poll(() => [...nodes.out.keys()], poll).toEqual([2]);
    expect(nodes.out.get(2)).toMatchObject({ code: 'store.corrupt' });
  });
});

describe('reading the whole state on a schedule', () => {
  it('never lets two wrong voters outvote the right one', async () => {
    await using nodes = await compared(3, { verifyEveryMs: 1 });
    nodes.commit({ writes: [put('a', '1'), put('b', '1')] });
    await nodes.restart(async (directoryOf) => {
      for (const node of [1, 3]) await otherValue(directoryOf(node));
    });
    await nodes.rounds.round();
    await expect.poll(() => nodes.out.size, poll).toBe(2);
    await nodes.rounds.round();
    expect(new Set(nodes.out.keys())).toEqual(new Set([1, 3]));
  });

  it('begins at once after an upgrade, and finds what the earlier release left wrong', async () => {
    await using nodes = await compared(3, { verifyEveryMs: 3_600_000 });
    nodes.commit({ writes: [put('a', '1'), put('b', '1')] });
    await nodes.rounds.round();
    await nodes.restart(async (directoryOf) => {
      await otherValue(directoryOf(2));
      for (const node of [1, 2]) await writeWithoutSums(directoryOf(node));
    });
    await expect
      .poll(async () => {
        await nodes.rounds.round();
        return [...nodes.out.keys()];
      }, poll)
      .toEqual([2]);
    expect(nodes.out.get(2)).toMatchObject({
      code: 'store.diverged',
      details: { node: 2, of: 'content' },
    });
    await expect.poll(() => nodes.store(1).adoptsSums, poll).toBe(false);
  });

  it('finds a damaged record that nobody ever reads', async () => {
    await using nodes = await compared(1, { verifyEveryMs: 1 });
    nodes.commit({ writes: [put('a', '1'), put('b', '1')] });
    await nodes.restart((directoryOf) => alterRecord(directoryOf(1), key, undefined));
    await nodes.rounds.round();
    await expect.poll(() => nodes.out.get(1), poll).toMatchObject({ code: 'store.corrupt' });
  });

  it('begins after one that a wrong clock has dated in the future', async () => {
    let errorMs = 400 * 86_400_000;
    const clock = { ...systemClock, wallMs: () => Date.now() + errorMs };
    await using nodes = await compared(1, { verifyEveryMs: 3_600_000, clock });
    const { revision } = nodes.store(1);
    const entries = async () => {
      await nodes.rounds.round();
      return nodes.store(1).revision - revision;
    };
    await expect.poll(entries, poll).toBe(2);
    errorMs = 0;
    await expect.poll(entries, poll).toBeGreaterThan(2);
  });

  it('begins when it is due, and not before', async () => {
    await using nodes = await compared(3, { verifyEveryMs: 3_600_000 });
    nodes.commit({ writes: [put('a', '1')] });
    const { revision } = nodes.store(1);
    await nodes.rounds.round();
    await expect
      .poll(async () => {
        await nodes.rounds.round();
        return nodes.store(1).revision;
      }, poll)
      // The entry that starts the round, and the one that confirms that a majority has the same content.
      .toBe(revision + 2);
    for (let round = 0; round < 5; round++) await nodes.rounds.round();
    expect(nodes.store(1).revision).toBe(revision + 2);
    expect(nodes.out.size).toBe(0);
  });
});
