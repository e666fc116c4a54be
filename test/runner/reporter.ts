import { writeFileSync } from 'node:fs';
import type { Reporter, TestCase, TestModule } from 'vitest/node';
import { IS_QUICK } from '../strict.ts';
import type { FileReport, Skip } from './summary.ts';

/** Writes the results to the path in HYPERSYNC_REPORT. Vitest's own JSON report does not distinguish projects. */
export default class FileReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    writeFileSync(process.env['HYPERSYNC_REPORT'] ?? '', JSON.stringify(modules.map(reportOf)));
  }
}

export function reportOf(module: TestModule): FileReport {
  const failures = [...module.children.allTests('failed')].map(({ fullName }) => fullName);
  if (failures.length === 0 && !module.ok()) {
    // Include the error in the summary, because long logs are often truncated to their end.
    const [error] = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors());
    failures.push(`does not load, or fails outside of its tests: ${error?.message.split('\n')[0] ?? 'see above'}`);
  }
  const { duration, collectDuration } = module.diagnostic();
  const pattern = module.project.vitest.config.testNamePattern;
  const notRun = [...module.children.allTests('skipped'), ...module.children.allTests('pending')];
  return {
    suite: module.project.name,
    path: module.relativeModuleId,
    seconds: (duration + collectDuration) / 1000,
    cpuSeconds: module.meta().cpuSeconds ?? 0,
    passed: [...module.children.allTests('passed')].length,
    failures,
    // Vitest also marks the tests that `-t` did not select as skipped. They have no note.
    skipped: notRun.filter((test) => pattern === undefined || noteOf(test) !== undefined).map(describeSkip),
  };
}

function noteOf(test: TestCase): string | undefined {
  const result = test.result();
  return result.state === 'skipped' ? result.note : undefined;
}

function describeSkip(test: TestCase): Skip {
  if (test.tags.includes('linux') && process.platform !== 'linux')
    return { name: test.name, reason: 'they need Linux' };
  const isLeftOut = test.tags.includes('slow') && IS_QUICK;
  const fallback = isLeftOut ? 'they are slow' : 'their set-up failed or skipped';
  return { name: test.name, reason: noteOf(test) ?? fallback };
}
