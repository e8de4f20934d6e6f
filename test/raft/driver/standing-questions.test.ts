import { expect, it } from 'vitest';
import type { LogIndex } from '../../../src/raft/core/index.ts';
import { StandingQuestions } from '../../../src/raft/driver/standing-questions.ts';
import { CoreCluster } from '../../harness/core-cluster.ts';

const index = 7 as LogIndex;

function questions() {
  const told: number[] = [];
  const standing = new StandingQuestions();
  standing.onConfirmed((_, asOfMs) => told.push(asOfMs));
  return { standing, told, answer: (context: number) => standing.answered({ context, index }) };
}

it('an answer reflects the state at the time of its own question or an earlier one', () => {
  const { standing, told, answer } = questions();
  standing.record(11, 100);
  standing.record(13, 300);
  answer(10);
  answer(11);
  answer(12);
  answer(13);
  answer(14);
  expect(told).toEqual([100, 100, 300, 300]);
});

it('a heartbeat that was overtaken by another starts no question', () => {
  const { standing, told, answer } = questions();
  standing.record(11, 100);
  standing.record(14, 101);
  standing.record(12, 300);
  answer(14);
  expect(told).toEqual([100]);
});

it('the questions to one leader are not answered by the next', () => {
  const { standing, told, answer } = questions();
  standing.record(11, 100);
  standing.forget();
  answer(20);
  expect(told).toEqual([]);
});

it('heartbeats announce the commit index to all nodes, unless the leader has lost its majority', () => {
  const cluster = new CoreCluster({ voters: [1, 2, 3], learners: [4] });
  cluster.elect(1);
  cluster.run(2);
  const before = cluster.standingAnswers;
  cluster.run(5);
  expect(cluster.standingAnswers - before).toBe(5 * 4);
  cluster.partition([1, 4], [2, 3]);
  cluster.run(1);
  const cut = cluster.standingAnswers;
  cluster.tick(1, 3);
  cluster.stabilize();
  expect(cluster.standingAnswers).toBe(cut);
});
