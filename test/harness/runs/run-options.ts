import { BaseSequencer, type TestSpecification, type TestUserConfig } from 'vitest/node';
import { FailurePrinter } from './failure-printer.ts';
import { fileTimes } from './file-times.ts';
import { idOf, RunRecorder } from './run-recorder.ts';

/**
 * Returns the options with which Vitest orders, records and continues a run.
 * @param suite the argument of `.ci/run`, if that has started the run.
 */
export function runOptions(suite: string | undefined): TestUserConfig {
  const recorder = new RunRecorder({ isSuite: suite !== undefined });

  /**
   * The longest files begin first, or one worker would finish them alone at the end. Projects are not mixed, because a
   * worker that changes its project loads all modules again.
   */
  class LongestFirst extends BaseSequencer {
    override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
      const times = fileTimes();
      const secondsOf = (file: TestSpecification) => times.get(idOf(file)) ?? 0;
      const rankOf = (file: TestSpecification) => this.ctx.projects.indexOf(file.project);
      const remaining = await super.sort(suite === 'all' ? recorder.remaining(files) : files);
      return remaining.sort((a, b) => rankOf(a) - rankOf(b) || secondsOf(b) - secondsOf(a));
    }
  }

  const annotations = process.env['GITHUB_ACTIONS'] === 'true' ? ['github-actions'] : [];
  return {
    sequence: { sequencer: LongestFirst },
    reporters: [new FailurePrinter(), recorder, 'default', ...annotations],
    passWithNoTests: suite === 'all',
    // With `it.only`, a part of a file would count as the whole.
    ...(suite === undefined ? {} : { allowOnly: false }),
  };
}
