import { DefaultReporter, type TestModule, type TestSpecification } from 'vitest/node';
import { reportOf } from './reporter.ts';
import { progressLine } from './summary.ts';

/** Prints one line for each file as it ends, and Vitest's details of the failures at the end of the run. */
export default class ProgressReporter extends DefaultReporter {
  #total = 0;
  #done = 0;

  override onTestRunStart(files: readonly TestSpecification[]): void {
    super.onTestRunStart(files);
    this.#total = files.length;
  }

  protected override printTestModule(module: TestModule): void {
    this.#done++;
    this.log(progressLine(reportOf(module), this.#done, this.#total));
    // A long run should not keep the reason for a failure until its end.
    for (const test of module.children.allTests('failed'))
      this.log(`    ${test.fullName}: ${test.result().errors?.[0]?.message.split('\n')[0]}`);
  }
}
