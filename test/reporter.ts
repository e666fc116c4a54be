import { writeFileSync } from 'node:fs';
import type { Reporter, TestModule } from 'vitest/node';

/** The results of one test file. */
export interface FileReport {
  /** The Vitest project that it belongs to. */
  readonly part: string;
  readonly seconds: number;
  readonly passed: number;
  readonly failures: readonly string[];
  /** A test has a reason if it gave one to `skip()`. */
  readonly skipped: readonly { readonly name: string; readonly reason: string | undefined }[];
}

/** Writes the results to the path in HYPERSYNC_REPORT. Vitest's own JSON report does not distinguish projects. */
export default class FileReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    writeFileSync(process.env['HYPERSYNC_REPORT'] ?? '', JSON.stringify(modules.map(reportOf)));
  }
}

function reportOf(module: TestModule): FileReport {
  const tests = [...module.children.allTests()].map((test) => ({ name: test.fullName, ...test.result() }));
  const failures = tests.filter(({ state }) => state === 'failed').map(({ name }) => name);
  if (failures.length === 0 && !module.ok()) {
    // Include the error in the summary, because long logs are often truncated to their end.
    const [error] = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
    failures.push(`does not load, or fails outside of its tests: ${error?.message.split('\n')[0] ?? 'see above'}`);
  }
  return {
    part: module.project.name,
    seconds: (module.diagnostic().duration + module.diagnostic().collectDuration) / 1000,
    passed: tests.filter(({ state }) => state === 'passed').length,
    failures: failures.map((name) => `${module.relativeModuleId}: ${name}`),
    skipped: tests
      .filter(({ state }) => state === 'skipped' || state === 'pending')
      .map((test) => ({ name: test.name, reason: test.state === 'skipped' ? test.note : undefined })),
  };
}
