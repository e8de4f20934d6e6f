import { join } from 'node:path';
import { expect, it } from 'vitest';
import { hasCode, SeededRandom, StrongroomError } from '../../../src/lib/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const MINUTE = 60_000;
const STEPS = 80;

/** Lets everything finish that doesn't wait for the clock, including real file operations. */
const settle = async () => {
  for (let turn = 0; turn < 30; turn++) await new Promise((resolve) => setImmediate(resolve));
};

interface Given {
  readonly leaseId: string;
  readonly username: string;
}

/** Disturbs the next commit: it fails, or it succeeds but its result is lost. */
function upset(v: VaultFixture, random: SeededRandom): void {
  const lost = new StrongroomError('raft.not-leader', 'Leadership went elsewhere');
  const passing = random.below(4);
  if (random.below(2) === 0) {
    let commits = 0;
    const lose = async (): Promise<void> => {
      if (commits++ === passing) throw lost;
      v.set.beforeCommit = lose;
    };
    v.set.beforeCommit = lose;
  } else if (passing === 0) v.set.loseNextResult = true;
}

// Two nodes get requests in turn, and both process expired leases. This is more than Raft ever allows.
it.each([1, 2, 3, 4])(
  'no lease is forgotten and none outlives its end, whatever is interrupted (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
    await using v = await startVault({ plugins: [accounts(folder, 10 * MINUTE)] });
    await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
    const mine = await v.tokenWith('path "*" { capabilities = ["create", "read", "update"] }');
    const given: Given[] = [];
    let isFirst = true;
    const call = (operation: string, payload: object, token = v.rootToken) =>
      isFirst
        ? v.call(operation, { ...payload }, { token })
        : v.callOther(operation, { ...payload }, { token });
    const tryTo = async (work: () => Promise<unknown>) => {
      try {
        return await work();
      } catch (error) {
        const isExpected = hasCode(
          error,
          'raft.not-leader',
          'raft.outcome-unknown',
          'lease.not-found',
          'lease.not-renewable',
          'lease.not-ended',
          'auth.permission-denied',
        );
        if (!isExpected) throw error;
        return undefined;
      }
    };
    v.vault.start();
    v.other.start();
    for (let step = 0; step < STEPS; step++) {
      if (random.below(3) === 0) upset(v, random);
      folder.trouble = random.below(5) === 0 ? new Error('The disk is gone') : undefined;
      const { leaseId } = given[random.below(Math.max(1, given.length))] ?? { leaseId: 'a/b' };
      switch (random.below(8)) {
        case 0:
          await tryTo(() => call('lease.revoke', { leaseId }));
          break;
        case 1:
          await tryTo(() => call('lease.renew', { leaseId }));
          break;
        case 2:
          v.clock.advance(random.below(5 * MINUTE));
          break;
        case 3:
          isFirst = !isFirst;
          break;
        default: {
          const token = random.below(2) === 0 ? mine : v.rootToken;
          const answer = await tryTo(() =>
            call('accounts.give', { mount: 'accounts', role: 'app' }, token),
          );
          if (answer !== undefined) given.push(answer as Given);
        }
      }
      await settle();
    }
    // There are no more faults. Every returned account must exist for as long as its lease lasts.
    v.set.beforeCommit = undefined;
    v.set.loseNextResult = false;
    folder.trouble = undefined;
    const there = await folder.names();
    for (const { leaseId, username } of given) {
      const found = (await tryTo(() => call('lease.lookup', { leaseId }))) as
        | { readonly renewable: boolean; readonly ttlMs: number }
        | undefined;
      const isLive = found?.renewable === true && found.ttlMs > 0;
      expect(isLive ? there : [username]).toContain(username);
    }
    // After all leases have ended, no account may be left, whether or not it was ever returned.
    await call('token.revoke', { token: mine });
    const left = async () => {
      const { leases } = await call('lease.count', {});
      return { names: await folder.names(), leases };
    };
    await expect
      .poll(
        async () => {
          v.clock.advance(MINUTE);
          await settle();
          return await left();
        },
        { interval: 1 },
      )
      .toEqual({ names: [], leases: 0 });
  },
);
