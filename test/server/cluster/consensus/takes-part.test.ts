import { describe, expect, it } from 'vitest';
import type { NodeId } from '../../../../src/raft/index.ts';
import { mayFeed, takesPart } from '../../../../src/server/cluster/consensus/takes-part.ts';
import { unsealed } from '../peers/nodes.ts';

it('a read replica takes no part in Raft', () => {
  expect(takesPart({ kind: 'replica' }, 'replica')).toBe(false);
  expect(takesPart({ kind: 'replica' }, undefined)).toBe(false);
  expect(takesPart({ kind: 'voter' }, 'voter')).toBe(true);
  expect(takesPart({ kind: 'learner' }, undefined)).toBe(true);
});

it('a replica that was promoted while this node was down may already lead', () => {
  expect(takesPart({ kind: 'replica' }, 'voter')).toBe(true);
});

it('a node that is not known yet may lead already, unless its certificate says that it is a read replica', () => {
  expect(takesPart(undefined, 'voter')).toBe(true);
  expect(takesPart(undefined, 'replica')).toBe(false);
  expect(takesPart(undefined, 'something else')).toBe(false);
  // Certificates of older versions don't contain this.
  expect(takesPart(undefined, undefined)).toBe(true);
});

describe('a read replica that is unsealed', () => {
  const own = { node: 5, keys: unsealed() };
  const source = { node: 4 as NodeId, role: 'replica', challenge: 'a', keyProof: new Uint8Array() };
  const replica = { kind: 'replica' } as const;
  const shownBy = (keys = unsealed(), challenge = 'a') =>
    keys.of({ as: 'asked', node: 4, to: 5, challenge })() ?? new Uint8Array();

  it('accepts the log from another replica only while that proves that it is unsealed too', () => {
    expect(mayFeed({ ...source, keyProof: shownBy() }, replica, own)).toBe(true);
    expect(mayFeed(source, replica, own)).toBe(false);
    expect(mayFeed({ ...source, keyProof: shownBy(unsealed(2)) }, replica, own)).toBe(false);
    // A proof that it has already sent to another node.
    expect(mayFeed({ ...source, keyProof: shownBy(unsealed(), 'b') }, replica, own)).toBe(false);
  });

  it('accepts the log from any node that writes it', () => {
    expect(mayFeed({ ...source, role: 'voter' }, { kind: 'voter' }, own)).toBe(true);
  });

  it('accepted the log from any node while it was sealed itself', () => {
    const keys = unsealed();
    keys.use(undefined);
    expect(mayFeed(source, replica, { node: 5, keys })).toBe(true);
  });
});
