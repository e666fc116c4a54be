import { TestRunner, type RunnerTestFile, type RunnerTestSuite } from 'vitest';
import { cpuSecondsSoFar } from './cpu-time.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** The CPU time of a file, from loading it to its last hook. */
    cpuSeconds?: number;
  }
}

/** Runs in each worker, and measures the CPU time of each file. */
export default class FileRunner extends TestRunner {
  #cpuSecondsAtStart = 0;

  override onCollectStart(file: RunnerTestFile): void {
    super.onCollectStart(file);
    this.#cpuSecondsAtStart = cpuSecondsSoFar();
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    await super.onAfterRunSuite(suite);
    if (suite === suite.file) suite.meta.cpuSeconds = cpuSecondsSoFar() - this.#cpuSecondsAtStart;
  }
}
