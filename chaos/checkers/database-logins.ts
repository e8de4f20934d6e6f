import type { Entry } from '../history/history.ts';
import type { Checker, Judgement } from './checker.ts';
import { checkerOfEach, violation } from './entries.ts';

export type DatabaseInput =
  /** Gets the applications' login from the vault and uses it at once. */
  | { readonly kind: 'use'; readonly isFollower?: true }
  | { readonly kind: 'rotate' }
  /** Checks whether the chained password, which rotates after the first one, has changed, too. */
  | { readonly kind: 'follow' }
  | { readonly kind: 'make' }
  | { readonly kind: 'revoke'; readonly lease: string }
  | { readonly kind: 'renew'; readonly lease: string }
  /** Compares the final accounts in the database with the leases in the vault. */
  | { readonly kind: 'compare' };

export type DatabaseOutput =
  | { readonly kind: 'used'; readonly answer: 'accepted' | 'refused' | 'away' }
  | { readonly kind: 'rotated' }
  | { readonly kind: 'followed'; readonly isDone: boolean }
  | { readonly kind: 'made'; readonly lease: string; readonly username: string }
  | { readonly kind: 'revoked' }
  | { readonly kind: 'renewed' }
  | {
      readonly kind: 'compared';
      readonly atServer: readonly string[];
      readonly leases: readonly string[];
    };

type DatabaseEntry = Entry<DatabaseInput, DatabaseOutput>;

export const neverRefused: Checker = checkerOfEach<DatabaseInput, DatabaseOutput>({
  name: 'never-refused',
  summary: 'no application is refused by the database with a password that it has just read',
  judges: 'database-logins',
  judge(entries) {
    const uses = entries.filter(({ output }) => output?.kind === 'used');
    const rotations = entries.filter(({ input }) => input.kind === 'rotate');
    for (const use of uses) {
      if (use.output?.kind !== 'used' || use.output.answer !== 'refused') continue;
      const changes =
        use.input.kind === 'use' && use.input.isFollower ? followed(entries) : rotations;
      // Two accounts alternate, so a password stays valid until the second change after it.
      const meanwhile = changes.filter((one) => mayMeet(one, use, changes));
      if (meanwhile.length < 2)
        return violation(
          'the database refused a password that the vault had just returned',
          ...meanwhile,
          use,
        );
    }
    const accepted = uses.filter(
      ({ output }) => output?.kind === 'used' && output.answer === 'accepted',
    );
    const done = rotations.filter(({ outcome }) => outcome === 'ok').length;
    return accepted.length === 0 || done === 0
      ? { kind: 'undecided', because: 'no password was changed and used' }
      : { kind: 'ok', about: `${accepted.length} logins by a password that changed ${done} times` };
  },
});

/** Checks the chained password. It must change after the first password does, and before both are settled. */
function followed(all: readonly DatabaseEntry[]): readonly DatabaseEntry[] {
  return all
    .filter(({ input, outcome }) => input.kind === 'rotate' && outcome !== 'no')
    .map((one) => {
      const end = all.find(
        ({ calledAt, output }) =>
          calledAt > one.calledAt && output?.kind === 'followed' && output.isDone,
      );
      const returnedAt = end?.returnedAt ?? Number.POSITIVE_INFINITY;
      return { ...one, outcome: 'ok', returnedAt } as DatabaseEntry;
    });
}

export const chainFollowed: Checker = checkerOfEach<DatabaseInput, DatabaseOutput>({
  name: 'chain-followed',
  summary: 'a password that comes after another one changes whenever that has',
  judges: 'database-logins',
  judge(entries): Judgement {
    const looks = entries.filter(({ output }) => output?.kind === 'followed');
    const last = looks.at(-1);
    if (last?.output?.kind !== 'followed')
      return { kind: 'undecided', because: 'no password came after another one' };
    if (!last.output.isDone)
      return violation('the second password did not follow the first one', last);
    const done = looks.filter(({ output }) => output?.kind === 'followed' && output.isDone).length;
    return done < 2
      ? { kind: 'undecided', because: 'the first password did not change' }
      : { kind: 'ok', about: `the second password followed ${done - 1} times` };
  },
});

/** A change without an answer may continue by itself until the next acknowledged change. */
function mayMeet(one: DatabaseEntry, use: DatabaseEntry, all: readonly DatabaseEntry[]): boolean {
  if (one.outcome === 'no' || one.calledAt > use.returnedAt) return false;
  if (one.outcome === 'ok') return one.returnedAt >= use.calledAt;
  const next = all.find((other) => other.outcome === 'ok' && other.calledAt > one.calledAt);
  return next === undefined || next.returnedAt >= use.calledAt;
}

export const loginsMatchLeases: Checker = checkerOfEach<DatabaseInput, DatabaseOutput>({
  name: 'logins-in-book',
  summary: 'in the end the logins at the database are those that have a lease, and no others',
  judges: 'database-logins',
  judge(entries): Judgement {
    const last = entries.findLast(({ output }) => output?.kind === 'compared');
    if (last?.output?.kind !== 'compared')
      return { kind: 'undecided', because: 'the logins were not listed at the end' };
    const atServer = new Set(last.output.atServer);
    const leases = new Set(last.output.leases);
    if (atServer.size !== leases.size)
      return violation(
        `there are ${atServer.size} logins at the database, and ${leases.size} leases in the vault`,
        last,
      );
    const revoked = new Map<string, DatabaseEntry>();
    for (const entry of entries)
      if (entry.input.kind === 'revoke' && entry.outcome !== 'no')
        revoked.set(entry.input.lease, entry);
    let made = 0;
    for (const entry of entries) {
      if (entry.output?.kind !== 'made') continue;
      made++;
      const { lease, username } = entry.output;
      const end = revoked.get(lease);
      if (end === undefined && !atServer.has(username))
        return violation(`nobody ended the login ${username}, and it is gone`, entry, last);
      if (end?.outcome === 'ok' && atServer.has(username))
        return violation(`the login ${username} was revoked, and is still there`, entry, end, last);
    }
    return made === 0
      ? { kind: 'undecided', because: 'no login was made' }
      : {
          kind: 'ok',
          about: `${made} logins, of which ${atServer.size} are left with their leases`,
        };
  },
});
