import { relative } from 'node:path';
import type { Reporter, TestModule, TestSpecification, Vitest } from 'vitest/node';
import { FileRecords } from './file-records.ts';
import { measuredTimes } from './file-times.ts';
import { SourceKeys } from './source-keys.ts';

const SLOWEST_MAX = 10;
/** Passes are stored in batches, because each batch has to look for changes in thousands of sources. */
const BATCH_MS = 15_000;

interface Pass {
  readonly key: string;
  readonly reads?: readonly string[];
  readonly passed: number;
  readonly skipped: number;
}

type TestFile = TestModule | TestSpecification;

const pathOf = (file: TestFile): string => relative('.', file.moduleId);
/** A `.cases` file has other cases in each project. */
export const idOf = (file: TestFile): string => `${file.project.name}:${pathOf(file)}`;

/** Records the time of each file that passes as a whole, and in a suite of `.ci/run` also the sources that it passed on. */
export class RunRecorder implements Reporter {
  readonly #isSuite: boolean;
  readonly #passes = new FileRecords<Pass>('passed');
  readonly #ended = new Set<TestModule>();
  readonly #batch = new Set<TestModule>();
  #vitest!: Vitest;
  #sources: SourceKeys | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Vitest reports a file as passed if a filter or a cancellation has skipped the rest of it. */
  #isPartial = false;

  constructor(options: { readonly isSuite: boolean }) {
    this.#isSuite = options.isSuite;
  }

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#ended.clear();
    const filters = [
      this.#vitest.getGlobalTestNamePattern(),
      this.#vitest.config.tagsFilter,
      ...files.map((file) => file.testLines ?? file.testIds ?? file.testNamePattern),
    ];
    this.#isPartial = filters.flat().some((filter) => filter !== undefined);
    if (!this.#isSuite) return;
    this.#sources = new SourceKeys();
    this.#timer = setInterval(() => this.#storeBatch(), BATCH_MS).unref();
  }

  /** Returns the files that have not passed on these sources, and prints the others' totals like Vitest's summary. */
  remaining(files: readonly TestSpecification[]): TestSpecification[] {
    const keyOf = this.#sources?.current();
    const passes = this.#passes.read();
    const earlier: Pass[] = [];
    const remaining: TestSpecification[] = [];
    for (const file of files) {
      const pass = passes.get(idOf(file));
      if (pass?.reads !== undefined && pass.key === keyOf?.(pathOf(file), pass.reads))
        earlier.push(pass);
      else remaining.push(file);
    }
    const total = (state: 'passed' | 'skipped') =>
      earlier.reduce((sum, one) => sum + one[state], 0);
    this.#vitest.logger.log(
      `${remaining.length} of ${files.length} files remain. Earlier runs on these sources:\n` +
        `      Tests  ${total('passed')} passed | ${total('skipped')} skipped\n`,
    );
    return remaining;
  }

  onTestModuleQueued(file: TestModule): void {
    // An earlier pass must not hide a failure or a crash in this run.
    if (this.#isSuite) this.#passes.delete(idOf(file));
    // Vitest drops the listeners that it had at the start of the run.
    this.#vitest.onCancel(() => {
      this.#isPartial = true;
    });
  }

  onTestModuleEnd(file: TestModule): void {
    this.#ended.add(file);
    if (this.#isPartial || file.state() !== 'passed') return;
    measuredTimes.set(idOf(file), secondsOf(file));
    if (this.#isSuite) this.#batch.add(file);
  }

  onTestRunEnd(): void {
    clearInterval(this.#timer);
    this.#storeBatch();
    if (this.#ended.size < 2) return;
    const lines = [...this.#ended]
      .sort((a, b) => secondsOf(b) - secondsOf(a))
      .slice(0, SLOWEST_MAX)
      .map((file) => `${secondsOf(file).toFixed(1).padStart(8)} s  ${pathOf(file)}`);
    this.#vitest.logger.log(`\nSlowest files:\n${lines.join('\n')}`);
  }

  #storeBatch(): void {
    if (this.#sources === undefined) return;
    const keyOf = this.#sources.current();
    for (const file of this.#batch) {
      const passed = [...file.children.allTests('passed')].length;
      const skipped = [...file.children.allTests('skipped')].length;
      // Without a record, the file may have read any page.
      const { reads = [''] } = file.meta();
      this.#passes.set(idOf(file), { key: keyOf(pathOf(file), reads), reads, passed, skipped });
    }
    this.#batch.clear();
    // An unhandled error fails the run but not its file, and may arrive after the file's end.
    const errors = this.#vitest.state.getUnhandledErrors() as { VITEST_TEST_PATH?: string }[];
    const blamed = new Set(errors.map((error) => error.VITEST_TEST_PATH));
    for (const file of this.#ended) if (blamed.has(file.moduleId)) this.#passes.delete(idOf(file));
  }
}

/** Includes the import, in which some files build or start what they need. */
function secondsOf(file: TestModule): number {
  const { collectDuration, duration } = file.diagnostic();
  return Math.round(collectDuration + duration) / 1000;
}
