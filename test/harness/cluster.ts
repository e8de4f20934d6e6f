import { onTestFinished, TestRunner } from 'vitest';
import { LocalCluster, type LocalClusterOptions } from '../../chaos/index.ts';
import { eventually } from '../../src/cli/local-cluster/index.ts';
import { runningNodes } from './running-nodes.ts';
import { isThroughWorker } from './workers.ts';

export { eventually };

/**
 * Three seconds. With the default of 0.6, a busy machine replaces leaders, and writes end with an unknown outcome. With
 * much more, a leader without followers would outlast its hand-over when it stops, and wait for a second one.
 */
const PATIENT_ELECTION_TICKS = 60;

interface TestClusterOptions extends LocalClusterOptions {
  /** Keeps the default election timeout, for a test of fail-over, or of restarts without a majority. */
  readonly hasQuickElections?: boolean;
}

export type TestCluster = LocalCluster;

export const TestCluster = {
  /** The cluster stops with its test at the latest, because a test that timed out never disposes of it. */
  async start(options: TestClusterOptions): Promise<LocalCluster> {
    const counted = runningNodes.add(options.voters + (options.replicas?.length ?? 0));
    const cluster = await LocalCluster.start({
      ...withPatientElections(options),
      async ended() {
        counted[Symbol.dispose]();
        await options.ended?.();
      },
    });
    if (TestRunner.getCurrentTest() !== undefined)
      onTestFinished(() => cluster[Symbol.asyncDispose]());
    // Earlier releases don't know the variable.
    if (isThroughWorker() && options.program === undefined) await cluster.untilWorkersServe();
    return cluster;
  },
};

function withPatientElections(options: TestClusterOptions): LocalClusterOptions {
  const { voters, program, config, hasQuickElections = false } = options;
  // A sole voter is never replaced, and the upgrade of a release must work with its defaults.
  if (hasQuickElections || voters === 1 || program !== undefined) return options;
  const raft = { electionTicks: PATIENT_ELECTION_TICKS, ...config?.raft };
  return { ...options, config: { ...config, raft } };
}

/**
 * Repeats a request like an operator would, after a fault that the test has caused, or until background work allows it.
 * Only for requests that may run twice. Elsewhere it would hide errors.
 */
export async function insist<T>(ask: () => Promise<T>, what: string): Promise<T> {
  let answer: { readonly is: T } | undefined;
  await eventually(async () => {
    answer = { is: await ask() };
    return true;
  }, what);
  if (answer === undefined) throw new Error(`No answer: ${what}`);
  return answer.is;
}
