import { expect, onTestFinished, test } from 'vitest';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';
import { Members, type PeerContact } from '../../../../src/server/cluster/records/members.ts';
import type { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { Search } from '../../../../src/server/members/addresses/search.ts';
import { ManualClock } from '../../../harness/manual-clock.ts';

const at = (node: number, peerAddress: string): PeerContact => ({ node, peerAddress });

function member(node: number): Member {
  const name = `n${node}`;
  const addresses = { apiAddress: `${name}:1`, peerAddress: `${name}:2`, metricsAddress: '' };
  return { node, name, region: 'local', kind: 'voter', version: '1', ...addresses };
}

/** Three members according to their records, of which this is the first. `real` contains their real addresses. */
function searchFor(
  real: readonly PeerContact[],
  parts: Partial<ConstructorParameters<typeof Search>[0]>,
) {
  const recorded = [1, 2, 3].map(member);
  const records = { onChange: () => () => undefined } as unknown as SystemRecords;
  const members = new Members(records, recorded, {}, { log: quietLogger, metrics: quietMetrics });
  const search = new Search({
    self: at(1, 'n1:2'),
    members,
    isParticipating: () => false,
    // Only the member itself has the expected certificate.
    announce: async ({ node, peerAddress }) =>
      real.some((place) => place.node === node && place.peerAddress === peerAddress)
        ? real
        : undefined,
    contacts: [],
    locate: async () => undefined,
    clock: new ManualClock(),
    log: quietLogger,
    metrics: quietMetrics,
    ...parts,
  });
  onTestFinished(() => search[Symbol.asyncDispose]());
  return { search, members };
}

test('one reachable member leads to those that have moved', async () => {
  const { search, members } = searchFor([at(2, 'n2:2'), at(3, 'new:2')], {});
  await search.round();
  expect(members.peerAddressOf(3)).toBe('new:2');
  expect(members.peerAddressOf(2)).toBe('n2:2');
});

test('if all members have moved, an API address leads to them, unless it lies', async () => {
  const { search, members } = searchFor([at(2, 'new:2'), at(3, 'new:3')], {
    contacts: ['vault:1', 'liar:1'],
    locate: async (address) =>
      ({ 'vault:1': at(2, 'new:2'), 'liar:1': at(3, 'liar:2') })[address] ?? undefined,
  });
  await search.round();
  expect(members.peerAddressOf(2)).toBe('new:2');
  expect(members.peerAddressOf(3)).toBe('new:3');
});

test('a member that was down when this one moved learns its new address once it is back', async () => {
  const clock = new ManualClock();
  const real = [at(2, 'n2:2')];
  const shown: number[] = [];
  searchFor(real, {
    self: at(1, 'n1:2'),
    isParticipating: () => true,
    clock,
    async announce({ node }) {
      const isThere = real.some((place) => place.node === node);
      if (isThere) shown.push(node);
      return isThere ? [] : undefined;
    },
  });
  await expect.poll(() => shown).toEqual([2]);
  real.push(at(3, 'n3:2'));
  await expect
    .poll(() => {
      clock.nowMs += 5_000;
      return shown;
    })
    .toEqual([2, 3]);
});
