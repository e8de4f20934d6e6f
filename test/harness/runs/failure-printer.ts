import type { Reporter, TestCase, TestModule, TestSuite, Vitest } from 'vitest/node';

/** Prints the reason of each failure at once. Vitest only does so at the end, which may be hours away or never come. */
export class FailurePrinter implements Reporter {
  #vitest!: Vitest;

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
    vitest.state.onUnhandledError = (error) => this.#print('an unhandled error', [error]);
  }

  onTestCaseResult(test: TestCase): void {
    const result = test.result();
    if (result.state === 'failed')
      this.#print(`${test.module.relativeModuleId} > ${test.fullName}`, result.errors);
  }

  onTestSuiteResult(suite: TestSuite): void {
    this.#print(`${suite.module.relativeModuleId} > ${suite.fullName}`, suite.errors());
  }

  onTestModuleEnd(file: TestModule): void {
    this.#print(file.relativeModuleId, file.errors());
  }

  #print(name: string, errors: readonly unknown[]): void {
    for (const error of errors) {
      this.#vitest.logger.error(`\nFailed: ${name}`);
      this.#vitest.logger.printError(error, { showCodeFrame: false });
    }
  }
}
