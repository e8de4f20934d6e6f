/**
 * Compares two builds on generated input. A release stores random policies, roles and settings, and its node is copied. One
 * copy stays with the release. The other one is upgraded, stores more, and goes back if that is possible. Both get the same requests.
 */
import { execFileSync } from 'node:child_process';
import type { RunOne } from '../in-process.ts';
import { RecordedNode } from '../recording/recorded-node.ts';
import { type Answer, hasSucceeded, nameOf, type Step } from '../recording/steps.ts';
import { commandTrial, fieldCommands } from './command-trial.ts';
import { differences } from './differences.ts';
import { parameterTrials, pathTrials } from './policy-trials.ts';
import { MOUNTS, settingTrials } from './setting-trials.ts';
import { Dice, type Trial, times } from './trial.ts';

export interface Build {
  /** Its built checkout. */
  readonly root: string;
  readonly runOne: RunOne;
}

/** A stopped node, and the tokens that it has issued. */
interface Copy {
  readonly files: Uint8Array;
  readonly kept: Readonly<Record<string, string>>;
  /** Its clock. The next node continues from there, so nothing in a cached copy expires. */
  readonly atMs: number;
}

interface Sequence {
  readonly label: string;
  readonly steps: readonly Step[];
}

/** How a release responds if nobody upgrades it. */
export interface Baseline {
  readonly start: Copy;
  /** The requests after the upgrade, and those after going back. */
  readonly rounds: readonly (readonly Sequence[])[];
  /** For each sequence of both rounds. */
  readonly answers: readonly (readonly Answer[])[];
}

/** @param size how many trials of each kind are stored before the upgrade. Half as many follow it. */
export async function baselineOf(release: Build, seed: number, size: number): Promise<Baseline> {
  const dice = new Dice(seed);
  let count = 0;
  const newName = () => `t${count++}`;
  const draw = () =>
    [parameterTrials, pathTrials, settingTrials].flatMap((kind) => kind(dice, newName));

  await using node = await RecordedNode.prepare({ ...release, hsm: 'seal' });
  await node.found();
  node.kept.set('round', 'before');
  const commands = commandTrial(newName());
  for (const step of [...MOUNTS, ...commands.setUp]) await node.must(step);
  const fields: Step[] = [];
  for (const step of commands.sequences.flat())
    fields.push(...(await fieldCommands(step, (one) => node.run(one))));
  const old: Trial[] = [];
  for (const trial of times(size, draw).flat())
    if ((await send(node, trial.setUp)).every(hasSucceeded)) old.push(trial);
  const start = await stopAndCopy(node);

  const fresh = times(Math.ceil(size / 2), draw).flat();
  const rounds = [
    [
      ...labelled('upgraded', [commands, { ...commands, sequences: fields.map((step) => [step]) }]),
      ...labelled('upgraded, old', old),
      ...labelled(
        'upgraded, new',
        fresh.map((trial) => ({ ...trial, sequences: [trial.setUp, ...trial.sequences] })),
      ),
    ],
    [
      ...labelled('back', [commands]),
      ...labelled('back, old', old),
      ...labelled('back, new', fresh),
    ],
  ];
  return { start, rounds, answers: await play({ start, rounds }, [release, release]) };
}

/**
 * @param builds the one for the upgrade, and the one to go back to, if any.
 * @returns a line for each difference, as in `upgraded, old AppRole [...] | POST auth/t7/login {...} | status was 400, is 200`.
 */
export async function compare(
  baseline: Baseline,
  builds: readonly Build[],
): Promise<readonly string[]> {
  const answers = await play(baseline, builds);
  const lines: string[] = [];
  for (const [sequence, { label, steps }] of baseline.rounds
    .slice(0, builds.length)
    .flat()
    .entries())
    for (const [at, step] of steps.entries()) {
      const expected = baseline.answers[sequence]?.[at] as Answer;
      const actual = answers[sequence]?.[at] as Answer;
      const body = 'body' in step && step.body !== undefined ? ` ${JSON.stringify(step.body)}` : '';
      lines.push(
        ...differences(step, expected, actual).map(
          (one) => `${label} | ${nameOf(step)}${body} | ${one}`,
        ),
      );
      // The rest of the sequence would only show the consequences.
      if (expected.status !== actual.status) break;
    }
  return lines;
}

function labelled(when: string, trials: readonly Trial[]): readonly Sequence[] {
  return trials.flatMap(({ about, sequences }) =>
    sequences.map((steps) => ({ label: `${when} ${about}`, steps })),
  );
}

async function play(
  { start, rounds }: Omit<Baseline, 'answers'>,
  builds: readonly Build[],
): Promise<Baseline['answers']> {
  const answers: (readonly Answer[])[] = [];
  let copy = start;
  for (const [round, build] of builds.entries()) {
    await using node = await RecordedNode.prepare({ ...build, ...copy, hsm: 'seal' });
    await node.start();
    await node.untilUnsealed();
    node.kept.set('round', `r${round}`);
    for (const { steps } of rounds[round] ?? []) answers.push(await send(node, steps));
    copy = await stopAndCopy(node);
  }
  return answers;
}

async function send(node: RecordedNode, steps: readonly Step[]): Promise<readonly Answer[]> {
  const answers: Answer[] = [];
  for (const step of steps) {
    // After a refused login, the next step must not use the token of another trial.
    for (const name of Object.keys(step.keep ?? {})) node.kept.delete(name);
    answers.push(await node.run(step));
  }
  return answers;
}

async function stopAndCopy(node: RecordedNode): Promise<Copy> {
  await node.process.stop();
  const names = ['--exclude=data/reserve', 'data', 'softhsm', 'pin', 'audit.log'];
  const files = execFileSync('tar', ['-cC', node.folder, ...names], { maxBuffer: 2 ** 30 });
  return { files, kept: Object.fromEntries(node.kept), atMs: Date.now() + node.clockShiftMs };
}
