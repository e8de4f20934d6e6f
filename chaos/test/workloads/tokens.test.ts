import { expect, test } from 'vitest';
import { SeededRandom, StrongroomError } from '../../../src/lib/index.ts';
import type { TokenInput, TokenOutput } from '../../checkers/token-lifetimes.ts';
import type { Cluster } from '../../environments/environment.ts';
import { type Entry, History } from '../../history/history.ts';
import { tokens } from '../../workloads/tokens.ts';
import { JumpingClock } from '../runner/fake-environment.ts';

type TokenEntry = Entry<TokenInput, TokenOutput>;

/** A cluster in which every token has already ended when it is revoked. */
function clusterOf(clock: JumpingClock, onRevoke: () => void): Cluster {
  const answers: Readonly<Record<string, () => object>> = {
    'cluster.status': () => ({ members: [{ name: 'voter-1', apiAddress: '127.0.0.1:1' }] }),
    'token.create': () => ({ token: 't', revision: 1 }),
    'token.lookupSelf': () => ({}),
    'kv.get': () => {
      throw new StrongroomError('auth.permission-denied', 'Permission denied');
    },
    'token.revoke': () => {
      onRevoke();
      throw new StrongroomError('auth.bad-token', 'There is no such token');
    },
  };
  const client = { call: async (name: string) => answers[name]?.(), close: async () => {} };
  const nodes = [{ name: 'voter-1', kind: 'voter', region: 'local' }];
  return { clock, nodes, client: async () => client } as unknown as Cluster;
}

test('revoking a token that its last use has ended does not count as a failed write', async () => {
  const clock = new JumpingClock();
  const over = new AbortController();
  const history = new History(clock, 0);
  await tokens.run({
    cluster: clusterOf(clock, () => over.abort()),
    parameters: tokens.parameters.parse({ clients: 1 }),
    label: 'tokens',
    history,
    random: new SeededRandom(1),
    signal: over.signal,
  });
  const entries = history.entries as readonly TokenEntry[];
  const revoked = entries.filter(({ input }) => input.kind === 'revoke');
  expect(revoked).toMatchObject([{ effect: 'write', outcome: 'ok', output: { kind: 'gone' } }]);
  expect(entries.filter(({ outcome }) => outcome !== 'ok')).toEqual([]);
});
