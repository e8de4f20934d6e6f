import { expect, test } from 'vitest';
import { HostNames } from '../../../src/client/names/host-names.ts';
import { ManualClock } from '../../harness/manual-clock.ts';

type Answer = (addresses: readonly string[] | Error) => void;

/** Names whose lookups the test answers. */
function names() {
  const clock = new ManualClock();
  const lookups: { readonly host: string; readonly answer: Answer }[] = [];
  const hosts = new HostNames(
    clock,
    (host) =>
      new Promise((resolve, reject) => {
        const answer: Answer = (one) => (one instanceof Error ? reject(one) : resolve(one));
        lookups.push({ host, answer });
      }),
  );
  return { clock, lookups, hosts };
}

test('connections to one host look up its name once, and not again while the result is fresh', async () => {
  const { clock, lookups, hosts } = names();
  const both = [hosts.addressesOf('a'), hosts.addressesOf('a')];
  lookups[0]?.answer(['10.0.0.1']);
  expect(await Promise.all(both)).toEqual([['10.0.0.1'], ['10.0.0.1']]);
  clock.nowMs += 4_999;
  expect(await hosts.addressesOf('a')).toEqual(['10.0.0.1']);
  expect(lookups).toHaveLength(1);
  clock.nowMs += 1;
  const later = hosts.addressesOf('a');
  lookups[1]?.answer(['10.0.0.2']);
  expect(await later).toEqual(['10.0.0.2']);
});

test('a lookup that hangs or fails keeps the known addresses in use', async () => {
  const { clock, lookups, hosts } = names();
  const first = hosts.addressesOf('a');
  lookups[0]?.answer(['10.0.0.1']);
  await first;
  clock.nowMs += 60_000;
  expect(await hosts.addressesOf('a')).toEqual(['10.0.0.1']);
  expect(await hosts.addressesOf('a')).toEqual(['10.0.0.1']);
  expect(lookups).toHaveLength(2);
  lookups[1]?.answer(new Error('EAI_AGAIN'));
  expect(await hosts.addressesOf('a')).toEqual(['10.0.0.1']);
});

test('an unknown name fails, is not looked up by every connection, and is found when it appears', async () => {
  const { clock, lookups, hosts } = names();
  const first = hosts.addressesOf('a');
  lookups[0]?.answer(new Error('ENOTFOUND'));
  await expect(first).rejects.toThrow('ENOTFOUND');
  await expect(hosts.addressesOf('a')).rejects.toThrow('ENOTFOUND');
  expect(lookups).toHaveLength(1);
  clock.nowMs += 1_000;
  const later = hosts.addressesOf('a');
  lookups[1]?.answer(['10.0.0.1']);
  expect(await later).toEqual(['10.0.0.1']);
});
