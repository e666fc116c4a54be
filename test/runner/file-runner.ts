import { TestRunner, vi, type RunnerTestFile, type RunnerTestSuite } from 'vitest';
import { cpuSecondsSoFar } from './cpu-time.ts';
import { bypassModuleGraph } from './fast-imports.ts';
import { captureState, grownHeap, leftoversSince, trackIntervals, type LeftoversMessage } from './leftovers.ts';

declare module 'vitest' {
  interface TaskMeta {
    /** The CPU time of a file, from loading it to its last hook. */
    cpuSeconds?: number;
  }
}

/** Sockets take a moment to close, and Vitest's own timer for reporting results runs for up to 100 ms. */
const SETTLING = { attempts: 30, pauseMs: 10 };
const { setTimeout: realSetTimeout, setImmediate: realSetImmediate } = globalThis;

if (process.env['VITEST_MODE'] === 'RUN') bypassModuleGraph();
trackIntervals();
const { resources: resourcesOfNewWorker } = captureState();

/** Runs in each worker. It measures the CPU time of each file, and tells pool.ts what the file has left behind. */
export default class FileRunner extends TestRunner {
  #cpuSecondsAtStart = 0;
  #stateAtStart = captureState();

  override onCollectStart(file: RunnerTestFile): void {
    super.onCollectStart(file);
    this.#cpuSecondsAtStart = cpuSecondsSoFar();
    this.#stateAtStart = { ...captureState(), resources: resourcesOfNewWorker };
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    await super.onAfterRunSuite(suite);
    if (suite === suite.file) suite.meta.cpuSeconds = cpuSecondsSoFar() - this.#cpuSecondsAtStart;
  }

  // oxlint-disable-next-line typescript/no-misused-promises -- Vitest awaits this hook.
  override async onAfterRunFiles(files: RunnerTestFile[]): Promise<void> {
    super.onAfterRunFiles(files);
    // Vitest would do this only afterwards.
    vi.restoreAllMocks();
    const leftovers = [...(await this.#settledLeftovers()), ...grownHeap()];
    process.send?.({ type: 'leftovers', path: files[0]?.name ?? '', leftovers } satisfies LeftoversMessage);
  }

  async #settledLeftovers(): Promise<readonly string[]> {
    for (let attempt = 1; ; attempt++) {
      const leftovers = leftoversSince(this.#stateAtStart);
      if (leftovers.length === 0 || attempt === SETTLING.attempts) return leftovers;
      await new Promise((resolve) => realSetTimeout(resolve, SETTLING.pauseMs));
      // A timer is still active during the continuations that it resolves.
      await new Promise((resolve) => realSetImmediate(resolve));
    }
  }
}
