import { describe, expect, test } from 'vitest';
import {
  chainFollowed,
  type DatabaseInput,
  type DatabaseOutput,
  loginsMatchLeases,
  neverRefused,
} from '../../checkers/database-logins.ts';
import { Scribe, verdict } from './evidence.ts';

class Story extends Scribe<DatabaseInput, DatabaseOutput> {
  uses(answer: 'accepted' | 'refused' | 'away'): this {
    return this.ok(1, 'read', { kind: 'use' }, { kind: 'used', answer });
  }

  rotates(): this {
    return this.ok(2, 'write', { kind: 'rotate' }, { kind: 'rotated' });
  }

  usesSecond(answer: 'accepted' | 'refused'): this {
    return this.ok(1, 'read', { kind: 'use', isFollower: true }, { kind: 'used', answer });
  }

  follows(isDone = true): this {
    return this.ok(2, 'read', { kind: 'follow' }, { kind: 'followed', isDone });
  }

  makes(lease: string): this {
    return this.ok(3, 'write', { kind: 'make' }, { kind: 'made', lease, username: `v-${lease}` });
  }

  revokes(lease: string): this {
    return this.ok(3, 'write', { kind: 'revoke', lease }, { kind: 'revoked' });
  }

  sees(atServer: readonly string[], leases: readonly string[]): this {
    return this.ok(9, 'read', { kind: 'compare' }, { kind: 'compared', atServer, leases });
  }
}

describe('the checker of rotating passwords', () => {
  const judged = ({ entries }: Story) => verdict(neverRefused, entries);

  test('accepts logins between rotations, and an unreachable database', async () => {
    expect(await judged(new Story().uses('accepted').rotates().uses('away').uses('accepted'))).toBe(
      'ok',
    );
  });

  test('detects an application that was locked out', async () => {
    expect(await judged(new Story().uses('accepted').rotates().uses('refused'))).toMatch(
      'refused a password that the vault had just returned',
    );
  });

  test('proves nothing if no password changed', async () => {
    expect(await judged(new Story().uses('accepted'))).toBe('undecided');
  });
});

describe('the checkers of a rotation chain', () => {
  const story = () => new Story().follows().rotates().usesSecond('accepted').follows();

  test('accept a second password that follows the first one', async () => {
    const { entries } = story().rotates().follows(false).follows();
    expect(await verdict(chainFollowed, entries)).toBe('ok');
    expect(await verdict(neverRefused, entries)).toBe('ok');
  });

  test('detect a second password that does not follow, and one that is refused', async () => {
    expect(await verdict(chainFollowed, story().rotates().follows(false).entries)).toMatch(
      'did not follow',
    );
    expect(await verdict(neverRefused, story().usesSecond('refused').entries)).toMatch(
      'refused a password that the vault had just returned',
    );
  });
});

describe('the checker of logins and their leases', () => {
  const judged = ({ entries }: Story) => verdict(loginsMatchLeases, entries);
  const made = () => new Story().makes('a').makes('b').revokes('a');

  test('accepts logins that have their leases', async () => {
    expect(await judged(made().sees(['v-b'], ['b']))).toBe('ok');
  });

  test.each([
    ['a login without a lease', ['v-b', 'v-x'], ['b'], '2 logins at the database, and 1 leases'],
    ['a lease without a login', [], ['b'], '0 logins at the database'],
    ['a login that was revoked and stayed', ['v-a'], ['b'], 'v-a was revoked, and is still there'],
    ['a login that nobody ended and that is gone', ['v-x'], ['b'], 'nobody ended the login v-b'],
  ])('detects %s', async (_, atServer, leases, why) => {
    expect(await judged(made().sees(atServer, leases))).toMatch(why);
  });
});
