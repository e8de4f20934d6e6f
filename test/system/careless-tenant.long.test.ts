import { availableParallelism, loadavg } from 'node:os';
import { expect, test } from 'vitest';
import { shareCluster } from '../harness/careless-tenant/shared-cluster.ts';
import { TestCluster } from '../harness/cluster.ts';

const DEFAULT_ELECTION_TICKS = 12;
const FULL = 'namespace.over-limit';
/** On a slow machine, the tenant's own requests may time out behind each other. */
const MAY_TIME_OUT = expect.stringMatching(/^(?:done|request\.deadline-exceeded)$/);

/** The default on a quiet machine. Other programs make each pause of a node longer, so the timeout grows with them. */
function electionTicks(): number {
  const [load = 0] = loadavg();
  return Math.round(DEFAULT_ELECTION_TICKS * Math.max(1, load / availableParallelism()));
}

test('one careless tenant among 200 causes no error for the others, and no election', async () => {
  const config = { raft: { electionTicks: electionTicks() } };
  await using cluster = await TestCluster.start({ voters: 3, config });
  const shared = await shareCluster(cluster);
  const firstTerm = await shared.term();
  const outcomes: Record<string, string> = {};
  let served = 0;
  for await (const { act, outcome, errors, latenciesMs } of shared.carelessActs()) {
    expect.soft({ act, errors, term: await shared.term() }).toEqual({
      act,
      errors: [],
      term: firstTerm,
    });
    outcomes[act] = outcome;
    served += latenciesMs.length;
  }
  expect(served).toBeGreaterThan(500);
  // The tenant rests while the others work, so beside other tests even one large request may reach its deadline.
  const large = Math.max(...loadavg()) > 3 * availableParallelism() ? MAY_TIME_OUT : 'done';
  expect(outcomes).toEqual({
    '1,010 idle watches': FULL,
    'a policy of 15,000 paths': large,
    'four such policies at once': MAY_TIME_OUT,
    'the first request with such a policy': large,
    'a batch of 10,000 encryptions': large,
    '50 lists of 10,000 names at once': MAY_TIME_OUT,
    '20 RSA keys of 4,096 bits at once': MAY_TIME_OUT,
    '100 new passwords at once': 'request.overloaded',
    '100 deleted mounts': 'done',
    '100 child namespaces': 'done',
    'a flood of reads in a child namespace': 'request.rate-limited',
    '1,050 mounts below one folder': FULL,
    'tokens without end': FULL,
    '5,000 wrapping tokens': 'done',
    'secrets of 500 kB without end': FULL,
    'policies of 310 kB without end': FULL,
  });
});
