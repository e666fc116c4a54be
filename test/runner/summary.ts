export interface Skip {
  readonly name: string;
  readonly reason: string;
}

/** The results of one test file or one static check. */
export interface FileReport {
  readonly suite: string;
  readonly path: string;
  readonly seconds: number;
  /** Includes threads and child processes. */
  readonly cpuSeconds: number;
  readonly passed: number;
  readonly failures: readonly string[];
  readonly skipped: readonly Skip[];
}

export interface Summary {
  /** The last line is a machine-readable count. */
  readonly text: string;
  readonly isSuccess: boolean;
}

const FILES_SHOWN = 10;

/** Summarizes a run. It fails if a test failed, if none ran, or if one was skipped in strict mode. */
export function summarize(files: readonly FileReport[], isStrict: boolean): Summary {
  const skipped = files.flatMap((file) => file.skipped);
  const passed = sum(files, (file) => file.passed);
  const failures = files.flatMap(({ path, failures }) => failures.map((name) => `${path}: ${name}`));
  if (passed === 0 && failures.length === 0) failures.push('no test ran; check the path and the name');
  if (isStrict && skipped.length > 0) failures.push('strict mode does not allow skipped tests');
  const lines = [
    ...suiteTable(files),
    ...mostExpensiveFiles(files),
    ...[...Map.groupBy(skipped, ({ reason }) => reason)].map(([reason, all]) => `${all.length} skipped: ${reason}`),
    ...failures.map((failure) => `failed: ${failure}`),
    `${passed} passed, ${failures.length} failed, ${skipped.length} skipped`,
  ];
  return { text: `\n${lines.join('\n')}\n`, isSuccess: failures.length === 0 };
}

/** Describes a file or static check that has just ended, as number `done` of `total`. `.ci/run` parses these lines. */
export function progressLine(
  { suite, path, seconds, cpuSeconds, passed, failures }: FileReport,
  done: number,
  total: number,
): string {
  const place = `[${String(done).padStart(String(total).length)}/${total}]`;
  const success = passed > 0 ? 'ok' : 'skipped';
  const result = failures.length > 0 ? 'FAILED' : success;
  return `${place} ${result.padEnd(7)} ${times(seconds, cpuSeconds)}  ${suite.padEnd(7)} ${path}`;
}

/** A suite's seconds are the sum over its files, which run concurrently. */
function suiteTable(files: readonly FileReport[]): readonly string[] {
  const row = (name: string, cells: readonly (string | number)[]): string =>
    name.padEnd(12) + cells.map((cell) => String(cell).padStart(9)).join('');
  const rows = [...Map.groupBy(files, ({ suite }) => suite)].map(([suite, own]) =>
    row(suite, [
      sum(own, (file) => file.seconds).toFixed(1),
      sum(own, (file) => file.cpuSeconds).toFixed(1),
      sum(own, (file) => file.passed),
      sum(own, (file) => file.failures.length),
      sum(own, (file) => file.skipped.length),
    ]),
  );
  return [row('suite', ['seconds', 'CPU', 'passed', 'failed', 'skipped']), ...rows, ''];
}

function mostExpensiveFiles(files: readonly FileReport[]): readonly string[] {
  if (files.length < 2) return [];
  const shown = files.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, FILES_SHOWN);
  const rows = shown.map(({ seconds, cpuSeconds, path }) => `${times(seconds, cpuSeconds)}  ${path}`);
  return ['Files with the most CPU time', ...rows, ''];
}

function times(seconds: number, cpuSeconds: number): string {
  return `${seconds.toFixed(1).padStart(6)} s ${cpuSeconds.toFixed(1).padStart(6)} s CPU`;
}

function sum(files: readonly FileReport[], count: (file: FileReport) => number): number {
  return files.reduce((total, file) => total + count(file), 0);
}
