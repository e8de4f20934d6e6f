import { expect, test } from 'vitest';
import {
  hasRight,
  type PeerAccess,
  peerRights,
} from '../../../../src/server/cluster/peers/peer-rights.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';

const inRaft = ['raft', 'feed-others', 'confirm', 'digests', 'scrub', 'verify', 'witness'];

/** Methods that a stolen disk of this kind of node gives access to. Anybody who adds one has to explain it here. */
const byDisk = {
  replica: [
    // Encrypted data, and the state of nodes.
    'feed',
    'report',
    'authority',
    'show-keys',
    'alive',
    // Needs a client's token in the request.
    'client-request',
    // Needs the join key, which is not in the data directory.
    'allow-hosts',
    // Only affects the node itself.
    'audit-head',
    'renew-certificate',
    'advertise',
    'here-i-am',
    'seal-records',
  ],
  get learner() {
    return [...this.replica, ...inRaft];
  },
  get voter() {
    return [...this.replica, ...inRaft];
  },
} satisfies Readonly<Record<Member['kind'], readonly string[]>>;

const kinds = Object.keys(byDisk) as Member['kind'][];
const all = Object.keys(peerRights) as PeerAccess[];

test.each(kinds)('the disk of a %s is enough for what it needs while it is sealed', (kind) => {
  const allowed = all.filter((access) => hasRight({ kind }, access));
  expect(allowed.sort()).toEqual([...byDisk[kind]].sort());
});

test.each(kinds)('a %s that is unsealed does the work of its role', (kind) => {
  const refused = all.filter((access) => !hasRight({ kind }, access, true));
  expect(refused).toEqual(
    kind === 'replica'
      ? ['raft', 'confirm', 'digests', 'scrub', 'verify', 'witness', 'try-envelope']
      : [],
  );
});

test('a node that is not a member may do nothing, whatever it presents', () => {
  expect(all.filter((access) => hasRight(undefined, access, true))).toEqual([]);
});
