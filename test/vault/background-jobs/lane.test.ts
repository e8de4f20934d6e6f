import { expect, it } from 'vitest';
import { Lane } from '../../../src/vault/background-jobs/lane.ts';
import { SteppedClock } from '../../harness/vault.ts';

it('a finished record is not processed again because an earlier scan had found it', async () => {
  const clock = new SteppedClock();
  const done: string[] = [];
  const lane = new Lane({
    clock,
    work: (key) => {
      done.push(Buffer.from(key).toString());
      return Promise.resolve('done');
    },
    onCapacity: () => {},
  });
  const offer = async (name: string) => {
    lane.offer({ key: Buffer.from(name), expiresAtMs: clock.nowMs }, undefined);
    await new Promise((resolve) => setImmediate(resolve));
  };
  lane.beginScan();
  await offer('review');
  // By now, its deadline is tomorrow.
  await offer('review');
  await offer('other');
  expect(done).toEqual(['review', 'other']);
  lane.beginScan();
  await offer('review');
  expect(done).toEqual(['review', 'other', 'review']);
});

it('with fair scheduling, an owner with many slow records leaves capacity for others', () => {
  const begun: string[] = [];
  const lane = new Lane({
    clock: new SteppedClock(),
    work: (key) => {
      begun.push(Buffer.from(key).toString());
      return new Promise(() => {});
    },
    onCapacity: () => {},
    fairness: {
      all: 4,
      inFolder: 2,
      folderOf: (key) => Buffer.from(key).toString().replace(/\d/, ''),
    },
  });
  for (const name of ['a1', 'a2', 'a3', 'a4', 'b1', 'b2', 'c1'])
    lane.offer({ key: Buffer.from(name), expiresAtMs: 0 }, undefined);
  expect(begun).toEqual(['a1', 'a2', 'b1', 'b2']);
});

it('with fair scheduling, the next record is that of the owner with the fewest under way', async () => {
  const ends = new Map<string, () => void>();
  const lane = new Lane({
    clock: new SteppedClock(),
    work: (key) =>
      new Promise((resolve) => ends.set(Buffer.from(key).toString(), () => resolve('done'))),
    onCapacity: () => {},
    fairness: {
      all: 2,
      inFolder: 2,
      folderOf: (key) => Buffer.from(key).toString().replace(/\d/, ''),
    },
  });
  for (const name of ['a1', 'a2', 'a3', 'b1'])
    lane.offer({ key: Buffer.from(name), expiresAtMs: 0 }, undefined);
  ends.get('a1')?.();
  await new Promise((resolve) => setImmediate(resolve));
  expect([...ends.keys()]).toEqual(['a1', 'a2', 'b1']);
});
